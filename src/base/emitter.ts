import { aFunction } from "./arguments/index.ts";
import { queueMicrotask } from "./real-time.ts";

/** A minimal event emitter. Each listener runs in its own microtask, so one that throws cannot affect the others. */
export class Emitter<T> {
  readonly #listeners = new Set<(event: T) => void>();

  /** Adds a listener and returns a function that removes it. */
  on(listener: (event: T) => void): () => void {
    aFunction.check(listener, "on", "listener");
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  emit(event: T): void {
    for (const listener of [...this.#listeners]) queueMicrotask(() => listener(event));
  }
}
