import { Buffer } from "node:buffer";
import {
  type ACL,
  type CallOptions,
  type Client,
  type Data,
  MisuseError,
  op,
  type Stat,
  ZooKeeperError,
  type Zxid,
} from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { itemBytes } from "../queues/queue-layout.ts";
import { inTurn } from "../shared/conflicts.ts";
import { Deadline } from "../shared/deadline.ts";
import { deleteZnode } from "../shared/deletion.ts";
import type { Lifecycle } from "../shared/lifecycle.ts";
import { PathMap } from "../shared/path-map.ts";
import { sharedIdentityError, twinError } from "../shared/report.ts";
import { isEnded, isSession, isSessionExpired, outcomeOf, retryAcrossSessions } from "../shared/retry.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { type KnownZnode, writeTo } from "../shared/writes.ts";
import { readStat } from "../shared/znode-calls.ts";

export interface MaintainedZnodeOptions {
  readonly mode: "ephemeral" | "persistent";
  readonly data: Data;
  /** Whether the program gave the data. The default must not erase what an existing znode holds. */
  readonly hasData: boolean;
  readonly acl: readonly ACL[] | undefined;
  readonly onForeign: "wait" | "replace";
  readonly onClose: "delete" | "leave";
}

/** What the objects of one client that maintain the same path have in common. The server cannot tell them apart. */
interface SharedPath {
  /** The running objects, oldest first. The newest one decides the data, and the last to stop deletes the znode. */
  readonly users: MaintainedZnode[];
  /** The znode that they last had. */
  znode?: KnownZnode | undefined;
  /** The data of a create whose znode has not been read yet. */
  created?: { readonly data: Data } | undefined;
}

const sharedPaths = new PathMap<SharedPath>();

/** The background work of a `PersistentNode`: creates the znode whenever it is missing, and removes it at the end. */
export class MaintainedZnode {
  /** Whether the start may have replaced a znode or its data, or created a znode that it cannot delete. */
  isIrreversible = false;
  /** Whether the last read found another session's znode, and `onForeign` is "wait". */
  isWaiting = false;
  /** Whether the data is only the initial value of a znode that outlasts `close`, and so replaces nothing. */
  isDataInitial = false;
  /** Aborted when the current run is told to stop, which is before it has stopped. */
  #signal: AbortSignal | undefined;
  readonly #client: Client;
  readonly #path: string;
  readonly #lifecycle: Lifecycle;
  readonly #options: MaintainedZnodeOptions;
  readonly #wakeup = new Wakeup();
  /** The confirmed data, followed by that of the pending calls of {@link setData}. */
  readonly #versions: { readonly data: Data; isSentByOther?: boolean }[];
  /** Our znode, while it is known to exist. */
  #znode: KnownZnode | undefined;
  /** Whether the connection has lasted since the znode was read, so that the watch would have reported a deletion. */
  #isCurrent = false;
  #hasExisted = false;
  #needsData = false;
  /** The data of rejected calls of {@link setData}, which may have reached the znode. */
  #rejected: Data[] = [];
  /** The same for a persistent znode, where they are not undone. */
  #unanswered: Data[] = [];
  /** What the last run has left to remove, and the removal that is in progress. */
  #leftover: SharedPath | undefined;
  #removal: Promise<void> | undefined;
  /** The first znode of another session that this run found, and the last one that it reported. */
  #firstForeign: Zxid | undefined;
  #reportedForeign: Zxid | undefined;

  constructor(client: Client, path: string, lifecycle: Lifecycle, options: MaintainedZnodeOptions) {
    this.#client = client;
    this.#path = path;
    this.#lifecycle = lifecycle;
    this.#options = options;
    this.#versions = [{ data: options.data }];
  }

  get exists(): boolean {
    return this.#znode !== undefined && !this.#signal?.aborted;
  }

  /** Whether the recipe was closed, and has left its znode. */
  get isLeft(): boolean {
    return this.#lifecycle.state === "closed" && this.#outlastsClose && this.#znode !== undefined;
  }

  /** Returns whether a run would wait for this znode. That wait is then not reported, because the caller knows of it. */
  waitsSilentlyFor(stat: Stat): boolean {
    this.#reportedForeign = stat.czxid;
    return this.#waitsFor(stat);
  }

