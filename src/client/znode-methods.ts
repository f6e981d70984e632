import { checkNoSurplus, misuse, rejectSurplus } from "../base/arguments/index.ts";
import { encodeJson } from "../base/values/codecs.ts";
import { ANY_VERSION } from "../protocol/any-version.ts";
import { aclEntries, type Data, znodeData } from "../protocol/argument-schemas.ts";
import {
  DELETE_ALL_IF_SAME,
  DELETE_UNCHANGED,
  type GuardedZnode,
  LIST_MANY,
  MULTI_IF_UNCHANGED,
  PREFETCH_OFFER,
  SCAN_CHILDREN,
  type ScanPage,
  type ScanRequest,
  SET_IF_UNCHANGED,
  type ZnodeIdentity,
} from "../protocol/children-scan.ts";
import { isCode } from "../protocol/is-code.ts";
import { LIST_STATS } from "../protocol/operations/bulk/reads.ts";
import type { ACL, Stat } from "../protocol/records/data.ts";
import type { Zxid } from "../protocol/zxid.ts";
import * as bulk from "./bulk/bulk-calls.ts";
import type {
  ChildrenPage,
  ChildrenWithDataResult,
  CreateIfAbsentOptions,
  DeleteAllOptions,
  PageOptions,
} from "./bulk/bulk-options.ts";
import { listAtOnce, listMany } from "./bulk/bulk-reads.ts";
import { deleteUnchanged, multiIfUnchanged, scanChildren, setIfUnchanged } from "./bulk/scan-calls.ts";
import { ServerOffer } from "./bulk/server-offer.ts";
import type { CallContext } from "./call-context.ts";
import type { CallDispatcher } from "./call-dispatcher.ts";
import {
  type AclVersionOptions,
  BATCHES,
  type BatchesOptions,
  type CallOptions,
  type CreateOptions,
  DELETE,
  type DeleteOptions,
  type EnsureOptions,
  type PutOptions,
  type ReadOptions,
  type VersionOptions,
  type WatchableOptions,
} from "./call-options.ts";
import * as creates from "./calls/creation-calls.ts";
import { multi, multiRead } from "./calls/multi-calls.ts";
import { put } from "./calls/put.ts";
import { dataBytes } from "./client-paths.ts";
import type { ReadResult, ReadResults, WriteResults } from "./multi-op.ts";
import { operationBatches } from "./operation-batches.ts";
import type { ChildrenOp } from "./operations.ts";
import { type GetOp, type ReadOp, WRITES, type WriteOp } from "./operations.ts";
import * as requests from "./path-request.ts";
import { SessionMethods } from "./session-methods.ts";
import type { ClientScope } from "./shared-connection.ts";
import type { AclResult, ChildrenResult, CreateResult, GetResult } from "./types.ts";
import type { Updater, ValueResult } from "./values/value-calls.ts";
import * as values from "./values/value-calls.ts";
import type { GetJsonOptions, UpdateJsonOptions, UpdateOptions } from "./values/value-options.ts";

/** The members of a `Client` that read and write znodes. */
export abstract class ZnodeMethods extends SessionMethods {
  readonly #dispatcher: CallDispatcher;
  readonly #context: CallContext;

  /** @internal */
  constructor(scope: object) {
    super(scope);
    const { shared, dispatcher } = scope as ClientScope;
    const { machine, options, ports, updates } = shared;
    this.#dispatcher = dispatcher;
    const offer = new ServerOffer(
      dispatcher,
      () => machine.sendingLink,
      options.replyBytesMax,
      shared.offers,
    );
    this.#context = { client: this, dispatcher, offer, ports, updates, settings: options };
  }

