import { listOf, oneOf, type Schema } from "../base/arguments/index.ts";
import { AbortedError, type Client, type Data, DeadlineError, MisuseError, op } from "../client/index.ts";
import { znodeData } from "../protocol/argument-schemas.ts";
import { ignoreCode, isCode } from "../protocol/is-code.ts";
import { childOf } from "../protocol/path.ts";
import { checkClientAndPath, checkNoOptions, znodeName } from "./internal/argument-schemas.ts";
import { Deadline, startDeadline, type WaitOptions } from "./internal/deadline.ts";
import { resumeAfterDenial } from "./internal/denials.ts";
import { isInterrupted, retryAcrossSessions } from "./internal/retry.ts";
import { waitFor } from "./internal/wakeup.ts";
import { mapCalls, readIfExists, readStat, readZnode } from "./internal/znode-calls.ts";
import { textOf } from "./internal/znode-path.ts";

/** A site's vote, or the final decision. */
export type Vote = "commit" | "abort";

const aVote: Schema<Vote> = oneOf("commit", "abort");
const sitesKind: Schema<readonly string[]> = listOf(znodeName, "names");

/**
 * A two-phase commit: either all participants ("sites") commit or none does. The coordinator begins the transaction for
 * a fixed set of sites, and each site votes once. One `abort` vote aborts the transaction, while `commit` must be
 * unanimous. The decision is a znode that can be created only once, so all sites see the same decision.
 *
 * Layout (ZooKeeper's recipe), all persistent:
 *
 * - `<path>` stores the proposal.
 * - `<path>/s_<site>` is empty until the site votes `commit` or `abort`. Only the coordinator watches these.
 * - `<path>/decision` stores `commit` or `abort`. The sites watch it.
 */
export class TwoPhaseCommit {
  /** The transaction's znode. */
  readonly path: string;
  readonly #client: Client;

  constructor(client: Client, path: string, ...none: readonly never[]) {
    checkClientAndPath("TwoPhaseCommit", client, path);
    checkNoOptions("TwoPhaseCommit", none);
    this.#client = client;
    this.path = path;
  }

