import { Fifo } from "../../base/fifo.ts";
import { JuteWriter, setLong } from "../../protocol/jute-writer.ts";
import { MoveIntent } from "../../protocol/move-wire.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { LoggedTxn } from "../../protocol/txn.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import type { DataTree } from "../tree/data-tree.ts";
import type { TxnResult } from "../tree/tree-types.ts";
import { intentOfCxid, isMoveCxid, MOVABLE_SESSION_CXID } from "./cxids.ts";
import { END, writeChanges, writeDelete, writeResult } from "./journal-format.ts";

export const JOURNAL_BYTES_MAX: number = 32 * 1024 * 1024;
/** No client waits longer than this for a silent server. */
const AGE_MS_MAX = 60_000;
const BLOCK_BYTES = 64 * 1024;
/**
 * A block is complete when it has less room than this besides another record like its largest. A block that had to grow
 * is not reused, and only a full garbage collection frees it.
 */
const BLOCK_ROOM_BYTES = 2 * 1024;
/** What a record or a change takes once a move has decoded it. It is charged here, so that one limit covers both. */
const DECODED_BYTES = 128;
/** A session with more ephemerals is deleted without building their paths, which is worth more than a move. */
const EPHEMERALS_MAX = 4096;
const HEADER_BYTES = 36;

/** Consecutive records. */
export interface JournalBlock {
  readonly writer: JuteWriter;
  /** The zxid and the time of the last record. */
  through: Zxid;
  timeMs: number;
  bytes: number;
  largestRecordBytes: number;
}

/**
 * Keeps the latest txns with their results and with the state that they replaced, so that this server can produce the
 * replies and events that another server did not get to send (decision 51). It records nothing while no session of the
 * ensemble can move.
 */
export class Journal {
  readonly blocks = new Fifo<JournalBlock>();
  /** It holds every txn that this server has applied after this zxid. */
  after: Zxid;
  /** The total size of all records so far. Forgetting them all counts as much as filling the journal. */
  turnoverBytes = 0;
  readonly bytesMax: number;
  readonly #tree: DataTree;
  /** The keys of the sessions that may be able to move. */
  readonly #movable: Set<string>;
  #bytes = 0;
  #current: JournalBlock | undefined;
  #spare: JuteWriter | undefined;
  #recordAt = 0;
  #changes = 0;
  #needsResult = false;
  /** The last txn of a session that can move. */
  #lastMovableZxid = ZXID_ZERO;

  /** @param sessions the keys of the existing sessions. A snapshot does not say which of them can move. */
  constructor(tree: DataTree, sessions: Iterable<string>, bytesMax: number) {
    this.#tree = tree;
    this.#movable = new Set(sessions);
    this.after = tree.lastProcessedZxid;
    this.bytesMax = Math.min(bytesMax, JOURNAL_BYTES_MAX);
  }

