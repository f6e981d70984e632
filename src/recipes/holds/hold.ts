import { type OptionsOf, oneOf, options, type Schema } from "../../base/arguments/index.ts";
import { shareIdentity } from "../../base/share-identity.ts";
import type { Client, ClientState, Zxid } from "../../client/index.ts";
import { abandonOwned, type OwnedZnode, releaseOwned } from "../shared/deletion.ts";
import { isSession } from "../shared/retry.ts";
import { DeletionWatch } from "./deletion-watch.ts";
import { Grace, type GraceMember, RENEWAL } from "./grace.ts";
import { HoldClock } from "./hold-clock.ts";
import { type LossReason, LostError } from "./lost-error.ts";
import { selfCheckingSignal } from "./self-checking-signal.ts";

/** The values of `onSuspended`. */
export const onSuspended: Schema<"stop" | "grace" | "keep"> = oneOf("stop", "grace", "keep");

export const HOLD = options({
  /**
   * When the hold ends if its session may or may not be alive. "grace" ends it before the session can expire, so it
   * survives a quick reconnect, and costs an idle client a small request every tenth of the session timeout. "stop" ends it
   * when the client notices a broken connection, which can be too late. With "keep", a holder that is cut off never
   * stops, so use it only for work that checks the fencing token. Default: "grace".
   */
  onSuspended: onSuspended.default("grace"),
});
/** Options that control how a {@link Hold} reacts to a broken connection. */
export interface HoldOptions extends OptionsOf<typeof HOLD> {}

/** The states of the client in which a hold may be lost, each with the reason that the holder is given. */
const LOSSES: Partial<Record<ClientState, LossReason>> = {
  suspended: "suspended",
  expired: "expired",
  closed: "closed",
  authFailed: "closed",
};

/**
 * An acquired lock, lease or leadership, backed by an ephemeral znode. Stop working when {@link signal} is aborted.
 * Release the hold with {@link release} or `await using`, even after it was lost, because the znode may still exist.
 */
export class Hold implements AsyncDisposable {
  static {
    shareIdentity(Hold, "Hold");
  }

  /** The path of the ephemeral znode that backs this hold. */
  readonly path: string;
  /**
   * A number that increases with each new holder: the zxid that created the znode. A storage system that remembers the
   * highest token it has seen can reject a process that has lost the lock without noticing.
   */
  readonly fencingToken: Zxid;
  readonly #client: Client;
  /** @internal */
  readonly znode: OwnedZnode;
  readonly #controller = new AbortController();
  #signal: AbortSignal | undefined;
  #loss: LostError | undefined;
  readonly #options: HoldOptions;
  readonly #removeListener: () => void;
  readonly #deletion: DeletionWatch;
  /** Set if the policy is "grace". `shared` decides for all holds of the session how long they may continue. */
  readonly #grace: { readonly shared: Grace; readonly member: GraceMember } | undefined;
  readonly #clock: HoldClock;
  #cancelProbe: (() => void) | undefined;
  /** @internal Called before the last release gives up the znode. */
  onReleased: () => void = () => {};
  /** How many calls of {@link release} it takes to end this hold. It is 0 once the hold has ended. */
  #depth = 1;
  /** The holds on this znode that have not been released. There are several after {@link renew}. */
  #sharing = { count: 1 };
  #released: Promise<void> | undefined;

