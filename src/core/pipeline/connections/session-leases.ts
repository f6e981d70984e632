import { LEASE } from "../../../protocol/flow-control.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import type { Turn } from "../turn.ts";
import type { Connections } from "./connections.ts";
import type { LeaseExtension } from "./lease-extension.ts";

const NEVER = Number.POSITIVE_INFINITY;

// All of these are fractions of the session's timeout. docs/internals/session-leases.md has the timing argument.
/** The least time that a confirmation may take, for a client whose own silence has used up the lease. */
const GRACE = 1 / 6;
/** How long requests are collected before one confirmation is requested for all of them. */
const BATCH = 1 / 12;
/**
 * A confirmation is requested at once when less than this is left of the lease. It is the time in which a silent leader
 * must be replaced. The ping of an idle client leaves a half, so those pings are still collected for a moment.
 */
const RESERVE = 23 / 48;
/** Leases that end this close together are ended in one pass, which bounds the number of passes. */
export const SLACK: number = 1 / 100;
/** A session is resumed only if the leader has heard from a quorum this recently. */
export const RESUME_CONTACT = 1 / 3;

/** A leader resumes a session only if it has heard from a quorum since the returned time. */
export function resumeContactMs(timeoutMs: number, nowMs: number, extension?: LeaseExtension): number {
  const recentMs = nowMs - timeoutMs * RESUME_CONTACT;
  const isExtended = extension !== undefined && extension.untilMs >= nowMs + timeoutMs * GRACE;
  return isExtended ? Math.min(recentMs, extension.sinceMs) : recentMs;
}

/**
 * Calls `confirmed` once the leader knows of all session activity up to `activeMs` and has heard from a quorum since.
 * It never calls it if this server is cut off.
 */
export type Confirm = (activeMs: number, confirmed: () => void) => void;

/** The requests of one session that one confirmation will cover. */
interface Activity {
  readonly session: TrackedSession;
  readonly firstMs: number;
  /** The time of the last request. It is set when the confirmation is requested. */
  lastMs: number;
}

/**
 * Closes the connection of a session that this member can no longer keep alive. A client takes every reply as a sign
 * that its session lives, but only the leader of a quorum decides that. Without this, the client of a partitioned
 * member would keep its locks while the other members expire its session.
 */
export class SessionLeases {
  readonly #confirm: Confirm;
  readonly #connections: Connections;
  readonly #turn: Turn;
  readonly #extension: LeaseExtension | undefined;
  /** Activity for which no confirmation has been requested yet. */
  #collected: Activity[] = [];
  /** Activity whose confirmation is outstanding. There is at most one such request. */
  #requested: Activity[] = [];
  #requestAtMs = NEVER;
  #closeAtMs = NEVER;
  /** When a connection was last closed because its lease had ended. */
  endedAtMs: number = Number.NEGATIVE_INFINITY;

  constructor(confirm: Confirm, connections: Connections, turn: Turn, extension?: LeaseExtension) {
    this.#extension = extension;
    this.#confirm = confirm;
    this.#connections = connections;
    this.#turn = turn;
  }

  get nextDeadline(): number {
    return Math.min(this.#closeAtMs, this.#requested.length === 0 ? this.#requestAtMs : NEVER);
  }

  /** Records a request from the session's client on this server. */
  active(session: TrackedSession): void {
    const nowMs = this.#turn.elapsedMs;
    session.activeMs = nowMs;
    // This server expires its local sessions itself. The time matters if the session is upgraded.
    if (session.isLocal) session.confirmedMs = nowMs;
    else if (!session.isAwaitingBatch) this.#collect(session, nowMs);
  }

  /** Starts the lease of a session that is resumed by a leader that has heard from a quorum since `contactMs`. */
  resumed(session: TrackedSession, contactMs: number): void {
    session.confirmedMs = Math.max(session.confirmedMs, contactMs);
    // The session's earlier activity may be overdue already, and would then set no deadline for the new connection.
    session.isAwaitingBatch = false;
    this.active(session);
  }

  /** Continues the lease of a session that was held during an election. The hold has used up any grace. */
  kept(session: TrackedSession): void {
    const nowMs = this.#turn.elapsedMs;
    session.activeMs = nowMs;
    if (!session.isLocal) this.#collect(session, nowMs, Number.NEGATIVE_INFINITY);
  }

  #collect(session: TrackedSession, nowMs: number, firstMs = nowMs): void {
    const activity = { session, firstMs, lastMs: nowMs };
    session.isAwaitingBatch = true;
    this.#collected.push(activity);
    const endMs = deadlineOf(activity);
    const { timeoutMs } = session;
    this.#closeAtMs = Math.min(this.#closeAtMs, endMs);
    const requestAtMs = Math.max(nowMs, Math.min(nowMs + timeoutMs * BATCH, endMs - timeoutMs * RESERVE));
    this.#requestAtMs = Math.min(this.#requestAtMs, Math.floor(requestAtMs));
  }

  /** Checks the leases at `timeMs`, because their extension has been shortened. */
  checkAt(timeMs: number): void {
    this.#closeAtMs = Math.min(this.#closeAtMs, Math.floor(timeMs));
  }

  tick(): void {
    const nowMs = this.#turn.elapsedMs;
    if (this.#requested.length === 0 && nowMs >= this.#requestAtMs) this.#request();
    if (nowMs >= this.#closeAtMs) this.#closeOverdue();
  }

  #request(): void {
    let latestMs = 0;
    for (const activity of this.#collected) {
      activity.session.isAwaitingBatch = false;
      activity.lastMs = activity.session.activeMs;
      latestMs = Math.max(latestMs, activity.lastMs);
    }
    this.#requested = this.#collected;
    this.#collected = [];
    this.#requestAtMs = NEVER;
    this.#confirm(latestMs, () => this.#confirmed());
  }

  #confirmed(): void {
    for (const { session, lastMs } of this.#requested) {
      session.confirmedMs = Math.max(session.confirmedMs, lastMs);
    }
    this.#requested = [];
    this.#closeAtMs = NEVER;
    for (const activity of this.#collected) this.#closeAtMs = Math.min(this.#closeAtMs, deadlineOf(activity));
  }

  #closeOverdue(): void {
    const nowMs = this.#turn.elapsedMs;
    this.#closeAtMs = NEVER;
    for (const activity of [...this.#requested, ...this.#collected]) {
      const { session } = activity;
      const endMs = deadlineOf(activity, this.#extension);
      if (endMs > nowMs + session.timeoutMs * SLACK) this.#closeAtMs = Math.min(this.#closeAtMs, endMs);
      else this.#close(session);
    }
  }

  #close(session: TrackedSession): void {
    const connection = this.#connections.byId.get(session.connection);
    if (connection === undefined) return;
    this.endedAtMs = this.#turn.elapsedMs;
    const silentMs = Math.round(this.#turn.elapsedMs - session.confirmedMs);
    this.#connections.expire(
      connection,
      `no leader with a quorum has confirmed its session for ${silentMs} ms, and its timeout is ${session.timeoutMs} ms`,
    );
  }
}

/** The time by which the session's connection must close, unless a confirmation comes. */
export function leaseEndOf({ confirmedMs, timeoutMs }: TrackedSession, extension?: LeaseExtension): number {
  const endMs = confirmedMs + timeoutMs * LEASE;
  return extension?.apply(endMs) ?? endMs;
}

function deadlineOf({ session, firstMs }: Activity, extension?: LeaseExtension): number {
  return Math.floor(Math.max(leaseEndOf(session, extension), firstMs + session.timeoutMs * GRACE));
}
