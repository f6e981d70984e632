import {
  type Complete,
  checkNoSurplus,
  integer,
  type OptionsOf,
  oneOf,
  options,
  type Schema,
} from "../../base/arguments/index.ts";
import { type Client, op, type Stat, type Zxid } from "../../client/index.ts";
import { znodeData } from "../../protocol/argument-schemas.ts";
import { SCAN_CHILDREN } from "../../protocol/children-scan.ts";
import { TTL_MS_MAX } from "../../protocol/ephemeral-owner.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf, nameOf, parentOf } from "../../protocol/path.ts";
import { checkClientAndPath } from "../shared/argument-schemas.ts";
import { Deadline, startDeadline, type WaitOptions } from "../shared/deadline.ts";
import { awaitRemoval, deleteSubtree } from "../shared/deletion.ts";
import { Lifecycle } from "../shared/lifecycle.ts";
import { REPORTS, sharedIdentityError } from "../shared/report.ts";
import { retryAcrossSessions } from "../shared/retry.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { identify, type KnownZnode, writeTo } from "../shared/writes.ts";
import { ensureContainer, readIfExists, readStat, readZnode } from "../shared/znode-calls.ts";
import { includesData } from "./wanted-data.ts";
import { znodeError } from "./znode-error.ts";

export const PERSISTENT_TTL_NODE = options({
  /** How long the znode survives after its last refresh. It is refreshed every `ttlMs / 2`. */
  ttlMs: integer({ from: 2, to: TTL_MS_MAX, unit: "ms" }).required(),
  /** The data to store in the znode. Default: empty. */
  data: znodeData.default("", "empty"),
  ...REPORTS.fields,
});
/** Options for {@link PersistentTtlNode}. */
export interface PersistentTtlNodeOptions extends OptionsOf<typeof PERSISTENT_TTL_NODE> {}

const REMOVAL: Schema<"byTtl" | "now"> = oneOf("byTtl", "now");

const TOUCH = "touch";
const NOT_A_TTL_NODE =
  "it is not known to be the znode of a PersistentTtlNode: delete it, or choose another path";

/**
 * A znode that survives connection losses and session expiry, but not the end of its process. The process refreshes it
 * periodically, and the server deletes it after `ttlMs` without a refresh. Requires `extendedTypesEnabled` on the
 * servers.
 *
 * Layout (Curator's PersistentTtlNode): the container `<path>` stores the data, and its child `<path>/touch` has the
 * TTL.
 */
export class PersistentTtlNode implements AsyncDisposable {
  /** The path of the znode. */
  readonly path: string;
  readonly #client: Client;
  readonly #options: Complete<typeof PERSISTENT_TTL_NODE.fields>;
  /** A closed lifecycle cannot be started again, so each start after `close` replaces it. */
  #lifecycle: Lifecycle;
  /** Resolves when the last `close` has finished its removal. */
  #closed: Promise<unknown> | undefined;
  /** The container, once it has been refreshed. */
  #znode: KnownZnode | undefined;
  /** The czxid of the last container that this object has refreshed, also before a `close`. */
  #refreshedZxid: Zxid | undefined;
  /**
   * The Stat of the `touch` child after our last refresh. It is undefined if a later refresh may have been applied too.
   * If the next refresh raises the version by more than one, another process refreshes the same znode.
   */
  #touched: Stat | undefined;
  /** The latest start. It is undefined until this object has been started, or has attempted a removal. */
  #starting: Promise<void> | undefined;
  /**
   * Set between our create of the container and its first refresh, so that a failed start can remove the container.
   * `stat` is set once the container has been read.
   */
  #created: { stat?: Stat | null } | undefined;
  /** Whether `close` has asked for a removal that has not succeeded yet. Undefined before `close`. */
  #isRemovalDue: boolean | undefined;
  /** Whether the start may have overwritten the data of an existing container, which a failed start cannot undo. */
  #mayHaveReplacedData = false;
  /** Whether the last read of the container has succeeded. */
  #isWatched = false;
  /** Whether the next refresh must write the data, as it must after a start and after `touch` was created. */
  #needsData = true;
  /** Whether the warning has been given that another process refreshes the same znode. */
  #isTwinReported = false;

  constructor(client: Client, path: string, options: PersistentTtlNodeOptions) {
    checkNoSurplus("PersistentTtlNode", arguments, 3);
    checkClientAndPath("PersistentTtlNode", client, path);
    this.path = path;
    this.#client = client;
    this.#options = PERSISTENT_TTL_NODE.read(options, "PersistentTtlNode");
    this.#lifecycle = this.#newLifecycle();
  }

