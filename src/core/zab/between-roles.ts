import type { LogEntry } from "../ready.ts";
import type { PeerContext } from "./peer-context.ts";
import type { JobDone } from "./peer-io.ts";

const NEVER = Number.POSITIVE_INFINITY;

/**
 * Manages the interval between two roles of a member (leading, following or observing), and before the first. `Roles`
 * starts the next election or role only when {@link finish} returns true.
 *
 * A server must vote with everything it has logged, committed or not (ZOOKEEPER-2845). The old leader may have
 * committed a txn on the strength of this server's ACK without the COMMIT ever arriving here, and a vote without that
 * txn could elect a leader that lacks it. So all appended txns are flushed and applied to the tree before the server
 * continues. If the member keeps its clients connected through the election (`client-hold.ts`), applying them waits
 * until the next leader's history is known, because those clients must not see a txn that is then truncated.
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

  /**
   * Whether a snapshot must be written first. An observer without a log has applied txns that are not on its disk. Once
   * it is a voter, it must not vote with those txns or count towards a quorum while a crash could lose them.
   */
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
    // The tree does not match the disk, for example because the role ended in the middle of a synchronisation.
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
    // A hold on the clients takes the txns and applies them later. Without a hold, they are applied now.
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
    if (done.kind === "truncateRejected" || done.kind === "logRoomMade") return;
    if (done.kind === "recovered") context.database = done.database;
    context.isDatabaseLost = false;
    context.hasUnlogged = false;
  }
}
