import { type Client, MisuseError, type WatchEvent } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { retryAcrossSessions } from "../shared/retry.ts";
import { type Wakeup, waitFor } from "../shared/wakeup.ts";
import type { KnownZnode } from "../shared/writes.ts";
import { mapCalls, readIfExists, readStat } from "../shared/znode-calls.ts";
import { textOf } from "../shared/znode-path.ts";
import type { IsSuccessor } from "./transaction-guard.ts";

export const SITE_PREFIX = "s_";

/** Counts the votes of a two-phase commit. It reads a vote again only when its watch fires, so the cost is linear. */
export class VoteCount {
  /** The transaction whose votes were counted last, unless it has been deleted. */
  transaction: KnownZnode | undefined;
  readonly #client: Client;
  readonly #path: string;
  /** The votes by path. A site is never removed, or deleting its znode would make the other votes unanimous. */
  readonly #votes = new Map<string, string | undefined>();
  /** The version of each vote when it was read. */
  readonly versions = new Map<string, number>();
  /**
   * Whether another coordinator may have committed the transaction. Its deletion looks the same as
   * `forget` after a commit, unless a site's watch has shown that the site was deleted before it voted.
   */
  mayBeCommitted = true;
  /** The sites without a vote whose next event can show that. After a reconnect, `deleted` can hide an earlier vote. */
  readonly #unvoted = new Set<string>();
  #isListed = false;

  constructor(client: Client, path: string) {
    this.#client = client;
    this.#path = path;
  }

  result(deadline: Deadline, isSuccessor: IsSuccessor): Promise<"commit" | "abort"> {
    let current: Wakeup | undefined;
    this.#unvoted.clear();
    const stopListening = this.#client.on("state", (state) => {
      this.#unvoted.clear();
      if (state === "connected") current?.notify();
    });
    return waitFor(this.#client, deadline, async (wakeup) => {
      current = wakeup;
      wakeup.onEvent = this.#onEvent;
      if (!this.#isListed || !wakeup.isUnchanged(this.#path)) {
        const children = await this.#list(deadline, wakeup);
        // Storing this result reads the earlier decision instead, or rejects for a later transaction.
        if (children.includes("decision") || (this.transaction && isSuccessor(this.transaction)))
          return "abort";
        if (this.#votes.size === 0) throw new MisuseError(`${this.#path} has no sites: call begin first`);
      }
      const paths = [...this.#votes.keys()];
      const isOutdated = (path: string): boolean => {
        const vote = this.#votes.get(path);
        return vote === undefined || !wakeup.isUnchanged(path) || (vote === "" && !this.#unvoted.has(path));
      };
      await mapCalls(paths.filter(isOutdated), (path) => this.#read(path, deadline, wakeup));
      // The transaction may have been deleted and begun again during these reads. The event has notified `wakeup`.
      if (!this.#isListed || !wakeup.isUnchanged(this.#path)) return undefined;
      const votes = [...this.#votes.values()];
      if (votes.includes("abort")) return "abort";
      return votes.every((vote) => vote === "commit") ? "commit" : undefined;
    }).finally(stopListening);
  }

  readonly #onEvent = ({ type, path }: WatchEvent): void => {
    if (this.#unvoted.delete(path) && type === "deleted") this.mayBeCommitted = false;
  };

  async #list(deadline: Deadline, wakeup: Wakeup): Promise<string[]> {
    const path = this.#path;
    const list = () => this.#client.children(path, { ...deadline.options, watch: wakeup.at(path) });
    this.#isListed = false;
    try {
      const { children, stat } = await retryAcrossSessions(this.#client, list, deadline);
      if (stat.czxid !== this.transaction?.stat.czxid) this.mayBeCommitted = true;
      this.transaction = { path, stat };
      this.#isListed = true;
      for (const name of children)
        if (name.startsWith(SITE_PREFIX)) this.#votes.set(childOf(path, name), undefined);
      return children;
    } catch (error) {
      if (!isCode(error, "NONODE") || this.#votes.size === 0) throw error;
      this.transaction = undefined;
      await this.#watchCreation(path, deadline, wakeup);
      return [];
    }
  }

  async #read(path: string, deadline: Deadline, wakeup: Wakeup): Promise<void> {
    this.#votes.set(path, undefined);
    const found = await readIfExists(this.#client, path, deadline, wakeup);
    if (found === undefined) return this.#watchCreation(path, deadline, wakeup);
    this.versions.set(path, found.stat.version);
    this.#votes.set(path, textOf(found.data));
    if (this.#votes.get(path) === "" && wakeup.isUnchanged(path)) this.#unvoted.add(path);
  }

  async #watchCreation(path: string, deadline: Deadline, wakeup: Wakeup): Promise<void> {
    if ((await readStat(this.#client, path, deadline, wakeup)) !== null) wakeup.notify();
  }
}
