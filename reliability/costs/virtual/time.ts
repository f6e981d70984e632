import { createHook } from "node:async_hooks";
import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import timers from "node:timers";
import vm from "node:vm";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { setImmediate as realImmediate, TIMEOUT_MS_MAX } from "../../../src/base/real-time.ts";

/** The asynchronous resources of Node.js whose order does not depend on the machine. */
const ORDERED_RESOURCES = new Set(["TickObject", "Microtask", "STREAM_END_OF_STREAM"]);

type Callback = (...args: unknown[]) => void;

/** What `setTimeout`, `setInterval` and `setImmediate` return. */
class Handle {
  cancel: () => void = () => {};

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

/**
 * Replaces the clocks, timers and randomness of this process for good. Call it before a build is loaded, because the
 * server keeps the timers that it finds.
 */
export function replaceTimeAndChance(seed: number): VirtualClock {
  const clock = new VirtualClock({ elapsedMs: 1000 });
  replaceTimers(clock);
  replaceClocks(clock);
  replaceRandomness(seed);
  syncBuiltinESMExports();
  return clock;
}

function replaceTimers(clock: VirtualClock): void {
  const schedule =
    (repeats: boolean) =>
    (callback: Callback, delayMs = 1, ...args: unknown[]): Handle => {
      const handle = new Handle();
      const wholeMs = delayMs >= 1 && delayMs <= TIMEOUT_MS_MAX ? Math.trunc(delayMs) : 1;
      const arm = (): void => {
        handle.cancel = clock.after(wholeMs, () => {
          if (repeats) arm();
          callback(...args);
        });
      };
      arm();
      return handle;
    };
  const clear = (handle: Handle | undefined): void => handle?.cancel();
  const virtual = {
    setTimeout: schedule(false),
    setInterval: schedule(true),
    setImmediate: (callback: Callback, ...args: unknown[]) =>
      Object.assign(new Handle(), { cancel: clock.after(0, () => callback(...args)) }),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  };
  Object.assign(globalThis, virtual);
  Object.assign(timers, virtual);
}

function replaceClocks(clock: VirtualClock): void {
  const wallMs = (): number => clock.now().wallMs;
  Object.getPrototypeOf(performance).now = () => clock.now().elapsedMs;
  Date.now = wallMs;
  globalThis.Date = new Proxy(Date, {
    construct: (target, args) => Reflect.construct(target, args.length > 0 ? args : [wallMs()]),
  });
  // The client takes `Date.now` from a new context, to notice that its machine has slept.
  const { runInNewContext } = vm;
  vm.runInNewContext = (code, ...rest) => (code === "Date.now" ? wallMs : runInNewContext(code, ...rest));
}

function replaceRandomness(seed: number): void {
  const rng = createPrng(seed);
  const fraction = (): number => rng.uint32() / 2 ** 32;
  const randomBytes = (length: number): Buffer => Buffer.from(rng.bytes(length));
  const randomUUID = (): string =>
    randomBytes(16)
      .toString("hex")
      .replace(/(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-4$3-8$4-");
  Math.random = fraction;
  Object.assign(globalThis.crypto, { randomUUID });
  Object.assign(crypto, {
    randomBytes,
    randomUUID,
    randomInt: (first: number, second?: number) =>
      Math.floor(second === undefined ? fraction() * first : first + fraction() * (second - first)),
    randomFillSync(view: ArrayBufferView) {
      new Uint8Array(view.buffer, view.byteOffset, view.byteLength).set(rng.bytes(view.byteLength));
      return view;
    },
  });
}

/**
 * Runs `work` to its end, with one callback of the clock in each turn of the event loop.
 * @throws Error if it takes more than `limitMs` of virtual time, or starts a real timer or real I/O, which would race
 *   with the virtual clock
 */
export async function runInVirtualTime<T>(
  clock: VirtualClock,
  limitMs: number,
  work: () => Promise<T>,
): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  let isOwnTurn = false;
  let isRunning = true;
  const hook = createHook({
    trackPromises: false,
    init(_id, type) {
      if (!isOwnTurn && !ORDERED_RESOURCES.has(type))
        reject(new Error(`a real ${type} would make the counts depend on the machine`));
    },
  }).enable();
  const nextTurn = (): void => {
    isOwnTurn = true;
    realImmediate(turn);
    isOwnTurn = false;
  };
  const turn = (): void => {
    if (!isRunning) return;
    nextTurn();
    if (clock.nextDeadlineMs <= limitMs) clock.runNext();
    else reject(new Error(`the work has not ended after ${limitMs} ms of virtual time`));
  };
  work().then(resolve, reject);
  nextTurn();
  try {
    return await promise;
  } finally {
    isRunning = false;
    hook.disable();
  }
}