  /** @internal */
  constructor(
    client: Client,
    znode: OwnedZnode,
    options: HoldOptions = {},
    fencingToken: Zxid = znode.stat.czxid,
  ) {
    this.path = znode.path;
    this.fencingToken = fencingToken;
    this.#client = client;
    this.znode = znode;
    this.#options = options;
    this.#deletion = new DeletionWatch(client, znode, (reason) => this.#watchEnded(reason));
    this.#removeListener = client.on("state", (state) => this.#stateChanged(state));
    const { onSuspended = "grace" } = options;
    if (onSuspended === "grace" && this.isOurSession) {
      const member = { client, path: this.path, probe: () => this.#probe() };
      this.#grace = { shared: Grace.join(member), member };
    }
    this.#clock = this.#grace?.shared.clock ?? new HoldClock(client);
    if (onSuspended === "stop") this.#probeRegularly();
    else this.#probe();
  }

  /**
   * Aborted with a {@link LostError} when the hold may have been lost, or when its recipe asks the holder to stop. A
   * release aborts it only in a `LeaderLatch`.
   */
  get signal(): AbortSignal {
    // Node.js is slow to create an AbortSignal, and many holders never read it. Together with `#listEarly` in
    // contention.ts, creating the signal on demand saves about a fifth of the CPU time of a lock.
    this.#signal ??= selfCheckingSignal(this.#controller.signal, () => this.#probe());
    return this.#signal;
  }

  /** True until the hold is lost or released. */
  get isHeld(): boolean {
    // State listeners are notified asynchronously, so check the client directly to avoid a stale result.
    this.#probe();
    return this.#depth > 0 && this.#loss === undefined;
  }

  /**
   * Whether the client still has the session that created the znode. If so, a call made now either runs in that session
   * or fails.
   */
  get isOurSession(): boolean {
    return isSession(this.#client, this.znode.stat.ephemeralOwner);
  }

  /** @internal Whether the znode is known to be deleted. Its name may belong to another client by now. */
  get isDeleted(): boolean {
    return this.#loss?.reason === "deleted";
  }

  /** @internal Why the hold was lost before its release, if it was. */
  get loss(): LostError | undefined {
    this.#probe();
    return this.#loss;
  }

  /** @internal Whether every hold on the znode has been released. */
  get isReleased(): boolean {
    return this.#sharing.count === 0;
  }

  /**
   * @internal Returns a new hold on the same znode, which is deleted once both holds are released. A lock uses it if a
   * broken connection has ended a hold whose znode has survived.
   */
  renew(): Hold {
    const hold = new Hold(this.#client, this.znode, this.#options, this.fencingToken);
    hold.#sharing = this.#sharing;
    hold.onReleased = this.onReleased;
    this.#sharing.count++;
    return hold;
  }

  /**
   * Acquires the hold once more, so that it takes one more {@link release} to give it up. Returns this hold.
   * @throws LostError if the hold was lost or released
   */
  reenter(): this {
    if (!this.isHeld) throw this.#loss ?? new LostError(this.path, "deleted");
    this.#depth++;
    return this;
  }

  /**
   * Releases the hold and resolves once the znode is deleted. Further calls do nothing.
   *
   * While disconnected, it waits for at most one session timeout. By then either the servers have expired the session
   * or the ensemble is not serving any client.
   */
  async release(): Promise<void> {
    if (this.#depth > 1) {
      this.#depth--;
      return;
    }
    // If the znode's name can be reused, another client may have created it again. The deletion checks for that first,
    // unless the watch shows that the znode is still ours.
    const isWatched = this.#deletion.isConfirmed && this.#loss === undefined;
    // A short hold has no watch, so only its release shows that somebody has deleted the znode.
    const onMissing = (): void => void (this.#loss ??= new LostError(this.path, "deleted"));
    if (this.#end() && !this.isDeleted)
      this.#released = releaseOwned(this.#client, this.znode, isWatched, onMissing);
    await this.#released;
  }

  /** @internal Ends the hold without deleting the znode, which is now up to the caller. */
  detach(): void {
    this.#end();
  }

  /** @internal Releases a hold whose znode the holder has deleted in a txn of its own. */
  releaseDeleted(): void {
    this.#end();
  }

  /** Returns whether this call has ended the last hold on the znode. */
  #end(): boolean {
    if (this.#depth === 0) return false;
    this.#depth = 0;
    this.#stopListening();
    if (--this.#sharing.count > 0) return false;
    this.onReleased();
    return true;
  }

  /** @internal Releases the hold if `deletion` succeeds, a txn of the holder that deletes the znode. */
  releaseBy(deletion: Promise<unknown>): Promise<void> {
    const released = deletion.then(() => this.releaseDeleted());
    this.#deletion.ownDeletion = released.catch(() => {});
    return released;
  }

  /** @internal Watches for the deletion of the znode at once, for a hold that is expected to last. */
  watchNow(): void {
    this.#deletion.start();
  }

  /** @internal Releases the hold of a rejected call in the background. */
  abandon(): void {
    if (this.#end() && !this.isDeleted) abandonOwned(this.#client, this.znode);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** @internal Marks the hold as lost and aborts its signal, unless the hold has been released. */
  lose(reason: LossReason, detail?: string): void {
    if (this.#depth > 0) this.abort(reason, detail);
  }

  /** @internal Aborts the signal, but keeps the hold, so that the holder can finish its work. */
  requestStop(): void {
    this.#controller.abort(new LostError(this.path, "closed"));
  }

  /** @internal Aborts the signal, even after a release. */
  abort(reason: LossReason, detail?: string): void {
    if (this.#loss !== undefined) return;
    this.#loss = new LostError(this.path, reason, detail);
    // A loss is final. Remove the listener now, or an election loop would leak one per term.
    this.#stopListening();
    this.#controller.abort(this.#loss);
  }

  #stopListening(): void {
    this.#removeListener();
    this.#deletion.stop();
    this.#cancelProbe?.();
    this.#grace?.shared.leave(this.#grace.member);
  }

  #watchEnded(reason: LossReason): void {
    // The end of the session deletes the znode too, and is the more precise reason.
    this.#probe();
    this.lose(reason);
  }

  /**
   * Ends the hold if the client's session no longer justifies it. It reads the client's state and the clock directly.
   * After a pause of the process, the session may have expired before any timer or socket event has run, and a holder
   * that waited for those would go on working while another client has the lock.
   */
  #probe(): void {
    if (this.#depth === 0 || this.#loss !== undefined) return;
    const { state } = this.#client;
    if (!this.isOurSession) this.lose(state === "closed" || state === "authFailed" ? "closed" : "expired");
    else this.#stateChanged(state === "connected" && !this.#clock.isSessionSure() ? "suspended" : state);
  }

  /** Notices a sleep of the machine even if the holder only listens to its signal. `Grace` has a timer of its own. */
  #probeRegularly(): void {
    const { ports, shortestTimeoutMs } = this.#client;
    this.#cancelProbe = ports.timer.after(shortestTimeoutMs * RENEWAL, () => this.#probeRegularly());
    this.#probe();
  }

  #stateChanged(state: ClientState): void {
    const reason = LOSSES[state];
    // Without a connection, the watch would not report a deletion.
    if (reason !== undefined) this.#deletion.isConfirmed = false;
    if (reason === "suspended") this.#grace?.shared.disconnected();
    if (reason !== undefined && reason !== "suspended") this.lose(reason);
    else if (!this.#outlasts(state)) this.lose("suspended", this.#causeOfSuspension());
  }

  #causeOfSuspension(): string | undefined {
    const recentMs = this.#clock.nowMs() - this.#client.shortestTimeoutMs * RENEWAL;
    const sleptMs = this.#clock.sleptSince(recentMs);
    if (sleptMs > 0)
      return `the machine has slept for ${Math.round(sleptMs)} ms, or its clock was set ahead, so the session may have expired`;
    if (this.#grace !== undefined) return this.#grace.shared.cause(this.#client.state === "connected");
    const pause = this.#clock.describePauseSince(recentMs);
    return pause && `${pause}, so the session may have expired`;
  }

  /** Whether `onSuspended` lets the hold continue while the client is in this state. */
  #outlasts(state: ClientState): boolean {
    if (this.#grace !== undefined) return this.#grace.shared.covers(state === "connected");
    return state !== "suspended" || this.#options.onSuspended === "keep";
  }
}
