import {
  CHECK_INTERVAL,
  CHECKED_SILENCE,
  CLIENT_SILENCE_MAX,
  checkedSilence,
  expectsPings,
  isDeadlocked,
  isReplyMoving,
  isTakingReplies,
  LEASE,
  OUTPUT_BYTES_SMALL,
  type OutputStatus,
  PROXY_PING_XID,
  type SilentClient,
  WAITING_SILENCE,
} from "../../../protocol/flow-control.ts";
import type { InputUnread } from "../../ready.ts";
import type { Connection } from "../connections/connection.ts";
import type { Context } from "../context.ts";

const NEVER = Number.POSITIVE_INFINITY;

/**
 * Decides what keeps a session alive (docs/internals/flow-control.md#what-keeps-a-session-alive). The arrival of a
 * request is a sign of life. So is the progress of a client's output, if that client cannot be expected to ping. The
 * execution of a request is not, because its client may have died while the request waited.
 *
 * There are two failures to avoid. A client takes every reply as proof that its session is alive, so if the session
 * expired while replies were still reaching it, a lock could have two holders. And if a dead client counted as alive,
 * its locks would not be released.
 *
 * The durations in this file are fractions of the session's timeout, which is a connection's `silenceLimitMs`.
 * `protocol/flow-control.ts` defines them. A *check* asks the host how much of a silent client's output is still
 * pending, and {@link outputChecked} takes the answer.
 */
export class Liveness {
  nextDeadline: number = NEVER;
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Records the arrival of a client's frame. */
  heard(connection: Connection, frame: "request" | "ping"): void {
    const { activity, silenceLimitMs } = connection;
    const nowMs = this.#context.turn.elapsedMs;
    // A connection that is blocked in both directions is *deadlocked*, and the host then makes room so that its socket
    // is read again. But the connection of a dead client looks the same. The frames that are read within
    // `CHECK_INTERVAL` after that are *old*: they have waited in the socket, and counting them would prolong a dead
    // client's locks. A live client goes on sending, or takes its replies. An old ping is recorded as a request,
    // because after a ping, taking replies would be no sign of life.
    const isOld = nowMs < activity.deadlockedMs + silenceLimitMs * CHECK_INTERVAL;
    activity.lastFrame = isOld ? "request" : frame;
    if (activity.lastFrame === "ping") activity.pingHabit.pinged(nowMs, silenceLimitMs);
    else activity.pingHabit.requested();
    if (isOld && isStillDeadlocked(connection)) return;
    activity.heardMs = nowMs;
    activity.unchecked.heard(nowMs, silenceLimitMs);
    this.#keepAlive(connection);
    this.#tickBy(nowMs + silenceLimitMs * earliestCheck(connection));
  }

  /** Records the arrival of a ping, which a proxy may have sent on behalf of a client that is taking its replies. */
  pinged(connection: Connection, xid: number): void {
    if (xid !== PROXY_PING_XID) this.heard(connection, "ping");
    else {
      connection.activity.lastFrame = "proxyPing";
      if (!this.#hasGivenUp(connection)) this.#keepAlive(connection);
    }
  }

  /** The connection's inbox is full, so its socket is not read. That may become a deadlock, so a check is scheduled. */
  paused({ silenceLimitMs }: Connection): void {
    this.#tickBy(this.#context.turn.elapsedMs + silenceLimitMs * CHECK_INTERVAL);
  }

  /**
   * Takes over a connection that has stayed open during an election. The election has restarted its session's timeout.
   */
  adopt(connection: Connection): void {
    this.nextDeadline = connection.activity.aliveMs = this.#context.turn.elapsedMs;
    if (connection.inbox !== undefined) this.heard(connection, "request");
  }

  /**
   * Restarts the timeout of the connection's session. In an ensemble, it also reports the activity to the session's
   * lease (docs/internals/session-leases.md).
   */
  #keepAlive({ activity, session }: Connection): void {
    const { leases, sessions, turn } = this.#context;
    activity.aliveMs = turn.elapsedMs;
    activity.hasNewReply = false;
    if (session !== null && sessions.touch(session, turn.elapsedMs)) leases?.active(session);
  }

