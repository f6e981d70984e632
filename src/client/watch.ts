import { queueMicrotask } from "../base/real-time.ts";
import { shareIdentity } from "../base/share-identity.ts";
import type { GapEvent, WatchEvent } from "./types.ts";

/** The maximum number of events buffered for a slow consumer. On overflow they are replaced by one gap event. */
const EVENTS_MAX = 10_000;

type EndCause = "removed" | "viewClosed";

/**
 * A persistent watch. Consume its events with `for await`, with callbacks, or both. The watch survives reconnects and
 * session expiry, and delivers a {@link GapEvent} whenever events may have been missed. It ends when you call `close`,
 * when its AbortSignal is aborted, or when the client ends.
 *
 * ```ts
 * await using watch = await zk.watch("/config", { mode: "persistent-recursive" });
 * for await (const event of watch) …
 * ```
 */
export class Watch implements AsyncIterable<WatchEvent | GapEvent>, AsyncDisposable {
  static {
    shareIdentity(Watch, "Watch");
  }

  /** The path that is watched. */
  readonly path: string;
  /** @internal Called if a call other than `close` ends the watch while its client continues. */
  onEnded: ((cause: EndCause) => void) | undefined;
  readonly #callbacks = new Set<(event: WatchEvent | GapEvent) => void>();
  readonly #events: (WatchEvent | GapEvent)[] = [];
  readonly #readers: ((result: IteratorResult<WatchEvent | GapEvent, undefined>) => void)[] = [];
  #unregister: (() => void) | undefined;
  #isClosed = false;
  /** Whether an iterator was requested. Events are buffered unless the application uses only callbacks. */
  #isIterated = false;

  constructor(path: string) {
    this.path = path;
  }

  /** True once the watch has ended and receives no more events. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Calls `callback` for each event, starting with those that arrived before the watch had any consumer. Returns a
   * function that removes the callback.
   */
  on(callback: (event: WatchEvent | GapEvent) => void): () => void {
    this.#callbacks.add(callback);
    if (!this.#isIterated) for (const event of this.#events.splice(0)) callback(event);
    return () => this.#callbacks.delete(callback);
  }

  /** Closes the watch and ends its iterators. The server's watch is removed if nothing else on the path needs it. */
  async close(): Promise<void> {
    this.end();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  [Symbol.asyncIterator](): AsyncIterator<WatchEvent | GapEvent, undefined> {
    this.#isIterated = true;
    return {
      next: () => this.#next(),
      return: async () => {
        this.end();
        return { done: true, value: undefined };
      },
    };
  }

  /** @internal Sets the callback that removes the watch from the client when the watch ends. */
  begin(unregister: () => void): void {
    this.#unregister = unregister;
    if (this.#isClosed) unregister();
  }

  /** @internal */
  deliver(event: WatchEvent | GapEvent): void {
    if (this.#isClosed) return;
    for (const callback of this.#callbacks) {
      try {
        callback(event);
      } catch (error) {
        // The application gets an uncaught exception, and the other consumers still get the event.
        queueMicrotask(() => {
          throw error;
        });
      }
    }
    const reader = this.#readers.shift();
    if (reader !== undefined) reader({ done: false, value: event });
    else if (this.#isIterated || this.#callbacks.size === 0) this.#keep(event);
  }

  /** @internal */
  end(cause?: EndCause): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#unregister?.();
    for (const reader of this.#readers.splice(0)) reader({ done: true, value: undefined });
    if (cause !== undefined) this.onEnded?.(cause);
  }

  #keep(event: WatchEvent | GapEvent): void {
    if (this.#events.length >= EVENTS_MAX) {
      this.#events.length = 0;
      this.#events.push({ type: "gap", path: this.path, reason: "overflow", afterZxid: undefined });
    }
    this.#events.push(event);
  }

  #next(): Promise<IteratorResult<WatchEvent | GapEvent, undefined>> {
    const event = this.#events.shift();
    if (event !== undefined) return Promise.resolve({ done: false, value: event });
    if (this.#isClosed) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve) => this.#readers.push(resolve));
  }
}
