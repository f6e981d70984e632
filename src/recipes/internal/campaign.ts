import type { Client, KeeperError } from "../../client/index.ts";
import { Hold, type HoldOptions } from "../hold.ts";
import { Contention, type ContentionRules, PositionLostError } from "./contention.ts";
import { Deadline } from "./deadline.ts";
import { Denials, isDenied } from "./denials.ts";
import type { OwnedZnode } from "./owned-znode.ts";
import type { ErrorOptions } from "./report.ts";
import { BUSY_PAUSE_MS, isSession, isSessionExpired, isTransient, retry } from "./retry.ts";

export interface CampaignOptions extends HoldOptions, ErrorOptions {
  /** Whether a call is waiting for leadership. It gets the error if an ACL denies a request, or the first join is denied. */
  readonly isAwaited: () => boolean;
  readonly id: string;
  readonly rules: ContentionRules;
}

/**
 * The election loop that `LeaderLatch` and `LeaderSelector` share. It competes for leadership until it is stopped. Each
 * term as leader is one {@link Hold}. After losing a term it competes again, with the same znode if that still exists.
 */
export class Campaign {
  readonly #client: Client;
  readonly #base: string;
  readonly #options: CampaignOptions;
  readonly #contention: Contention;
  readonly #stop = new AbortController();

  constructor(client: Client, base: string, options: CampaignOptions) {
    this.#client = client;
    this.#base = base;
    this.#options = options;
    this.#contention = new Contention(client, base, options.rules, options.id);
  }

  get isStopped(): boolean {
    return this.#stop.signal.aborted;
  }

  stop(): void {
    this.#stop.abort();
  }

  /**
   * Calls `serve` for each term as leader. Its result decides what happens next:
   *
   * - "again": leadership was lost, so compete again, keeping the place in the queue if possible.
   * - "resign": release leadership and rejoin at the end of the queue.
   * - "end": release leadership and stop.
   */
  async run(serve: (hold: Hold) => Promise<"again" | "resign" | "end">): Promise<void> {
    const deadline = new Deadline(`the election ${this.#base}`, { signal: this.#stop.signal });
    let place: OwnedZnode | undefined;
    try {
      while (!this.isStopped) {
        place = await this.#elected(place, deadline);
        const hold = new Hold(this.#client, place, this.#options);
        hold.watchNow();
        const verdict = await serve(hold);
        if (verdict !== "again" || hold.signal.reason?.reason === "expired") {
          await hold.release();
          place = undefined;
        }
        if (verdict === "end") return;
      }
    } catch (error) {
      if (!this.isStopped) throw error;
    } finally {
      if (place !== undefined) await this.#contention.leave(place);
    }
  }

  /** Waits until this process is elected. Reuses the previous term's znode if it is still in the queue. */
  async #elected(before: OwnedZnode | undefined, deadline: Deadline): Promise<OwnedZnode> {
    const denials = new Denials(`the election ${this.#base}`, this.#options);
    const isFinal = (error: KeeperError) =>
      this.#options.isAwaited() &&
      (!this.#contention.hasJoined || denials.isFromAcl(this.#client, error, deadline));
    for (;;) {
      try {
        await deadline.until(connectedAgain(this.#client));
        if (before !== undefined && (await this.#isStillOurs(before, deadline)))
          return await this.#contention.waitTurn(before, deadline);
        return await this.#contention.acquire(deadline);
      } catch (error) {
        if (error instanceof CampaignEndedError) throw error.cause;
        if (this.isStopped) throw error;
        if (isDenied(error) && !(await isFinal(error as KeeperError))) await denials.pause(error, deadline);
        else if (isTransient(error)) await deadline.pause(BUSY_PAUSE_MS);
        else if (isSessionExpired(error) || error instanceof PositionLostError) before = undefined;
        else throw error;
      }
    }
  }

  async #isStillOurs(place: OwnedZnode, deadline: Deadline): Promise<boolean> {
    const stat = await retry(() => this.#client.exists(place.path, deadline.options));
    return stat?.czxid === place.stat.czxid && isSession(this.#client, stat.ephemeralOwner);
  }

  /** Resolves with the ids of all candidates, the leader first. */
  async participants(): Promise<string[]> {
    const deadline = new Deadline(`the participants of ${this.#base}`, { deadlineMs: 60_000 });
    return this.#contention.contenderTexts(deadline);
  }
}

/**
 * Wraps the error that ended the client. This distinguishes a final session expiry (`afterExpiry: "end"`) from one that
 * is followed by a new session.
 */
class CampaignEndedError extends Error {}

async function connectedAgain(client: Client): Promise<void> {
  try {
    await client.when("connected");
  } catch (cause) {
    throw new CampaignEndedError("the client has ended", { cause });
  }
}
