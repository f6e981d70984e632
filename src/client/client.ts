import {
  bytes,
  callable,
  misuse,
  nonEmptyString,
  oneOf,
  type Schema,
  string,
} from "../base/arguments/index.ts";
import { ANY_VERSION } from "../protocol/any-version.ts";
import { aclEntries, type Data, znodeData, znodePath } from "../protocol/argument-schemas.ts";
import type { ChangeEvent } from "../protocol/feed.ts";
import { OpCode } from "../protocol/opcode.ts";
import type { ACL, Stat } from "../protocol/records/data.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { BulkCalls } from "./bulk/bulk-calls.ts";
import type {
  ChildrenPage,
  ChildrenWithDataResult,
  CreateIfAbsentOptions,
  DeleteAllOptions,
  PageOptions,
} from "./bulk/bulk-options.ts";
import { CallDispatcher } from "./call-dispatcher.ts";
import {
  type AclVersionOptions,
  BATCHES,
  type BatchesOptions,
  CALL,
  type CallOptions,
  CLOSE,
  type CloseOptions,
  type CreateOptions,
  type EnsureOptions,
  READ,
  type ReadOptions,
  type ReconfigOptions,
  type VersionOptions,
  type WatchableOptions,
  type WatchOptions,
} from "./call-options.ts";
import { CallTracing } from "./call-tracing.ts";
import { CreationCalls } from "./calls/creation-calls.ts";
import { multi, multiRead } from "./calls/multi-calls.ts";
import { getConfig, reconfig } from "./calls/reconfig.ts";
import { WatchCalls } from "./calls/watch-calls.ts";
import { dataBytes, ownBytes, withChroot } from "./client-paths.ts";
import type { ClientPorts } from "./client-ports.ts";
import { type ConnectString, formatAddress, type ServerAddress, serverAddresses } from "./connect-string.ts";
import type { EnsembleConfig } from "./ensemble-config.ts";
import { type ConnectionError, KeeperError, MisuseError } from "./errors.ts";
import { CHANGES, type ChangesOptions } from "./feed/changes-options.ts";
import { ClientFeeds } from "./feed/client-feeds.ts";
import { FeedConnection } from "./feed/feed-connection.ts";
import { HISTORY_PAGES } from "./feed/history-pages.ts";
import { Host } from "./host.ts";
import { Call } from "./machine/call.ts";
import { ClientMachine } from "./machine/client-machine.ts";
import { machineOptionsOf } from "./machine-options-of.ts";
import type { ReadResult, ReadResults, WriteResults } from "./multi-op.ts";
import { operationBatches } from "./operation-batches.ts";
import { type GetOp, type ReadOp, WRITES, type WriteOp } from "./operations.ts";
import type { ResolvedOptions } from "./options.ts";
import * as requests from "./path-request.ts";
import { SessionNotifier } from "./session-notifier.ts";
import { StateTracker } from "./state-tracker.ts";
import type {
  AclResult,
  ChildrenResult,
  ClientState,
  CreateResult,
  GetResult,
  Identity,
  Session,
  WatchCallback,
  WatchKind,
} from "./types.ts";
import { type Updater, ValueCalls, type ValueResult } from "./values/value-calls.ts";
import type { GetJsonOptions, UpdateJsonOptions, UpdateOptions } from "./values/value-options.ts";
import type { Watch } from "./watch.ts";

/**
 * A client for a ZooKeeper ensemble. It has one session and one connection at a time, and reconnects automatically.
 * Create one with `connect`.
 *
 * Many calls can be in flight at once, and they are answered in the order in which they were made. A failed call
 * rejects with a `ZooKeeperError`: a {@link KeeperError} if the server returned an error, or another subclass if there
 * was no reply.
 *
 * If the connection breaks, calls that were already sent reject and are not retried. For a write, the error has
 * `outcome: "unknown"`. Calls that were not sent yet wait for the next connection, up to their deadline.
 */
export class Client implements AsyncDisposable {
  readonly #machine: ClientMachine;
  readonly #host: Host;
  readonly #dispatcher: CallDispatcher;
  readonly #ports: ClientPorts;
  readonly #options: ResolvedOptions;
  readonly #states: StateTracker;
  readonly #sessions: SessionNotifier;
  readonly #watches: WatchCalls;
  readonly #bulk: BulkCalls;
  readonly #creates: CreationCalls;
  readonly #feeds: ClientFeeds;
  readonly #values: ValueCalls;