  /**
   * Begins the transaction by atomically creating its znodes, with `data` as the proposal. The coordinator calls this.
   * @throws KeeperError NODEEXISTS if a transaction already exists at this path
   */
  async begin(sites: readonly string[], data: Data = "", options: WaitOptions = {}): Promise<void> {
    sitesKind.check(sites, "TwoPhaseCommit.begin", "sites");
    if (sites.length === 0)
      throw new MisuseError("TwoPhaseCommit.begin: a transaction needs at least one site");
    znodeData.check(data, "TwoPhaseCommit.begin", "data");
    const deadline = startDeadline(`beginning ${this.path}`, options, "TwoPhaseCommit.begin");
    const parent = this.path.slice(0, this.path.lastIndexOf("/"));
    if (parent !== "")
      await retryAcrossSessions(this.#client, () => this.#client.ensurePath(parent, deadline.options));
    await this.#client.multi(
      [op.create(this.path, { data }), ...sites.map((site) => op.create(this.#siteOf(site)))],
      deadline.options,
    );
  }

  /** Resolves with the proposal that the coordinator passed to {@link begin}. A site calls this before voting. */
  async proposal(options: WaitOptions = {}): Promise<Uint8Array> {
    const deadline = startDeadline(`reading ${this.path}`, options, "TwoPhaseCommit.proposal");
    return (await readZnode(this.#client, this.path, deadline)).data ?? new Uint8Array(0);
  }

  /**
   * Casts a site's vote. Repeating the same vote has no effect.
   * @throws MisuseError if the site has already voted differently
   */
  async vote(site: string, vote: Vote, options: WaitOptions = {}): Promise<void> {
    znodeName.check(site, "TwoPhaseCommit.vote", "site");
    aVote.check(vote, "TwoPhaseCommit.vote", "vote");
    const deadline = startDeadline(`voting in ${this.path}`, options, "TwoPhaseCommit.vote");
    const path = this.#siteOf(site);
    for (;;) {
      try {
        await this.#client.set(path, vote, { version: 0, ...deadline.options });
        return;
      } catch (error) {
        if (isInterrupted(this.#client, error)) continue;
        if (!isCode(error, "BADVERSION")) throw error;
      }
      const found = textOf((await readZnode(this.#client, path, deadline)).data);
      if (found === vote) return;
      throw new MisuseError(`${site} has voted ${found} already`);
    }
  }

  /**
   * Waits for the votes, stores the decision and resolves with it. The coordinator calls this. If the wait times out or
   * its signal is aborted, the decision is `abort`. A vote whose znode was deleted counts as not yet cast.
   */
  async decide(options: WaitOptions = {}): Promise<Vote> {
    const deadline = startDeadline(`the votes of ${this.path}`, options, "TwoPhaseCommit.decide");
    try {
      return await this.#write(
        await resumeAfterDenial(this.#client, deadline, () => this.#count(deadline)),
        deadline,
      );
    } catch (error) {
      if (!(error instanceof DeadlineError || error instanceof AbortedError)) throw error;
      return this.#write("abort", new Deadline(`aborting ${this.path}`, { deadlineMs: ABORT_DEADLINE_MS }));
    }
  }

  /** Waits for the coordinator's decision and resolves with it. A site calls this after voting. */
  async outcome(options: WaitOptions = {}): Promise<Vote> {
    const deadline = startDeadline(`the outcome of ${this.path}`, options, "TwoPhaseCommit.outcome");
    return waitFor(this.#client, deadline, async (wakeup) => {
      const stat = await readStat(this.#client, childOf(this.path, DECISION), deadline, wakeup);
      return stat === null ? undefined : this.#read(deadline).catch(ignoreCode("NONODE"));
    });
  }

  /** Deletes the transaction's znodes. Call it after all sites have acted on the decision. */
  async forget(options: WaitOptions = {}): Promise<void> {
    const deadline = startDeadline(`forgetting ${this.path}`, options, "TwoPhaseCommit.forget");
    const remove = () => this.#client.deleteAll(this.path, deadline.options);
    await retryAcrossSessions(this.#client, remove).catch(ignoreCode("NONODE"));
  }

  #siteOf(site: string): string {
    return childOf(this.path, `s_${site}`);
  }

  async #read(deadline: Deadline): Promise<Vote> {
    const { data } = await readZnode(this.#client, childOf(this.path, DECISION), deadline);
    const text = textOf(data);
    aVote.check(text, this.path, DECISION);
    return text;
  }

  /** Stores the decision and returns it. If a decision already exists, returns that one instead. */
  async #write(vote: Vote, deadline: Deadline): Promise<Vote> {
    try {
      await retryAcrossSessions(this.#client, () =>
        this.#client.createAll(childOf(this.path, DECISION), { data: vote, ...deadline.options }),
      );
      return vote;
    } catch (error) {
      if (!isCode(error, "NODEEXISTS")) throw error;
      return this.#read(deadline);
    }
  }

  async #count(deadline: Deadline): Promise<Vote> {
    const list = async (): Promise<string[]> => {
      const { children } = await retryAcrossSessions(this.#client, () =>
        this.#client.children(this.path, deadline.options),
      );
      return children.filter((name) => name.startsWith("s_")).map((name) => name.slice(2));
    };
    // A site is never removed from this set, or deleting its znode would make the other votes unanimous.
    const sites = new Set(await list());
    return waitFor(this.#client, deadline, async (wakeup) => {
      const read = async (site: string): Promise<string> => {
        const path = this.#siteOf(site);
        const found = await readIfExists(this.#client, path, deadline, wakeup);
        if (found !== undefined) return textOf(found.data);
        if ((await readStat(this.#client, path, deadline, wakeup)) !== null) wakeup.notify();
        return "";
      };
      const votes = await mapCalls([...sites], read);
      // The transaction may have been deleted and begun again with more sites.
      for (const site of (await list().catch(ignoreCode("NONODE"))) ?? []) sites.add(site);
      if (sites.size > votes.length) {
        wakeup.notify();
        return undefined;
      }
      if (votes.includes("abort")) return "abort";
      return votes.every((vote) => vote === "commit") ? "commit" : undefined;
    });
  }
}

const DECISION = "decision";
/** The time allowed for storing `abort` after the coordinator's own deadline has passed or its signal has fired. */
const ABORT_DEADLINE_MS = 60_000;
