import { checkNoSurplus, rejectSurplus } from "../base/arguments/index.ts";
import { shareIdentity } from "../base/share-identity.ts";
import { znodePath } from "../protocol/argument-schemas.ts";
import type { ChangeEvent } from "../protocol/feed.ts";
import { CallDispatcher } from "./call-dispatcher.ts";
import { type CallOptions, CLOSE, type CloseOptions, type WatchOptions } from "./call-options.ts";
import { WatchCalls } from "./calls/watch-calls.ts";
import { withChroot } from "./client-paths.ts";
import type { ClientPorts } from "./client-ports.ts";
import type { ConnectString } from "./connect-string.ts";
import { CHANGES, type ChangesOptions } from "./feed/changes-options.ts";
import { HISTORY_PAGES } from "./feed/history-pages.ts";
import type { ResolvedOptions } from "./options.ts";
import { type ClientScope, SharedConnection } from "./shared-connection.ts";
import type { WatchCallback, WatchKind } from "./types.ts";
import type { Watch } from "./watch.ts";
import { ZnodeMethods } from "./znode-methods.ts";

/**
 * A client for a ZooKeeper ensemble. It has one session and one connection at a time, and reconnects automatically.
 * Create one with `connect`.
 *
 * Many calls can be in flight at once, and they complete in the order in which they were made. A failed call
 * rejects with a `ZooKeeperError`: a {@link KeeperError} if the server returned an error, or another subclass if there
 * was no reply.
 *
 * If the connection breaks, calls that were already sent reject, unless a `retry` policy may repeat them. For a write,
 * the error has `outcome: "unknown"`. Calls that were not sent yet wait for the next connection, up to their
 * deadline.
 */
export class Client extends ZnodeMethods implements AsyncDisposable {
  static {
    shareIdentity(Client, "Client");
  }

  readonly #shared: SharedConnection;
  readonly #watches: WatchCalls;
  readonly #isView: boolean;

  /** @internal Applications use `connect` or `connectLazily`. A view uses the connection of its `parent`. */
  constructor(where: ConnectString, options: ResolvedOptions, ports: ClientPorts, parent?: Client) {
    const shared =
      parent === undefined
        ? new SharedConnection(where, options, ports, (...args) => new Client(...args))
        : parent.#shared;
    const dispatcher = new CallDispatcher(shared, where.chroot);
    super({ shared, dispatcher } satisfies ClientScope);
    this.#shared = shared;
    this.#isView = parent !== undefined;
    this.#watches = new WatchCalls(
      dispatcher,
      shared.host,
      shared.watches,
      () => shared.machine.endError !== undefined,
    );
    if (this.#isView) return;
    for (const { scheme, auth } of options.auth ?? []) this.addAuth(scheme, auth, FOR_EVER).catch(() => {});
    shared.host.step({ kind: "tick" });
  }

  /**
   * Returns a view whose paths are relative to `path`, as with a chroot. It shares this client's connection, session
   * and credentials, and works with every recipe. The znode `path` is not created.
   * @throws MisuseError if `path` is invalid
   * @example
   * ```ts
   * const tenant = zk.namespace("/tenants/acme");
   * await tenant.put("/plan", "gold"); // writes /tenants/acme/plan
   * ```
   */
  namespace(path: string): Client {
    znodePath.check(path, "namespace", "path");
    const { options, ports } = this.#shared;
    const chroot = path === "/" ? this.chroot : this.chroot + path;
    return new Client({ servers: [], chroot }, options, ports, this);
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
    checkNoSurplus("watch", arguments, 2);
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
    checkNoSurplus("changes", arguments, 2);
    znodePath.check(path, "changes", "path");
    const { from, recursive, signal } = CHANGES.read(options, "changes");
    return this.#shared.feeds.follow(
      { path: withChroot(this.chroot, path), isRecursive: recursive },
      this.chroot,
      String(from),
      signal,
    );
  }

  /** @internal Used by `sendHistoryQuery`. */
  [HISTORY_PAGES](query: string, signal: AbortSignal | undefined): AsyncIterableIterator<Uint8Array> {
    return this.#shared.feeds.queryHistory(query, signal);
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
    return rejectSurplus("removeWatches", arguments, 3) ?? this.#watches.remove(path, kind, options);
  }

  /** Resolves with true if this connection has a watch of the given kind on the path, according to the server. */
  checkWatches(path: string, kind: WatchKind = "any", options?: CallOptions): Promise<boolean> {
    return rejectSurplus("checkWatches", arguments, 3) ?? this.#watches.check(path, kind, options);
  }

  /**
   * Closes the client and its session, which deletes the session's ephemeral znodes immediately. With `session: "keep"`
   * the client only disconnects, and another client can resume the session until it times out.
   *
   * Pending calls either get their reply or reject with {@link ClosedError}. `close` itself rejects only if its options
   * are invalid. On a view, it only closes the view's persistent watches.
   */
  async close(options?: CloseOptions): Promise<void> {
    checkNoSurplus("close", arguments, 1);
    const { session } = CLOSE.validate(options, "close");
    if (this.#isView) this.#watches.endOwn();
    else await this.#shared.close(session === "keep");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Credentials from the `auth` option have no deadline: the client keeps sending them for as long as it is open. */
const FOR_EVER: CallOptions = { deadlineMs: Number.POSITIVE_INFINITY };
