import type { Client } from "../../client/index.ts";
import { ignoreCode } from "../../protocol/is-code.ts";
import { Contention } from "../holds/contention.ts";
import { electionRules } from "../holds/election-rules.ts";
import { awaitQuorum } from "../holds/grace.ts";
import { Hold, type HoldOptions } from "../holds/hold.ts";
import type { Layout } from "../shared/argument-schemas.ts";
import { Deadline } from "../shared/deadline.ts";
import { abandonOwned, type OwnedZnode, releaseOwned } from "../shared/deletion.ts";
import { isDenied } from "../shared/denials.ts";
import type { Lifecycle } from "../shared/lifecycle.ts";
import { withClientName } from "../shared/process-name.ts";
import { twinError } from "../shared/report.ts";
import { Wakeup, waitFor } from "../shared/wakeup.ts";

export interface CampaignOptions extends HoldOptions {
  /** The id that the program chose, or undefined for a random one. */
  readonly id: string | undefined;
  readonly kind: Layout | "latch";
  /** Whether the program would use a term. Once it has released its hold, the candidate competes only while this holds. */
  readonly isWanted?: () => boolean;
}

/** How many candidates a new one compares its id with. Comparing with all would make the cost quadratic. */
const COMPARED_MAX = 10;

/**
 * The election loop that `LeaderLatch` and `LeaderSelector` share. Each term as leader is one {@link Hold}. After a lost
 * term, the candidate keeps its position if its znode still exists. After any other term, it rejoins at the end.
 */
export class Campaign {
  readonly id: string;
  readonly #client: Client;
  readonly #base: string;
  readonly #lifecycle: Lifecycle;
  readonly #options: CampaignOptions;
  readonly #contention: Contention;
  /** The current term, or the last one. */
  #hold: Hold | undefined;
  /** The term that `serve` is running for. The program may have released it already. */
  #serving: Hold | undefined;
  #place: OwnedZnode | undefined;
  #hasJoined = false;
  /** Whether the program has released the hold of the last term. */
  #hasResigned = false;
  readonly #demand = new Wakeup();

  constructor(client: Client, base: string, lifecycle: Lifecycle, options: CampaignOptions) {
    this.id = options.id ?? withClientName(client, crypto.randomUUID());
    this.#client = client;
    this.#base = base;
    this.#lifecycle = lifecycle;
    this.#options = options;
    const rules = electionRules(options.kind, (warning) => lifecycle.warn(warning));
    this.#contention = new Contention(client, base, rules, this.id);
  }

  /** The hold of the current term, or undefined if this process is not the leader. */
  get hold(): Hold | undefined {
    return this.#hold?.isHeld ? this.#hold : undefined;
  }