  /**
   * Creates a znode and resolves with its final path, Stat and zxid. The parent must exist, unless the option
   * `parents` is set.
   * @throws KeeperError NONODE (no parent), NODEEXISTS, NOAUTH, NOCHILDRENFOREPHEMERALS, INVALIDACL, QUOTAEXCEEDED
   * @example
   * ```ts
   * const { path } = await zk.create("/workers/w-", { data: "ready", mode: "ephemeral-sequential" });
   * ```
   */
  create(path: string, options?: CreateOptions): Promise<CreateResult> {
    return rejectSurplus("create", arguments, 2) ?? creates.create(this.#context, "create", path, options);
  }

  /** Like {@link create}, with `value` as the data, written as JSON. */
  createJson(path: string, value: unknown, options?: Omit<CreateOptions, "data">): Promise<CreateResult> {
    return (
      rejectSurplus("createJson", arguments, 3) ?? creates.createJson(this.#context, path, value, options)
    );
  }

  /**
   * Like {@link create}, but also creates missing ancestors, as empty persistent znodes with the same ACL.
   * @example
   * ```ts
   * await zk.createAll("/config/db/url", { data: "postgres://db1" });
   * ```
   */
  createAll(path: string, options?: CreateOptions): Promise<CreateResult> {
    return rejectSurplus("createAll", arguments, 2) ?? creates.createAll(this.#context, path, options);
  }

  /**
   * Creates a znode unless it exists. An existing znode keeps its data, ACL and owner, so the call is safe to repeat
   * after a lost connection.
   * @throws KeeperError NONODE (no parent), NOAUTH, NOCHILDRENFOREPHEMERALS, INVALIDACL, QUOTAEXCEEDED
   */
  createIfAbsent(path: string, options?: CreateIfAbsentOptions): Promise<void> {
    return (
      rejectSurplus("createIfAbsent", arguments, 2) ?? creates.createIfAbsent(this.#context, path, options)
    );
  }

  /** Creates the znode and its ancestors if they do not exist. `ensurePath("/")` creates the chroot itself. */
  ensurePath(path: string, options?: EnsureOptions): Promise<void> {
    return rejectSurplus("ensurePath", arguments, 2) ?? creates.ensurePath(this.#context, path, options);
  }

  /**
   * Creates a znode with its missing ancestors, or replaces its data if it exists. Resolves with the new Stat. It may
   * take several requests, so await it before a call that depends on it.
   * @throws KeeperError NOAUTH, NOCHILDRENFOREPHEMERALS, NOTEMPTY, QUOTAEXCEEDED
   * @example
   * ```ts
   * await zk.put("/config/db/url", "postgres://db1");
   * ```
   */
  put(path: string, data: Data, options?: PutOptions): Promise<Stat> {
    return rejectSurplus("put", arguments, 3) ?? put(this.#context, "put", path, data, options);
  }

  /** Like {@link put}, with `value` as the data, written as JSON. */
  async putJson(path: string, value: unknown, options?: PutOptions): Promise<Stat> {
    checkNoSurplus("putJson", arguments, 3);
    return put(this.#context, "putJson", path, encodeJson(value, "putJson"), options);
  }

  /**
   * Replaces a znode's data and resolves with its new Stat.
   * @throws KeeperError NONODE, BADVERSION, NOAUTH, QUOTAEXCEEDED
   * @example
   * ```ts
   * const { value, stat } = await zk.getText("/config/mode");
   * // Fails with BADVERSION if another client has written in between.
   * await zk.set("/config/mode", value.toUpperCase(), { version: stat.version });
   * ```
   */
  set(path: string, data: Data, options?: VersionOptions): Promise<Stat> {
    const rejection = rejectSurplus("set", arguments, 3);
    if (rejection !== undefined) return rejection;
    const issue = znodeData.issueOf(data);
    if (issue !== undefined) return Promise.reject(misuse("set", "data", issue));
    const version = options?.version ?? ANY_VERSION;
    return this.#dispatcher.request(requests.SET, path, options, version, dataBytes(data));
  }

  /** Like {@link set}, with `value` as the data, written as JSON. */
  setJson(path: string, value: unknown, options?: VersionOptions): Promise<Stat> {
    return rejectSurplus("setJson", arguments, 3) ?? values.setJson(this.#context, path, value, options);
  }

  /**
   * Compare-and-set: reads the text, writes what `update` returns if the znode has not changed in between, and
   * otherwise starts again. Resolves with the text that was written. A write whose reply is lost is not repeated: the
   * call rejects with `outcome: "unknown"`.
   * @throws KeeperError NONODE (without `initial`), NOAUTH, BADVERSION (after `attemptsMax` conflicts)
   */
  updateText(
    path: string,
    update: Updater<string>,
    options?: UpdateOptions<string>,
  ): Promise<ValueResult<string>> {
    return (
      rejectSurplus("updateText", arguments, 3) ?? values.updateText(this.#context, path, update, options)
    );
  }

  /**
   * Like {@link updateText}, for JSON. The parts that `update` leaves unchanged keep their stored form.
   * @example
   * ```ts
   * await zk.updateJson<number>("/visits", (count) => count + 1, { initial: 0 });
   * ```
   * @throws {@link InvalidDataError} if the old or the new value does not match the schema
   */
  updateJson<T>(path: string, update: Updater<T>, options?: UpdateJsonOptions<T>): Promise<ValueResult<T>> {
    return (
      rejectSurplus("updateJson", arguments, 3) ?? values.updateJson(this.#context, path, update, options)
    );
  }

  /**
   * Deletes a znode. It must have no children, unless the option `recursive` is set.
   * @throws KeeperError NONODE, NOTEMPTY, BADVERSION, NOAUTH
   * @example
   * ```ts
   * const { stat } = await zk.get("/jobs/job-1");
   * await zk.delete("/jobs/job-1", { version: stat.version });
   * ```
   */
  delete(path: string, options?: DeleteOptions): Promise<void> {
    const rejection = rejectSurplus("delete", arguments, 2);
    if (rejection !== undefined) return rejection;
    if (options === undefined) return this.#dispatcher.request(requests.DELETE, path, options, ANY_VERSION);
    try {
      const { recursive, ...provided } = DELETE.validate(options, "delete");
      const { version = ANY_VERSION, ...limits } = provided;
      const deleted = this.#dispatcher.request<void>(requests.DELETE, path, limits, version);
      if (recursive !== true) return deleted;
      // The server checks the version before the children, so a wrong one deletes nothing.
      return deleted.catch((error: unknown) => {
        if (!isCode(error, "NOTEMPTY")) throw error;
        return this.deleteAll(path, limits);
      });
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Deletes a znode and all its descendants. It first checks that their ACLs and the rules allow that, and otherwise
   * deletes nothing. A subtree of more than `batchSize` znodes takes several txns, so its deletion is not atomic.
   * @throws KeeperError NONODE, NOAUTH, NOTEMPTY (other clients keep creating children)
   * @throws MisuseError if `path` is "/"
   */
  deleteAll(path: string, options?: DeleteAllOptions): Promise<void> {
    return rejectSurplus("deleteAll", arguments, 2) ?? bulk.deleteAll(this.#context, path, options);
  }

  /**
   * Resolves with the znode's Stat, or with null if the znode does not exist. A `watch` is set in both cases.
   * @throws KeeperError NOAUTH without READ permission, in which case no watch is set. Servers before 3.8.4 and 3.9.2
   *   do not check the permission.
   * @example
   * ```ts
   * const stat = await zk.exists("/ready", { watch: (event) => console.log(event.type) });
   * if (stat === null) console.log("not ready yet");
   * ```
   */
  exists(path: string, options?: WatchableOptions): Promise<Stat | null> {
    return rejectSurplus("exists", arguments, 2) ?? this.#dispatcher.request(requests.EXISTS, path, options);
  }

  /**
   * Reads a znode and resolves with its data and Stat.
   * @throws KeeperError NONODE (no watch is set in that case), NOAUTH
   * @example
   * ```ts
   * const { data, stat } = await zk.get("/images/logo");
   * console.log(`${data?.length} bytes at version ${stat.version}`);
   * ```
   */
  get(path: string, options?: WatchableOptions): Promise<GetResult> {
    return rejectSurplus("get", arguments, 2) ?? this.#dispatcher.request(requests.GET, path, options);
  }

  /**
   * Reads a znode as UTF-8 text. A znode without data gives "".
   * @example
   * ```ts
   * const { value, stat } = await zk.getText("/config/db");
   * ```
   * @throws KeeperError NONODE, NOAUTH
   * @throws {@link InvalidDataError} if the data is not UTF-8
   */
  getText(path: string, options?: WatchableOptions): Promise<ValueResult<string>> {
    return rejectSurplus("getText", arguments, 2) ?? values.getText(this.#context, path, options);
  }

  /**
   * Reads a znode as JSON, and validates it if there is a `schema`.
   * @example
   * ```ts
   * const { value } = await zk.getJson("/config/db", { schema: z.object({ pool: z.number() }) });
   * ```
   * @throws KeeperError NONODE, NOAUTH
   * @throws {@link InvalidDataError} if the data is not JSON or does not match the schema
   */
  getJson<T = unknown>(path: string, options?: GetJsonOptions<T>): Promise<ValueResult<T>> {
    return rejectSurplus("getJson", arguments, 2) ?? values.getJson(this.#context, path, options);
  }

  /**
   * Resolves with the names of a znode's children, in no particular order, and the znode's Stat.
   * @throws KeeperError NONODE, NOAUTH
   * @example
   * ```ts
   * const { children } = await zk.children("/workers");
   * console.log(children.toSorted());
   * ```
   */
  children(path: string, options?: WatchableOptions): Promise<ChildrenResult> {
    return (
      rejectSurplus("children", arguments, 2) ?? this.#dispatcher.request(requests.CHILDREN, path, options)
    );
  }

  /**
   * Yields the names of a znode's children in pages. A child that exists during the whole listing is in exactly one
   * page. Menagerie sends each page separately. Apache sends the whole list, which must fit into `replyBytesMax`.
   * @example
   * ```ts
   * for await (const { children } of zk.childrenPages("/jobs")) console.log(children.length);
   * ```
   * @throws MisuseError synchronously for an invalid argument; KeeperError NONODE, NOAUTH from the iteration
   */
  childrenPages(path: string, options?: PageOptions): AsyncIterableIterator<ChildrenPage> {
    checkNoSurplus("childrenPages", arguments, 2);
    return bulk.childrenPages(this.#context, path, options);
  }

  /** Resolves with one page of {@link childrenPages}. Pass its `cursor` to get the next one. */
  childrenPage(path: string, options?: PageOptions): Promise<ChildrenPage> {
    return rejectSurplus("childrenPage", arguments, 2) ?? bulk.childrenPage(this.#context, path, options);
  }

  /**
   * Resolves with the name, data and Stat of every child. On Menagerie this is one atomic read if it fits into
   * `replyBytesMax`. Otherwise the children are listed and then read, and those deleted in between are left out.
   * @throws KeeperError NONODE, NOAUTH (also for a child that may not be read)
   */
  childrenWithData(path: string, options?: CallOptions): Promise<ChildrenWithDataResult> {
    return (
      rejectSurplus("childrenWithData", arguments, 2) ?? bulk.childrenWithData(this.#context, path, options)
    );
  }

  /**
   * Reads any number of znodes, and resolves with one result per path. Unlike {@link multiRead}, it takes as many
   * requests as it needs, so the results may be from different times.
   */
  getMany(paths: readonly string[], options?: CallOptions): Promise<ReadResult<GetOp>[]> {
    return rejectSurplus("getMany", arguments, 2) ?? bulk.getMany(this.#context, paths, options);
  }

  /** @internal Lists the children with their Stats. Resolves with undefined if one request cannot do that. */
  async [LIST_STATS](
    path: string,
    options: CallOptions,
  ): Promise<readonly { readonly name: string; readonly stat: Stat }[] | undefined> {
    return (await listAtOnce(this.#context, path, false, options))?.children;
  }

  /** @internal */
  [LIST_MANY](paths: readonly string[]): Promise<ReadResult<ChildrenOp>[]> {
    return listMany(this.#context, paths, {});
  }

  /** @internal */
  [SCAN_CHILDREN](request: ScanRequest, options: CallOptions): Promise<ScanPage | undefined> {
    return scanChildren(this.#context, request, options);
  }

  /** @internal */
  [DELETE_UNCHANGED](
    znodes: readonly GuardedZnode[],
    writes: readonly WriteOp[] = [],
  ): Promise<Zxid | undefined> {
    return deleteUnchanged(this.#context, znodes, writes, {});
  }

  /** @internal */
  [DELETE_ALL_IF_SAME](path: string, options: DeleteAllOptions, czxid: Zxid): Promise<void> {
    return bulk.deleteAll(this.#context, path, options, czxid);
  }

  /** @internal */
  [MULTI_IF_UNCHANGED](
    operations: readonly WriteOp[],
    znodes: readonly ZnodeIdentity[],
    options: CallOptions = {},
  ): Promise<{ results: WriteResults<readonly WriteOp[]> } | undefined> {
    return multiIfUnchanged(this.#context, operations, znodes, options);
  }

  /** @internal */
  [PREFETCH_OFFER](): void {
    this.#context.offer.prefetch();
  }

  /** @internal */
  [SET_IF_UNCHANGED](
    path: string,
    data: Data,
    stat: Pick<Stat, "czxid" | "version">,
    options: CallOptions,
  ): Promise<Stat> {
    return setIfUnchanged(this.#context, path, data, stat, options);
  }

  /** Resolves with the number of znodes below `path`, at any depth. Requires ZooKeeper 3.6 or later. */
  countDescendants(path: string, options?: ReadOptions): Promise<number> {
    return (
      rejectSurplus("countDescendants", arguments, 2) ??
      this.#dispatcher.request(requests.COUNT, path, options)
    );
  }

  /**
   * Resolves with a znode's ACL and Stat.
   * @throws KeeperError NONODE, NOAUTH (since 3.6, servers hide the ACL from clients that may not read the znode)
   */
  getAcl(path: string, options?: ReadOptions): Promise<AclResult> {
    return rejectSurplus("getAcl", arguments, 2) ?? this.#dispatcher.request(requests.GET_ACL, path, options);
  }

  /**
   * Replaces a znode's ACL, which increments its `aversion`, and resolves with the new Stat.
   * @throws KeeperError NONODE, NOAUTH, BADVERSION, INVALIDACL
   * @example
   * ```ts
   * await zk.setAcl("/db", [...digestAcl("alice", password), ...READ_ACL]);
   * ```
   */
  setAcl(path: string, acl: readonly ACL[], options?: AclVersionOptions): Promise<Stat> {
    const rejection = rejectSurplus("setAcl", arguments, 3);
    if (rejection !== undefined) return rejection;
    const issue = aclEntries.issueOf(acl);
    if (issue !== undefined) return Promise.reject(misuse("setAcl", "acl", issue));
    const version = options?.aversion ?? ANY_VERSION;
    return this.#dispatcher.request(requests.SET_ACL, path, options, version, null, acl);
  }

  /**
   * Resolves once the connected server has applied all writes committed before this call, so the next read sees them.
   */
  async sync(path = "/", options?: CallOptions): Promise<void> {
    checkNoSurplus("sync", arguments, 2);
    await this.#dispatcher.request(requests.SYNC, path, options);
  }

  /**
   * Executes the operations atomically: either all succeed or none does. Resolves with one result per operation.
   * @throws KeeperError with the `index` of the operation that failed
   * @example
   * ```ts
   * await zk.multi([op.check("/config", { version: 3 }), op.set("/config/db", "postgres://new")]);
   * ```
   */
  multi<const T extends readonly WriteOp[]>(operations: T, options?: CallOptions): Promise<WriteResults<T>> {
    return rejectSurplus("multi", arguments, 2) ?? multi(this.#dispatcher, operations, options);
  }

  /**
   * Splits operations into batches that each fit into one `multi`, both by count and by size:
   * `for (const batch of zk.batches(operations)) await zk.multi(batch);`
   */
  batches<T extends WriteOp>(
    operations: readonly T[],
    options?: BatchesOptions,
  ): Generator<T[], void, undefined> {
    checkNoSurplus("batches", arguments, 2);
    WRITES.check(operations, "batches", "operations");
    const { operationsMax } = BATCHES.read(options, "batches");
    return operationBatches(operations, operationsMax, this.#context.settings.requestBytesMax, this.chroot);
  }

  /**
   * Performs several reads against the same state of one server, and resolves with one result per read. Each read
   * succeeds or fails independently. Requires ZooKeeper 3.6 or later.
   */
  multiRead<const T extends readonly ReadOp[]>(
    operations: T,
    options?: ReadOptions,
  ): Promise<ReadResults<T>> {
    return rejectSurplus("multiRead", arguments, 2) ?? multiRead(this.#dispatcher, operations, options);
  }
}
