import { ErrorCode } from "../../protocol/error-code.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { ClientAccess } from "../access/rules/client-access.ts";
import type { ConnectionId } from "../connection-id.ts";
import { type Expiring, ExpiryBuckets } from "./expiry-buckets.ts";
import { SessionIds } from "./session-ids.ts";

/**
 * Identifies the server through which a session is connected: 0 for this server, otherwise a learner's link to the
 * leader. A request from anyone but the current owner means that the session has moved (client-protocol 2.5).
 */
export type SessionOwner = number;
/** The owner of sessions that are connected to this server. */
export const OWNER_THIS_SERVER: SessionOwner = 0;
const OWNER_NONE: SessionOwner = -1;

/** The value of `postponedBy` for a timeout that an election has restarted. */
const ELECTION = -1;

const RECENT_SLOTS = 4096;

/** Each server numbers its sessions from 0, so the server id in the top byte keeps them apart. */
function slotOf({ hi, lo }: SessionId): number {
  return (lo + (hi >>> 24) * 577) & (RECENT_SLOTS - 1);
}

/** The state that this server keeps for one session. */
export class TrackedSession implements Expiring {
  readonly id: SessionId;
  /** The timeout negotiated on the session's most recent connection. */
  timeoutMs: number;
  isLocal: boolean;
  /** Whether a closeSession is in progress. A closing session accepts no more requests. */
  isClosing = false;
  owner: SessionOwner = OWNER_NONE;
  /** The session's connection to this server, or 0 if it has none. */
  connection: ConnectionId = 0;
  expiresAtMs = 0;
  /** On a leader: the interruption that has given it extra time since its client was last heard, or 0. */
  postponedBy = 0;
  /** On an ensemble member: when the session's client last sent a request to this server. */
  activeMs = 0;
  /** On an ensemble member: no leader expires the session until one timeout after this time. */
  confirmedMs = Number.NEGATIVE_INFINITY;
  /** Whether the session is in the next batch that `SessionLeases` will ask the leader to confirm. */
  isAwaitingBatch = false;
  /** Whether a txn shows that the client has gone to another server since it connected or last wrote here. */
  hasWrittenElsewhere = false;
  /** Whether another server has recorded a move of the session since it connected here. */
  hasMovedElsewhere = false;
  /**
   * The place of the connection to this server in the order of txns. It is `current` from the txn of its handshake, and
   * `superseded` by another handshake here, or once a later write has succeeded through another server.
   */
  connectionOrder: "unknown" | "current" | "superseded" = "current";
  /** On a leader: what the rules mean for the writes that a learner forwards for it. */
  access: ClientAccess | undefined = undefined;

  constructor(id: SessionId, timeoutMs: number, isLocal: boolean) {
    this.id = id;
    this.timeoutMs = timeoutMs;
    this.isLocal = isLocal;
  }
}

/** The tracker's options. The tick is the width of an expiry bucket. The server id and start time seed session ids. */
export interface SessionTrackerOptions {
  readonly tickTimeMs: number;
  readonly serverId: number;
  readonly startedAtElapsedMs: number;
  /**
   * Whether this server expires global sessions. A learner does not; it reports their activity to the leader instead
   * (quorum-protocol 3.12).
   */
  readonly expiresGlobal?: boolean;
  /** Whether global sessions expire only after {@link SessionTracker.allowExpiry}. */
  readonly needsConsent?: boolean;
}

/**
 * Tracks the server's global and local sessions and their timeouts (client-protocol 7). It creates no txns: it reports
 * expired sessions, and the caller proposes closing them.
 */
export class SessionTracker {
  readonly global: ExpiryBuckets<TrackedSession>;
  readonly local: ExpiryBuckets<TrackedSession>;
  readonly #ids: SessionIds;
  readonly #sessions = new Map<string, TrackedSession>();
  /** A cache in front of the map. Each txn from another server brings a new id, whose key is slow to build and hash. */
  readonly #recent = new Array<TrackedSession | undefined>(RECENT_SLOTS).fill(undefined);
  readonly #expiresGlobal: boolean;
  #touched = new Set<TrackedSession>();
  #localCount = 0;
  /** Global sessions that time out later than this do not expire yet. */
  #allowedMs: number;