  /** Calls `serve` for each term as leader, until it resolves with "end" or the lifecycle ends. */
  async run(serve: (hold: Hold) => Promise<"continue" | "end">, deadline: Deadline): Promise<void> {
    const lifecycle = this.#lifecycle;
    try {
      for (;;) {
        while (this.#isResting) await this.#demand.wait(deadline);
        const place = await lifecycle.retry(
          () => this.#elected(deadline),
          deadline,
          (isFromAcl) => lifecycle.isAwaited && (!this.#hasJoined || isFromAcl()),
        );
        deadline.check();
        // Nobody would use or release this term, so it would block all other candidates.
        if (this.#isResting) {
          await this.#leave();
          continue;
        }
        const hold = this.#beginTerm(place);
        if (!hold?.isHeld) continue;
        const stopObserving = this.#observeCandidates();
        this.#serving = hold;
        try {
          if ((await serve(hold)) === "end") return;
        } finally {
          this.#serving = undefined;
          stopObserving();
        }
        if (hold.isHeld || hold.isReleased) await this.#leave();
      }
    } finally {
      await this.#leave();
    }
  }

  /** Call this when `isWanted` may have become true. */
  notifyDemand(): void {
    this.#demand.notify();
  }

  get #isResting(): boolean {
    return this.#hasResigned && this.#options.isWanted?.() === false;
  }

  /** Leaves the election. The leader's signal aborts first, so that its work stops before the next leader starts. */
  close(): Promise<void> {
    const closed = this.#lifecycle.close();
    // A selector leads until its callback returns, whereas a latch has no callback to wait for.
    if (this.#options.kind === "latch") this.#serving?.abort("closed");
    else this.#serving?.requestStop();
    return closed;
  }

  /** Resolves with the ids of all candidates, the leader first. */
  async participants(): Promise<string[]> {
    const deadline = new Deadline(`the participants of ${this.#base}`, { deadlineMs: 60_000 });
    return this.#contention.contenderTexts(deadline);
  }

  /** Returns undefined if the program has meanwhile released the previous term, which deletes the znode. */
  #beginTerm(place: OwnedZnode): Hold | undefined {
    if (this.#hold?.path === place.path && this.#hold.isReleased) {
      this.#place = undefined;
      return undefined;
    }
    // The program may release the lost term at any time. That must not delete the znode under the new term.
    this.#detach();
    const hold = new Hold(this.#client, place, this.#options);
    this.#hold = hold;
    this.#hasResigned = false;
    hold.onReleased = () => {
      this.#hasResigned = true;
      // All callers of `lead` and all listeners share a latch's hold, so the others must stop when one releases it.
      if (this.#options.kind === "latch") hold.abort("closed");
    };
    hold.watchNow();
    return hold;
  }

  /** Ends the last term's hold, which is not a release by the program. */
  #detach(): void {
    if (this.#hold === undefined) return;
    this.#hold.onReleased = () => {};
    this.#hold.detach();
  }

  async #leave(): Promise<void> {
    const place = this.#place;
    this.#place = undefined;
    this.#detach();
    if (place === undefined) return;
    const reportDenial = (error: unknown): void => {
      if (!isDenied(error)) throw error;
      this.#lifecycle.report(error);
    };
    // Only a leader waits through an outage, because the next leader depends on its deletion.
    if (this.#hold?.path === place.path || this.#client.state === "connected")
      await releaseOwned(this.#client, place).catch(reportDenial);
    else abandonOwned(this.#client, place);
  }

  async #elected(deadline: Deadline): Promise<OwnedZnode> {
    for (;;) {
      await this.#client.when("connected", deadline.options);
      this.#place ??= await this.#contention.join(deadline);
      if (!this.#hasJoined) {
        this.#hasJoined = true;
        if (this.#options.id !== undefined) await this.#reportTwin(deadline);
      }
      if (this.#options.onSuspended === "grace" && this.#hold?.path === this.#place.path)
        await awaitQuorum(this.#client, this.#place.path, deadline);
      try {
        if (await this.#contention.waitTurn(this.#place, deadline)) return this.#place;
        this.#place = undefined;
      } catch (error) {
        // A candidate that is denied its reads cannot notice its turn, and would block those behind it.
        if (isDenied(error)) await this.#leave();
        throw error;
      }
    }
  }

  async #reportTwin(deadline: Deadline): Promise<void> {
    const ids = await this.#contention.contenderTexts(deadline, COMPARED_MAX).catch(ignoreCode("NOAUTH"));
    if ((ids ?? []).filter((id) => id === this.id).length > 1)
      this.#lifecycle.warn(twinError(`the id ${JSON.stringify(this.id)}`, "Only one of them leads"));
  }

  /**
   * A candidate of the other kind from Curator ignores this leader, so only the leader can report
   * that mixture. It lists the candidates whenever they change. Returns a function that ends this.
   */
  #observeCandidates(): () => void {
    const stop = new AbortController();
    const deadline = new Deadline(`observing ${this.#base}`, { signal: stop.signal });
    const list = async (wakeup: Wakeup) => void (await this.#contention.contenders(deadline, wakeup));
    // The hold reports whatever else ends these reads.
    waitFor(this.#client, deadline, list).catch(() => {});
    return () => stop.abort();
  }
}
