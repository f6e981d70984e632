// Input: the clients of a member that has lost its leader, what they send, and the txns that the member applies.
// Output: nothing reaches a client. Replies and watch events collect in the outbox until the member serves again.

import { invariant } from "../../../base/invariant.ts";
import { decodeConnectRequest } from "../../../protocol/handshake.ts";
import { JuteError } from "../../../protocol/jute-reader.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import type { LoggedTxn } from "../../../protocol/txn.ts";
import type { ConnectionId } from "../../connection-id.ts";
import type { Input, LogEntry } from "../../ready.ts";
import { negotiateTimeout, timeoutBounds } from "../../session/session-timeout.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import type { Database } from "../../tree/database.ts";
import type { WatchManager } from "../../watch/watch-manager.ts";
import type { Connection, Request } from "../connections/connection.ts";
import { leaseEndOf, SLACK } from "../connections/session-leases.ts";
import { Context } from "../context.ts";
import type { MachineOptions } from "../machine-options.ts";
import { isResultOf, LeaderCommits } from "../sources/leader-commits.ts";
import { Apply } from "../stages/apply.ts";
import { AwaitTurn } from "../stages/await-turn.ts";
import { Respond } from "../stages/respond.ts";
import { exportClients, importClients, type KeptClients } from "./client-state.ts";

// These are fractions of the session's timeout.
/** The longest hold without a renewal. The other members may serve, so the client needs time to reach one. */
const HOLD = 1 / 3;
/**
 * The hold is not renewed for a request that had waited this long before it. The client would probably time out before
 * the reply, and would then begin to try the other servers later than on Apache.
 */
const WAITED_MAX = 1 / 4;
/** How long a handshake waits. A client whose lease has ended elsewhere has only a sixth left to find a server. */
const HANDSHAKE_WAIT = 1 / 8;

/** Above this many bytes of withheld output, the connections that have any are closed. */
export const OUTPUT_BYTES_MAX: number = 64 * 1024 * 1024;
/** The output is measured after this many txns, because that takes a pass over the connections. */
const TXNS_PER_MEASUREMENT = 32;

const NEVER = Number.POSITIVE_INFINITY;
const MOVED = "its session has been used through another server";

/** The end of a learner's pipeline, on one database. */
interface Pipeline {
  readonly context: Context;
  readonly commits: LeaderCommits;
}

/**
 * Keeps a member's clients while it has no leader (decision 45). Each txn that the member applies meanwhile takes its
 * usual path: it fires watches, replies to its write and releases the reads queued after that. So the withheld output
 * is exactly what a slow server would have sent.
 */
export class HeldClients {
  readonly #inputs: Input[] = [];
  readonly #deadlines = new Map<ConnectionId, number>();
  readonly #unrenewed = new Set<ConnectionId>();
  readonly #handshakeWaitMaxMs: number;
  #pipeline: Pipeline;
  #nextDeadline = NEVER;
  #txns = 0;

  /** @param handshakeWaitMaxMs applies even if the hold is renewed, because a client waits at each member in turn */
  constructor(options: MachineOptions, state: KeptClients, handshakeWaitMaxMs: number) {
    this.#handshakeWaitMaxMs = handshakeWaitMaxMs;
    this.#pipeline = pipelineOf(options, state);
    for (const connection of state.connections) this.#keep(connection);
    this.#closeOverdue();
  }

  get database(): Database {
    return this.#pipeline.context.database;
  }

  get watches(): WatchManager {
    return this.#pipeline.context.watchEvents.watches;
  }

  get nextDeadline(): number {
    return this.#nextDeadline;
  }

