import { performance, sleep } from "../../base/real-time.ts";
import type { Client, Watch, WatchEvent, WatchMode } from "../../client/index.ts";

/** A burst ends after this long without an event, or at the latest after the second time. */
const BURST_MS = { quiet: 100, max: 2000 };
/** Bounds the memory while nothing consumes the changes. */
const PATHS_MAX = 100_000;

export type ChangeEvent = WatchEvent | { readonly type: "gap" };

/** Collects the events of a persistent watch. Its consumer resets `paths` and `hasGap`. */
export class ChangeWatch {
  /** The paths that have had an event. */
  readonly paths: Set<string> = new Set();
  /** Whether there may be changes that `paths` lacks. */
  hasGap = true;
  /** When the consumer has work without an event, on the monotonic clock. */
  dueAtMs: number = Infinity;
  onEvent: ((event: ChangeEvent) => void) | undefined;
  readonly #client: Client;
  readonly #root: string;
  readonly #mode: WatchMode;
  #watch: Watch | undefined;
  #events = 0;
  #waiting: AbortController | undefined;

  constructor(client: Client, root: string, mode: WatchMode) {
    this.#client = client;
    this.#root = root;
    this.#mode = mode;
  }

  get hasChanges(): boolean {
    return this.hasGap || this.paths.size > 0;
  }

  /** The number of events so far. */
  get events(): number {
    return this.#events;
  }

  /** Adds the watch unless it exists. It lasts as long as the client. */
  async start(): Promise<void> {
    if (this.#watch !== undefined) return;
    this.#watch = await this.#client.watch(this.#root, { mode: this.#mode });
    this.#watch.on((event) => {
      const { type, path } = event;
      this.onEvent?.(event);
      if (type === "gap" || this.paths.size >= PATHS_MAX) this.hasGap = true;
      else this.paths.add(path);
      this.#events++;
      this.#waiting?.abort();
    });
    // The gap event may follow the first replies on the new connection.
    this.#client.on("state", () => {
      this.onEvent?.({ type: "gap" });
      this.hasGap = true;
    });
  }

  reset(): void {
    this.hasGap = false;
    this.paths.clear();
  }

  /** Resolves at the next event, after `ms`, at `dueAtMs`, or when `signal` is aborted. */
  async nextEvent(ms: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const waiting = new AbortController();
    const stop = (): void => waiting.abort();
    this.#waiting = waiting;
    signal.addEventListener("abort", stop);
    await sleep(Math.max(0, Math.min(ms, this.dueAtMs - performance.now())), waiting.signal);
    signal.removeEventListener("abort", stop);
  }

  async endOfBurst(signal: AbortSignal): Promise<void> {
    const endMs = performance.now() + BURST_MS.max;
    for (let seen = -1; seen !== this.#events && performance.now() < endMs;) {
      seen = this.#events;
      await sleep(BURST_MS.quiet, signal);
    }
  }
}
