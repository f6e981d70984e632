import { type OptionsOf, options } from "../base/arguments/index.ts";
import type { Client } from "../client/index.ts";
import { znodeData } from "../protocol/argument-schemas.ts";
import { isCode } from "../protocol/is-code.ts";
import { checkClientAndPath, checkNoOptions } from "./internal/argument-schemas.ts";
import { Deadline, WAIT, type WaitOptions } from "./internal/deadline.ts";
import { retryAcrossSessions } from "./internal/retry.ts";
import { Wakeup } from "./internal/wakeup.ts";

export const BARRIER_CLOSE = options({
  /** The data to store in the barrier's znode. Default: empty. */
  data: znodeData.default("", "empty"),
  ...WAIT.fields,
});
/** Options for {@link Barrier.close}. */
export interface BarrierCloseOptions extends OptionsOf<typeof BARRIER_CLOSE> {}

/**
 * A barrier that blocks waiting processes for as long as its znode exists.
 *
 * Layout (Curator's DistributedBarrier, kazoo's Barrier): the persistent znode `<path>`. All waiters watch it, so
 * opening the barrier releases them all at once.
 * @example
 * ```ts
 * const gate = new Barrier(zk, "/gates/migration");
 * await gate.wait({ deadlineMs: 60_000 }); // Resolves when another client calls `open`.
 * ```
 */
export class Barrier {
  /** The path of the barrier's znode. */
  readonly path: string;
  readonly #client: Client;

  constructor(client: Client, path: string, ...none: readonly never[]) {
    checkClientAndPath("Barrier", client, path);
    checkNoOptions("Barrier", none);
    this.#client = client;
    this.path = path;
  }

  /** Closes the barrier by creating its znode. Does nothing if it is already closed. */
  async close(options: BarrierCloseOptions = {}): Promise<void> {
    const { data, ...wait } = BARRIER_CLOSE.read(options, "Barrier.close");
    const deadline = new Deadline(`closing the barrier ${this.path}`, wait);
    try {
      await retryAcrossSessions(this.#client, () =>
        this.#client.createAll(this.path, { data, ...deadline.options }),
      );
    } catch (error) {
      if (!isCode(error, "NODEEXISTS")) throw error;
    }
  }

  /** Opens the barrier by deleting its znode. Does nothing if it is already open. */
  async open(options: WaitOptions = {}): Promise<void> {
    const deadline = new Deadline(`opening the barrier ${this.path}`, WAIT.validate(options, "Barrier.open"));
    try {
      await retryAcrossSessions(this.#client, () => this.#client.delete(this.path, deadline.options));
    } catch (error) {
      if (!isCode(error, "NONODE")) throw error;
    }
  }

  /** Resolves once the barrier is open. */
  async wait(options: WaitOptions = {}): Promise<void> {
    const deadline = new Deadline(
      `waiting at the barrier ${this.path}`,
      WAIT.validate(options, "Barrier.wait"),
    );
    const wakeup = new Wakeup();
    const stop = wakeup.notifyOnEnd(this.#client);
    try {
      for (;;) {
        try {
          await retryAcrossSessions(this.#client, () =>
            this.#client.get(this.path, { watch: wakeup.at(this.path), ...deadline.options }),
          );
        } catch (error) {
          if (isCode(error, "NONODE")) return;
          throw error;
        }
        await wakeup.wait(deadline);
      }
    } finally {
      stop();
    }
  }
}