  #keep(connection: Connection): void {
    const { inbox, phase, session, queue } = connection;
    if (phase === "handshake" && inbox !== undefined) this.#limitHandshake(connection, inbox.first);
    if (session === null) return;
    const waitedMs = this.#pipeline.context.turn.elapsedMs - (queue.peek()?.receivedAtMs ?? NEVER);
    if (waitedMs > session.timeoutMs * WAITED_MAX) this.#unrenewed.add(connection.id);
    if (connection.flow.service === "ended") this.#pipeline.context.connections.forget(connection);
    else if (session.hasWrittenElsewhere) this.#close(connection, MOVED);
    else if ([...queue].some(isExpiry)) this.#close(connection, "its session has expired");
    else this.#limitSession(connection, session);
  }

  /** Lets the sessions wait as if the hold began now, or until `unrenewedEndMs`. Their leases still apply. */
  renew(unrenewedEndMs: number): void {
    for (const connection of this.#pipeline.context.connections.byId.values()) {
      const { id, session } = connection;
      if (session !== null)
        this.#limitSession(connection, session, this.#unrenewed.has(id) ? unrenewedEndMs : NEVER);
    }
  }

  #limitSession(connection: Connection, session: TrackedSession, endMs = NEVER): void {
    const { provided, turn } = this.#pipeline.context;
    const holdEndMs = turn.elapsedMs + session.timeoutMs * HOLD;
    this.#limit(connection, Math.min(endMs, holdEndMs, leaseEndOf(session, provided.extension)));
  }

  #limit({ id }: Connection, deadlineMs: number): void {
    this.#deadlines.set(id, Math.floor(deadlineMs));
    this.#nextDeadline = Math.min(this.#nextDeadline, Math.floor(deadlineMs));
  }

  /** Takes an input that concerns clients. Whatever could lead to a reply waits for the next role. */
  step(input: Input): void {
    const { inboxes, connections, turn } = this.#pipeline.context;
    if (input.kind === "connectionOpened") connections.open(input);
    else if (input.kind === "tick") {
      if (turn.elapsedMs >= this.#nextDeadline) this.#closeOverdue();
    } else if ("connection" in input && input.kind !== "stopAnnounced") {
      const connection = connections.byId.get(input.connection);
      if (connection === undefined) return;
      if (input.kind === "frame") this.#frame(connection, input.bytes);
      else if (input.kind === "connectionClosed") connections.forget(connection);
      else if (input.kind === "closeConnection") connections.close(connection);
      else if (input.kind === "leaving") inboxes.setLeaving(connection, input.isLeaving, true);
      else if (input.kind !== "outputChecked" && input.kind !== "inputUnread") this.#inputs.push(input);
    }
  }

  /** Sets the current time. It must never decrease. */
  at(now: MachineOptions["startedAt"]): void {
    this.#pipeline.context.turn.set(now);
  }

  #frame(connection: Connection, bytes: Uint8Array): void {
    const { inboxes, connections } = this.#pipeline.context;
    connections.received(connection, bytes);
    if (connection.phase === "handshake" && connection.inbox === undefined)
      this.#limitHandshake(connection, bytes);
    if (connection.phase !== "closed") inboxes.add(connection, bytes);
  }

  #limitHandshake(connection: Connection, bytes: Uint8Array): void {
    const { connections, options, turn } = this.#pipeline.context;
    try {
      const { timeOut } = decodeConnectRequest(bytes, options.fieldBytesMax).record;
      const bounds = timeoutBounds(options.tickTimeMs, options.timeoutMinMs, options.timeoutMaxMs);
      const waitMs = Math.min(negotiateTimeout(timeOut, bounds) * HANDSHAKE_WAIT, this.#handshakeWaitMaxMs);
      this.#limit(connection, turn.elapsedMs + waitMs);
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      connections.closeMalformed(connection, `its first frame is not a ConnectRequest: ${error.message}`);
    }
  }

  #closeOverdue(): void {
    const { connections, turn } = this.#pipeline.context;
    this.#nextDeadline = NEVER;
    for (const [id, deadlineMs] of this.#deadlines) {
      const connection = connections.byId.get(id);
      if (connection !== undefined && deadlineMs > turn.elapsedMs + connection.sessionTimeoutMs * SLACK) {
        this.#nextDeadline = Math.min(this.#nextDeadline, deadlineMs);
        continue;
      }
      this.#deadlines.delete(id);
      if (connection !== undefined) this.#close(connection, "its session cannot wait longer for a leader");
    }
  }

  /** Applies the next txn of the member's history, which need not be committed yet. */
  apply(txn: LoggedTxn, entry: LogEntry): void {
    const { context, commits } = this.#pipeline;
    const session = context.sessions.get(txn.header.clientId);
    const connection = session && context.connections.byId.get(session.connection);
    if (connection !== undefined) releaseSyncsBefore(connection, txn);
    commits.committed(txn, entry);
    if (connection !== undefined && session?.hasWrittenElsewhere) this.#close(connection, MOVED);
    if (++this.#txns % TXNS_PER_MEASUREMENT === 0) this.#boundOutput();
  }

  #boundOutput(): void {
    const { connections, outbox } = this.#pipeline.context;
    if (outbox.pendingBytes <= OUTPUT_BYTES_MAX) return;
    const reason = `the replies and watch events that wait for a leader exceed ${OUTPUT_BYTES_MAX} bytes`;
    for (const connection of connections.byId.values())
      if (connection.output !== null) this.#close(connection, reason);
  }

  /** Continues on another database, for example one that was loaded after a truncation of the log. */
  moveTo(options: MachineOptions): void {
    this.#pipeline = pipelineOf(options, exportClients(this.#pipeline.context, []));
  }

  /** Ends the hold, and returns the clients for the next role. */
  detachClients(): KeptClients {
    this.#closeOverdue();
    return exportClients(this.#pipeline.context, this.#inputs);
  }

  /** Ends the hold by closing all connections. Returns their number. */
  closeAll(): number {
    const { connections } = this.#pipeline.context;
    const { size } = connections.byId;
    for (const connection of connections.byId.values()) connections.close(connection);
    return size;
  }

  #close(connection: Connection, reason: string): void {
    this.#pipeline.context.connections.expire(connection, reason);
  }

  checkInvariants(): void {
    for (const { id, session } of this.#pipeline.context.connections.byId.values()) {
      if (session === null) continue;
      const deadlineMs = this.#deadlines.get(id) ?? NEVER;
      invariant(
        deadlineMs <= leaseEndOf(session, this.#pipeline.context.provided.extension),
        "a session is held beyond its lease",
      );
      invariant(deadlineMs >= this.#nextDeadline, "no tick is due at the end of a hold");
    }
  }
}

function pipelineOf(options: MachineOptions, state: KeptClients): Pipeline {
  const context = new Context({ ...options, role: "follower", watches: state.watches });
  context.offersBulkWrites = state.offersBulkWrites;
  importClients(context, state);
  for (const { queue } of state.connections) for (const request of queue) context.pressure.accepted(request);
  const turns = new AwaitTurn(context, new Apply(context, new Respond(context)), false);
  return { context, commits: new LeaderCommits(context, turns) };
}

/** Whether this server, as the leader, had begun to close the session because it had timed out. */
function isExpiry({ connection, operation }: Request): boolean {
  return connection === null && operation.type === OpCode.closeSession;
}

/**
 * The old leader's reply to a sync may be lost although a later write of the session survives. That write is ordered
 * after everything that the sync had to wait for, so the sync is complete.
 */
function releaseSyncsBefore({ queue }: Connection, txn: LoggedTxn): void {
  const before: Request[] = [];
  for (const request of queue) {
    if (!request.isPending) continue;
    if (request.operation.kind !== "write") before.push(request);
    else {
      if (isResultOf(request, txn)) for (const sync of before) sync.isPending = false;
      return;
    }
  }
}
