// Input: the clock. The host calls `tick` whenever the next deadline is reached.
// Output: internal write requests to the stages, which close expired sessions and delete empty containers.

import { Fifo } from "../../../base/fifo.ts";
import { ROOT_PATH } from "../../../protocol/path.ts";
import { SetACLRequest } from "../../../protocol/records/proto.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import { RuleReaper } from "../../access/rules/rule-reaper.ts";
import { NO_IDS } from "../../auth/auth-scheme.ts";
import { closeSession } from "../../operations/close-session.ts";
import { deleteContainer } from "../../operations/delete-container.ts";
import { initialAclOf, isRootUnclaimed, setInitialAcl } from "../../operations/set-initial-acl.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import { ContainerReaper } from "../../tree/container-ttl.ts";
import type { Context } from "../context.ts";
import type { Stage } from "../stage.ts";
import { ownRequest } from "./own-request.ts";

const NEVER = Number.POSITIVE_INFINITY;
/** The time from one step of compaction to the next, in which requests are served. */
const COMPACTION_PAUSE_MS = 1;
/** Reaping pauses at this many uncommitted deletions, so that clients' writes never queue behind more. */
const DELETIONS_IN_FLIGHT_MAX = 1000;

/**
 * Runs the timed tasks: it fires deferred watches, expires sessions, closes idle connections, deletes empty containers
 * and expired rules, and compacts.
 */
export class Housekeeping {
  readonly #context: Context;
  readonly #next: Stage;
  /** Defined only on a server that creates txns: a standalone server or a leader. */
  readonly #reaper: ContainerReaper | undefined;
  readonly #ruleReaper: RuleReaper | undefined;
  /** The paths whose deletion was proposed, oldest first. */
  readonly #deleting = new Fifo<string>();
  #compactAtMs = 0;

  constructor(context: Context, next: Stage) {
    this.#context = context;
    this.#next = next;
    const { containerCheckIntervalMs, containersPerMinuteMax, containerNeverUsedMaxMs } =
      context.options.containers;
    if (!context.makesTxns) return;
    this.#ruleReaper = new RuleReaper(context.rules, context.provided.startedAt);
    this.#reaper = new ContainerReaper(
      context.database.tree,
      {
        containerCheckIntervalMs,
        maxPerMinute: containersPerMinuteMax,
        maxNeverUsedIntervalMs: containerNeverUsedMaxMs,
      },
      context.provided.startedAt,
    );
  }

  /** When {@link tick} has something to do next, on the monotonic clock; Infinity = never. */
  get nextDeadline(): number {
    const { sessions, connections, database, leases, turn, watchEvents } = this.#context;
    if (watchEvents.watches.deferred.isPending) return turn.elapsedMs;
    return Math.min(
      database.tree.compaction.isDue ? this.#compactAtMs : NEVER,
      sessions.nextDeadline,
      connections.silent.nextDeadline,
      leases?.nextDeadline ?? NEVER,
      this.#reapAtMs(),
    );
  }

  tick(): void {
    const { sessions, connections, leases, turn, watchEvents } = this.#context;
    watchEvents.watches.deferred.fireSlice();
    for (const session of sessions.takeExpired(turn.elapsedMs)) this.#expire(session);
    connections.closeSilent();
    this.#compact();
    this.#context.memory.check();
    leases?.tick();
    if (this.#ruleReaper !== undefined) this.#delete(this.#ruleReaper.step(turn));
    if (turn.elapsedMs < this.#reapAtMs()) return;
    const paths = this.#reaper!.step(turn);
    for (const path of paths) this.#deleting.push(path);
    this.#delete(paths);
  }

  /** Requests the deletion of znodes that have just been judged, each only in the state that the tree shows now. */
  #delete(paths: readonly string[]): void {
    const { database, turn } = this.#context;
    const { tree } = database;
    const requests = paths.map((path) =>
      ownRequest(turn, deleteContainer, null, (body) => {
        body.writeString(path);
        body.writeZxid(tree.mzxid(tree.lookup(path)));
      }),
    );
    for (const request of requests) this.#next.take(request);
  }

  /** See {@link ContainerReaper.overdue}. */
  get overdueContainers(): number {
    return this.#reaper?.overdue(this.#context.turn.elapsedMs) ?? 0;
  }

  #reapAtMs(): number {
    const { database, changes } = this.#context;
    for (const deleting = this.#deleting; deleting.length >= DELETIONS_IN_FLIGHT_MAX; deleting.shift()) {
      const oldest = deleting.peek()!;
      if (database.tree.lookup(oldest) >= 0 && !changes.exists(oldest)) return NEVER;
    }
    return this.#reaper?.nextDeadline ?? NEVER;
  }

  #compact(): void {
    const { database, turn } = this.#context;
    this.#compactAtMs = turn.elapsedMs + COMPACTION_PAUSE_MS;
    if (database.tree.compaction.isDue) database.tree.compaction.step();
  }

  #expire(session: TrackedSession): void {
    const { outbox, stats } = this.#context;
    stats.counters.stale_sessions_expired++;
    outbox.event({ kind: "sessionExpired", session: session.id, timeoutMs: session.timeoutMs });
    this.#close(session);
  }

  /** Ends a session for an operator. Every server sees the same txn as for an expiry, and closes the connection. */
  end(id: SessionId): void {
    const { database, provided, makesTxns, sessions, turn } = this.#context;
    const session = sessions.get(id);
    if (session === undefined || session.isClosing) return;
    // A session whose createSession is not committed yet cannot be closed.
    if (!session.isLocal && !database.sessions.has(id.key)) return;
    if (session.isLocal || makesTxns) {
      sessions.startClosing(session);
      this.#close(session);
    }
    // The request skips this learner's stages, because no client of it waits for the reply.
    else provided.leader?.forward(ownRequest(turn, closeSession, session));
  }

  #close(session: TrackedSession): void {
    const { connections, turn } = this.#context;
    // Otherwise, the reads queued for a client that is not reading its replies would all run before the closeSession,
    // to no purpose.
    const connection = connections.byId.get(session.connection);
    if (connection?.flow.awaitsHost) connections.close(connection);
    if (session.isLocal) this.#context.endSession(session);
    else this.#next.take(ownRequest(turn, closeSession, session));
  }

  /** Makes `admin.initialAdministrator` the administrator. Call it before any client's request, which it must precede. */
  claimRoot(): void {
    const { accessControl, database, options, outbox, turn } = this.#context;
    const subject = options.initialAdministrator;
    if (subject === undefined || !isRootUnclaimed(database.tree)) return;
    const acl = initialAclOf(subject);
    const isValid = "acl" in accessControl.fixUp(acl, NO_IDS);
    outbox.event({ kind: "initialAdministrator", subject, isValid });
    if (!isValid) return;
    const record = { path: ROOT_PATH, acl, version: 0 };
    this.#next.take(ownRequest(turn, setInitialAcl, null, (body) => SetACLRequest.write(body, record)));
  }

  /**
   * Closes sessions that no longer exist but still own ephemeral znodes. It uses ordinary closeSession txns so that
   * every server removes the same znodes.
   */
  closeDeadSessions(ids: Iterable<SessionId>): void {
    for (const id of ids) {
      const request = ownRequest(this.#context.turn, closeSession, null);
      request.forwardedFor = id;
      this.#next.take(request);
    }
  }
}
