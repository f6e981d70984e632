import { type Client, op } from "../../client/index.ts";
import { parentOf } from "../../protocol/path.ts";
import { isConnectionLost } from "../shared/retry.ts";

// These are fractions of the session's timeout, counted from the sending of the last write that a quorum has committed.
// docs/internals/session-leases.md has the argument.
/** When the next write is sent. */
const RENEWAL = 1 / 10;
/** When a hold ends if its client is disconnected. */
const DISCONNECTED = 1 / 4;
/** When a hold ends although its client is connected, because a member that is cut off goes on replying. */
const CONNECTED = 4 / 5;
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
  readonly #sinceMs: number;
  /** When the last successful renewal was sent. The client samples writes, so it may have missed that one. */
  #renewedMs = Number.NEGATIVE_INFINITY;
  /** When the last renewal was rejected, unless one has succeeded since. */
  #deniedMs: number | undefined;
  #isRenewing = false;
  #cancelTick: (() => void) | undefined;

  private constructor(client: Client) {
    this.#client = client;
    this.#sinceMs = this.#nowMs;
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

  /** Whether a hold may continue now. It reads the clock, so it is right even if a stall has delayed the timer. */
  covers(isConnected: boolean): boolean {
    return this.#nowMs < this.#endsMs(isConnected);
  }

  get #nowMs(): number {
    return this.#client.ports.clock.now().elapsedMs;
  }

  get #timeoutMs(): number {
    return this.#client.session?.timeoutMs ?? 0;
  }

  get #confirmedMs(): number {
    return Math.max(this.#client.confirmedMs, this.#renewedMs);
  }

  #endsMs(isConnected: boolean): number {
    if (!isConnected) return this.#confirmedMs + this.#timeoutMs * DISCONNECTED;
    // A rule that blocks writes must not end the hold. The server's lease protects it then, as it does with "stop".
    if (this.#deniedMs !== undefined) return Number.POSITIVE_INFINITY;
    // So it does while a hold that has begun without a recent write waits for its first.
    const firstWriteByMs = this.#sinceMs + this.#timeoutMs * DISCONNECTED;
    return Math.max(this.#confirmedMs + this.#timeoutMs * CONNECTED, firstWriteByMs);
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
    const renewAtMs = Math.max(this.#confirmedMs, this.#deniedMs ?? -Infinity) + this.#timeoutMs * RENEWAL;
    if (renewAtMs <= nowMs && !this.#isRenewing) void this.#renew(member, nowMs);
    const times = [renewAtMs, this.#endsMs(false), this.#endsMs(true)].filter((atMs) => atMs > nowMs);
    // A limit may have passed since the members were probed, and the program's own writes move the limits.
    const isOverdue = !this.covers(this.#client.state === "connected");
    const delayMs = isOverdue ? 1 : Math.min(Math.min(...times) - nowMs, this.#timeoutMs * RENEWAL);
    this.#cancelTick = this.#client.ports.timer.after(Math.ceil(delayMs), () => this.#tick());
  }

  async #renew(member: GraceMember, sentMs: number): Promise<void> {
    this.#isRenewing = true;
    try {
      // The hold's own znode could be deleted just before the check arrives.
      await member.client.multi([op.check(parentOf(member.path)!)], { retry: false, deadlineMs: Infinity });
      this.#renewedMs = sentMs;
      this.#deniedMs = undefined;
    } catch (error) {
      if (!isConnectionLost(error)) this.#denied(member);
    }
    this.#isRenewing = false;
    this.#proceed();
  }

  /** The denial may concern only this member's path, so another one is used next. */
  #denied(member: GraceMember): void {
    this.#deniedMs = this.#nowMs;
    if (this.#members.delete(member)) this.#members.add(member);
  }
}