  /** Takes a txn before it is applied. If it returns true, {@link end} must follow. */
  begin({ header, body }: LoggedTxn): boolean {
    const { clientId, cxid, zxid } = header;
    const tree = this.#tree;
    const isClose = body.type === OpCode.closeSession;
    if (cxid === MOVABLE_SESSION_CXID || (isMoveCxid(cxid) && intentOfCxid(cxid) !== MoveIntent.none))
      this.#movable.add(clientId.key);
    // A session gets its first position after the txn that makes it movable, so no move asks for an earlier result.
    this.#needsResult = this.#movable.size > 0 && this.#movable.has(clientId.key);
    if (this.#needsResult) this.#lastMovableZxid = zxid;
    if (isClose) this.#movable.delete(clientId.key);
    const previous = tree.lastProcessedZxid;
    if (
      this.#movable.size === 0 ||
      zxid <= previous ||
      (isClose && tree.ephemeralCountOf(clientId) > EPHEMERALS_MAX)
    )
      return this.#restart(Math.max(zxid, previous) as Zxid);
    const block = this.#blockFor(header.time);
    const { writer } = block;
    const at = writer.length;
    const view = writer.extend(HEADER_BYTES);
    setLong(view, at + 4, previous);
    setLong(view, at + 12, zxid);
    view.setInt32(at + 20, clientId.hi);
    view.setInt32(at + 24, clientId.lo);
    view.setInt32(at + 28, cxid);
    view.setInt32(at + 32, body.type);
    this.#recordAt = at;
    this.#changes = 0;
    block.through = zxid;
    block.timeMs = header.time;
    // Replaced Stats and data serve only the reads that a moving session sent before one of its txns in the journal.
    const keepsState = this.#lastMovableZxid > this.after;
    if (isClose) {
      for (const path of tree.ephemeralPathsOf(clientId)) {
        writeDelete(writer, tree, path, keepsState);
        if (this.#isTooLarge(writer, 1)) return this.#restart(zxid);
      }
    } else if (body.type !== OpCode.multi) this.#changes = writeChanges(writer, tree, body, keepsState);
    else if (!body.txns.some(({ type }) => type === OpCode.error)) {
      for (const part of body.txns)
        if (this.#isTooLarge(writer, writeChanges(writer, tree, part, keepsState)))
          return this.#restart(zxid);
    }
    writer.writeByte(END);
    if (body.type === OpCode.reconfig) writer.writeBuffer(body.data);
    return true;
  }

  /** Completes the record with the result of applying its txn. */
  end(result: TxnResult): void {
    const block = this.#current!;
    const { writer } = block;
    // The changes were predicted from the txn. A change that failed would make them wrong.
    if (result.err !== 0 && this.#changes > 0) {
      this.#restart(block.through);
      return;
    }
    writer.writeBoolean(this.#needsResult);
    if (this.#needsResult) writeResult(writer, result, false);
    const length = writer.length - this.#recordAt;
    writer.setInt(this.#recordAt, length);
    const bytes = length + DECODED_BYTES * (1 + this.#changes);
    block.bytes += bytes;
    block.largestRecordBytes = Math.max(block.largestRecordBytes, length);
    this.#bytes += bytes;
    this.turnoverBytes += bytes;
  }

  #isTooLarge(writer: JuteWriter, moreChanges: number): boolean {
    this.#changes += moreChanges;
    return writer.length - this.#recordAt + DECODED_BYTES * this.#changes > this.bytesMax / 4;
  }

  #blockFor(timeMs: number): JournalBlock {
    const current = this.#current;
    if (
      current !== undefined &&
      current.writer.length + current.largestRecordBytes < BLOCK_BYTES - BLOCK_ROOM_BYTES
    )
      return current;
    if (current !== undefined) {
      const unused = current.writer.capacity - current.writer.length;
      current.bytes += unused;
      this.#bytes += unused;
    }
    for (let oldest = this.blocks.peek(); oldest !== undefined; oldest = this.blocks.peek()) {
      if (this.#bytes <= this.bytesMax && (oldest === current || oldest.timeMs > timeMs - AGE_MS_MAX)) break;
      this.blocks.shift();
      this.#bytes -= oldest.bytes;
      this.after = oldest.through;
      if (oldest.writer.capacity === BLOCK_BYTES) this.#spare = oldest.writer;
    }
    const writer = this.#spare ?? new JuteWriter(BLOCK_BYTES);
    writer.reset();
    this.#spare = undefined;
    this.#current = { writer, through: this.after, timeMs, bytes: 0, largestRecordBytes: 0 };
    this.blocks.push(this.#current);
    return this.#current;
  }

  /** Forgets everything up to and including `zxid`. */
  #restart(zxid: Zxid): false {
    this.after = zxid;
    if (this.#current === undefined) return false;
    this.turnoverBytes += this.bytesMax;
    this.blocks.drain();
    this.#current = undefined;
    this.#bytes = 0;
    return false;
  }
}