  async run(deadline: Deadline): Promise<void> {
    const client = this.#client;
    this.#signal = deadline.options.signal;
    const shared = this.#share();
    const stopWatching = this.#wakeup.notifyOnEnd(client);
    const stopListening = client.on("state", (state) => {
      this.#isCurrent = false;
      if (state === "expired" && this.#options.mode === "ephemeral") this.#znode = undefined;
    });
    this.#hasExisted = false;
    this.#firstForeign = undefined;
    this.#needsData = this.#options.hasData && !(this.isDataInitial && this.#outlastsClose);
    this.isIrreversible = false;
    try {
      for (;;) {
        // Taking turns keeps an earlier object's removal from deleting the znode after this one has adopted it.
        const ensure = () => inTurn(client, this.#path, deadline, () => this.#ensure(shared, deadline));
        // Until the znode has existed, a denial is the result of `start`.
        await this.#lifecycle.retry(ensure, deadline, () => !this.#hasExisted);
        await this.#wakeup.wait(deadline);
      }
    } finally {
      stopListening();
      stopWatching();
      this.#stop(shared);
    }
  }

  async setData(data: Data, deadline: Deadline): Promise<void> {
    const version = { data, isSentByOther: false };
    const versions = this.#versions;
    versions.push(version);
    try {
      // A retry sends the newest data, so that it cannot undo a later call.
      const send = (options: CallOptions) => this.#client.set(this.#path, this.#dataToSend(version), options);
      for (;;) {
        const znode = this.#znode ?? (await this.#lifecycle.waitForWork(() => this.#znode, deadline));
        const isCurrent = this.#isCurrent && this.#wakeup.isUnchanged(this.#path);
        if ((await writeTo(this.#client, znode, { isCurrent }, deadline, send)) === "written") break;
        if (this.#znode === znode) this.#znode = undefined;
        this.#wakeup.notify();
      }
      versions.splice(0, Math.max(0, versions.indexOf(version)));
      this.#unanswered = [];
    } catch (error) {
      if (versions.includes(version)) versions.splice(versions.indexOf(version), 1);
      // Other processes may write to a persistent znode, so an undo could overwrite their data.
      if (this.#options.mode === "ephemeral" && this.#hasExisted) {
        this.#rejected.push(data);
        this.#wakeup.notify();
      } else if (version.isSentByOther || outcomeOf(error) === "unknown") this.#unanswered.push(data);
      throw version.isSentByOther && error instanceof ZooKeeperError ? error.withOutcome("unknown") : error;
    }
  }

  /** Resolves once the znode of a run that has ended is removed. After a failure, another call tries again. */
  async remove(): Promise<void> {
    const leftover = this.#leftover;
    if (leftover === undefined) return;
    const deadline = new Deadline(`removing ${this.#path}`);
    const removal = (this.#removal ??= inTurn(this.#client, this.#path, deadline, () =>
      this.#remove(leftover, deadline),
    ));
    try {
      await removal;
    } catch (error) {
      if (this.#removal === removal) this.#removal = undefined;
      // If the session has ended, the server deletes an ephemeral znode.
      if (this.#options.mode === "persistent" || !(isEnded(error) || isSessionExpired(error))) throw error;
    }
  }

  get #data(): Data {
    return this.#versions.at(-1)!.data;
  }

  /** Returns the newest data. If its own call is not the sender, that call can no longer claim to have had no effect. */
  #dataToSend(sender?: object): Data {
    const newest = this.#versions.at(-1)!;
    newest.isSentByOther ||= newest !== sender;
    return newest.data;
  }

  get #outlastsClose(): boolean {
    return this.#options.mode === "persistent" && this.#options.onClose === "leave";
  }

  #waitsFor(stat: Stat): boolean {
    return this.#isForeign(stat) && this.#options.onForeign === "wait";
  }

  /** Whether a znode with this data would have neither a session nor contents by which we could recognise it. */
  #isAnonymous(data: Data): boolean {
    return this.#options.mode === "persistent" && !data?.length;
  }

  #isForeign(stat: Stat): boolean {
    return this.#options.mode === "ephemeral" && !isSession(this.#client, stat.ephemeralOwner);
  }

  #requestData(): void {
    this.#needsData = true;
    this.#wakeup.notify();
  }

