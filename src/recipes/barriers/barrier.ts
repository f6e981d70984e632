import { checkNoSurplus, type OptionsOf, options } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { znodeData } from "../../protocol/argument-schemas.ts";
import { ignoreCode } from "../../protocol/is-code.ts";
import { checkClientAndPath } from "../shared/argument-schemas.ts";
import { inTurn } from "../shared/conflicts.ts";
import { Deadline, startDeadline, WAIT, type WaitOptions } from "../shared/deadline.ts";
import { deleteCurrent } from "../shared/deletion.ts";
import { REPORTS, type ReportOptions } from "../shared/report.ts";
import { waitUntil } from "../shared/wakeup.ts";
import { retryWrite, sendWrite } from "../shared/writes.ts";
import { readIfExists } from "../shared/znode-calls.ts";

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

  constructor(client: Client, path: string, options: ReportOptions = {}) {
    checkNoSurplus("Barrier", arguments, 3);
    checkClientAndPath("Barrier", client, path);
    REPORTS.validate(options, "Barrier");
    this.#client = client;
    this.path = path;
  }

  /** Closes the barrier by creating its znode. Does nothing if it is already closed. */
  async close(options: BarrierCloseOptions = {}): Promise<void> {
    checkNoSurplus("Barrier.close", arguments, 1);
    const { data, ...wait } = BARRIER_CLOSE.read(options, "Barrier.close");
    const deadline = new Deadline(`closing the barrier ${this.path}`, wait);
    const client = this.#client;
    const create = () =>
      sendWrite(client, deadline, (call) => client.createAll(this.path, { data, ...call }));
    await inTurn(client, this.path, deadline, () => retryWrite(client, deadline, create)).catch(
      ignoreCode("NODEEXISTS"),
    );
  }

  /** Opens the barrier by deleting its znode. Does nothing if it is already open. */
  async open(options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("Barrier.open", arguments, 1);
    const deadline = startDeadline(`opening the barrier ${this.path}`, options, "Barrier.open");
    // Opening takes two requests, and a later `close` must not come between them.
    await inTurn(this.#client, this.path, deadline, () => deleteCurrent(this.#client, this.path, deadline));
  }

  /** Resolves once the barrier is open. */
  async wait(options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("Barrier.wait", arguments, 1);
    const deadline = startDeadline(`waiting at the barrier ${this.path}`, options, "Barrier.wait");
    // The first read must not overtake an earlier `close` of this client.
    await inTurn(this.#client, this.path, deadline, async () => {});
    await waitUntil(
      this.#client,
      deadline,
      async (wakeup) => (await readIfExists(this.#client, this.path, deadline, wakeup)) === undefined,
    );
  }
}
