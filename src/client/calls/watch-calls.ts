import { aFunction, oneOf, type Schema } from "../../base/arguments/index.ts";
import { onAbort } from "../../base/on-abort.ts";
import { znodePath } from "../../protocol/argument-schemas.ts";
import { isCode } from "../../protocol/is-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { CallDispatcher } from "../call-dispatcher.ts";
import { CALL, type CallOptions, WATCH, type WatchOptions } from "../call-options.ts";
import { withChroot } from "../client-paths.ts";
import { isConnectionLost } from "../errors.ts";
import type { Host } from "../host.ts";
import { Call } from "../machine/call.ts";
import { WatcherType } from "../machine/client-watch-manager.ts";
import type { Watcher, WatchTableName } from "../machine/watch-registry.ts";
import { CHECK_WATCHES } from "../path-request.ts";
import type { WatchCallback, WatchKind } from "../types.ts";
import { Watch } from "../watch.ts";

const watchKind: Schema<WatchKind> = oneOf("any", "data", "children", "persistent", "persistent-recursive");
/** For each kind of watch, its number on the wire and the local tables that it covers (client-protocol 5.7). */
const WATCH_KINDS: Readonly<
  Record<WatchKind, { readonly type: number; readonly tables: readonly WatchTableName[] }>
> = {
  children: { type: WatcherType.children, tables: ["child"] },
  data: { type: WatcherType.data, tables: ["data", "exist"] },
  any: { type: WatcherType.any, tables: ["data", "exist", "child", "persistent", "recursive"] },
  persistent: { type: WatcherType.persistent, tables: ["persistent"] },
  "persistent-recursive": { type: WatcherType.recursive, tables: ["recursive"] },
};

const ONE_SHOT_TABLES = ["data", "exist", "child"] as const;

/** The persistent watches of a connection that are still open, each with the calls of the client or view that added it. */
export type OpenWatches = Map<
  Watch,
  { readonly table: WatchTableName; readonly serverPath: string; readonly owner: object }
>;

/** The client's calls that add, check and remove watches. It tracks persistent watches until they are closed. */
export class WatchCalls {
  readonly #dispatcher: CallDispatcher;
  readonly #host: Host;
  readonly #hasEnded: () => boolean;
  readonly #watches: OpenWatches;

  /** @param hasEnded returns true once the client has ended */
  constructor(dispatcher: CallDispatcher, host: Host, watches: OpenWatches, hasEnded: () => boolean) {
    this.#dispatcher = dispatcher;
    this.#host = host;
    this.#watches = watches;
    this.#hasEnded = hasEnded;
  }

  async add(path: string, options: WatchOptions): Promise<Watch> {
    znodePath.check(path, "watch", "path");
    const provided = WATCH.validate(options, "watch");
    const isRecursive = provided.mode === "persistent-recursive";
    const table = isRecursive ? "recursive" : "persistent";
    const watch = new Watch(path);
    const watcher = this.#dispatcher.watcherFor((event) => watch.deliver(event));
    const limits = this.#dispatcher.shareDeadline(provided);
    // addWatch affects only this connection's watches, so it is safe to retry after a connection loss.
    for (;;) {
      try {
        const call = new Call(OpCode.addWatch, withChroot(this.#dispatcher.chroot, path));
        call.number = isRecursive ? 1 : 0;
        call.watch(watcher, table);
        await this.#dispatcher.submit(call, limits);
        break;
      } catch (error) {
        if (!isConnectionLost(error)) throw error;
      }
    }
    this.#keep(watch, table, watcher, provided.signal);
    return watch;
  }

  #keep(watch: Watch, table: WatchTableName, watcher: Watcher, signal: AbortSignal | undefined): void {
    const path = withChroot(this.#dispatcher.chroot, watch.path);
    const end = (): void => watch.end();
    this.#watches.set(watch, { table, serverPath: path, owner: this });
    const stopListening = signal && onAbort(signal, end);
    watch.begin(() => {
      this.#watches.delete(watch);
      stopListening?.();
      this.#host.step({ kind: "unwatched", table, path, watcher });
    });
    // The signal may have fired or the client may have ended since the reply. Nothing else would close the watch then.
    if (signal?.aborted === true || this.#hasEnded()) end();
  }

  unwatch(path: string, watch: WatchCallback): void {
    znodePath.check(path, "unwatch", "path");
    aFunction.check(watch, "unwatch", "watch");
    const at = withChroot(this.#dispatcher.chroot, path);
    const watcher = this.#dispatcher.watcherFor(watch as Watcher);
    for (const table of ONE_SHOT_TABLES) this.#host.step({ kind: "unwatched", table, path: at, watcher });
  }

  async remove(path: string, kind: WatchKind, options?: CallOptions): Promise<void> {
    znodePath.check(path, "removeWatches", "path");
    watchKind.check(kind, "removeWatches", "kind");
    const provided = CALL.validate(options, "removeWatches");
    const { type, tables } = WATCH_KINDS[kind];
    const fields = { number: type, extra: tables };
    const at = withChroot(this.#dispatcher.chroot, path);
    await this.#dispatcher.submit(new Call(OpCode.removeWatches, at, fields), provided);
    // Otherwise the iterators of the removed persistent watches would wait forever.
    for (const [watch, { table, serverPath }] of this.#watches)
      if (serverPath === at && tables.includes(table)) watch.end("removed");
  }

  async check(path: string, kind: WatchKind, options?: CallOptions): Promise<boolean> {
    watchKind.check(kind, "checkWatches", "kind");
    try {
      await this.#dispatcher.request(CHECK_WATCHES, path, options, WATCH_KINDS[kind].type);
      return true;
    } catch (error) {
      if (isCode(error, "NOWATCHER")) return false;
      throw error;
    }
  }

  /** Closes the persistent watches that were added through this object. */
  endOwn(): void {
    for (const [watch, { owner }] of this.#watches) if (owner === this) watch.end("viewClosed");
  }
}
