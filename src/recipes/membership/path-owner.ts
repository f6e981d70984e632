import { invariant } from "../../base/invariant.ts";
import {
  type ACL,
  type Client,
  type Data,
  type GetResult,
  MisuseError,
  op,
  type Stat,
  type Zxid,
} from "../../client/index.ts";
import { PREFETCH_OFFER, SET_IF_UNCHANGED } from "../../protocol/children-scan.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { inTurn } from "../shared/conflicts.ts";
import { Deadline } from "../shared/deadline.ts";
import { deleteZnode } from "../shared/deletion.ts";
import type { Lifecycle } from "../shared/lifecycle.ts";
import { PathMap } from "../shared/path-map.ts";
import { sharedIdentityError, twinError } from "../shared/report.ts";
import { isSession, outcomeOf, retryAcrossSessions } from "../shared/retry.ts";
import type { Wakeup } from "../shared/wakeup.ts";
import type { KnownZnode } from "../shared/writes.ts";
import { readIfExists, readStat } from "../shared/znode-calls.ts";
import { includesData, type WantedData } from "./wanted-data.ts";
import { znodeError } from "./znode-error.ts";

export interface MaintainedZnodeOptions {
  readonly mode: "ephemeral" | "persistent";
  readonly data: Data;
  /** Whether the program gave the data. The default must not erase what an existing znode holds. */
  readonly hasData: boolean;
  readonly acl: readonly ACL[] | undefined;
  readonly onForeign: "wait" | "replace";
  readonly onClose: "delete" | "leave" | undefined;
}

/**
 * One object that maintains the znode, which in practice is a `MaintainedZnode`. Its *run* is its background work since
 * its latest start. The {@link PathOwner} keeps the writable fields up to date.
 */
export interface ZnodeUser {
  readonly lifecycle: Lifecycle;
  readonly options: MaintainedZnodeOptions;
  readonly data: WantedData;
  readonly wakeup: Wakeup;
  readonly isRunning: boolean;
  /** Whether the znode is persistent, and stays when this user is closed. */
  readonly outlastsClose: boolean;
  /** Whether the options say what happens to an existing znode. If not, it is neither overwritten nor deleted. */
  readonly takesOver: boolean;
  /** Whether this user's data is written to a znode that exists already. */
  readonly replacesData: boolean;
  /**
   * Whether the program has called `PersistentNode.start` itself, rather than through another recipe. If the znode also
   * outlasts `close`, the data is then only its initial value, and does not replace that of an existing znode.
   */
  readonly isDataInitial: boolean;
  /** Whether the znode has existed at any time during this user's current run. */
  hasExisted: boolean;
  /**
   * Whether the start may have replaced a znode or its data, or created a znode that it cannot delete. If such a start
   * fails, its error has the outcome "unknown".
   */
  isIrreversible: boolean;
  /** The czxid of the first znode of another session that this run has found. */
  firstForeignZxid: Zxid | undefined;
  /** The czxid of the last znode that was reported to `onWarning`, so that each is reported once. */
  reportedZxid: Zxid | undefined;
  /** The czxid of the last znode that was created while this user was running, in this run or an earlier one. */
  createdZxid: Zxid | undefined;
  /** Whether this user follows the edits of other clients, and has not seen the data of this Stat. */
  hasMissed(stat: Stat): boolean;
  /** Takes over the edits in data that has just been read. */
  follow(found: GetResult): void;
  /** Whether this user wants an ephemeral znode, and this one does not belong to the client's current session. */
  isForeign(stat: Stat): boolean;
}

/**
 * - `absent`: no znode is known.
 * - `foreign`: another session has the path.
 * - `creating`: a create was sent, and the next read shows its result.
 * - `present`: our znode was read on this connection, so a watch would report its deletion.
 * - `unconfirmed`: it was present, but the connection has changed or a new read is under way.
 */
type OwnerState = "absent" | "foreign" | "creating" | "present" | "unconfirmed";

const NEXT: Readonly<Record<OwnerState, readonly OwnerState[]>> = {
  absent: ["foreign", "creating", "present"],
  foreign: ["absent", "creating", "present"],
  creating: ["absent", "foreign", "present"],
  present: ["absent", "unconfirmed"],
  unconfirmed: ["absent", "foreign", "present"],
};

const OTHER_DATA =
  'it has other data, and this node has not created it: pass onClose: "delete" to take it over, or "leave" to keep it';

type Mode = MaintainedZnodeOptions["mode"];

/** The two modes want different znodes, so each has its own owner for a path. */
const OWNERS = { ephemeral: new PathMap<PathOwner>(), persistent: new PathMap<PathOwner>() };

