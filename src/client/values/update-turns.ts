import { onAbort } from "../../base/on-abort.ts";
import type { Timer } from "../../base/ports.ts";

/** How long the application's function may keep a turn. It may be waiting for one of the updates behind it. */
const UPDATER_MS_MAX = 500;

/** The updates of one znode. The first has the turn. */
type Line = Set<Turn>;

/**
 * Lets the conflicting updates of one client take turns, because n updates that race each other need n² requests.
 * Turns only save requests: each write still checks the version, so an update may also go ahead without its turn.
 */
export class UpdateTurns {
  readonly #lines = new Map<string, Line>();
  readonly #timer: Timer;

  constructor(timer: Timer) {
    this.#timer = timer;
  }

  /** @param path the znode's path on the server */
  of(path: string): Turn {
    return new Turn(this.#lines, path, this.#timer);
  }
}

/** One update's place among the updates of its znode. */
export class Turn {
  readonly #lines: Map<string, Line>;
  readonly #path: string;
  readonly #timer: Timer;
  #begin: (() => void) | undefined;
  #isUpdating = false;

  constructor(lines: Map<string, Line>, path: string, timer: Timer) {
    this.#lines = lines;
    this.#path = path;
    this.#timer = timer;
  }

  /**
   * Whether a new update should wait before its first attempt. While the function of the turn's owner runs, the new
   * update may be a part of it.
   */
  get isContended(): boolean {
    const owner = this.#owner;
    return owner !== undefined && !owner.#isUpdating;
  }

  get #owner(): Turn | undefined {
    return this.#lines.get(this.#path)?.values().next().value;
  }

  /** Resolves once this update has the turn, `timeoutMs` has passed or the signal is aborted. */
  async take(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    this.#lines.set(this.#path, (this.#lines.get(this.#path) ?? new Set<Turn>()).add(this));
    if (this.#owner === this || signal?.aborted === true) return;
    await new Promise<void>((resolve) => {
      const begin = (): void => {
        this.#begin = undefined;
        cancel?.();
        stopListening?.();
        resolve();
      };
      const cancel = Number.isFinite(timeoutMs) ? this.#timer.after(Math.ceil(timeoutMs), begin) : undefined;
      const stopListening = signal && onAbort(signal, begin);
      this.#begin = begin;
    });
  }

  /** Runs the application's function, and passes the turn on if that takes long. */
  async update<T>(run: () => Promise<T>): Promise<T> {
    const cancel = this.#owner === this ? this.#timer.after(UPDATER_MS_MAX, () => this.end()) : undefined;
    this.#isUpdating = true;
    try {
      return await run();
    } finally {
      this.#isUpdating = false;
      cancel?.();
    }
  }

  end(): void {
    if (this.#lines.get(this.#path)?.delete(this) !== true) return;
    const next = this.#owner;
    if (next === undefined) this.#lines.delete(this.#path);
    else next.#begin?.();
  }
}
