import { aFunction, isNumber, type OptionsOf, options, string, typed } from "../base/arguments/index.ts";
import { type Client, MisuseError } from "../client/index.ts";
import { HOLD, type Hold } from "./hold.ts";
import { checkClientAndPath, layout } from "./internal/argument-schemas.ts";
import { Campaign } from "./internal/campaign.ts";
import { selfCheckingSignal } from "./internal/self-checking-signal.ts";
import { exclusiveRules } from "./lock.ts";

export const LEADER_SELECTOR = options({
  /** The id under which this candidate appears in {@link LeaderSelector.participants}. Default: a random UUID. */
  id: string.defaultText("a random UUID"),
  /** "curator" interoperates with Curator's LeaderSelector, and "kazoo" with kazoo's Election. Default: "curator". */
  layout,
  ...HOLD.fields,
});
/** Options for {@link LeaderSelector}. */
export interface LeaderSelectorOptions extends OptionsOf<typeof LEADER_SELECTOR> {}

/** A run has at least one term, so smaller numbers mean 1. Fractions are rounded up. */
const termCount = typed<number>("a whole number, 1 …, or Infinity", isNumber);

export const LEADER_SELECTOR_RUN = options({
  /** The number of terms as leader after which `run` resolves. Default: until `close`. */
  terms: termCount.defaultText("until `close`"),
});
/** Options for {@link LeaderSelector.run}. */
export interface LeaderSelectorRunOptions extends OptionsOf<typeof LEADER_SELECTOR_RUN> {}

/**
 * A leader election that runs a callback while this process is the leader. When the callback finishes, leadership
 * passes to the next candidate and this process rejoins at the end of the queue.
 *
 * Layout: the same as {@link Lock}, with the id as data.
 *
 * @example
 * ```ts
 * const selector = new LeaderSelector(zk, "/election");
 * await selector.run(async (hold) => { await work(hold.signal); });   // until close()
 * ```
 */
export class LeaderSelector implements AsyncDisposable {
  /** The parent path of the candidates' znodes. */
  readonly path: string;
  /** The id that other candidates see for this one. */
  readonly id: string;
  readonly #campaign: Campaign;
  #running: Promise<void> | undefined;
  #hold: Hold | undefined;
  #closing = new AbortController();

  constructor(client: Client, path: string, options: LeaderSelectorOptions = {}) {
    checkClientAndPath("LeaderSelector", client, path);
    const { id = crypto.randomUUID(), layout, onSuspended } = LEADER_SELECTOR.read(options, "LeaderSelector");
    this.path = path;
    this.id = id;
    this.#campaign = new Campaign(client, path, {
      onSuspended,
      id,
      isAwaited: () => true,
      rules: exclusiveRules(layout),
    });
  }

  /** True while the callback is running and leadership has not been lost. */
  get isLeader(): boolean {
    return this.#hold?.isHeld === true;
  }

  /**
   * Joins the election and calls `lead` each time this process becomes the leader. Resolves after {@link close}, or
   * after `terms` terms.
   *
   * `lead` must return when its signal is aborted, which means that leadership was lost or the selector is closing. If
   * `lead` throws before that, `run` rejects with the error.
   * @throws MisuseError if `run` was already called
   */
  async run(
    lead: (hold: Hold, signal: AbortSignal) => Promise<void>,
    options: LeaderSelectorRunOptions = {},
  ): Promise<void> {
    aFunction.check(lead, "LeaderSelector.run", "lead");
    const provided = LEADER_SELECTOR_RUN.validate(options, "LeaderSelector.run");
    if (this.#running !== undefined)
      throw new MisuseError("a leader selector can be run only once: create a new one");
    let termsLeft = provided.terms ?? Number.POSITIVE_INFINITY;
    this.#running = this.#campaign.run(async (hold) => {
      if (!hold.isHeld) return "again";
      await this.#term(hold, lead);
      return --termsLeft > 0 && !this.#campaign.isStopped ? "resign" : "end";
    });
    return this.#running;
  }

  async #term(hold: Hold, lead: (hold: Hold, signal: AbortSignal) => Promise<void>): Promise<void> {
    this.#hold = hold;
    try {
      const signal = AbortSignal.any([hold.signal, this.#closing.signal]);
      await lead(
        hold,
        selfCheckingSignal(signal, () => void hold.isHeld),
      );
    } catch (error) {
      const hasEnded = hold.signal.aborted || this.#closing.signal.aborted;
      if (!hasEnded) {
        await hold.release();
        throw error;
      }
    } finally {
      this.#hold = undefined;
    }
  }

  /** Resolves with the ids of all candidates, the leader first. */
  participants(): Promise<string[]> {
    return this.#campaign.participants();
  }

  /** Aborts the callback's signal, waits for the callback to finish, and leaves the election. */
  async close(): Promise<void> {
    this.#campaign.stop();
    this.#closing.abort();
    await this.#running?.catch(() => {});
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
