import { Emitter } from "../../base/emitter.ts";

/**
 * A `suspect` attempt follows two interrupted ones. An `extra` attempt repeats an interrupted last attempt, and if it is
 * interrupted too, its job becomes a dead letter.
 */
export type AttemptKind = "first" | "retry" | "suspect" | "extra";

/**
 * Keeps the suspects of different workers apart. An extra attempt also excludes their retries, because any job that has
 * run before may have crashed the process. First attempts are always admitted, so the other queues keep running.
 */
export class Isolation {
  readonly #admitted = new Set<{ readonly worker: object; readonly kind: AttemptKind }>();
  readonly #ended = new Emitter<void>();

  /** Returns the function that ends the admission, or undefined if the attempt has to wait. */
  admit(worker: object, kind: AttemptKind): (() => void) | undefined {
    if (kind === "first") return () => {};
    if (this.conflicts(worker, kind)) return undefined;
    const attempt = { worker, kind };
    this.#admitted.add(attempt);
    return () => {
      if (this.#admitted.delete(attempt)) this.#ended.emit();
    };
  }

  /** Calls `listener` when such an attempt would be admitted. Returns a function that removes the listener. */
  onAdmissible(worker: object, kind: AttemptKind, listener: () => void): () => void {
    return this.#ended.on(() => {
      if (!this.conflicts(worker, kind)) listener();
    });
  }

  conflicts(worker: object, kind: AttemptKind): boolean {
    if (kind === "first") return false;
    for (const other of this.#admitted)
      if (other.worker !== worker && areExclusive(kind, other.kind)) return true;
    return false;
  }
}

export function runsAlone(kind: AttemptKind): boolean {
  return kind === "suspect" || kind === "extra";
}

function areExclusive(one: AttemptKind, other: AttemptKind): boolean {
  return one === "extra" || other === "extra" || (one === "suspect" && other === "suspect");
}
