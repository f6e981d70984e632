import { checkNoSurplus, type OptionsOf, oneOf, options } from "../../base/arguments/index.ts";
import { AbortedError, type Client, type Data, DeadlineError } from "../../client/index.ts";
import { aclEntries, znodeData } from "../../protocol/argument-schemas.ts";
import { checkClientAndPath, ownData } from "../shared/argument-schemas.ts";
import { Deadline, startDeadline, type WaitOptions } from "../shared/deadline.ts";
import { awaitRemoval, withinSession } from "../shared/deletion.ts";
import { CLEANED_UP, Lifecycle, OPEN, RESET, type Work } from "../shared/lifecycle.ts";
import { REPORTS } from "../shared/report.ts";
import { waitWhileConnected } from "../shared/writes.ts";
import { readStat } from "../shared/znode-calls.ts";
import { MaintainedZnode } from "./maintained-znode.ts";
import type { DataChange, EditFollower } from "./wanted-data.ts";

/** Name the methods with which a recipe shares the znode's data with other writers, such as an operator. */
export const FOLLOW_EDITS: unique symbol = Symbol("follow edits");
export const CHANGE_DATA: unique symbol = Symbol("change data");

export const PERSISTENT_NODE = options({
  /**
   * An "ephemeral" znode exists only while this process is alive. A "persistent" one outlives it. Default: "ephemeral".
   */
  mode: oneOf("ephemeral", "persistent").default("ephemeral"),
  /** The data to store in the znode. Default: empty. */
  data: znodeData.default("", "empty"),
  /** The znode's access control list. Default: `OPEN_ACL`. */
  acl: aclEntries.defaultText("`OPEN_ACL`"),
  /**
   * What to do if another session owns an ephemeral znode at this path, as can happen just after this program restarts:
   * "wait" until it is gone, or "replace" it at the start. A wait is reported to `onWarning`. Default: "wait".
   */
  onForeign: oneOf("wait", "replace").default("wait"),
  /**
   * For a persistent znode: "delete" also takes over an existing one, which gets `data` and is deleted by `close`. With
   * "leave", `data` is only the initial value, and the znode stays. Default: deletes a znode that it has created.
   */
  onClose: oneOf("delete", "leave").defaultText("deletes a znode that it has created"),
  ...REPORTS.fields,
});
/** Options for {@link PersistentNode}. */
export interface PersistentNodeOptions extends OptionsOf<typeof PERSISTENT_NODE> {}

/**
 * Keeps a znode in existence by recreating it whenever the session expires or another client deletes it.
 *
 * Layout (Curator's PersistentNode): the znode `<path>`. Missing parents are created.
 */
export class PersistentNode implements AsyncDisposable {
  /** The path of the znode. */
  readonly path: string;
  readonly #client: Client;
  readonly #lifecycle: Lifecycle;
  readonly #znode: MaintainedZnode;
  readonly #work: Work;
  readonly #isPersistent: boolean;
  /**
   * Whether the last `start` has timed out or was aborted. Such a start is undone, but `created`, `setData` or a znode
   * of another session resumes it.
   */
  #wasStartCancelled = false;
  /** The deadlines of the calls of `created` and `setData` that are waiting for the znode. */
  readonly #pendingCalls = new Set<Deadline>();
  /**
   * The pending updates of a znode that stays after `close`. They are not cancelled, and `close` waits for them
   * briefly.
   */
  readonly #lastingWrites = new Set<Promise<void>>();

  constructor(client: Client, path: string, options: PersistentNodeOptions = {}) {
    checkNoSurplus("PersistentNode", arguments, 3);
    checkClientAndPath("PersistentNode", client, path);
    const settings = PERSISTENT_NODE.read(options, "PersistentNode");
    this.path = path;
    this.#client = client;
    this.#lifecycle = new Lifecycle(client, `the persistent node ${path}`, settings);
    this.#isPersistent = settings.mode === "persistent";
    const hasData = options?.data !== undefined;
    this.#znode = new MaintainedZnode(client, path, this.#lifecycle, { ...settings, hasData });
    this.#work = (deadline) => this.#znode.run(deadline);
  }