  /**
   * Creates the znode and starts refreshing it. A second call only waits for the first, and a call after `close`
   * starts the node again.
   * @throws KeeperError UNIMPLEMENTED if TTL znodes are not enabled on the servers, NODEEXISTS for an ordinary znode
   */
  async start(options: WaitOptions = {}): Promise<this> {
    checkNoSurplus("PersistentTtlNode.start", arguments, 1);
    const deadline = startDeadline(`creating ${this.path}`, options, "PersistentTtlNode.start");
    if (this.#lifecycle.state === "closed") {
      const closed = this.#closed!;
      await deadline.until(closed);
      // A `close` that has come meanwhile ends this start too.
      if (this.#closed !== closed) return this;
      if (this.#lifecycle.state === "closed") this.#reopen();
    }
    const lifecycle = this.#lifecycle;
    if (lifecycle.state === "running") await deadline.until(this.#starting!);
    else {
      const opened = lifecycle.open(
        (limit) => this.#run(limit),
        () => this.#znode !== undefined,
        deadline,
        () => this.#mayHaveReplacedData,
      );
      this.#starting = lifecycle.unlessClosed(opened);
      await this.#starting;
    }
    return this;
  }

  /** Stops refreshing the znode. "now" (the default) deletes it immediately, and "byTtl" lets it expire. */
  async close(removal: "byTtl" | "now" = "now"): Promise<void> {
    REMOVAL.check(removal, "PersistentTtlNode.close", "removal");
    this.#isRemovalDue = removal === "now";
    const remove = async (): Promise<void> => {
      await this.#lifecycle.close();
      if (removal === "now") await this.#remove().then(() => (this.#isRemovalDue = false));
    };
    const removed = remove();
    this.#closed = Promise.allSettled([this.#closed, removed]).then(() => {});
    await awaitRemoval(this.#client, removed, (late) => this.#lifecycle.warn(late));
  }

  [Symbol.asyncDispose](): Promise<void> {
    // The end of a scope removes the znode only if this object has been started, and `close` has neither removed the
    // znode nor chosen to let it expire. An object that was never started would remove another process's znode.
    return this.close((this.#isRemovalDue ?? this.#starting !== undefined) ? "now" : "byTtl");
  }

  #newLifecycle(): Lifecycle {
    return new Lifecycle(this.#client, `the TTL node ${this.path}`, this.#options);
  }

  #reopen(): void {
    this.#lifecycle = this.#newLifecycle();
    this.#znode = this.#touched = this.#isRemovalDue = undefined;
    this.#mayHaveReplacedData = false;
  }

  async #run(deadline: Deadline): Promise<void> {
    const { ttlMs } = this.#options;
    const changed = new Wakeup();
    const stop = changed.notifyOnEnd(this.#client);
    const refresh = (limit: Deadline) =>
      retryAcrossSessions(this.#client, () => this.#refresh(changed, limit), limit);
    this.#needsData = true;
    try {
      await refresh(deadline);
      this.#lifecycle.notify();
      for (;;) {
        await changed.waitAtMost(ttlMs / 2, deadline);
        // A failed refresh is not fatal: it is reported and retried after another half TTL.
        await refresh(
          new Deadline(`refreshing ${this.path}`, { ...deadline.options, deadlineMs: ttlMs }),
        ).catch((error) => {
          deadline.check();
          this.#lifecycle.report(error);
        });
      }
    } finally {
      stop();
      // The server never deletes a container that has never had a child, so a failed start must delete it.
      if (this.#znode === undefined) await this.#remove();
    }
  }

  /**
   * Restarts the TTL by writing to the `touch` child, and creates the znodes if they are missing. It also watches the
   * container with `changed`, so that a deletion is repaired before the next refresh is due.
   */
  async #refresh(changed: Wakeup, deadline: Deadline): Promise<void> {
    const client = this.#client;
    const { path } = this;
    for (;;) {
      try {
        await this.#touch(deadline);
        this.#mayHaveReplacedData ||= this.#created === undefined;
        if (this.#needsData) await client.set(path, this.#options.data, deadline.options);
        this.#needsData = false;
        if (changed.isUnchanged(path) && this.#isWatched) return;
        this.#isWatched = false;
        const { stat } = await readZnode(client, path, deadline, changed);
        deadline.check();
        this.#znode = { path, stat };
        this.#refreshedZxid = stat.czxid;
        this.#isWatched = true;
        this.#created = undefined;
        return;
      } catch (error) {
        if (!isCode(error, "NONODE")) throw error;
      }
      await this.#create(deadline);
    }
  }

  async #touch(deadline: Deadline): Promise<void> {
    const before = this.#touched;
    this.#touched = undefined;
    const stat = await this.#client.set(childOf(this.path, TOUCH), "", deadline.options);
    this.#touched = stat;
    if (this.#isTwinReported || before?.czxid !== stat.czxid || stat.version === before.version + 1) return;
    this.#isTwinReported = true;
    this.#lifecycle.warn(
      sharedIdentityError(`the name ${this.path}`, "It has the data of the one that started last"),
    );
  }

  async #create(deadline: Deadline): Promise<void> {
    const { ttlMs } = this.#options;
    this.#needsData = true;
    let stat = await readStat(this.#client, this.path, deadline);
    if (stat === null) {
      this.#created = {};
      await ensureContainer(this.#client, this.path, deadline);
      stat = this.#created.stat = await readStat(this.#client, this.path, deadline);
    }
    if (stat === null) return;
    const isNew = stat.czxid === this.#created?.stat?.czxid && stat.dataLength === 0;
    if (!isNew && !(await this.#isTtlNode(stat, deadline))) {
      this.#created = undefined;
      throw znodeError("NODEEXISTS", this.path, NOT_A_TTL_NODE);
    }
    await this.#client
      .create(childOf(this.path, TOUCH), { mode: "persistent-ttl", ttlMs, ...deadline.options })
      .catch(ignoreCode("NODEEXISTS", "NONODE"));
  }

  /**
   * Whether a znode belongs to this recipe, as that of a predecessor does. Its `touch` child may have expired, or may
   * not have been created yet. Only our servers tell a container from an ordinary znode. On others, a znode without
   * that child counts only if it has no children, and no data that would be lost.
   */
  async #isTtlNode({ czxid }: KnownZnode["stat"], deadline: Deadline): Promise<boolean> {
    const client = this.#client;
    const { path } = this;
    if (czxid === this.#refreshedZxid || (await readStat(client, childOf(path, TOUCH), deadline)))
      return true;
    const request = { path: parentOf(path) ?? path, top: 0, from: [czxid, 0] as const };
    const scan = () => client[SCAN_CHILDREN](request, deadline.options);
    const page = await retryAcrossSessions(client, scan, deadline).catch(ignoreCode("NOAUTH"));
    const kind = page?.entries.find(({ name }) => name === nameOf(path))?.stat?.kind;
    if (kind !== undefined) return kind === "container";
    const found = await readIfExists(client, path, deadline);
    return !found || (found.stat.numChildren === 0 && includesData(["", this.#options.data], found.data));
  }

  /**
   * Deletes the container after `close` or a failed start. An object that has been started deletes only a container
   * that it has refreshed or created, because a later one with the same path may belong to another process.
   */
  async #remove(): Promise<void> {
    const client = this.#client;
    const { path } = this;
    const created = this.#created;
    // A program closes an object that it never started in order to remove what a predecessor has left.
    const removesAny = this.#starting === undefined;
    if (!removesAny && this.#znode === undefined && created === undefined) return;
    const deadline = new Deadline(`removing ${path}`);
    const found = await identify(client, path, deadline);
    if (removesAny && found !== undefined && !(await this.#isTtlNode(found.stat, deadline))) return;
    if (this.#starting === undefined) this.#znode = found;
    this.#starting ??= Promise.resolve();
    this.#created = undefined;
    if (found === undefined) return;
    if (found.stat.czxid === this.#znode?.stat.czxid) return deleteSubtree(client, found, deadline);
    if (created === undefined) return;
    // The container that we meant to create has not been refreshed, and another process may have created or adopted it.
    // It is therefore deleted only if it is the one that we read after our create and has no child but `touch`, or if
    // it has no children and its data has never been set.
    const attempts = [[op.delete(path, { version: 0 })]];
    if (found.stat.czxid === created.stat?.czxid)
      attempts.unshift([op.delete(childOf(path, TOUCH)), op.delete(path)]);
    else if (found.stat.dataLength !== 0) return;
    for (const txn of attempts) {
      const deleted = writeTo(client, found, { isCurrent: txn === attempts[0] }, deadline, (call) =>
        client.multi(txn, call),
      );
      const result = await deleted.catch(ignoreCode("NOTEMPTY", "BADVERSION"));
      // The txn also fails with NONODE if only the `touch` child is missing, so the next attempt is still needed.
      if (result !== "gone" && result !== "uncertain") return;
    }
  }
}
