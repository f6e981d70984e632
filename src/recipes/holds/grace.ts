import { type CallOptions, type Client, KeeperError, op } from "../../client/index.ts";
import { parentOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { isConnectionLost, retry } from "../shared/retry.ts";

// These are fractions of the session's timeout, counted from the sending of the last write that a quorum has committed.
// docs/internals/session-leases.md has the argument.
/** When the next write is sent. It does not wait for the previous one, which may take two flushes of a slow disk. */
const RENEWAL = 1 / 10;
/** When a hold ends if its client is disconnected. */
const DISCONNECTED = 1 / 4;
/** When a hold ends although its client is connected, because a member that is cut off goes on replying. */
const CONNECTED = 4 / 5;
/** How long after its start a hold may wait for its first write. The client waits equally long for any reply. */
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
 * Decides how long the holds of one session may outlast its connection. It relies only on writes, because a server can
 * answer everything else without a quorum. If the program writes too rarely, it sends a write that changes nothing.
 */
export class Grace {
  readonly #client: Client;
  readonly #members = new Set<GraceMember>();
  /** Until then the holds may rely on the server's lease, as with "stop", because they may have no recent write. */
  #firstWriteByMs: number;
  /** When the last renewal was sent, unless it was lost with its connection. */
  #sentMs = Number.NEGATIVE_INFINITY;
  /** When the last successful renewal was sent. The client samples writes, so it may have missed that one. */
  #renewedMs = Number.NEGATIVE_INFINITY;
  /** When the last rejected renewal of this connection was sent. */
  #deniedMs = Number.NEGATIVE_INFINITY;
  /** When each renewal without a result was sent. */
  readonly #pendingMs = new Set<number>();
  #cancelTick: (() => void) | undefined;

  private constructor(client: Client) {
    this.#client = client;
    this.#firstWriteByMs = this.#nowMs + this.#timeoutMs * FIRST_WRITE;
  }

  static join(member: GraceMember): Grace {
    const { client } = member;
    const grace = byConnection.get(client.connectionKey) ?? new Grace(client);
    byConnection.set(client.connectionKey, grace);
    if (grace.#members.add(member).size === 1) grace.#proceed();
    return grace;
  }

  leave(member: GraceMember): void {
    if (!this.#members.delete(member) || this.#members.size > 0) return;
    this.#cancelTick?.();
    byConnection.delete(this.#client.connectionKey);
  }

  /** "stop" would have ended the holds now, so from here on only a write justifies them. */
  disconnected(): void {
    this.#firstWriteByMs = this.#deniedMs = Number.NEGATIVE_INFINITY;
  }

  /** Whether a hold may continue now. It reads the clock, so it is right even if a stall has delayed the timer. */
  covers(isConnected: boolean): boolean {
    return this.#nowMs < this.#endsMs(isConnected);
  }

  get #nowMs(): number {
    return this.#client.ports.clock.now().elapsedMs;
  }

  get #timeoutMs(): number {
    return this.#client.shortestTimeoutMs;
  }

  get #confirmedMs(): number {
    return Math.max(this.#client.confirmedMs, this.#renewedMs);
  }

  get #renewAtMs(): number {
    return Math.max(this.#confirmedMs, this.#sentMs) + this.#timeoutMs * RENEWAL;
  }

  #endsMs(isConnected: boolean): number {
    if (!isConnected) return this.#confirmedMs + this.#timeoutMs * DISCONNECTED;
    // A rule that blocks writes must not end the hold. The server's lease protects it then, as it does with "stop".
    if (this.#deniedMs > this.#confirmedMs) return Number.POSITIVE_INFINITY;
    return Math.max(this.#confirmedMs + this.#timeoutMs * CONNECTED, this.#firstWriteByMs);
  }

  #tick(): void {
    if (!this.covers(this.#client.state === "connected")) for (const member of this.#members) member.probe();
    this.#proceed();
  }

  /** Renews if that is due, and sets the timer. It wakes at both limits, so a change of state need not reset it. */
  #proceed(): void {
    this.#cancelTick?.();
    const [member] = this.#members;
    if (member === undefined || this.#client.session === undefined) return;
    const nowMs = this.#nowMs;
    if (this.#renewAtMs <= nowMs) void this.#renew(member, nowMs);
    const times = [this.#renewAtMs, this.#endsMs(false), this.#endsMs(true)].filter((atMs) => atMs > nowMs);
    // A limit may have passed since the members were probed.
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

  /** The denial may concern only this member's path, so another one is used next. */
  #denied(member: GraceMember, sentMs: number): void {
    // A client whose server is cut off fills up, and then rejects the renewals behind the one that is stuck.
    if (Math.min(...this.#pendingMs) >= sentMs) this.#deniedMs = sentMs;
    if (this.#members.delete(member)) this.#members.add(member);
  }
}

/**
 * Waits for a quorum before a lost hold is resumed. An Apache leader that is cut off accepts the session and still shows
 * the znode, even after the other servers have passed the lock on. A rejection leaves the hold to the lease.
 */
export async function awaitQuorum(client: Client, heldPath: string, deadline: Deadline): Promise<void> {
  try {
    await retry(() => commitNothing(client, heldPath, deadline.options), deadline);
  } catch (error) {
    if (!(error instanceof KeeperError)) throw error;
  }
}

function commitNothing(client: Client, heldPath: string, options: CallOptions): Promise<unknown> {
  // The hold's own znode could be deleted just before the check arrives.
  return client.multi([op.check(parentOf(heldPath)!)], { ...options, retry: false });
}
