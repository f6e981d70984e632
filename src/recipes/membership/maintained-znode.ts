import type { CallOptions, Client, Data, GetResult, Stat, Zxid } from "../../client/index.ts";
import { PREFETCH_OFFER, SET_IF_UNCHANGED } from "../../protocol/children-scan.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import type { Deadline } from "../shared/deadline.ts";
import type { Lifecycle } from "../shared/lifecycle.ts";
import { isEnded, isSession, isSessionExpired } from "../shared/retry.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { type KnownZnode, writeTo } from "../shared/writes.ts";
import { type MaintainedZnodeOptions, PathOwner, type ZnodeUser } from "./path-owner.ts";
import { type DataChange, type EditFollower, WantedData } from "./wanted-data.ts";
import { znodeError } from "./znode-error.ts";

/**
 * Does the background work of one `PersistentNode`. Several such objects of a client can maintain the same path, so
 * each is only a *handle* on the path's {@link PathOwner}, which creates and deletes the znode for all of them.
 *
 * A *run* is the background work of one start: it joins the owner, has the znode created again whenever it disappears,
 * and leaves the owner when it is stopped. {@link ZnodeUser} describes the public fields.
 */
export class MaintainedZnode implements ZnodeUser {
  readonly lifecycle: Lifecycle;
  readonly options: MaintainedZnodeOptions;
  readonly data: WantedData;
  readonly wakeup: Wakeup = new Wakeup();
  isDataInitial = false;
  hasExisted = false;
  isIrreversible = false;
  firstForeignZxid: Zxid | undefined;
  reportedZxid: Zxid | undefined;
  createdZxid: Zxid | undefined;
  /** Set if the edits of other clients are to survive this handle's updates, and a recreation of the znode. */
  follower: EditFollower | undefined;
  /** The latest state of the znode that `data` takes into account. */
  #seen: Stat | undefined;
  readonly #client: Client;
  readonly #path: string;
  /** The latest run. Its signal is aborted as soon as it is told to stop, and it leaves its owner a little later. */
  #run: { readonly owner: PathOwner; readonly signal: AbortSignal } | undefined;
  /** An owner whose last user was this handle, so that this handle has to remove the znode. */
  #leftover: PathOwner | undefined;

  constructor(client: Client, path: string, lifecycle: Lifecycle, options: MaintainedZnodeOptions) {
    this.#client = client;
    this.#path = path;
    this.lifecycle = lifecycle;
    this.options = options;
    this.data = new WantedData(options.data);
  }

  get isRunning(): boolean {
    return this.#run?.signal.aborted === false;
  }

  get exists(): boolean {
    return this.isRunning && this.#znode !== undefined;
  }

  /** Whether the recipe has been closed with `onClose: "leave"`, and its znode still exists as far as it knows. */
  get isLeftInPlace(): boolean {
    return this.lifecycle.state === "closed" && this.#znode !== undefined;
  }

  /** Whether the last read found another session's znode, and `onForeign` is "wait". */
  get isWaiting(): boolean {
    return this.#run?.owner.state === "foreign" && this.options.onForeign === "wait";
  }

  get outlastsClose(): boolean {
    return this.#isLeft || (!this.takesOver && this.#run?.owner.isAdopted === true);
  }