  #tickBy(deadlineMs: number): void {
    if (deadlineMs < this.nextDeadline) this.nextDeadline = Math.ceil(deadlineMs);
  }

  /** Asks the host about the output of the silent clients. */
  tick(): void {
    const { connections, outbox, turn } = this.#context;
    const nowMs = turn.elapsedMs;
    if (nowMs < this.nextDeadline) return;
    this.nextDeadline = NEVER;
    for (const connection of connections.byId.values()) {
      const { activity, flow, id, phase, silenceLimitMs } = connection;
      if (phase !== "open" || flow.service === "ended") continue;
      const earliestMs = activity.heardMs + silenceLimitMs * earliestCheck(connection);
      if (earliestMs <= nowMs && needsCheck(connection, nowMs))
        outbox.event({ kind: "outputQueried", connection: id });
      this.#tickBy(Math.max(earliestMs, nowMs + silenceLimitMs * CHECK_INTERVAL));
    }
  }

  /**
   * Keeps a session alive while the I/O thread of its connection is stalled. That thread reads no pings, but the kernel
   * goes on delivering earlier replies, so the client still believes in its session. If the session expired, another
   * client could get a lock that this one still uses.
   *
   * A client that had been silent for `CLIENT_SILENCE_MAX` before the stall has given the connection up, so its session
   * is not kept.
   * @param unreadMs for how long the thread has not read the socket
   */
  inputUnread(connection: Connection, unreadMs: number): void {
    const { connections, turn } = this.#context;
    const { aliveMs, heardMs } = connection.activity;
    const { silenceLimitMs } = connection;
    if (turn.elapsedMs - aliveMs < silenceLimitMs * CHECKED_SILENCE) return;
    if (turn.elapsedMs - unreadMs - heardMs > silenceLimitMs * CLIENT_SILENCE_MAX) return;
    connections.touch(connection);
    this.#keepAlive(connection);
  }

  /**
   * Applies the rule of {@link inputUnread} to a connection that the server has closed, but whose socket the stalled
   * thread has not closed yet. That socket may go on delivering replies too. While the session is kept alive, the
   * deadline for closing the socket moves with it.
   */
  closeDelayed({ client, unreadMs }: InputUnread): void {
    if (client === undefined) return;
    const { connections, leases, sessions, turn } = this.#context;
    const session = sessions.get(client.sessionId);
    const silentMs = turn.elapsedMs - unreadMs - client.aliveMs;
    if (
      session &&
      silentMs <= session.timeoutMs * CLIENT_SILENCE_MAX &&
      sessions.touch(session, turn.elapsedMs)
    ) {
      leases?.active(session);
      client.closeByMs = Math.max(client.closeByMs, connections.closeDeadlineOf(session));
    } else client.closeByMs = NEVER;
  }

  /**
   * Takes the host's report on the output of a silent client. If the client is taking its replies, its session is kept
   * alive. If its session may expire soon, the connection is closed. If both directions are blocked, the host is told
   * to buffer more output, which ends the deadlock.
   */
  outputChecked(connection: Connection, status: OutputStatus): void {
    const { connections, outbox, turn } = this.#context;
    const { activity, id, silenceLimitMs } = connection;
    const { pendingBytes } = status;
    const client = silentClientOf(connection);
    const silentMs = Math.round(turn.elapsedMs - activity.aliveMs);
    activity.unchecked.checked(pendingBytes);
    if (isReplyMoving(client, status)) activity.repliedMs = turn.elapsedMs;
    if (
      !expectsPings(client, pendingBytes) &&
      isTakingReplies(client, status) &&
      !this.#hasGivenUp(connection)
    ) {
      connections.touch(connection);
      this.#keepAlive(connection);
    } else if (
      silentMs >= silenceLimitMs * LEASE &&
      (pendingBytes > OUTPUT_BYTES_SMALL || client.isDelayed)
    ) {
      // Output that arrived after the expiry would tell the client that it still has its locks.
      const reason = `its client has not taken all its replies, and has shown no sign of life for ${silentMs} ms`;
      connections.expire(connection, reason);
    } else if (isBlockedBothWays(connection) && isDeadlocked(silentMs, silenceLimitMs)) {
      if (activity.deadlockedMs < activity.aliveMs) activity.deadlockedMs = turn.elapsedMs;
      outbox.event({ kind: "outputExtended", connection: id });
    }
  }

  /**
   * Whether the client's read waits for memory, and the client has been silent for so long that its process must be
   * frozen. A running client that has had no reply for `CLIENT_SILENCE_MAX` would have pinged or closed the connection.
   * Without this rule, a long wait for memory would keep a frozen client's session and locks alive throughout.
   */
  #hasGivenUp(connection: Connection): boolean {
    const { pressure, turn } = this.#context;
    const quietMs = turn.elapsedMs - Math.max(connection.activity.heardMs, connection.activity.repliedMs);
    return quietMs > connection.silenceLimitMs * CLIENT_SILENCE_MAX && pressure.awaitsMemory(connection);
  }
}

