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
  /**
   * The vote of each site, by the path of its znode. It is "" if the site has not voted, and undefined if the znode is
   * missing or has not been read. A site is never removed from this map: if the znode of a site that has not agreed
   * were deleted, the remaining votes would look unanimous, and the transaction would commit.
   */
  readonly #votes = new Map<string, string | undefined>();
  /** The version of each site's znode when it was read. The txn that stores a commit checks these versions. */
  readonly versions = new Map<string, number>();
  /**
   * Whether another coordinator may have committed the transaction. This matters when the transaction's znode has
   * disappeared: somebody may have deleted it before a decision, or a coordinator may have committed it and called
   * `forget`. In the second case, storing "abort" would give one transaction two decisions. A commit is ruled out only
   * if a site's znode is known to have been deleted before that site voted.
   */
  mayBeCommitted = true;
  /**
   * The sites that had not voted when they were read, and whose watch has not fired since. If the next event of such a
   * site is `deleted`, it has never voted, because a vote would have fired the watch first. That holds only within one
   * connection: after a reconnect, a vote and a deletion are reported as one `deleted` event. The set is therefore
   * cleared whenever the client's state changes, and those sites are read again.
   */
  readonly #unvoted = new Set<string>();
  #isListed = false;

  constructor(client: Client, path: string) {
    this.#client = client;
    this.#path = path;
  }

  /** Waits until one site has voted to abort, or all have voted to commit. */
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
        // The transaction has been decided, or replaced by a later one with the same path. This "abort" is never
        // stored: the caller then finds and returns the existing decision, or rejects because its transaction is gone.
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
