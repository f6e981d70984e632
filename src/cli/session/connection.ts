import { setMaxListeners } from "node:events";
import type { Log } from "../../base/ports.ts";
import type { WatchMode } from "../../client/call-options.ts";
import { parseConnectTarget } from "../../client/connect-string.ts";
import type { ClientState, WatchCallback, WatchKind } from "../../client/types.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { inTheShell, interrupted, keeperErrorCode } from "../shell/output/error-text.ts";
import { type ShellEvent, stateEvent, watchEvent } from "../shell/output/event-text.ts";
import { WatchLedger } from "../shell/session/watch-ledger.ts";
import type { CommandClient, ShellWatch } from "./command-client.ts";

/** The client methods that {@link ShellConnection} needs in addition to those that commands use. */
export interface HeldClient extends CommandClient {
  on(event: "state", callback: (state: ClientState) => void): () => void;
  removeWatches(path: string, kind: WatchKind): Promise<void>;
  close(): Promise<void>;
}

/** Creates a client that connects in the background and reports each failed attempt to `log`. */
export type OpenClient = (connectString: string, log: Log) => HeldClient;

/** The final states of a session. In these states, commands print `Not connected`. */
const DEAD: ReadonlySet<ClientState> = new Set<ClientState>(["expired", "authFailed", "closed"]);

/** The shell's session with the servers of one connect string. */
export class ShellConnection {
  readonly connectString: string;
  readonly #client: HeldClient;
  readonly #print: (event: ShellEvent) => void;
  readonly #serverCount: number;
  readonly #ledger = new WatchLedger();
  readonly #watches = new Map<string, ShellWatch[]>();
  readonly #waiting = new Set<() => void>();
  #failures: string[] = [];
  #isClosing = false;
  #lastEvent: object | undefined;

  /** @throws MisuseError if the connect string is invalid */
  constructor(connectString: string, open: OpenClient, print: (event: ShellEvent) => void) {
    this.connectString = connectString;
    this.#print = print;
    this.#serverCount = Math.max(1, parseConnectTarget(connectString).servers.length);
    this.#client = open(connectString, this.#log());
    this.#client.on("state", (state) => this.#stateChanged(state));
  }

  /** Whether the session can still be used. */
  get isAlive(): boolean {
    return !this.#isClosing && !DEAD.has(this.#client.state);
  }

  get client(): CommandClient {
    return this.#client;
  }

  get state(): ClientState {
    return this.#client.state;
  }

  /** The reasons why no server could be reached since the last connection. */
  get failures(): readonly string[] {
    return [...new Set(this.#failures)];
  }

  get #isConnected(): boolean {
    return this.state === "connected" || this.state === "connectedReadOnly";
  }

  /**
   * Resolves when requests can be sent, or when the session has ended.
   * @throws {@link CliError} if an attempt has failed for every server, or `timeoutMs` has passed
   */
  async ready(timeoutMs: number, path?: string, signal?: AbortSignal): Promise<void> {
    const before = this.#failures.length;
    const deadline = Date.now() + timeoutMs;
    while (!this.#isConnected && this.isAlive) {
      if (signal?.aborted === true) throw interrupted();
      const left = deadline - Date.now();
      if (this.#failures.length - before >= this.#serverCount || left <= 0) throw this.lossError(path);
      await this.#change(left, signal);
    }
  }

  /** Like {@link ready}, but keeps waiting after failed attempts. Resolves with whether the client is connected. */
  async settles(timeoutMs: number): Promise<boolean> {
    const deadline = Date.now() + timeoutMs;
    while (!this.#isConnected && this.isAlive && Date.now() < deadline)
      await this.#change(deadline - Date.now());
    return this.#isConnected;
  }

  /** Builds the error for a command that has no connection: Apache's message, followed by the reasons. */
  lossError(path?: string, reason?: string): CliError {
    const reasons = reason === undefined ? this.failures : [reason];
    const lines = [keeperErrorCode("CONNECTIONLOSS", path), ...reasons.map(inTheShell)];
    return new CliError(lines.join("\n"), CliExit.failed, "CONNECTIONLOSS");
  }

  /** Records a one-shot watch and returns its callback. All watches share one callback, so each event prints once. */
  watcher(kind: "data" | "children", path: string): WatchCallback {
    this.#ledger.set(kind, path);
    return this.#watcher;
  }

  readonly #watcher: WatchCallback = (event) => {
    // Several watches may match one event. Print it once, as Apache's default watcher does.
    if (this.#lastEvent === event) return;
    this.#lastEvent = event;
    this.#ledger.fired(event.type, event.path);
    this.#print(watchEvent(this.state, event));
  };

  async addWatch(path: string, mode: WatchMode): Promise<void> {
    const watch = await this.#client.watch(path, { mode });
    watch.on((event) => {
      if (event.type !== "gap") this.#watcher(event);
    });
    this.#ledger.set(mode, path);
    this.#watches.set(path, [...(this.#watches.get(path) ?? []), watch]);
  }

  /** @throws {@link CliError} when there is no such watch */
  async removeWatches(path: string, kind: WatchKind, isLocalAllowed: boolean): Promise<void> {
    if (!this.#ledger.has(kind, path))
      throw new CliError(keeperErrorCode("NOWATCHER", path), CliExit.failed, "NOWATCHER");
    if (this.#isConnected || !isLocalAllowed) await this.#client.removeWatches(path, kind);
    const removed = this.#ledger.remove(kind, path);
    if (removed.includes("PersistentWatchRemoved")) {
      for (const watch of this.#watches.get(path) ?? []) await watch.close();
      this.#watches.delete(path);
    }
    for (const type of removed) this.#print({ state: "SyncConnected", type, path });
  }

  /** Closes the session. Without a connection it does not wait for a server. */
  async close(): Promise<void> {
    if (this.#isClosing) return;
    this.#isClosing = true;
    this.#changed();
    await this.#client.close();
  }

  #stateChanged(state: ClientState): void {
    if (this.#isConnected) this.#failures = [];
    const event = stateEvent(state);
    if (event !== undefined && !(this.#isClosing && state === "closed")) this.#print(event);
    this.#changed();
  }

  #changed(): void {
    for (const wake of [...this.#waiting]) wake();
  }

  #change(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    // Each of a command's concurrent calls adds a listener, and Node would warn of a leak at the eleventh.
    if (signal !== undefined) setMaxListeners(0, signal);
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", wake);
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.max(0, timeoutMs));
      signal?.addEventListener("abort", wake);
      this.#waiting.add(wake);
    });
  }

  /** Returns a logger that collects the client's messages about failed connection attempts. */
  #log(): Log {
    const note = (_fields: object, message: string): void => {
      if (this.#isConnected) return;
      this.#failures.push(message);
      this.#changed();
    };
    const ignore = (): void => undefined;
    return { debug: ignore, info: note, warn: note, error: note, fatal: note };
  }
}