/**
 * The shortest silence after which the connection can need a check, as a fraction of the session's timeout. It holds
 * whichever replies the connection gets until then.
 */
function earliestCheck(connection: Connection): number {
  if (connection.isReadingPaused) return CHECK_INTERVAL;
  return connection.activity.lastFrame === "request" || isDelayed(connection)
    ? WAITING_SILENCE
    : CHECKED_SILENCE;
}

/**
 * Whether the host must be asked about the connection's output. A client with little output and no delayed request
 * needs no check, because nothing keeps it from pinging.
 */
function needsCheck(connection: Connection, nowMs: number): boolean {
  if (isBlockedBothWays(connection)) return true;
  const { heardMs, unchecked } = connection.activity;
  if (unchecked.bytes <= OUTPUT_BYTES_SMALL && !isDelayed(connection)) return false;
  return (
    heardMs + connection.silenceLimitMs * checkedSilence(silentClientOf(connection), unchecked.recentBytes) <=
    nowMs
  );
}

function isBlockedBothWays({ flow, isReadingPaused }: Connection): boolean {
  return isReadingPaused && flow.wait === "client";
}

function silentClientOf(connection: Connection): SilentClient {
  const { eventBytes, hasNewReply, lastFrame, pingHabit } = connection.activity;
  return {
    isPinging: lastFrame !== "request" && !connection.isReadingPaused,
    pingsWhileReceiving: pingHabit.pingsWhileReceiving,
    isDelayed: isDelayed(connection),
    // A proxy takes replies even if its client is dead.
    hasNewReply: hasNewReply && lastFrame !== "proxyPing",
    eventBytes,
  };
}

/** Whether there has been no sign of life since the connection was found deadlocked. */
function isStillDeadlocked({ activity }: Connection): boolean {
  return activity.deadlockedMs > activity.aliveMs;
}

/** Whether flow control delays a request. Watch events alone can block the output, and then no request waits. */
function isDelayed(connection: Connection): boolean {
  // The requests that were read after a deadlock did not count as a sign of life, but a live client relies on their
  // replies. They count as delayed, because taking the replies to delayed requests keeps the session alive.
  if (isStillDeadlocked(connection)) return true;
  const { inbox, flow, isReadingPaused, load, queue, requestBytes } = connection;
  const isThrottled = requestBytes > load.bytes;
  return inbox !== undefined || isReadingPaused || isThrottled || (flow.awaitsHost && queue.length > 0);
}