  constructor(options: SessionTrackerOptions) {
    this.global = new ExpiryBuckets(options.tickTimeMs);
    this.local = new ExpiryBuckets(options.tickTimeMs);
    this.#ids = new SessionIds(options.serverId, options.startedAtElapsedMs);
    this.#expiresGlobal = options.expiresGlobal ?? true;
    this.#allowedMs = options.needsConsent ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  }

  get globalCount(): number {
    return this.#sessions.size - this.#localCount;
  }

  get localCount(): number {
    return this.#localCount;
  }

  get nextDeadline(): number {
    const globalMs = this.global.nextDeadline;
    return globalMs > this.#allowedMs ? this.local.nextDeadline : Math.min(globalMs, this.local.nextDeadline);
  }

  get(id: SessionId): TrackedSession | undefined {
    const recent = this.#recent[slotOf(id)];
    if (recent?.id.equals(id)) return recent;
    const session = this.#sessions.get(id.key);
    this.#recent[slotOf(id)] = session;
    return session;
  }

  sessions(): Iterable<TrackedSession> {
    return this.#sessions.values();
  }

  /** Creates a session for a client of this server. */
  create(timeoutMs: number, isLocal: boolean, nowMs: number): TrackedSession {
    let id = this.#ids.next();
    // Ids are seeded from the clock at each startup, so a new id can collide with that of a recovered session.
    while (this.#sessions.has(id.key)) id = this.#ids.next();
    const session = this.#add(id, timeoutMs, isLocal, nowMs);
    session.owner = OWNER_THIS_SERVER;
    session.confirmedMs = nowMs;
    return session;
  }

  /**
   * Tracks a global session that already exists, because it was committed or the leader confirmed it. A local session
   * with the same id becomes global. The timeout starts afresh unless the session was already tracked as global.
   */
  trackGlobal(id: SessionId, timeoutMs: number, nowMs: number): TrackedSession {
    const known = this.#sessions.get(id.key);
    if (known === undefined) return this.#add(id, timeoutMs, false, nowMs);
    if (known.isLocal) this.upgrade(known, nowMs);
    return known;
  }

  /**
   * Tracks a global session found in the database when this server starts serving. A learner does not report it as
   * active, because otherwise every learner that joins would extend the life of all dead sessions.
   */
  trackRecovered(id: SessionId, timeoutMs: number, nowMs: number): void {
    const session = this.#add(id, timeoutMs, false, nowMs);
    session.postponedBy = ELECTION;
    this.#touched.delete(session);
  }

  /** Takes over a session from the member's previous role. Its timeout starts afresh, and it has no owner yet. */
  adopt(session: TrackedSession, nowMs: number): void {
    this.remove(session.id);
    session.expiresAtMs = 0;
    session.isClosing = false;
    session.isAwaitingBatch = false;
    session.owner = OWNER_NONE;
    this.#insert(session, nowMs);
  }

  /** Makes a local session a global one (client-protocol 7.4); it keeps its timeout and its connection. */
  upgrade(session: TrackedSession, nowMs: number): void {
    if (!session.isLocal) return;
    this.local.remove(session);
    session.isLocal = false;
    this.#localCount--;
    this.#restart(session, nowMs);
  }

  /** Restarts the session's timeout. False when it is closing or gone: its request must be dropped. */
  touch(session: TrackedSession, nowMs: number): boolean {
    if (session.isClosing) return false;
    this.#restart(session, nowMs);
    return true;
  }

  /** On a leader: restarts the timeout of a global session `delayMs` from now. */
  touchLater(session: TrackedSession, delayMs: number, nowMs: number): void {
    session.postponedBy = 0;
    if (!session.isClosing) this.global.touch(session, delayMs + session.timeoutMs, nowMs);
  }

  #restart(session: TrackedSession, nowMs: number): void {
    session.postponedBy = 0;
    if (session.isLocal) this.local.touch(session, session.timeoutMs, nowMs);
    else if (this.#expiresGlobal) this.global.touch(session, session.timeoutMs, nowMs);
    else this.#touched.add(session);
  }

  /** Lets the global sessions expire that had timed out at `timeMs`. */
  allowExpiry(timeMs: number): void {
    this.#allowedMs = Math.max(this.#allowedMs, timeMs);
  }

  /**
   * Leaves global sessions at least `waitedMs` from now, or their whole timeout if that is shorter. A session gets extra
   * time once between two signs of its client, or repeated interruptions would keep a dead client's locks for ever.
   *
   * @param interruption a positive number that identifies the interruption
   * @returns whether a session now expires later
   */
  postponeExpiry(interruption: number, waitedMs: number, nowMs: number): boolean {
    let hasPostponed = false;
    for (const session of this.global.expiringBefore(nowMs + waitedMs)) {
      const leftMs = Math.min(waitedMs, session.timeoutMs);
      const isEligible = session.postponedBy === 0 || session.postponedBy === interruption;
      if (!isEligible || session.expiresAtMs > nowMs + leftMs) continue;
      session.postponedBy = interruption;
      this.global.touch(session, leftMs, nowMs);
      hasPostponed = true;
    }
    return hasPostponed;
  }

  /** A learner's global sessions that were touched since the last call, for the reply to the leader's PING. */
  takeTouched(): Iterable<TrackedSession> {
    const touched = this.#touched;
    this.#touched = new Set();
    return touched;
  }

  /** Marks the session as closing, after which {@link touch} returns false. */
  startClosing(session: TrackedSession): void {
    session.isClosing = true;
    (session.isLocal ? this.local : this.global).remove(session);
  }

  /** Removes a session once its close has been applied. Returns it, if it was tracked. */
  remove(id: SessionId): TrackedSession | undefined {
    const session = this.#sessions.get(id.key);
    if (session === undefined) return undefined;
    this.startClosing(session);
    this.#sessions.delete(id.key);
    this.#recent[slotOf(id)] = undefined;
    this.#touched.delete(session);
    if (session.isLocal) this.#localCount--;
    return session;
  }

  /** Returns the sessions that have timed out and marks them as closing. */
  takeExpired(nowMs: number): readonly TrackedSession[] {
    const global = this.global.takeExpired(Math.min(nowMs, this.#allowedMs));
    const local = this.local.takeExpired(nowMs);
    for (const session of global) session.isClosing = true;
    for (const session of local) session.isClosing = true;
    if (local.length === 0) return global;
    return [...global, ...local];
  }

  /**
   * Checks whether `owner` may make a request in the session (client-protocol 7.3). Returns OK, UNKNOWNSESSION,
   * SESSIONEXPIRED if it is closing, or SESSIONMOVED. A session without an owner is assigned to `owner`.
   */
  check(id: SessionId, owner: SessionOwner): ErrorCode {
    const session = this.get(id);
    if (session === undefined) return ErrorCode.UNKNOWNSESSION;
    if (session.isClosing) return ErrorCode.SESSIONEXPIRED;
    if (session.owner === OWNER_NONE) session.owner = owner;
    return session.owner === owner ? ErrorCode.OK : ErrorCode.SESSIONMOVED;
  }

  /**
   * Like {@link check}, but requires a global session, as ephemeral znodes do. An unknown session counts as expired.
   */
  checkGlobal(id: SessionId, owner: SessionOwner): ErrorCode {
    const code = this.check(id, owner);
    if (code === ErrorCode.UNKNOWNSESSION) return ErrorCode.SESSIONEXPIRED;
    if (code === ErrorCode.OK && this.#sessions.get(id.key)!.isLocal)
      return ErrorCode.EPHEMERALONLOCALSESSION;
    return code;
  }

  /** Moves the session to `owner`, after a connect or a revalidation. */
  setOwner(session: TrackedSession, owner: SessionOwner): void {
    session.owner = owner;
  }

  #add(id: SessionId, timeoutMs: number, isLocal: boolean, nowMs: number): TrackedSession {
    return this.#insert(new TrackedSession(id, timeoutMs, isLocal), nowMs);
  }

  #insert(session: TrackedSession, nowMs: number): TrackedSession {
    const { id, isLocal } = session;
    this.#sessions.set(id.key, session);
    this.#recent[slotOf(id)] = session;
    if (isLocal) this.#localCount++;
    this.#restart(session, nowMs);
    return session;
  }
}
