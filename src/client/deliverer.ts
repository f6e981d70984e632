import { queueMicrotask } from "../base/real-time.ts";
import { withoutChroot } from "../protocol/path.ts";
import { attributeError, methodOf } from "./call-site.ts";
import type { Call } from "./machine/call.ts";
import type { GapEvent, WatchEvent } from "./types.ts";

type WatchListener = (event: WatchEvent | GapEvent) => void;

const RESOLVED = Promise.resolve();

/**
 * Delivers results, errors and watch events to the application, in the order in which they arrived. An error takes one
 * microtask longer than a result, to get its stack, so whatever follows it is deferred as well.
 */
export class Deliverer {
  readonly #chroot: string;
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
    // This link lets V8 find the caller's promise while the stack is captured. When it runs, it has no effect any more.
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
