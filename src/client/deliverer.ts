import { queueMicrotask } from "../base/real-time.ts";
import { withoutChroot } from "../protocol/path.ts";
import { attributeError, methodOf } from "./call-site.ts";
import type { Call } from "./machine/call.ts";
import type { GapEvent, WatchEvent } from "./types.ts";

type WatchListener = (event: WatchEvent | GapEvent) => void;

const RESOLVED = Promise.resolve();

/**
 * Delivers results, errors and watch events to the application, in the order in which they arrived.
 *
 * The client creates an error long after the application's call, so its stack does not show that call. The call is
 * therefore rejected one microtask later, where V8 can add the functions that await it. Whatever arrives behind that
 * error is deferred by a microtask too, or it would overtake the error.
 */
export class Deliverer {
  readonly #chroot: string;
  /** The number of deliveries that wait for their microtask. */
  #deferred = 0;

  constructor(chroot: string) {
    this.#chroot = chroot;
  }

  settle(call: Call): void {
    call.release?.();
    if (call.error !== null) this.#reject(call, call.error);
    else if (call.convert !== null) this.#convert(call, call.convert);
    else this.#resolve(call, call.value);
  }

  /**
   * Calls a watcher in its own microtask, which keeps events in order with the continuations of completed calls. If the
   * watcher throws, the application gets an uncaught exception, as with an event emitter, and the client continues.
   */
  notify(watcher: WatchListener, event: WatchEvent | GapEvent): void {
    const run = (): void => watcher(event);
    if (this.#deferred === 0) queueMicrotask(run);
    else void this.#defer(() => queueMicrotask(run));
  }

  #convert(call: Call, convert: (value: never) => unknown): void {
    let value: unknown;
    try {
      value = convert(call.value as never);
    } catch (error) {
      this.#reject(call, error as Error);
      return;
    }
    this.#resolve(call, value);
  }

  #resolve(call: Call, value: unknown): void {
    if (this.#deferred === 0) call.resolve(value as never);
    else void this.#defer(() => call.resolve(value as never));
  }

  #reject(call: Call, error: Error): void {
    const path = call.path === null ? undefined : withoutChroot(call.path, call.chroot ?? this.#chroot);
    const rejected = this.#defer(() => {
      attributeError(error, call.method ?? methodOf(call.op), path);
      call.reject(error);
    });
    // V8 builds an asynchronous stack by following the promises that depend on the running microtask. This `then` makes
    // the call's promise one of them. It never resolves the call, which has been rejected by the time that it runs.
    void rejected.then(call.resolve as () => void);
  }

  #defer(deliver: () => void): Promise<void> {
    this.#deferred++;
    return RESOLVED.then(() => {
      this.#deferred--;
      deliver();
    });
  }
}