  /** @internal Applications use `connect` or `connectLazily`. */
  constructor(where: ConnectString, options: ResolvedOptions, ports: ClientPorts) {
    this.#ports = ports;
    this.#options = options;
    this.#machine = new ClientMachine(machineOptionsOf(where, options, ports));
    this.#states = new StateTracker(ports.timer, () => this.#machine.endError);
    this.#sessions = new SessionNotifier(this.#machine);
    this.#host = new Host(this.#machine, ports, where.chroot, {
      state: (state) => this.#stateChanged(state),
      session: () => this.#sessions.changed(),
    });
    const tracing = new CallTracing(() => this.#machine.session?.id);
    this.#dispatcher = new CallDispatcher(this.#host, where.chroot, options.requestDeadlineMs, tracing);
    this.#values = new ValueCalls(this, this.#dispatcher, ports, options.requestDeadlineMs);
    this.#bulk = new BulkCalls(this, this.#dispatcher, () => this.#machine.sendingLink, options);
    this.#creates = new CreationCalls(this, this.#dispatcher, this.#bulk, ports.rng);
    this.#watches = new WatchCalls(this.#dispatcher, this.#host, () => this.#machine.endError !== undefined);
    this.#feeds = new ClientFeeds(this.#machine, this.#dispatcher, () => this.#connectFeeds());
    for (const { scheme, auth } of options.auth ?? []) this.addAuth(scheme, auth, FOR_EVER).catch(ignore);
    this.#host.step({ kind: "tick" });
  }

  /** The current state of the connection and the session. */
  get state(): ClientState {
    return this.#states.current;
  }

  /** Id, password and timeout of the session; undefined before the first connection and after an expiry. */
  get session(): Session | undefined {
    return this.#sessions.current;
  }

  /**
   * Whether the session is guaranteed to be alive right now. This reads the clock, so after a process pause it is
   * accurate even before {@link state} has been updated. @internal
   */
  get isSessionSure(): boolean {
    return this.#ports.clock.now().elapsedMs < this.#machine.sessionEndsMs;
  }

  /** The highest zxid seen in any reply. */
  get lastZxid(): Zxid {
    return this.#machine.lastZxid;
  }

  /** The `host:port` of the connected server, or undefined while disconnected. */
  get server(): string | undefined {
    const server = this.#machine.server;
    return server === undefined ? undefined : formatAddress(server);
  }

  /** The prefix that is added to every path of this client, or "" if there is none. */
  get chroot(): string {
    return this.#dispatcher.chroot;
  }

  /**
   * The latest connection error for each server, which explains why the client is not connected. A server's entry is
   * cleared when a connection to it succeeds.
   */
  get connectionFailures(): readonly ConnectionError[] {
    return this.#machine.failures;
  }

  /** How many servers a round of attempts covers, as far as names have been looked up. @internal */
  get serverCount(): number {
    return this.#machine.serverCount;
  }

  /**
   * Calls `listener` on every state change, or for every new session. Returns a function that removes the listener.
   * @example
   * ```ts
   * const unsubscribe = zk.on("state", (state) => console.log(`the client is ${state}`));
   * unsubscribe();
   * ```
   */
  on(event: "state", listener: (state: ClientState) => void): () => void;
  on(event: "session", listener: (session: Session) => void): () => void;
  on(
    event: "state" | "session",
    listener: ((state: ClientState) => void) | ((session: Session) => void),
  ): () => void {
    anEvent.check(event, "on", "event");
    aListener.check(listener, "on", "listener");
    if (event === "state") return this.#states.on(listener as (state: ClientState) => void);
    return this.#sessions.on(listener as (session: Session) => void);
  }

  /**
   * Waits until the client is in the given state, or one of the given states, and resolves with that state. If the
   * client ends first, the promise rejects with the error that ended it.
   * @throws {@link AbortedError} if `signal` is aborted
   * @throws {@link DeadlineError} after `deadlineMs`; by default there is no time limit
   */
  when(state: ClientState | readonly ClientState[], options?: CallOptions): Promise<ClientState> {
    return this.#states.when(state, options);
  }

  /**
   * Creates a znode and resolves with its final path, Stat and zxid. The parent must exist; {@link createAll} also
   * creates missing parents.
   * @throws KeeperError NONODE (no parent), NODEEXISTS, NOAUTH, NOCHILDRENFOREPHEMERALS, INVALIDACL, QUOTAEXCEEDED
   * @example
   * ```ts
   * const { path } = await zk.create("/workers/w-", { data: "ready", mode: "ephemeral-sequential" });
   * ```
   */
  create(path: string, options?: CreateOptions): Promise<CreateResult> {
    return this.#creates.create("create", path, options);
  }

  /** Like {@link create}, with `value` as the data, written as JSON. */
  createJson(path: string, value: unknown, options?: Omit<CreateOptions, "data">): Promise<CreateResult> {
    return this.#creates.createJson(path, value, options);
  }

  /**
   * Like {@link create}, but also creates missing ancestors, as empty persistent znodes with the same ACL.
   * @example
   * ```ts
   * await zk.createAll("/config/db/url", { data: "postgres://db1" });
   * ```
   */
  createAll(path: string, options?: CreateOptions): Promise<CreateResult> {
    return this.#creates.createAll(path, options);
  }

  /**
   * Creates a znode unless it exists. An existing znode keeps its data, ACL and owner, so the call is safe to repeat
   * after a lost connection. The parent must exist.
   * @throws KeeperError NONODE (no parent), NOAUTH, NOCHILDRENFOREPHEMERALS, INVALIDACL, QUOTAEXCEEDED
   */
  createIfAbsent(path: string, options?: CreateIfAbsentOptions): Promise<void> {
    return this.#bulk.createIfAbsent(path, options);
  }

  /** Creates the znode and its ancestors if they do not exist. `ensurePath("/")` creates the chroot itself. */
  ensurePath(path: string, options?: EnsureOptions): Promise<void> {
    return this.#creates.ensurePath(path, options);
  }

  /**
   * Deletes a znode without children.
   * @throws KeeperError NONODE, NOTEMPTY, BADVERSION, NOAUTH
   * @example
   * ```ts
   * const { stat } = await zk.get("/jobs/job-1");
   * await zk.delete("/jobs/job-1", { version: stat.version });
   * ```
   */
  delete(path: string, options?: VersionOptions): Promise<void> {
    return this.#dispatcher.request(requests.DELETE, path, options, options?.version ?? ANY_VERSION);
  }

  /**
   * Deletes a znode and all its descendants. It first checks that all of them may be listed and deleted, and otherwise
   * deletes nothing. A subtree of more than `batchSize` znodes takes several txns, so its deletion is not atomic.
   * @throws KeeperError NONODE, NOAUTH, NOTEMPTY (other clients keep creating children)
   * @throws MisuseError if `path` is "/"
   */
  deleteAll(path: string, options?: DeleteAllOptions): Promise<void> {
    return this.#bulk.deleteAll(path, options);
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
    return this.#dispatcher.request(requests.EXISTS, path, options);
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
    return this.#dispatcher.request(requests.GET, path, options);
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
    return this.#values.getText(path, options);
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
    return this.#values.getJson(path, options);
  }

  /** Like {@link set}, with `value` as the data, written as JSON. */
  setJson(path: string, value: unknown, options?: VersionOptions): Promise<Stat> {
    return this.#values.setJson(path, value, options);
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
    return this.#values.updateText(path, update, options);
  }

  /**
   * Like {@link updateText}, for JSON. Integers beyond 2^53 lose precision, as with `JSON.parse`.
   * @example
   * ```ts
   * await zk.updateJson<number>("/visits", (count) => count + 1, { initial: 0 });
   * ```
   * @throws {@link InvalidDataError} if the old or the new value does not match the schema
   */
  updateJson<T>(path: string, update: Updater<T>, options?: UpdateJsonOptions<T>): Promise<ValueResult<T>> {
    return this.#values.updateJson(path, update, options);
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
    const issue = znodeData.issueOf(data);
    if (issue !== undefined) return Promise.reject(misuse("set", "data", issue));
    const version = options?.version ?? ANY_VERSION;
    return this.#dispatcher.request(requests.SET, path, options, version, dataBytes(data));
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
    return this.#dispatcher.request(requests.CHILDREN, path, options);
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
    return this.#bulk.childrenPages(path, options);
  }

  /** Resolves with one page of {@link childrenPages}. Pass its `cursor` to get the next one. */
  childrenPage(path: string, options?: PageOptions): Promise<ChildrenPage> {
    return this.#bulk.childrenPage(path, options);
  }

  /**
   * Resolves with the name, data and Stat of every child. On Menagerie this is one atomic read if it fits into
   * `replyBytesMax`. Otherwise the children are listed and then read, and those deleted in between are left out.
   * @throws KeeperError NONODE, NOAUTH (also for a child that may not be read)
   */
  childrenWithData(path: string, options?: CallOptions): Promise<ChildrenWithDataResult> {
    return this.#bulk.childrenWithData(path, options);
  }

  /**
   * Reads any number of znodes, and resolves with one result per path. Unlike {@link multiRead}, it takes as many
   * requests as it needs, so the results may be from different times.
   */
  getMany(paths: readonly string[], options?: CallOptions): Promise<ReadResult<GetOp>[]> {
    return this.#bulk.getMany(paths, options);
  }

  /**
   * Resolves with a znode's ACL and Stat.
   * @throws KeeperError NONODE, NOAUTH (since 3.6, servers hide the ACL from clients that may not read the znode)
   */
  getAcl(path: string, options?: ReadOptions): Promise<AclResult> {
    return this.#dispatcher.request(requests.GET_ACL, path, options);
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
    const issue = aclEntries.issueOf(acl);
    if (issue !== undefined) return Promise.reject(misuse("setAcl", "acl", issue));
    const version = options?.aversion ?? ANY_VERSION;
    return this.#dispatcher.request(requests.SET_ACL, path, options, version, null, acl);
  }

  /**
   * Resolves once the connected server has applied all writes committed before this call, so the next read sees them.
   */
  async sync(path = "/", options?: CallOptions): Promise<void> {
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
    return multi(this.#dispatcher, operations, options);
  }

  /**
   * Splits operations into batches that each fit into one `multi`, both by count and by size:
   * `for (const batch of zk.batches(operations)) await zk.multi(batch);`
   */
  batches<T extends WriteOp>(
    operations: readonly T[],
    options?: BatchesOptions,
  ): Generator<T[], void, undefined> {
    WRITES.check(operations, "batches", "operations");
    const { operationsMax } = BATCHES.read(options, "batches");
    return operationBatches(operations, operationsMax, this.#options.requestBytesMax, this.chroot);
  }

  /**
   * Performs several reads against the same state of one server, and resolves with one result per read. Each read
   * succeeds or fails independently. Requires ZooKeeper 3.6 or later.
   */
  multiRead<const T extends readonly ReadOp[]>(
    operations: T,
    options?: ReadOptions,
  ): Promise<ReadResults<T>> {
    return multiRead(this.#dispatcher, operations, options);
  }

  /**
   * Adds a persistent watch on a znode or, in recursive mode, on its whole subtree. Resolves with a {@link Watch} that
   * delivers events until it is closed. Requires ZooKeeper 3.6 or later.
   * @example
   * ```ts
   * for await (const event of await zk.watch("/config", { mode: "persistent-recursive" })) console.log(event);
   * ```
   */
  async watch(path: string, options: WatchOptions): Promise<Watch> {
    return this.#watches.add(path, options);
  }

  /**
   * Yields every change of a znode and its descendants exactly once and in order, with data and Stat. The feed
   * continues across reconnects, servers and sessions, until the loop exits, `signal` is aborted or the client is
   * closed. If the servers no longer have the changes, it yields a `reset` and the current state. Requires Menagerie
   * servers.
   * @throws MisuseError synchronously for an invalid argument; FeedError from the iteration
   * @example
   * ```ts
   * for await (const change of zk.changes("/config")) console.log(change);
   * ```
   */
  changes(path: string, options?: ChangesOptions): AsyncIterableIterator<ChangeEvent> {
    znodePath.check(path, "changes", "path");
    const { from, recursive, signal } = CHANGES.read(options, "changes");
    return this.#feeds.follow(
      { path: withChroot(this.chroot, path), isRecursive: recursive },
      String(from),
      signal,
    );
  }

  /** @internal Used by `sendHistoryQuery`. */
  [HISTORY_PAGES](query: string, signal: AbortSignal | undefined): AsyncIterableIterator<Uint8Array> {
    return this.#feeds.queryHistory(query, signal);
  }

  /**
   * Removes a one-shot watch callback from a path, including from reads that are still in flight. The watch on the
   * server is removed too, unless another callback needs it. Does nothing if the callback has already fired.
   * @throws MisuseError if `path` is invalid
   */
  unwatch(path: string, watch: WatchCallback): void {
    this.#watches.unwatch(path, watch);
  }

  /**
   * Removes all watches of the given kind from a path, in the client and on the server. For a persistent watch, prefer
   * {@link Watch.close}.
   * @throws KeeperError NOWATCHER if there is no such watch
   */
  removeWatches(path: string, kind: WatchKind = "any", options?: CallOptions): Promise<void> {
    return this.#watches.remove(path, kind, options);
  }

  /** Resolves with true if this connection has a watch of the given kind on the path, according to the server. */
  checkWatches(path: string, kind: WatchKind = "any", options?: CallOptions): Promise<boolean> {
    return this.#watches.check(path, kind, options);
  }

  /**
   * Adds credentials to the current connection and every later one. Resolves once a server has accepted them. If a
   * server rejects them, the client ends with {@link AuthFailedError}.
   *
   * If the call times out or is aborted before that, the credentials are not sent again. A server that has already
   * received them keeps them until the connection closes.
   * @example
   * ```ts
   * await zk.addAuth("digest", `alice:${password}`);
   * ```
   */
  async addAuth(scheme: string, auth: string | Uint8Array | null, options?: CallOptions): Promise<void> {
    nonEmptyString.check(scheme, "addAuth", "scheme");
    credential.check(auth, "addAuth", "auth");
    const extra = { type: 0, scheme, auth: ownBytes(auth) };
    const call = new Call(OpCode.auth, null, { extra });
    await this.#dispatcher.submit(call, CALL.given(options, "addAuth"), { kind: "auth", call });
    this.#feeds.authenticated(scheme, extra.auth);
  }

  /** Resolves with the identities that this connection is authenticated as. Requires ZooKeeper 3.7 or later. */
  async whoAmI(options?: CallOptions): Promise<Identity[]> {
    return this.#dispatcher.submit(new Call(OpCode.whoAmI, null), CALL.given(options, "whoAmI"));
  }

  /**
   * Resolves with the paths of this session's ephemeral znodes that start with `prefix`, which is compared as a plain
   * string. Requires ZooKeeper 3.6 or later.
   */
  async ephemerals(prefix = "/", options?: ReadOptions): Promise<string[]> {
    string.check(prefix, "ephemerals", "prefix");
    const path = prefix === "/" && this.chroot !== "" ? `${this.chroot}/` : this.chroot + prefix;
    return this.#dispatcher.submit(new Call(OpCode.getEphemerals, path), READ.given(options, "ephemerals"));
  }

  /** Resolves with the number of znodes below `path`, at any depth. Requires ZooKeeper 3.6 or later. */
  countDescendants(path: string, options?: ReadOptions): Promise<number> {
    return this.#dispatcher.request(requests.COUNT, path, options);
  }

  /** Resolves with the ensemble's current configuration. A `watch` fires when the configuration changes. */
  config(options?: WatchableOptions): Promise<EnsembleConfig> {
    return getConfig(this.#dispatcher, options);
  }

  /**
   * Changes the ensemble's membership and resolves with the new configuration. Requires write permission on
   * /zookeeper/config, and `reconfigEnabled` on the servers.
   */
  reconfig(options: ReconfigOptions): Promise<EnsembleConfig> {
    return reconfig(this.#dispatcher, options);
  }

  /**
   * Replaces the list of servers. The client may move to another server so that clients stay evenly distributed.
   * @throws MisuseError if the list is empty or invalid
   */
  updateServerList(servers: readonly ServerAddress[]): void {
    serverAddresses.check(servers, "updateServerList", "servers");
    if (servers.length === 0) throw new MisuseError("the server list is empty");
    this.#host.step({ kind: "servers", servers });
    this.#feeds.client?.updateServerList(servers);
  }

  /**
   * Closes the client and its session, which deletes the session's ephemeral znodes immediately. With `session: "keep"`
   * the client only disconnects, and another client can resume the session until it times out.
   *
   * Pending calls either get their reply or reject with {@link ClosedError}. `close` itself rejects only if its options
   * are invalid.
   */
  async close(options?: CloseOptions): Promise<void> {
    const { session } = CLOSE.given(options, "close");
    const ended = this.when(FINAL_STATES).catch(ignore);
    this.#host.step({ kind: "close", keepsSession: session === "keep" });
    await Promise.all([ended, this.#feeds.endAll()]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #stateChanged(state: ClientState): void {
    this.#states.changed(state);
    if (this.#machine.endError === undefined) return;
    this.#watches.endAll();
    void this.#feeds.endAll();
  }

  #connectFeeds(): FeedConnection {
    const where = { servers: [...this.#machine.servers], chroot: "" };
    // A read-only server may have applied txns that are never committed, so it has no feed.
    const options = {
      ...this.#options,
      session: undefined,
      afterExpiry: "newSession",
      readOnly: "refused",
    } as const;
    return new FeedConnection(
      this.#ports,
      options.replyBytesMax,
      (ports) => new Client(where, options, ports),
    );
  }
}

/** Credentials from the `auth` option have no deadline: the client keeps sending them for as long as it is open. */
const FOR_EVER: CallOptions = { deadlineMs: Number.POSITIVE_INFINITY };
const FINAL_STATES: readonly ClientState[] = ["closed", "authFailed"];

const anEvent: Schema<"state" | "session"> = oneOf("state", "session");
const aListener: Schema<(...args: never[]) => unknown> = callable();
/** null is allowed and sends no credential at all, which servers reject. */
const credential: Schema<string | Uint8Array | null> = string.or(bytes).orNull().secret();

function ignore(): void {}
