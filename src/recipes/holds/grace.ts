// A *hold* is an acquired lock or leadership (`hold.ts`). This file implements its default policy, "grace". The policy
// "stop" ends a hold when its connection closes, and so relies on the server's *lease*: a server that is cut off from
// the quorum closes a connection before its session can expire.
import { type CallOptions, type Client, KeeperError, op } from "../../client/index.ts";
import { parentOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { isConnectionLost, retry } from "../shared/retry.ts";
import { HoldClock } from "./hold-clock.ts";

// These are fractions of the session's timeout. `DISCONNECTED` and `CONNECTED` count from the sending of the last write
// that a quorum has confirmed. docs/internals/session-leases.md#holds-that-outlast-their-connection derives the values.
/**
 * When the next *renewal* is sent, a write that changes nothing. It does not wait for the reply to the previous one,
 * which may take two flushes of a slow disk.
 */
export const RENEWAL: number = 1 / 10;
/** When a hold ends if its client is disconnected. */
const DISCONNECTED = 1 / 4;
/** When a hold ends although its client is connected, because a member that is cut off goes on replying. */
const CONNECTED = 4 / 5;
/** How long a new `Grace` may wait for its first write. The client waits equally long for any reply. */
const FIRST_WRITE = 2 / 3;
/** The part of the timeout that is left for the holder to stop in, once either limit has ended its hold. */
export const STOP_TIME: number = 1 / 6;

/** A hold with `onSuspended: "grace"`. */
export interface GraceMember {
  readonly client: Client;
  readonly path: string;
  /** Ends the hold unless {@link Grace.covers} it. */
  probe(): void;
}

const byConnection = new WeakMap<object, Grace>();

/**
 * Decides how long the holds of one session may outlast its connection.
 *
 * A hold must end before its session can expire, or the lock would have two holders. A server that is cut off from the
 * quorum goes on replying to reads and pings, so all limits count from the last successful write instead. If the program
 * writes too rarely, this class sends a write that changes nothing. A server may confirm that one without logging it.
 * The argument, which is weaker on Apache's servers, is in
 * docs/internals/session-leases.md#holds-that-outlast-their-connection.
 */
export class Grace {
  readonly clock: HoldClock;
  readonly #client: Client;
  readonly #members = new Set<GraceMember>();
  /**
   * A hold that has waited for its turn may have no recent write. For `FIRST_WRITE` from this time, and while the
   * client stays connected, the holds rely on the server's lease instead, as they do with "stop".
   */
  #beganMs: number;
  /** When the last renewal was sent, unless it was lost with its connection. */
  #sentMs = Number.NEGATIVE_INFINITY;
  /**
   * When the last successful renewal was sent. The client times only some of its writes, and may have missed this one.
   */
  #renewedMs = Number.NEGATIVE_INFINITY;
  /** When the last rejected renewal of this connection was sent. */
  #deniedMs = Number.NEGATIVE_INFINITY;
  /** When each renewal without a result was sent. */
  readonly #pendingMs = new Set<number>();
  #cancelTick: (() => void) | undefined;

  private constructor(client: Client) {
    this.#client = client;
    this.clock = new HoldClock(client);
    this.#beganMs = this.clock.nowMs();
  }

  /** Adds a hold to the `Grace` of its client, which is created for the first one. */
  static join(member: GraceMember): Grace {
    const { client } = member;
    const grace = byConnection.getOrInsertComputed(client.connectionKey, () => new Grace(client));
    if (grace.#members.add(member).size === 1) grace.#proceed();
    return grace;
  }

  leave(member: GraceMember): void {
    if (!this.#members.delete(member) || this.#members.size > 0) return;
    this.#cancelTick?.();
    byConnection.delete(this.#client.connectionKey);
  }

  /**
   * Records a disconnection. The server's lease protects a holder only by closing its connection, so the two exceptions
   * that rely on the lease end here: the wait for the first write, and a rejected renewal. From now on, only a
   * successful write keeps the holds.
   */
  disconnected(): void {
    this.#beganMs = this.#deniedMs = Number.NEGATIVE_INFINITY;
  }

  /** Whether a hold may continue now. It reads the clock, so it is right even if a stall has delayed the timer. */
  covers(isConnected: boolean): boolean {
    return this.clock.nowMs() < this.#endsMs(isConnected);
  }

  /** Says why {@link covers} has returned false. */
  cause(isConnected: boolean): string {
    const limitMs = Math.round(this.#timeoutMs * (isConnected ? CONNECTED : DISCONNECTED));
    const unconfirmed = `no write of the last ${limitMs} ms was confirmed`;
    const pause = this.clock.describePauseSince(this.#confirmedMs);
    if (pause !== undefined) return `${pause}, and ${unconfirmed}, so the session may expire`;
    return isConnected
      ? `${unconfirmed}, so the session may expire. The ensemble may have stalled, or this client's calls are queued`
      : `the connection broke or is blocked, and ${unconfirmed}, so the session may expire`;
  }

  get #timeoutMs(): number {
    return this.#client.shortestTimeoutMs;
  }

  /** When the last write that has succeeded was sent. No leader expires the session within one timeout from then. */
  get #confirmedMs(): number {
    return this.clock.corrected(Math.max(this.#client.confirmedMs, this.#renewedMs));
  }

  get #renewAtMs(): number {
    return Math.max(this.#confirmedMs, this.clock.corrected(this.#sentMs)) + this.#timeoutMs * RENEWAL;
  }

  #endsMs(isConnected: boolean): number {
    if (!isConnected) return this.#confirmedMs + this.#timeoutMs * DISCONNECTED;
    // An access rule that rejects the renewals must not end the hold. The server's lease protects the hold then, as it
    // does with "stop".
    if (this.clock.corrected(this.#deniedMs) > this.#confirmedMs) return Number.POSITIVE_INFINITY;
    const firstWriteByMs = this.clock.corrected(this.#beganMs) + this.#timeoutMs * FIRST_WRITE;
    return Math.max(this.#confirmedMs + this.#timeoutMs * CONNECTED, firstWriteByMs);
  }

  #tick(): void {
    const isSafe = this.covers(this.#client.state === "connected") && this.clock.isSessionSure();
    if (!isSafe) for (const member of this.#members) member.probe();
    this.#proceed();
  }

  /**
   * Sends a renewal if one is due, and sets the timer. The timer fires at the limit for a disconnected client and at
   * that for a connected one, so it need not be reset when the client's state changes.
   */
  #proceed(): void {
    this.#cancelTick?.();
    const [member] = this.#members;
    if (member === undefined || this.#client.session === undefined) return;
    const nowMs = this.clock.nowMs();
    if (this.#renewAtMs <= nowMs) void this.#renew(member, nowMs);
    const times = [this.#renewAtMs, this.#endsMs(false), this.#endsMs(true)].filter((atMs) => atMs > nowMs);
    // A limit may have passed since the holds were last checked. The next tick must then come at once, to end them.
    const isOverdue = !this.covers(this.#client.state === "connected");
    const delayMs = isOverdue ? 1 : Math.min(...times) - nowMs;
    this.#cancelTick = this.#client.ports.timer.after(Math.ceil(delayMs), () => this.#tick());
  }

  async #renew(member: GraceMember, sentMs: number): Promise<void> {
    this.#sentMs = sentMs;
    this.#pendingMs.add(sentMs);
    try {
      await commitNothing(member.client, member.path, { deadlineMs: Infinity });
      this.#renewedMs = sentMs;
    } catch (error) {
      if (!isConnectionLost(error)) this.#denied(member, sentMs);
      else if (this.#sentMs === sentMs) this.#sentMs = Number.NEGATIVE_INFINITY;
    }
    this.#pendingMs.delete(sentMs);
    this.#proceed();
  }

  /**
   * Records a rejected renewal. The cause may be an ACL or a rule on this member's path, so the next renewal uses the
   * path of another member.
   */
  #denied(member: GraceMember, sentMs: number): void {
    // A rejection lifts the limit for a connected client, so it counts only if no earlier renewal is pending. If the
    // server is cut off, a renewal gets stuck, the client's pending calls reach their limit, and the client itself
    // rejects the later renewals. Counting those would keep the hold just when it must end.
    if (Math.min(...this.#pendingMs) >= sentMs) this.#deniedMs = sentMs;
    if (this.#members.delete(member)) this.#members.add(member);
  }
}

/**
 * Waits until a quorum has confirmed a write, before a lost hold is resumed. Reading the znode would not be enough: an
 * Apache leader that is cut off accepts the session and still shows the znode, even after the other servers have passed
 * the lock on. If the write is rejected, for example by an ACL, the hold resumes and relies on the server's lease.
 */
export async function awaitQuorum(client: Client, heldPath: string, deadline: Deadline): Promise<void> {
  try {
    await retry(() => commitNothing(client, heldPath, deadline.options), deadline);
  } catch (error) {
    if (!(error instanceof KeeperError)) throw error;
  }
}

function commitNothing(client: Client, heldPath: string, options: CallOptions): Promise<unknown> {
  // The check names the parent, because the hold's own znode could be deleted just before the check arrives.
  return client.multi([op.check(parentOf(heldPath)!)], { ...options, retry: false });
}
