import type { LogEntry } from "../ready.ts";
import type { PeerContext } from "./peer-context.ts";
import type { JobDone } from "./peer-io.ts";

const NEVER = Number.POSITIVE_INFINITY;

/**
 * Manages the interval between two roles, and before the first.
 *
 * A server must vote with everything it has logged, committed or not (ZOOKEEPER-2845). The old leader may have
 * committed a txn on the strength of this server's ACK without the COMMIT ever arriving here, and a vote without that
 * txn could elect a leader that lacks it. So all appended txns are flushed and applied to the tree before the server
 * continues. While clients are held, applying them waits until the next leader's history is known (`client-hold.ts`).
 */
export class BetweenRoles {
  readonly #context: PeerContext;
  /** The txns that the previous role logged but did not apply. Null during a role or an election. */
  #tail: readonly LogEntry[] | null = [];
  #notBeforeMs = NEVER;
  #isReloading = false;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Whether the server is currently between roles. */
  get isNow(): boolean {
    return this.#tail !== null;
  }

  get nextDeadline(): number {
    return this.#isDiskAwaited ? NEVER : this.#notBeforeMs;
  }

  /**
   * Whether disk work is still in progress. No deadline is reported meanwhile, because one that has passed would make
   * the host tick in a busy loop.
   */
  get #isDiskAwaited(): boolean {
    return !this.#context.isDiskIdle || this.#isReloading;
  }

  /** Whether a snapshot must be written first: the server is now a voter, but has unlogged txns from observing. */
  get mustInstall(): boolean {
    return this.#context.hasUnlogged && this.#context.learnerType === "participant";
  }

  /** Starts the interval after a role has ended. @param tail the result of `Role.stop` */
  begin(tail: readonly LogEntry[]): void {
    this.#tail = tail;
  }

  /** Delays the next role or election by `ms`. */
  wait(ms: number): void {
    if (ms > 0) this.#notBeforeMs = this.#context.nowMs + ms;
  }

  /** Brings the tree and the disk into agreement. Returns true once they agree and any delay has passed. */
  finish(): boolean {
    const context = this.#context;
    if (this.#isDiskAwaited) return false;
    if (context.isDatabaseLost) {
      this.#isReloading = true;
      context.job({ kind: "reload" });
      return false;
    }
    if (this.mustInstall) {
      this.#isReloading = true;
      context.job({ kind: "installSnapshot", zxid: context.lastZxid, database: context.database });
      return false;
    }
    const tail = this.#tail ?? [];
    if (!context.hold.defer(tail)) for (const { bytes } of tail) context.database.replay(bytes);
    context.noteLoggedReconfig();
    this.#tail = [];
    if (this.#notBeforeMs !== NEVER && context.nowMs < this.#notBeforeMs) return false;
    this.#tail = null;
    this.#notBeforeMs = NEVER;
    return true;
  }

  /** Handles a finished storage job, started either here or by the previous role. */
  jobDone(done: JobDone): void {
    const context = this.#context;
    this.#isReloading = false;
    if (done.kind === "truncateRejected") return;
    if (done.kind === "recovered") context.database = done.database;
    context.isDatabaseLost = false;
    context.hasUnlogged = false;
  }
}
