import type { Clock } from "../../base/ports.ts";
import { AdaptiveQueue, type Waiter } from "../../transport/admission/adaptive-queue.ts";
import type { WaitObserver } from "../../transport/admission/connection-admission.ts";

/** Enough to keep the Kerberos helper busy through long turns, and too few to delay a login behind abandoned ones. */
export const LOGINS_RUNNING_MAX = 64;

interface Login extends Waiter {
  readonly connection: number;
  readonly run: () => Promise<void>;
}

/** Runs the logins that are verified outside the core, in the same order as handshakes. */
export class LoginQueue {
  readonly #clock: Clock;
  readonly #observe: WaitObserver;
  readonly #queue = new AdaptiveQueue<Login>();
  readonly #byConnection = new Map<number, Login>();
  #running = 0;

  constructor(clock: Clock, observe: WaitObserver) {
    this.#clock = clock;
    this.#observe = observe;
  }

  /** @param run must not reject. A connection has one login at a time. */
  add(connection: number, run: () => Promise<void>): void {
    if (this.#running < LOGINS_RUNNING_MAX) {
      void this.#work(run);
      return;
    }
    const login = { connection, run, arrivedMs: this.#clock.now().elapsedMs };
    this.#byConnection.set(connection, login);
    this.#queue.add(login);
  }

  /** Drops the waiting login of a closed connection. */
  cancel(connection: number): void {
    const login = this.#byConnection.get(connection);
    if (login !== undefined && this.#queue.abandon(login, this.#clock.now().elapsedMs))
      this.#left(login, true);
  }

  async #work(first: () => Promise<void>): Promise<void> {
    this.#running++;
    await first();
    while (this.#queue.size > 0) {
      const login = this.#queue.take(this.#clock.now().elapsedMs)!;
      this.#left(login, false);
      await login.run();
    }
    this.#running--;
  }

  #left({ connection, arrivedMs }: Login, isAbandoned: boolean): void {
    this.#byConnection.delete(connection);
    this.#observe(this.#clock.now().elapsedMs - arrivedMs, isAbandoned);
  }
}
