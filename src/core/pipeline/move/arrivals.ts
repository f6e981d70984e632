// Input: the frames with which a client describes the connection that it has left, from `session-moves.ts`.
// Output: the replies and watch events that it has missed, and its watches in the watch manager.

import { Buffer } from "node:buffer";
import { invariant } from "../../../base/invariant.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { DeclineReason, intAt, MOVE_OPCODE, MoveRequest, Resume } from "../../../protocol/move-wire.ts";
import { WATCH_BITS, WATCH_PATH_CHARS_MAX, WatchBit, type WatchSet } from "../../../protocol/watch-set.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import { ReadPolicy } from "../../access/read-policy.ts";
import type { Journal } from "../../move/journal.ts";
import { JournalIndex } from "../../move/journal-index.ts";
import { Declined, Replay } from "../../move/replay.ts";
import { BULK_REPLY_BYTES_MAX } from "../../operations/bulk/dialect.ts";
import { type Connection, REQUEST_HEADER_BYTES } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { OUTPUT_BYTES_LARGE } from "../replies/outbox.ts";
import type { Arrival } from "./move-state.ts";

/** The most that all arriving sessions together may have sent. */
const ARRIVAL_BYTES_MAX = 64 * 1024 * 1024;
/** The most output of one replay, and of one turn. The latter is also limited to this many of the budget's buffers. */
const OUTPUT_BYTES_MAX = 32 * 1024 * 1024;
const TURN_OUTPUT_BYTES_MAX = 512 * 1024 * 1024;
const TURN_OUTPUT_BUFFERS = 4;
const FRAME_OVERHEAD_BYTES = 100;
const REPLY_BYTES_MIN = 1024;
/** How long the index is kept for further sessions of the same server. */
const INDEX_KEPT_MS = 1000;
const NEVER = Number.POSITIVE_INFINITY;

/** Collects what arriving sessions send, and replays what they have missed. */
export class Arrivals {
  readonly #context: Context;
  readonly #journal: Journal;
  readonly #collecting = new Map<Connection, Arrival>();
  #bytes = 0;
  #index: JournalIndex | undefined;
  #cleanAtMs = NEVER;

  constructor(context: Context, journal: Journal) {
    this.#context = context;
    this.#journal = journal;
  }

  get nextDeadline(): number {
    return this.#cleanAtMs;
  }

