import { type OptionsOf, options, string } from "../base/arguments/index.ts";
import { Emitter } from "../base/emitter.ts";
import { type Client, MisuseError, type Zxid } from "../client/index.ts";
import { HOLD, type Hold } from "./hold.ts";
import { checkClientAndPath } from "./internal/argument-schemas.ts";
import { Campaign } from "./internal/campaign.ts";
import { nextLower } from "./internal/contention.ts";
import { startDeadline, type WaitOptions } from "./internal/deadline.ts";
import { ERRORS } from "./internal/report.ts";
import { Waiters } from "./internal/waiters.ts";

export const LEADER_LATCH = options({
  /** The id under which this candidate appears in {@link LeaderLatch.participants}. Default: a random UUID. */
  id: string.defaultText("a random UUID"),
  ...HOLD.fields,
  ...ERRORS.fields,
});
/** Options for {@link LeaderLatch}. */
export interface LeaderLatchOptions extends OptionsOf<typeof LEADER_LATCH> {}

/**
 * `lead` means that this process has become the leader, and `loss` that it no longer is.
 * `hold.signal.reason` gives the cause of a loss.
 */
export type LeaderEvent = { readonly type: "lead" | "loss"; readonly hold: Hold };

const CANDIDATE = /latch-\d{10}$/;

/**
 * Elects one leader among all processes that start a latch on the same path. The others take over in the order in which
 * they joined. The leader steps down when its connection is suspended (see `onSuspended`), and resumes if its session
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
  readonly #options: LeaderLatchOptions;
  readonly #campaign: Campaign;
  readonly #events = new Emitter<LeaderEvent>();
  readonly #waiters = new Waiters();
  #hold: Hold | undefined;
  #running: Promise<void> | undefined;

  constructor(client: Client, path: string, options: LeaderLatchOptions = {}) {
    checkClientAndPath("LeaderLatch", client, path);
    const { id = crypto.randomUUID(), onSuspended, onError } = LEADER_LATCH.read(options, "LeaderLatch");
    this.path = path;
    this.id = id;
    this.#options = options;
    this.#campaign = new Campaign(client, path, {
      onSuspended,
      onError,
      isAwaited: () => this.#waiters.isAwaited,
      id,
      rules: {
        layout: "curator",
        marker: "latch-",
        blockerOf: nextLower,
        isContender: (name) => CANDIDATE.test(name),
      },
    });
  }

  /**
   * Joins the election in the background and returns the latch.
   * @throws MisuseError if the latch was already started
   */
  start(): this {
    if (this.#running !== undefined)
      throw new MisuseError("a leader latch can be started only once: create a new one");
    this.#running = this.#campaign
      .run((hold) => this.#serve(hold))
      .catch((error) =>
        this.#waiters.fail(`the election ${this.path} goes on without ${this.id}`, error, this.#options),
      )
      .finally(() => this.#waiters.notify());
    return this;
  }

  /** Whether this process is the leader now, as far as it can know. */
  get isLeader(): boolean {
    return this.#hold?.isHeld === true;
  }

  /** The fencing token of the current term, or undefined if this process is not the leader. */
  get fencingToken(): Zxid | undefined {
    return this.isLeader ? this.#hold?.fencingToken : undefined;
  }

  /** Calls `listener` when leadership is gained or lost. Returns a function that removes the listener. */
  on(listener: (event: LeaderEvent) => void): () => void {
    return this.#events.on(listener);
  }

  /**
   * Resolves with the {@link Hold} once this process is the leader. If the election fails or the client ends, rejects
   * with that error.
   * @throws MisuseError if the latch was closed
   */
  async lead(options: WaitOptions = {}): Promise<Hold> {
    const deadline = startDeadline("the leadership", options, "LeaderLatch.lead");
    for (;;) {
      if (this.#hold?.isHeld === true) return this.#hold;
      if (this.#campaign.isStopped && !this.#waiters.hasFailed)
        throw new MisuseError("the leader latch was closed");
      await this.#waiters.wait(deadline);
    }
  }

  /** Resolves with the ids of all candidates, the leader first. */
  participants(): Promise<string[]> {
    return this.#campaign.participants();
  }

  /** Gives up leadership and leaves the election. Resolves once the candidate's znode is deleted. */
  async close(): Promise<void> {
    this.#campaign.stop();
    // The leader's work must be notified before the next candidate takes over.
    this.#hold?.lose("closed");
    await this.#running;
    this.#waiters.notify();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #serve(hold: Hold): Promise<"again" | "end"> {
    if (this.#campaign.isStopped) return "end";
    if (hold.isHeld) {
      this.#hold = hold;
      this.#events.emit({ type: "lead", hold });
      this.#waiters.notify();
      await new Promise<void>((resolve) => {
        hold.signal.addEventListener("abort", () => resolve(), { once: true });
        if (hold.signal.aborted) resolve();
      });
      this.#hold = undefined;
      this.#events.emit({ type: "loss", hold });
    }
    return this.#campaign.isStopped ? "end" : "again";
  }
}
