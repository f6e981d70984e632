/**
 * The real timers and clocks, exported under their global names. Test frameworks with fake timers replace the globals
 * and those of `node:timers`, and Jest also replaces `process.nextTick` and `queueMicrotask`. Code that must keep
 * running while a test freezes time imports them from here: the whole server, and the client's sending and event
 * delivery. The client's deadlines use the globals, so that a test can advance past them.
 */

/** A replacement installed by fake-timers (used by Vitest, Jest and Sinon). It keeps the original in `clock._name`. */
interface Replaced {
  readonly clock?: Readonly<Record<string, unknown>> | undefined;
}

/** Returns the real global, even if this module is loaded after it was replaced. */
function original<T>(name: string, found: T): T {
  return ((found as Replaced).clock?.[`_${name}`] as T | undefined) ?? found;
}

export const setTimeout = original("setTimeout", globalThis.setTimeout);
export const clearTimeout = original("clearTimeout", globalThis.clearTimeout);
export const setInterval = original("setInterval", globalThis.setInterval);
export const clearInterval = original("clearInterval", globalThis.clearInterval);
export const setImmediate = original("setImmediate", globalThis.setImmediate);
export const queueMicrotask = original("queueMicrotask", globalThis.queueMicrotask);
export const nextTick = original("nextTick", process.nextTick);

type Monotonic = { readonly now: () => number };
const clock = original<Monotonic>("performance", globalThis.performance);
/** The monotonic clock. `now` is taken from the prototype, because fakes also overwrite it on the instance. */
export const performance: Monotonic = {
  now: ((Object.getPrototypeOf(clock) as Partial<Monotonic>).now ?? clock.now).bind(clock),
};

/** Milliseconds since 1970. */
export const wallMs: () => number = original("Date", globalThis.Date).now;

/** The time zone as named in `TZ`, or undefined for the system default. Node reports only the zone it resolved. */
export function localZone(): string | undefined {
  return process.env.TZ;
}

/** The timer of {@link sleep}. A test replaces it to observe and skip the pauses of a command. */
export const pauseTimer = {
  start: (callback: () => void, ms: number, signal?: AbortSignal): void => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      callback();
    };
    const timer = setTimeout(end, signal?.aborted ? 0 : ms);
    signal?.addEventListener("abort", end);
  },
};

/** Resolves after `ms` milliseconds of real time, or as soon as `signal` is aborted. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => pauseTimer.start(resolve, ms, signal));
}

/** The longest delay of Node's timers. A longer one would fire at once. */
export const TIMEOUT_MS_MAX = 0x7fff_ffff;