  #share(): SharedPath {
    const shared = sharedPaths.getOrCreate(this.#client, this.#path, () => ({ users: [] }));
    if (shared.users.some((user) => !user.#signal?.aborted))
      this.#lifecycle.warn(
        new MisuseError(`this client maintains ${this.#path} twice: the later data applies`),
      );
    shared.users.push(this);
    return shared;
  }

  /** Creates the znode if needed and watches it. Ends without a znode if another session owns the path. */
  async #ensure(shared: SharedPath, deadline: Deadline): Promise<void> {
    const path = this.#path;
    for (;;) {
      this.#isCurrent = false;
      const stat = await readStat(this.#client, path, deadline, this.#wakeup);
      this.isWaiting = stat !== null && this.#waitsFor(stat);
      if (stat !== null && !this.#isForeign(stat)) {
        const mayDiffer = this.#needsData || this.#rejected.length > 0;
        if (mayDiffer && shared.users.at(-1) === this && !(await this.#writeData(stat, deadline))) continue;
        deadline.check();
        shared.created = undefined;
        shared.znode = { path, stat };
        this.#znode = shared.znode;
        this.#isCurrent = true;
        this.#hasExisted = true;
        this.#lifecycle.notify();
        return shared.users.length === 1 ? this.#reportForeignData(stat, deadline) : undefined;
      }
      this.#znode = undefined;
      if (stat !== null && !this.#mayReplace(stat, shared)) return;
      await this.#create(shared, stat, deadline);
    }
  }

  /** No session owns a persistent registration, so a second process with its id shows only by replacing the data. */
  async #reportForeignData({ czxid, version }: Stat, deadline: Deadline): Promise<void> {
    // Any process may write to the znode of a plain `PersistentNode`.
    if (this.isDataInitial || this.#options.mode === "ephemeral") return;
    if (version === 0 || czxid === this.#reportedForeign) return;
    const own = [...this.#versions.map(({ data }) => data), ...this.#unanswered];
    const found = await this.#client
      .get(this.#path, { ...deadline.options, retry: false })
      .catch(ignoreCode("NONODE", "NOAUTH"));
    if (found === undefined || own.some((data) => isSameData(found.data, data))) return;
    this.#reportedForeign = czxid;
    this.#lifecycle.warn(sharedIdentityError(`the name ${this.#path}`, "It has replaced the data"));
  }

  /**
   * Only the znode found at the start is replaced, or our own from an earlier session. Two processes that always
   * replaced each other would write without end.
   */
  #mayReplace({ czxid }: Stat, shared: SharedPath): boolean {
    const wasOurs = czxid === shared.znode?.stat.czxid;
    if (!this.#hasExisted) this.#firstForeign ??= czxid;
    if (this.#options.onForeign === "replace" && (wasOurs || czxid === this.#firstForeign)) return true;
    if (!wasOurs && czxid !== this.#reportedForeign)
      this.#lifecycle.warn(twinError(`the name ${this.#path}`, "This one waits until that znode is gone"));
    this.#reportedForeign = czxid;
    return false;
  }

  /** The caller reads the path again afterwards, which also shows what a lost reply or another client has done. */
  async #create(shared: SharedPath, replaced: Stat | null, deadline: Deadline): Promise<void> {
    const path = this.#path;
    const { options } = deadline;
    const znode = {
      data: shared.users.at(-1)!.#dataToSend(),
      mode: this.#options.mode,
      acl: this.#options.acl,
    };
    const { created } = shared;
    shared.created = znode;
    this.isIrreversible ||= replaced !== null || this.#outlastsClose || this.#isAnonymous(znode.data);
    try {
      // One txn replaces the znode, so that its owner cannot create it again in between.
      if (replaced === null) shared.znode = await this.#client.createAll(path, { ...znode, ...options });
      else await this.#client.multi([op.delete(path), op.create(path, znode)], options);
      this.#needsData = znode.data !== this.#data;
    } catch (error) {
      if (outcomeOf(error) === "not-applied") shared.created = created;
      if (!isCode(error, "NODEEXISTS", "NONODE")) throw error;
    }
  }

  /** Gives an adopted znode our data, or undoes a rejected write. Resolves with false if the znode has changed meanwhile. */
  async #writeData({ version }: Stat, deadline: Deadline): Promise<boolean> {
    const data = this.#dataToSend();
    const rejected = [...this.#rejected];
    try {
      const found = await this.#client.get(this.#path, {
        ...deadline.options,
        linearizable: true,
        retry: false,
      });
      const isReplaceable = this.#needsData || rejected.some((each) => isSameData(found.data, each));
      if (isReplaceable && !isSameData(found.data, data)) {
        this.isIrreversible = true;
        await this.#client.set(this.#path, data, { version, ...deadline.options });
      }
    } catch (error) {
      if (isCode(error, "NONODE", "BADVERSION")) return false;
      // The znode exists, which is all that its ACL may allow us to ensure.
      if (!isCode(error, "NOAUTH")) throw error;
      this.#lifecycle.report(error);
    }
    this.#rejected.splice(0, rejected.length);
    this.#needsData = data !== this.#data;
    return !this.#needsData;
  }

  #stop(shared: SharedPath): void {
    const wasNewest = shared.users.at(-1) === this;
    shared.users.splice(shared.users.indexOf(this), 1);
    // An ephemeral node does not adopt a persistent znode, but waits until that is gone.
    const isPersistent = shared.znode?.stat.ephemeralOwner?.isZero() === true;
    const successor = shared.users.findLast((user) => !isPersistent || user.#options.mode === "persistent");
    const isLeft = this.#outlastsClose;
    this.#isCurrent = false;
    if (!isLeft) this.#znode = undefined;
    if (successor !== undefined) {
      // An older object has not written its data while this one decided it, and must not do so later.
      if (wasNewest && this.#hasExisted) for (const user of shared.users) user.#needsData = false;
      // Our data goes as our znode would, unless it is meant to outlast us.
      if (wasNewest && !isLeft && !successor.#outlastsClose && successor.#options.hasData)
        successor.#requestData();
      return;
    }
    if (shared.users.length === 0) sharedPaths.delete(this.#client, this.#path);
    const leftover = { ...shared };
    shared.znode = undefined;
    shared.created = undefined;
    if (isLeft || (leftover.znode === undefined && leftover.created === undefined)) return;
    this.#leftover = leftover;
    this.#removal = undefined;
    // Once the start has succeeded, only `close` may delete a persistent znode. That call reports its own error.
    const { state } = this.#lifecycle;
    if (state === "failed" && this.#hasExisted && this.#options.mode === "persistent") return;
    this.remove().catch((error) => state === "closed" || this.#lifecycle.report(error));
  }

  /**
   * After an unanswered create, a persistent znode counts as ours only if it is exactly what we sent. If a twin has made
   * it, no data is lost, and the twin creates it again. After an answered create, `close` deletes it whatever it holds.
   */
  async #remove({ znode, created }: SharedPath, deadline: Deadline): Promise<void> {
    const client = this.#client;
    const path = this.#path;
    const deleteKnown = async (): Promise<undefined> =>
      void (await deleteZnode(client, { path, stat: znode!.stat }, { isCurrent: false }, deadline));
    if (created === undefined) return deleteKnown();
    if (this.#isAnonymous(created.data) && this.#lifecycle.state !== "closed") return;
    const read = () => client.get(path, { ...deadline.options, linearizable: true });
    const found = await retryAcrossSessions(client, read, deadline).catch((error) =>
      // The ACL that we gave the znode may deny us this read.
      isCode(error, "NOAUTH") && znode !== undefined ? deleteKnown() : ignoreCode("NONODE")(error),
    );
    if (found === undefined || this.#isForeign(found.stat)) return;
    if (
      this.#options.mode === "ephemeral" ||
      (this.#lifecycle.state === "closed" && found.stat.czxid === znode?.stat.czxid) ||
      (found.stat.version === 0 && isSameData(found.data, created.data))
    )
      await deleteZnode(client, { path, stat: found.stat }, { isCurrent: true }, deadline);
  }
}

function isSameData(one: Data, other: Data): boolean {
  return Buffer.compare(itemBytes(one ?? ""), itemBytes(other ?? "")) === 0;
}