  tick(): void {
    const nowMs = this.#context.turn.elapsedMs;
    if (nowMs < this.#cleanAtMs) return;
    this.#index = undefined;
    this.#forgetClosed();
    this.#cleanAtMs = this.#collecting.size > 0 ? nowMs + INDEX_KEPT_MS : NEVER;
  }

  /** Charges an arrival's memory until it is complete or its connection has closed. */
  add(connection: Connection, arrival: Arrival): void {
    if (this.#collecting.get(connection) === arrival) return;
    // A handshake that was waiting during a change of leader is run again, and begins another arrival.
    this.#forget(connection);
    this.#collecting.set(connection, arrival);
    this.#bytes += arrival.bytes;
    this.#cleanAtMs = Math.min(this.#cleanAtMs, this.#context.turn.elapsedMs + INDEX_KEPT_MS);
  }

  /** Takes the next frame. @throws Declined, or JuteError if it is malformed */
  collect(connection: Connection, arrival: Arrival, frame: Uint8Array): void {
    if (arrival.resume !== undefined) throw new JuteError("a request before the session has resumed");
    this.add(connection, arrival);
    const before = arrival.watches.bytes;
    const isRequest = intAt(frame, 4) !== MOVE_OPCODE;
    if (isRequest) arrival.requests.push(Buffer.from(frame));
    else this.#describe(arrival, new JuteReader(frame.subarray(REQUEST_HEADER_BYTES), frame.length));
    const bytes = isRequest ? frame.length + FRAME_OVERHEAD_BYTES : arrival.watches.bytes - before;
    arrival.bytes += bytes;
    this.#bytes += bytes;
    const bytesMax = Math.min(ARRIVAL_BYTES_MAX, this.#context.database.budget.bufferBytesMax);
    if (this.#bytes > bytesMax) this.#forgetClosed();
    if (this.#bytes > bytesMax) throw new Declined(DeclineReason.size);
  }

  #describe(arrival: Arrival, reader: JuteReader): void {
    const request = reader.readInt();
    if (request === MoveRequest.resume) arrival.resume = Resume.read(reader);
    else if (request !== MoveRequest.watches) throw new JuteError(`a move request of kind ${request}`);
    while (request === MoveRequest.watches && reader.remaining > 0) {
      const bits = reader.readByte();
      const path = reader.readString();
      if (path === null || path.length > WATCH_PATH_CHARS_MAX || bits === 0 || (bits & ~WATCH_BITS) !== 0)
        throw new JuteError("an invalid watch");
      arrival.watches.add(path, bits);
    }
  }

  #forgetClosed(): void {
    for (const connection of this.#collecting.keys())
      if (connection.phase === "closed") this.#forget(connection);
  }

  #forget(connection: Connection): void {
    this.#bytes -= this.#collecting.get(connection)?.bytes ?? 0;
    this.#collecting.delete(connection);
  }

  /** Continues the session on `connection`, after its fence. @throws Declined or JuteError before any output */
  complete(connection: Connection, { requests, watches }: Arrival, resume: Resume): void {
    const { database, offersBulkWrites, options, outbox, pressure } = this.#context;
    const { position, isKeeperDialect, replyBytesMax } = resume;
    this.#forget(connection);
    if (!offersBulkWrites || (isKeeperDialect && !options.hasKeeperDiscovery))
      throw new Declined(DeclineReason.unavailable);
    if (position > database.lastProcessedZxid) throw new Declined(DeclineReason.mismatch);
    // Even a session that has missed nothing needs the journal, which shows whether its program has reconnected.
    const index = this.#indexAfter(position);
    const policy = new ReadPolicy(() => this.#context, connection.ids, connection.sessionId);
    const outputBytesMax = this.#outputBytesMax;
    const request = { session: connection.sessionId, position, requests, watches, policy, outputBytesMax };
    const frames = new Replay(index, database.tree, request).run();
    outbox.writer(connection).writeRaw(frames);
    if (outbox.isFull(connection)) pressure.awaitOutput(connection, "served");
    this.#install(connection, watches);
    connection.dialect = {
      kind: isKeeperDialect ? "keeper" : "apache",
      replyBytesMax:
        replyBytesMax < REPLY_BYTES_MIN
          ? BULK_REPLY_BYTES_MAX
          : Math.min(replyBytesMax, BULK_REPLY_BYTES_MAX),
    };
  }

  /** A replay cannot wait for back pressure, and all sessions of a lost server may arrive in one turn. */
  get #outputBytesMax(): number {
    const { database, outbox } = this.#context;
    const turnBytesMax = Math.min(
      TURN_OUTPUT_BYTES_MAX,
      TURN_OUTPUT_BUFFERS * database.budget.bufferBytesMax,
    );
    return Math.max(OUTPUT_BYTES_LARGE, Math.min(OUTPUT_BYTES_MAX, turnBytesMax - outbox.largeBytes));
  }

  #indexAfter(position: Zxid): JournalIndex {
    const { database, turn } = this.#context;
    const journal = this.#journal;
    if (position < journal.after) throw new Declined(DeclineReason.journal);
    const known = this.#index;
    if (known === undefined || known.after < journal.after || known.after > position) {
      // Reaching back further saves rebuilding it for each of many sessions whose positions differ a little.
      const earlier = known === undefined ? position : position - (database.lastProcessedZxid - position);
      const isValid = known !== undefined && known.after >= journal.after;
      this.#index = new JournalIndex(
        journal,
        database.tree,
        (isValid ? Math.max(earlier, journal.after) : position) as Zxid,
      );
    }
    this.#cleanAtMs = Math.min(this.#cleanAtMs, turn.elapsedMs + INDEX_KEPT_MS);
    this.#index!.update();
    return this.#index!;
  }

  #install({ id }: Connection, watches: WatchSet): void {
    const manager = this.#context.watchEvents.watches;
    for (const [path, bits] of watches.entries()) {
      if (bits & WatchBit.data) manager.addDataWatch(id, path);
      if (bits & WatchBit.children) manager.addChildWatch(id, path);
      if (bits & WatchBit.persistent) manager.addPersistent(id, path);
      if (bits & WatchBit.recursive) manager.addRecursive(id, path);
    }
  }

  /** For the simulator and tests. @throws InvariantError */
  checkInvariants(): void {
    let bytes = 0;
    for (const arrival of this.#collecting.values()) bytes += arrival.bytes;
    invariant(bytes === this.#bytes, "the size of the arrivals is miscounted");
    const holdsMemory = this.#collecting.size > 0 || this.#index !== undefined;
    invariant(!holdsMemory || this.#cleanAtMs < NEVER, "the memory of an arrival is never released");
  }
}