/**
 * Creates, adopts and removes one znode on behalf of all objects of a client that maintain it, its *users*. They share
 * one session, so the server cannot tell whose znode it is. If each acted alone, closing one would delete the znode of
 * the others.
 *
 * The newest user decides the data. When the last user leaves, this owner is never used again, and the znode is removed
 * unless {@link leave} finds that it must stay.
 */
export class PathOwner {
  readonly #client: Client;
  readonly #path: string;
  readonly #mode: Mode;
  /** The users in the order in which they have joined. */
  readonly #users: ZnodeUser[] = [];
  /** The users whose data the znode may lack. */
  readonly #unwritten = new Set<ZnodeUser>();
  #state: OwnerState = "absent";
  /** The last znode that was ours. */
  #last: KnownZnode | undefined;
  /** The data of a create that may have been applied. It is kept until the znode has been read. */
  #created: { readonly data: Data } | undefined;
  /** The czxid of the last znode that we have created. */
  #createdZxid: Zxid | undefined;
  #removal: Promise<void> | undefined;

  private constructor(client: Client, path: string, mode: Mode) {
    this.#client = client;
    this.#path = path;
    this.#mode = mode;
  }

  /** Adds a user to the path's owner, and returns that owner. */
  static join(client: Client, path: string, user: ZnodeUser): PathOwner {
    const { mode } = user.options;
    const owner = OWNERS[mode].getOrCreate(client, path, () => new PathOwner(client, path, mode));
    invariant(!owner.#users.includes(user), "a handle joins once");
    if (owner.#users.some(({ isRunning }) => isRunning))
      user.lifecycle.warn(new MisuseError(`this client maintains ${path} twice: the later data applies`));
    owner.#users.push(user);
    owner.#createdZxid ??= user.createdZxid;
    if (user.replacesData) owner.#unwritten.add(user);
    return owner;
  }

  get state(): OwnerState {
    return this.#state;
  }

  /** Our znode, while it is known to exist. */
  get znode(): KnownZnode | undefined {
    return this.#state === "present" || this.#state === "unconfirmed" ? this.#last : undefined;
  }

  /** Whether the last znode that we maintained was created by somebody else. */
  get isAdopted(): boolean {
    return this.#created === undefined && this.#last !== undefined && !this.#isOwn(this.#last.stat);
  }

  #isOwn({ czxid, ephemeralOwner }: KnownZnode["stat"]): boolean {
    return (
      czxid === this.#createdZxid || (ephemeralOwner !== undefined && isSession(this.#client, ephemeralOwner))
    );
  }

  #noteCreated({ czxid }: KnownZnode["stat"]): void {
    this.#createdZxid = czxid;
    for (const user of this.#users) user.createdZxid = czxid;
  }

  /** Shows a user what it has read, unless that may be the data of another user. */
  passOn(user: ZnodeUser, found: GetResult): void {
    if (this.#users.length === 1 && !this.#unwritten.has(user)) user.follow(found);
  }

  /** Records that the znode may have changed unnoticed, so that it must be read again before it is relied on. */
  markUnconfirmed(): void {
    if (this.#state === "present") this.#enter("unconfirmed");
  }

  /** Records that this znode is gone. */
  forget(znode: KnownZnode | undefined): void {
    if (znode !== undefined && znode === this.znode) this.#enter("absent");
  }

  /**
   * Creates the znode if needed, and watches it. If another session owns the path and its znode may not be replaced,
   * this method only watches that znode.
   */
  ensure(user: ZnodeUser, deadline: Deadline): Promise<void> {
    // The steps for one path run one at a time. Otherwise the removal by an earlier owner could delete the znode after
    // this owner has adopted it.
    return inTurn(this.#client, this.#path, deadline, async () => {
      invariant(this.#users.includes(user), "only a user ensures the znode");
      for (;;) {
        this.markUnconfirmed();
        const stat = await readStat(this.#client, this.#path, deadline, user.wakeup);
        if (stat === null || user.isForeign(stat)) {
          this.#enter(stat === null ? "absent" : "foreign");
          if (stat !== null && !this.#mayReplace(user, stat)) return;
          await this.#create(user, stat !== null, deadline);
        } else {
          if (!user.takesOver) await this.#recogniseCreated(stat, deadline);
          if (await this.#writeData(user, stat, deadline)) return this.#adopt(user, stat, deadline);
        }
      }
    });
  }

  /**
   * Removes a user. Returns true if it was the last one and a znode may have to be deleted. The caller must then call
   * {@link remove}.
   */
  leave(user: ZnodeUser): boolean {
    const users = this.#users;
    invariant(users.includes(user), "a handle leaves once");
    const wasNewest = users.at(-1) === user;
    users.splice(users.indexOf(user), 1);
    this.#unwritten.delete(user);
    if (users.length === 0) {
      OWNERS[this.#mode].delete(this.#client, this.#path);
      this.markUnconfirmed();
      // A persistent user may have adopted an ephemeral znode that other objects of this client maintain. That znode
      // stays, because deleting and recreating it would show watchers a departure.
      const heir = OWNERS.ephemeral.get(this.#client, this.#path);
      if (heir !== undefined && this.#last?.stat.ephemeralOwner?.isZero() === false) {
        heir.#replaceDataOf(user);
        return false;
      }
      return !user.outlastsClose && (this.#last ?? this.#created) !== undefined;
    }
    // The older users did not write their data while this user decided it. Those pending writes are dropped, so that
    // only `#replaceDataOf` decides whether the data changes now.
    if (wasNewest && user.hasExisted) this.#unwritten.clear();
    if (wasNewest) this.#replaceDataOf(user);
    return false;
  }

  /**
   * Has the newest remaining user write its own data, so that the data of `user` disappears as its znode would have.
   * Nothing is written if either user has `outlastsClose`, or if the remaining user was given no data.
   */
  #replaceDataOf(user: ZnodeUser): void {
    const successor = this.#users.at(-1)!;
    if (user.outlastsClose || successor.outlastsClose || !successor.options.hasData) return;
    this.#unwritten.add(successor);
    successor.wakeup.notify();
  }

  /** Deletes the znode after the last `user` has left. After a failure, another call tries again. */
  remove(user: ZnodeUser): Promise<void> {
    invariant(this.#users.length === 0, "the znode stays while it has a user");
    const deadline = new Deadline(`removing ${this.#path}`);
    this.#removal ??= inTurn(this.#client, this.#path, deadline, () => this.#remove(user, deadline)).catch(
      (error) => {
        this.#removal = undefined;
        throw error;
      },
    );
    return this.#removal;
  }

  #enter(state: OwnerState): void {
    invariant(
      state === this.#state || NEXT[this.#state].includes(state),
      `${this.#state} cannot lead to ${state}`,
    );
    this.#state = state;
  }

  /** After a lost reply, a znode counts as the one that we have created if it is unchanged and has our data. */
  async #recogniseCreated(stat: Stat, deadline: Deadline): Promise<void> {
    const created = this.#created;
    if (created === undefined || this.#isOwn(stat) || stat.version !== 0) return;
    const found = await readIfExists(this.#client, this.#path, deadline);
    if (found?.stat.czxid === stat.czxid && includesData([created.data], found.data)) this.#noteCreated(stat);
  }

  /** Records that the znode exists and is ours, and warns if another process seems to maintain the same name. */
  async #adopt(user: ZnodeUser, stat: Stat, deadline: Deadline): Promise<void> {
    deadline.check();
    this.#created = undefined;
    this.#last = { path: this.#path, stat };
    this.#enter("present");
    user.hasExisted = true;
    for (const { lifecycle } of this.#users) lifecycle.notify();
    // No session owns the znode of a persistent registration, such as those of `ServiceDiscovery`, so a second process
    // with the same id can be recognised only by the data that it writes. A plain `PersistentNode` is not checked,
    // because any process may write to its znode.
    const mayHaveTwin =
      this.#mode === "persistent" &&
      !user.isDataInitial &&
      stat.version > 0 &&
      stat.czxid !== user.reportedZxid;
    if (this.#users.length > 1 || !(mayHaveTwin || user.hasMissed(stat))) return;
    const isOwn = user.data.recogniser();
    const found = await this.#client
      .get(this.#path, { ...deadline.options, retry: false })
      .catch(ignoreCode("NONODE", "NOAUTH"));
    if (found === undefined || isOwn(found.data)) return;
    if (found.stat.czxid === stat.czxid) this.passOn(user, found);
    if (!mayHaveTwin || user.data.recogniser()(found.data)) return;
    user.reportedZxid = stat.czxid;
    user.lifecycle.warn(sharedIdentityError(`the name ${this.#path}`, "It has replaced the data"));
  }

  /**
   * Whether a znode of another session may be replaced. If not, the wait is reported once. With `onForeign: "replace"`,
   * only the znode that was found at the start is replaced, or our own from an earlier session. Two processes that
   * always replaced each other's znode would write without end.
   */
  #mayReplace(user: ZnodeUser, { czxid }: Stat): boolean {
    const wasOurs = czxid === this.#last?.stat.czxid;
    if (!user.hasExisted) user.firstForeignZxid ??= czxid;
    if (user.options.onForeign === "replace" && (wasOurs || czxid === user.firstForeignZxid)) return true;
    if (!wasOurs && czxid !== user.reportedZxid)
      user.lifecycle.warn(twinError(`the name ${this.#path}`, "This one waits until that znode is gone"));
    user.reportedZxid = czxid;
    return false;
  }

  /**
   * Creates the znode, or replaces a foreign one. The caller reads the path again afterwards, which also shows the
   * result if the reply was lost or another client was faster.
   */
  async #create(user: ZnodeUser, replaces: boolean, deadline: Deadline): Promise<void> {
    const path = this.#path;
    const { options } = deadline;
    const znode = { data: this.#users.at(-1)!.data.toSend(), mode: this.#mode, acl: user.options.acl };
    const before = this.#created;
    this.#created = znode;
    this.#enter("creating");
    user.isIrreversible ||= replaces || user.outlastsClose || this.#isAnonymous(znode.data);
    try {
      // One txn replaces the znode, so that its owner cannot create it again in between.
      if (replaces) await this.#client.multi([op.delete(path), op.create(path, znode)], options);
      else {
        this.#last = await this.#client.createAll(path, { ...znode, ...options });
        this.#noteCreated(this.#last.stat);
      }
      this.#noteSent(user, znode.data);
    } catch (error) {
      if (outcomeOf(error) === "not-applied") this.#created = before;
      if (!isCode(error, "NODEEXISTS", "NONODE")) throw error;
    }
  }

  /** Gives the znode the newest user's data, or undoes a rejected update. Resolves with false if it must be read again. */
  async #writeData(user: ZnodeUser, stat: Stat, deadline: Deadline): Promise<boolean> {
    // Other processes may write to a persistent znode, so an undo could overwrite their data.
    const rejected = this.#mode === "ephemeral" ? [...user.data.rejected] : [];
    if (user !== this.#users.at(-1) || (!this.#unwritten.has(user) && rejected.length === 0)) return true;
    const data = user.data.toSend();
    try {
      const read = { ...deadline.options, linearizable: true, retry: false };
      this.#client[PREFETCH_OFFER]();
      const found = await this.#client.get(this.#path, read);
      const isReplaceable = this.#unwritten.has(user) || includesData(rejected, found.data);
      if (isReplaceable && !includesData([data], found.data)) {
        if (user.takesOver || this.#isOwn(stat)) {
          user.isIrreversible = true;
          await this.#client[SET_IF_UNCHANGED](this.#path, data, stat, deadline.options);
        } else if (!user.hasExisted) throw znodeError("NODEEXISTS", this.#path, OTHER_DATA);
      }
    } catch (error) {
      if (isCode(error, "NONODE", "BADVERSION")) return false;
      // The znode exists, which is all that its ACL may allow us to ensure.
      if (!isCode(error, "NOAUTH")) throw error;
      user.lifecycle.warn(error as Error);
    }
    user.data.rejected.splice(0, rejected.length);
    this.#noteSent(user, data);
    return !this.#unwritten.has(user);
  }

  /** Records that `data` was sent. If the user has changed its data meanwhile, another write is due. */
  #noteSent(user: ZnodeUser, data: Data): void {
    if (data === user.data.newest) this.#unwritten.delete(user);
    else this.#unwritten.add(user);
  }

  /** Whether a znode with this data would have neither a session nor contents by which we could recognise it. */
  #isAnonymous(data: Data): boolean {
    return this.#mode === "persistent" && !data?.length;
  }

  /**
   * Deletes the znode if it is ours. That is in doubt if a create was sent and the znode has not been read since,
   * because another process may have created it first, and its data must not be deleted.
   *
   * An ephemeral znode is ours if our session owns it. A persistent znode is ours if the reply to our create has named
   * it and `close` asks for the removal. Otherwise it must be unchanged, and hold exactly the data that we sent. If
   * another process has created such a znode, deleting it loses no data, and that process creates it again. Empty
   * data identifies nothing, so a failed start leaves such a znode, and only `close` deletes it.
   */
  async #remove(user: ZnodeUser, deadline: Deadline): Promise<void> {
    const [client, path, last, created] = [this.#client, this.#path, this.#last, this.#created];
    const deleteLast = async (): Promise<undefined> =>
      void (await deleteZnode(client, { path, stat: last!.stat }, { isCurrent: false }, deadline));
    if (created === undefined) return deleteLast();
    if (this.#isAnonymous(created.data) && user.lifecycle.state !== "closed") return;
    const read = () => client.get(path, { ...deadline.options, linearizable: true });
    const found = await retryAcrossSessions(client, read, deadline).catch((error) =>
      // The ACL that we gave the znode may deny us this read.
      isCode(error, "NOAUTH") && last !== undefined ? deleteLast() : ignoreCode("NONODE")(error),
    );
    if (found === undefined || user.isForeign(found.stat)) return;
    if (
      this.#mode === "ephemeral" ||
      (user.lifecycle.state === "closed" && found.stat.czxid === last?.stat.czxid) ||
      (found.stat.version === 0 && includesData([created.data], found.data))
    )
      await deleteZnode(client, { path, stat: found.stat }, { isCurrent: true }, deadline);
  }
}
