import type { WatchMode } from "../../../client/call-options.ts";
import type { WatchCallback, WatchKind } from "../../../client/types.ts";
import type { Watch } from "../../../client/watch.ts";
import { CommandConnection, type OpenClient } from "../../session/connection.ts";
import { CallFailure } from "../../session/failure.ts";
import { SHELL_WORDING } from "../output/error-text.ts";
import { type ShellEvent, stateEvent, watchEvent } from "../output/event-text.ts";
import { WatchLedger } from "./watch-ledger.ts";

/** The shell's session. It prints the events of its connection and of its watches. */
export class ShellConnection extends CommandConnection {
  readonly #print: (event: ShellEvent) => void;
  readonly #ledger = new WatchLedger();
  readonly #watches = new Map<Watch, { readonly path: string; readonly mode: WatchMode }>();
  #lastEvent: object | undefined;

  /** @throws MisuseError if the connect string is invalid */
  constructor(
    connectString: string,
    open: OpenClient,
    print: (event: ShellEvent) => void,
    warn?: (text: string) => void,
  ) {
    super(connectString, open, warn, SHELL_WORDING.settings);
    this.#print = print;
    this.client.on("state", (state) => {
      const event = stateEvent(state);
      if (event !== undefined && !(this.isClosing && state === "closed")) print(event);
    });
  }

  /** Records a one-shot watch and returns its callback. All watches share one callback, so each event prints once. */
  readonly watcher = (kind: "data" | "children", path: string): WatchCallback => {
    this.#ledger.set(kind, path);
    return this.#watcher;
  };

  readonly #watcher: WatchCallback = (event) => {
    // Several watches may match one event. Print it once, as Apache's default watcher does.
    if (this.#lastEvent === event) return;
    this.#lastEvent = event;
    this.#ledger.fired(event.type, event.path);
    this.#print(watchEvent(this.state, event));
  };

  /** Sets a persistent watch whose events are printed. */
  async addWatch(path: string, mode: WatchMode): Promise<void> {
    const watch = await this.client.watch(path, { mode });
    watch.on((event) => {
      if (event.type !== "gap") this.#watcher(event);
    });
    this.#ledger.set(mode, path);
    this.#watches.set(watch, { path, mode });
  }

  /** Removes what `-w` and `addWatch` have set, and prints it. @throws CallFailure if there is no such watch */
  async removeWatches(path: string, kind: WatchKind, isLocalAllowed: boolean): Promise<void> {
    if (!this.#ledger.has(kind, path)) throw new CallFailure("NOWATCHER", path);
    if (this.isConnected || !isLocalAllowed) await this.client.removeWatches(path, kind);
    const removed = this.#ledger.remove(kind, path);
    for (const [watch, target] of this.#watches) {
      if (this.#ledger.has(target.mode, target.path)) continue;
      this.#watches.delete(watch);
      await watch.close();
    }
    for (const type of removed) this.#print({ state: "SyncConnected", type, path });
  }
}