  /**
   * Starts maintaining the znode and resolves once it exists. A timeout or abort undoes the start, unless another
   * session owns the znode or another call waits for it: the node then keeps trying until it is closed.
   * @throws KeeperError NODEEXISTS if a persistent znode exists with other data, and there is no `onClose`
   * @throws MisuseError if this node was already started
   */
  async start(options: WaitOptions = {}): Promise<this> {
    checkNoSurplus("PersistentNode.start", arguments, 1);
    const deadline = startDeadline(`creating ${this.path}`, options, "PersistentNode.start");
    this.#znode.isDataInitial = true;
    try {
      // If a cancelled start has been resumed in the background, this call waits for it instead of being a misuse.
      const hasResumed = this.#wasStartCancelled && this.#lifecycle.state === "running";
      await (hasResumed ? this.created(options) : this[OPEN](deadline));
      return this;
    } catch (error) {
      // The start has been undone. It is resumed if another call waits for the znode, or if another session owns it.
      if (error instanceof DeadlineError || error instanceof AbortedError) {
        this.#wasStartCancelled = true;
        if ([...this.#pendingCalls].some(isActive)) this.#resume();
        else this.#resumeIfForeign().catch(() => {});
      }
      throw error;
    }
  }

  /**
   * @internal Starts the node for a recipe that is built on it. Unlike `start`, it is never resumed after it rejects.
   */
  async [OPEN](deadline: Deadline): Promise<void> {
    this.#wasStartCancelled = false;
    await this.#lifecycle.open(
      this.#work,
      () => this.#znode.exists,
      deadline,
      () => this.#znode.isIrreversible,
    );
  }

  /**
   * @internal Undoes `OPEN` in the background. Returns false if the start may have made a change that cannot be undone.
   */
  [RESET](): boolean {
    this.#lifecycle.reset();
    this.#lifecycle.notify();
    return !this.#znode.isIrreversible;
  }

  /** @internal Resolves once a rejected start or `close` has removed the znode, however long that takes. */
  async [CLEANED_UP](): Promise<void> {
    await this.#lifecycle.workEnded;
    await this.#znode.remove();
  }

  /** Resolves once the znode exists, as far as this process knows. It resumes a start that timed out or was aborted. */
  async created(options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("PersistentNode.created", arguments, 1);
    const deadline = startDeadline(`creating ${this.path}`, options, "PersistentNode.created");
    const exists = () => this.#lifecycle.waitForWork(() => this.#znode.exists || undefined, deadline);
    if (!this.#znode.isLeftInPlace) await this.#whileStarted(deadline, exists);
  }

  /** Replaces the znode's data. The new data is also used whenever the znode is recreated. */
  async setData(data: Data, options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("PersistentNode.setData", arguments, 2);
    znodeData.check(data, "PersistentNode.setData", "data");
    const deadline = startDeadline(`setting ${this.path}`, options, "PersistentNode.setData");
    return this[CHANGE_DATA](ownData(data), deadline);
  }

  /** @internal Keeps what other clients write to the znode, as far as `follower` takes it over. */
  [FOLLOW_EDITS](follower: EditFollower): void {
    this.#znode.follower = follower;
  }

  /** @internal Like `setData`. A function gets the current data, with the edits that this node follows. */
  async [CHANGE_DATA](data: Data | DataChange, deadline: Deadline): Promise<void> {
    const znode = this.#znode;
    const write = (limit: Deadline) => znode.setData(data, limit);
    // The node is closed, but its znode has stayed and can still be updated.
    if (znode.isLeftInPlace) return write(deadline);
    if (!znode.exists) return this.#whileStarted(deadline, () => this.#lifecycle.call(deadline, write));
    // A program may call `close` without awaiting this update, which must not reject then. If `close` deletes the
    // znode, the update resolves without having an effect. If the znode stays, the update is completed.
    if (!znode.outlastsClose) return this.#lifecycle.unlessClosed(this.#lifecycle.call(deadline, write));
    const written = write(deadline);
    this.#lastingWrites.add(written);
    await written.finally(() => this.#lastingWrites.delete(written));
  }

  /**
   * Stops maintaining the znode and deletes it, unless it is persistent and stays by `onClose`. While disconnected, it
   * waits for at most one session timeout, and the deletion continues in the background.
   */
  async close(): Promise<void> {
    const removed = this.#lifecycle.close().then(() => this.#znode.remove());
    if (this.#isPersistent) await awaitRemoval(this.#client, removed, (late) => this.#lifecycle.warn(late));
    else await withinSession(this.#client, removed);
    if (this.#lastingWrites.size > 0)
      await waitWhileConnected(this.#client, Promise.allSettled(this.#lastingWrites));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Runs a call that needs the znode. It resumes a start that has been cancelled, and registers the call, so that a
   * start that is cancelled during the call is resumed too. Otherwise the call would wait for a znode that nobody
   * creates.
   */
  async #whileStarted(deadline: Deadline, call: () => Promise<unknown>): Promise<void> {
    this.#resume();
    this.#pendingCalls.add(deadline);
    try {
      await call();
    } finally {
      this.#pendingCalls.delete(deadline);
    }
  }

  /**
   * Resumes a cancelled start if another session owns the znode. A standby process calls `start` with a deadline, sees
   * it time out, and relies on the node to take over when the other session ends.
   */
  async #resumeIfForeign(): Promise<void> {
    if (this.#znode.isWaiting) return this.#resume();
    // The start may have ended before its first read.
    const stat = await readStat(this.#client, this.path, new Deadline(`reading ${this.path}`));
    if (stat === null || !this.#wasStartCancelled) return;
    this.#znode.suppressWarningAbout(stat);
    if (this.#znode.wouldWaitFor(stat)) this.#resume();
  }

  /** Starts the background work again, if a cancelled start has stopped it. */
  #resume(): void {
    if (this.#wasStartCancelled && this.#lifecycle.state === "new") this.#lifecycle.start(this.#work);
  }
}

/**
 * Whether a pending call still waits. One that shares the start's signal or deadline has ended too, but stays in
 * `#pendingCalls` for a moment, and must not resume the start.
 */
function isActive(deadline: Deadline): boolean {
  try {
    deadline.check();
    return true;
  } catch {
    return false;
  }
}
