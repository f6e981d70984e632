import type { Clock, Instant, Timer } from "../../src/base/ports.ts";
import type { VirtualClock } from "./virtual-clock.ts";

/**
 * The clocks of one machine, which outlive its processes. They drift relative to simulator time, and the wall clock can
 * jump in either direction. Monotonic time never decreases.
 */
export class VirtualClocks {
  readonly #world: VirtualClock;
  #rate: number;
  #baseMs: number;
  #sinceMs: number;
  #wallOffsetMs: number;

  /** `rate` is the local ms per ms of simulator time, from 0.5 to 2. `elapsedMs` is the initial monotonic time. */
  constructor(
    world: VirtualClock,
    options: { readonly rate?: number; readonly elapsedMs?: number; readonly wallOffsetMs?: number } = {},
  ) {
    this.#world = world;
    this.#rate = options.rate ?? 1;
    this.#baseMs = options.elapsedMs ?? 0;
    this.#sinceMs = world.now().elapsedMs;
    this.#wallOffsetMs = options.wallOffsetMs ?? 0;
  }

  get rate(): number {
    return this.#rate;
  }

  /** From now on the clocks run at this rate. */
  drift(rate: number): void {
    this.#baseMs = this.#elapsedMs();
    this.#sinceMs = this.#world.now().elapsedMs;
    this.#rate = rate;
  }

  /** Moves the wall clock forwards or backwards. */
  jump(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  now(): Instant {
    return {
      elapsedMs: Math.floor(this.#elapsedMs()),
      wallMs: Math.floor(this.#world.now().wallMs + this.#wallOffsetMs),
    };
  }

  #elapsedMs(): number {
    return this.#baseMs + (this.#world.now().elapsedMs - this.#sinceMs) * this.#rate;
  }
}

/**
 * One process on a virtual machine. All its timer, network and disk events pass through {@link enter}. They are held
 * while the process is paused, as by SIGSTOP or a long garbage collection, and dropped once it is dead.
 */
export class VirtualProcess implements Clock, Timer {
  /** The simulator time at which its last pause ended. */
  resumedAtMs = Number.NEGATIVE_INFINITY;
  readonly #world: VirtualClock;
  readonly #clocks: VirtualClocks;
  #state: "running" | "paused" | "dead" = "running";
  #held: (() => void)[] = [];

  constructor(world: VirtualClock, clocks: VirtualClocks) {
    this.#world = world;
    this.#clocks = clocks;
  }

  get isDead(): boolean {
    return this.#state === "dead";
  }

  get isPaused(): boolean {
    return this.#state === "paused";
  }

  now(): Instant {
    return this.#clocks.now();
  }

  /** Runs `callback` now, or after the process resumes if it is paused. Does nothing if the process is dead. */
  enter(callback: () => void): void {
    if (this.#state === "running") callback();
    else if (this.#state === "paused") this.#held.push(callback);
  }

  after(delayMs: number, callback: () => void): () => void {
    let isCancelled = false;
    const dueMs = this.#clocks.now().elapsedMs + Math.max(0, delayMs);
    const arm = (): (() => void) => {
      const leftMs = Math.max(0, dueMs - this.#clocks.now().elapsedMs);
      return this.#world.after(leftMs / this.#clocks.rate, () =>
        this.enter(() => {
          if (isCancelled) return;
          // The clock may have been slowed down meanwhile.
          if (this.#clocks.now().elapsedMs < dueMs) cancel = arm();
          else callback();
        }),
      );
    };
    let cancel = arm();
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  soon(callback: () => void): void {
    this.#world.soon(() => this.enter(callback));
  }

  /** Resolves in the process after `worldMs` of simulator time. Never resolves if the process has died by then. */
  wait(worldMs: number): Promise<void> {
    return new Promise((resolve) => void this.#world.after(worldMs, () => this.enter(resolve)));
  }

  pause(): void {
    if (this.#state === "running") this.#state = "paused";
  }

  /** Resumes the process and delivers the held events in order. */
  resume(): void {
    if (this.#state !== "paused") return;
    this.#state = "running";
    this.resumedAtMs = this.#world.now().elapsedMs;
    const held = this.#held;
    this.#held = [];
    // Schedule each callback separately, so that its promises settle before the next one runs, as they normally would.
    for (const callback of held) this.#world.soon(() => this.enter(callback));
  }

  kill(): void {
    this.#state = "dead";
    this.#held = [];
  }
}
