import { checkNoSurplus, type OptionsOf, options, string } from "../../base/arguments/index.ts";
import { Emitter } from "../../base/emitter.ts";
import { type Client, ClosedError, MisuseError, type Zxid } from "../../client/index.ts";
import { HOLD, type Hold } from "../holds/hold.ts";
import { checkClientAndPath } from "../shared/argument-schemas.ts";
import { startDeadline, type WaitOptions } from "../shared/deadline.ts";
import { Lifecycle } from "../shared/lifecycle.ts";
import { REPORTS } from "../shared/report.ts";
import { Campaign } from "./campaign.ts";

export const LEADER_LATCH = options({
  /**
   * The id under which this candidate appears in {@link LeaderLatch.participants}. Default: the client's name and a
   * random UUID.
   */
  id: string.defaultText("the client's name and a random UUID"),
  ...HOLD.fields,
  ...REPORTS.fields,
});
/** Options for {@link LeaderLatch}. */
export interface LeaderLatchOptions extends OptionsOf<typeof LEADER_LATCH> {}

/**
 * `lead` means that this process has become the leader, and `loss` that it no longer is.
 * `hold.signal.reason` gives the cause of a loss.
 */
export type LeaderEvent = { readonly type: "lead" | "loss"; readonly hold: Hold };

/**
 * Elects one leader among all processes that start a latch on the same path. The others take over in the order in which
 * they joined. The leader steps down before its session can expire (see `onSuspended`), and resumes if the session
 * turns out to be alive.
 *
 * Layout (Curator's LeaderLatch): ephemeral sequential znodes `<path>/_c_<uuid>-latch-<seq>`, with the id as data. The
 * candidate with the lowest number leads, and each other candidate watches its predecessor.
 *
 * @example
 * ```ts
 * await using latch = new LeaderLatch(zk, "/election", { id: "host-7" }).start();
 * const hold = await latch.lead();
 * await work({ signal: hold.signal, token: hold.fencingToken });
 * ```
 */
export class LeaderLatch implements AsyncDisposable {
  /** The parent path of the candidates' znodes. */
  readonly path: string;
  /** The id that other candidates see for this one. */
  readonly id: string;
  readonly #lifecycle: Lifecycle;
  readonly #campaign: Campaign;
  readonly #events = new Emitter<LeaderEvent>();
  #pendingLeads = 0;

  constructor(client: Client, path: string, options: LeaderLatchOptions = {}) {
    checkNoSurplus("LeaderLatch", arguments, 3);
    checkClientAndPath("LeaderLatch", client, path);
    const { id, onSuspended, onError, onWarning } = LEADER_LATCH.read(options, "LeaderLatch");
    this.#lifecycle = new Lifecycle(client, `the leader latch of ${path}`, { onError, onWarning });
    const isWanted = (): boolean => this.#pendingLeads > 0 || this.#events.hasListeners;
    this.#campaign = new Campaign(client, path, this.#lifecycle, {
      id,
      onSuspended,
      kind: "latch",
      isWanted,
    });
    this.path = path;
    this.id = this.#campaign.id;
  }

  /**
   * Joins the election in the background and returns the latch.
   * @throws MisuseError if the latch was already started
   */
  start(): this {
    this.#lifecycle.start((deadline) => this.#campaign.run((hold) => this.#serve(hold), deadline));
    return this;
  }

  /** Whether this process is the leader now, as far as it can know. */
  get isLeader(): boolean {
    return this.#campaign.hold !== undefined;
  }

  /** The fencing token of the current term, or undefined if this process is not the leader. */
  get fencingToken(): Zxid | undefined {
    return this.#campaign.hold?.fencingToken;
  }

  /** Calls `listener` when leadership is gained or lost. Returns a function that removes the listener. */
  on(listener: (event: LeaderEvent) => void): () => void {
    this.#campaign.notifyDemand();
    return this.#events.on(listener);
  }

  /**
   * Resolves with the {@link Hold} once this process is the leader. If the election fails or the client ends, rejects
   * with that error. Releasing the hold resigns. The latch then competes again, from the end of the queue, only while a
   * call of `lead` waits or it has a listener.
   * @throws MisuseError if the latch was closed
   */
  async lead(options: WaitOptions = {}): Promise<Hold> {
    checkNoSurplus("LeaderLatch.lead", arguments, 1);
    const deadline = startDeadline("the leadership", options, "LeaderLatch.lead");
    this.#pendingLeads++;
    this.#campaign.notifyDemand();
    try {
      return await this.#lifecycle.waitFor(() => this.#campaign.hold, deadline);
    } catch (error) {
      const isClosed = error instanceof ClosedError && this.#lifecycle.state === "closed";
      throw isClosed ? new MisuseError("the leader latch was closed") : error;
    } finally {
      this.#pendingLeads--;
    }
  }

  /** Resolves with the ids of all candidates, the leader first. */
  participants(): Promise<string[]> {
    return this.#campaign.participants();
  }

  /** Gives up leadership and leaves the election. Resolves once the candidate's znode is deleted. */
  close(): Promise<void> {
    return this.#campaign.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #serve(hold: Hold): Promise<"continue"> {
    this.#events.emit({ type: "lead", hold });
    this.#lifecycle.notify();
    if (!hold.signal.aborted) await new Promise((resolve) => hold.signal.addEventListener("abort", resolve));
    this.#events.emit({ type: "loss", hold });
    return "continue";
  }
}