  get #isLeft(): boolean {
    return this.options.mode === "persistent" && this.options.onClose === "leave";
  }

  get takesOver(): boolean {
    const { mode, onClose, onForeign } = this.options;
    return mode === "ephemeral" || onClose !== undefined || onForeign === "replace";
  }

  get replacesData(): boolean {
    return this.options.hasData && !(this.isDataInitial && this.#isLeft);
  }

  hasMissed({ czxid, version }: Pick<Stat, "czxid" | "version">): boolean {
    if (this.follower === undefined) return false;
    if (this.#seen?.czxid === czxid) return version > this.#seen.version;
    return version > 0 || (this.options.mode === "persistent" && czxid !== this.createdZxid);
  }

  follow({ data, stat }: GetResult): void {
    if (!this.hasMissed(stat)) return;
    this.#seen = stat;
    this.data.follow(data, this.follower!);
  }

  /** The znode, while it is known to exist and this handle either maintains it or has left it in place. */
  get #znode(): KnownZnode | undefined {
    return this.hasExisted && (this.isRunning || this.outlastsClose) ? this.#run!.owner.znode : undefined;
  }

  isForeign(stat: Stat): boolean {
    return this.options.mode === "ephemeral" && !isSession(this.#client, stat.ephemeralOwner);
  }

  /** Keeps the next run from reporting this znode to `onWarning`, because the program already knows of the wait. */
  suppressWarningAbout(stat: Stat): void {
    this.reportedZxid = stat.czxid;
  }

  /** Whether a run would wait until this znode is gone. */
  wouldWaitFor(stat: Stat): boolean {
    return this.isForeign(stat) && this.options.onForeign === "wait";
  }

  async run(deadline: Deadline): Promise<void> {
    const { lifecycle, options } = this;
    const signal = deadline.options.signal!;
    const owner = PathOwner.join(this.#client, this.#path, this);
    this.#run = { owner, signal };
    this.hasExisted = this.isIrreversible = false;
    this.firstForeignZxid = undefined;
    const stopWatching = this.wakeup.notifyOnEnd(this.#client);
    const stopListening = this.#client.on("state", (state) =>
      state === "expired" && options.mode === "ephemeral"
        ? owner.forget(owner.znode)
        : owner.markUnconfirmed(),
    );
    // Until the znode has existed, a denied request is not retried, so that `start` rejects with that error.
    const isFinal = (): boolean => !this.hasExisted;
    try {
      for (;;) {
        await lifecycle.retry(() => owner.ensure(this, deadline), deadline, isFinal);
        if (this.follower !== undefined) this.#client[PREFETCH_OFFER]();
        await this.wakeup.wait(deadline);
      }
    } finally {
      stopListening();
      stopWatching();
      if (owner.leave(this)) {
        this.#leftover = owner;
        // This handle was the owner's last user, so it removes the znode. But if the work fails after a successful
        // start, a persistent znode stays, because only `close` may delete it. An error of the removal is reported here
        // unless `close` has asked for the removal, because `close` rejects with that error itself.
        const { state } = lifecycle;
        // If the loop above has thrown an error of its own, the lifecycle is not yet `failed`. That case is recognised
        // by the signal, which nobody has aborted.
        const hasFailed = state === "failed" || !signal.aborted;
        if (!hasFailed || !this.hasExisted || options.mode === "ephemeral")
          this.remove().catch((error) => state === "closed" || lifecycle.report(error));
      }
    }
  }

  /**
   * Writes new data. A rejected update may still have reached the znode. For an ephemeral znode, the run is then woken
   * to restore the previous data. A persistent znode is not restored, because other processes may write to it.
   */
  async setData(data: Data | DataChange, deadline: Deadline): Promise<void> {
    try {
      await this.data.update(data, (newest) => this.#write(newest, deadline));
      if (this.options.mode === "persistent") this.data.rejected = [];
    } catch (error) {
      if (this.options.mode === "ephemeral") this.wakeup.notify();
      throw error;
    }
  }

  /** Waits until the znode exists, and writes the newest data. If the znode is gone, it waits for the next one. */
  async #write(newest: () => Data, deadline: Deadline): Promise<void> {
    for (;;) {
      const znode = this.#znode ?? (await this.lifecycle.waitForWork(() => this.#znode, deadline));
      const { owner } = this.#run!;
      const send = (options: CallOptions) =>
        this.follower === undefined
          ? this.#client.set(this.#path, newest(), options)
          : this.#setAfterEdits(znode.stat.czxid, newest, options, deadline);
      const isCurrent = owner.state === "present" && this.isRunning && this.wakeup.isUnchanged(this.#path);
      if ((await writeTo(this.#client, znode, { isCurrent }, deadline, send)) === "written") return;
      owner.forget(znode);
      this.wakeup.notify();
    }
  }

  /** Writes on the condition that no edit has come since the last one that `newest` includes. */
  async #setAfterEdits(
    czxid: Zxid,
    newest: () => Data,
    options: CallOptions,
    deadline: Deadline,
  ): Promise<void> {
    const { owner } = this.#run!;
    const once = { ...options, retry: false };
    // Another client's znode can hold an edit at version 0.
    if (this.hasMissed({ czxid, version: 0 })) {
      const found = await this.#client.get(this.#path, once).catch(ignoreCode("NOAUTH"));
      if (found?.stat.czxid === czxid) owner.passOn(this, found);
    }
    let version = this.#seen?.czxid === czxid ? this.#seen.version : 0;
    for (;;) {
      const stat = await this.#client[SET_IF_UNCHANGED](this.#path, newest(), { czxid, version }, once)
        .catch((error) => {
          if (!isCode(error, "NOAUTH")) throw error;
          // The comparison needs the permission to read, which the write does not.
          return this.#client.set(this.#path, newest(), { ...once, version });
        })
        .catch(ignoreCode("BADVERSION"));
      if (stat !== undefined) return void (this.#seen = stat);
      const found = await this.#client.get(this.#path, once);
      if (found.stat.czxid !== czxid) throw znodeError("NONODE", this.#path);
      owner.passOn(this, found);
      version = found.stat.version;
      deadline.check();
    }
  }

  /** Resolves once the znode of a run that has ended is removed. After a failure, another call tries again. */
  async remove(): Promise<void> {
    await this.#leftover?.remove(this).catch((error) => {
      // If the session has ended, the server deletes an ephemeral znode.
      if (this.options.mode === "persistent" || !(isEnded(error) || isSessionExpired(error))) throw error;
    });
  }
}
