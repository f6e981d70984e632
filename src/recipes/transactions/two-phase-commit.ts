import { checkNoSurplus, listOf, oneOf, type Schema } from "../../base/arguments/index.ts";
import {
  AbortedError,
  type CallOptions,
  type Client,
  type Data,
  DeadlineError,
  ErrorCode,
  KeeperError,
  MisuseError,
  type Outcome,
  op,
  type ZooKeeperError,
} from "../../client/index.ts";
import { znodeData } from "../../protocol/argument-schemas.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { checkClientAndPath, znodeName } from "../shared/argument-schemas.ts";
import { Deadline, startDeadline, type WaitOptions, withRollback } from "../shared/deadline.ts";
import { deleteSubtree } from "../shared/deletion.ts";
import { resumeAfterDenial } from "../shared/denials.ts";
import { type ErrorSink, REPORTS, type ReportOptions, report } from "../shared/report.ts";
import { outcomeOf } from "../shared/retry.ts";
import { waitFor } from "../shared/wakeup.ts";
import {
  identify,
  type KnownZnode,
  keepOutcomeOf,
  REPLY_GRACE_MS,
  sendWrite,
  waitWhileConnected,
  writeTo,
} from "../shared/writes.ts";
import { ensurePersistent, readStat, readZnode } from "../shared/znode-calls.ts";
import { textOf } from "../shared/znode-path.ts";
import { type IsSuccessor, TransactionGuard } from "./transaction-guard.ts";
import { SITE_PREFIX, VoteCount } from "./vote-count.ts";

/** A site's vote, or the final decision. */
export type Vote = "commit" | "abort";

/** What keeps a decision from reaching the wrong transaction. */
interface StoreGuard {
  readonly isSuccessor: IsSuccessor;
  readonly hasRejected: () => boolean;
  /** False after a denial, since the transaction may have been replaced during the pause. */
  readonly isCurrent: boolean;
}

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
  readonly #guard: TransactionGuard;
  readonly #errors: ErrorSink;

  constructor(client: Client, path: string, options: ReportOptions = {}) {
    checkNoSurplus("TwoPhaseCommit", arguments, 3);
    checkClientAndPath("TwoPhaseCommit", client, path);
    this.#errors = { client, ...REPORTS.read(options, "TwoPhaseCommit") };
    this.#client = client;
    this.#guard = new TransactionGuard(client);
    this.path = path;
  }

  /**
   * Begins the transaction by atomically creating its znodes, with `data` as the proposal. The coordinator calls this.
   * @throws KeeperError NODEEXISTS if a transaction already exists at this path
   */
  async begin(sites: readonly string[], data: Data = "", options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("TwoPhaseCommit.begin", arguments, 3);
    sitesKind.check(sites, "TwoPhaseCommit.begin", "sites");
    if (sites.length === 0)
      throw new MisuseError("TwoPhaseCommit.begin: a transaction needs at least one site");
    znodeData.check(data, "TwoPhaseCommit.begin", "data");
    const deadline = startDeadline(`beginning ${this.path}`, options, "TwoPhaseCommit.begin");
    const parent = this.path.slice(0, this.path.lastIndexOf("/"));
    if (parent !== "") await ensurePersistent(this.#client, parent, deadline);
    const creates = [op.create(this.path, { data }), ...sites.map((site) => op.create(this.#siteOf(site)))];
    await sendWrite(this.#client, deadline, (call) => this.#client.multi(creates, call)).catch((error) => {
      // The next transaction may now be our own, which the program must be able to remove.
      if (outcomeOf(error) === "unknown") this.#guard.unbind("forget");
      throw error;
    });
    this.#guard.bind();
  }

  /** Resolves with the proposal that the coordinator passed to {@link begin}. A site calls this before voting. */
  async proposal(options: WaitOptions = {}): Promise<Uint8Array> {
    checkNoSurplus("TwoPhaseCommit.proposal", arguments, 1);
    const deadline = startDeadline(`reading ${this.path}`, options, "TwoPhaseCommit.proposal");
    const { data } = await readZnode(this.#client, this.path, deadline);
    this.#guard.bind();
    return data ?? new Uint8Array(0);
  }

  /**
   * Casts a site's vote. Repeating the same vote has no effect.
   * @throws MisuseError if the site has already voted differently
   */
  async vote(site: string, vote: Vote, options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("TwoPhaseCommit.vote", arguments, 3);
    znodeName.check(site, "TwoPhaseCommit.vote", "site");
    aVote.check(vote, "TwoPhaseCommit.vote", "vote");
    const deadline = startDeadline(`voting in ${this.path}`, options, "TwoPhaseCommit.vote");
    const path = this.#siteOf(site);
    const ballot = await this.#identify("vote", path, deadline);
    try {
      await this.#writeTo(ballot, path, deadline, (call) =>
        this.#client.set(path, vote, { version: 0, ...call }),
      );
    } catch (error) {
      if (!isCode(error, "BADVERSION")) throw error;
      const found = textOf((await readZnode(this.#client, path, deadline).catch(keepOutcomeOf(error))).data);
      if (found !== vote) throw new MisuseError(`${site} has voted ${found} already`);
    }
    this.#guard.unbind("vote");
  }

  /**
   * Waits for the votes, stores the decision and resolves with it. The coordinator calls this. If the wait times out or
   * its signal is aborted, the decision is `abort`. A vote whose znode was deleted counts as not yet cast.
   * @throws DeadlineError or AbortedError with `outcome: "unknown"` if an outage prevents storing `abort` in time. It is
   *   then stored in the background, and {@link outcome} has the result.
   * @throws KeeperError NONODE if the transaction is gone and another coordinator may have committed it
   * @throws MisuseError if the path has no sites
   */
  async decide(options: WaitOptions = {}): Promise<Vote> {
    checkNoSurplus("TwoPhaseCommit.decide", arguments, 1);
    const deadline = startDeadline(`the votes of ${this.path}`, options, "TwoPhaseCommit.decide");
    const client = this.#client;
    const count = new VoteCount(client, this.path);
    let hasRejected = false;
    const decided = this.#guard.run("decide", async (isSuccessor) => {
      const vote = await resumeAfterDenial(client, deadline, () => count.result(deadline, isSuccessor)).catch(
        (error): Vote => {
          if (error instanceof DeadlineError || error instanceof AbortedError) return "abort";
          throw error;
        },
      );
      // The sites wait for the decision, so storing it has no deadline.
      const storing = new Deadline(`deciding ${this.path}`);
      storing.hasWaited = deadline.hasWaited;
      let attempts = 0;
      const decision = await resumeAfterDenial(client, storing, () =>
        this.#store(vote, count, storing, {
          isSuccessor,
          hasRejected: () => hasRejected,
          isCurrent: attempts++ === 0,
        }),
      );
      this.#guard.unbind("vote", "decide");
      return decision;
    });
    try {
      await deadline.until(Promise.allSettled([decided]));
    } catch (limit) {
      if (!(await waitWhileConnected(client, decided, 2 * REPLY_GRACE_MS))) {
        hasRejected = true;
        decided.catch((error) => report(`the decision of ${this.path} was not stored`, error, this.#errors));
        throw withRollback(client, limit as ZooKeeperError).withOutcome("unknown");
      }
    }
    return decided;
  }

  /** Waits for the coordinator's decision and resolves with it. A site calls this after voting. */
  async outcome(options: WaitOptions = {}): Promise<Vote> {
    checkNoSurplus("TwoPhaseCommit.outcome", arguments, 1);
    const deadline = startDeadline(`the outcome of ${this.path}`, options, "TwoPhaseCommit.outcome");
    const decision = await waitFor(this.#client, deadline, async (wakeup) => {
      const stat = await readStat(this.#client, childOf(this.path, DECISION), deadline, wakeup);
      return stat === null ? undefined : this.#read(deadline).catch(ignoreCode("NONODE"));
    });
    this.#guard.unbind("vote", "decide");
    return decision;
  }

  /** Deletes the transaction's znodes. Call it after all sites have acted on the decision. */
  async forget(options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("TwoPhaseCommit.forget", arguments, 1);
    const deadline = startDeadline(`forgetting ${this.path}`, options, "TwoPhaseCommit.forget");
    const transaction = await this.#identify("forget", this.path, deadline);
    if (transaction !== undefined) await deleteSubtree(this.#client, transaction, deadline);
    this.#guard.unbind("vote", "decide", "forget");
  }

  #identify(call: "vote" | "forget", path: string, deadline: Deadline): Promise<KnownZnode | undefined> {
    return this.#guard.run(call, async (isSuccessor) => {
      const found = await identify(this.#client, path, deadline);
      return found === undefined || isSuccessor(found) ? undefined : found;
    });
  }

  #siteOf(site: string): string {
    return childOf(this.path, SITE_PREFIX + site);
  }

  async #read(deadline: Deadline): Promise<Vote> {
    const { data } = await readZnode(this.#client, childOf(this.path, DECISION), deadline);
    const text = textOf(data);
    aVote.check(text, this.path, DECISION);
    return text;
  }

  /** Stores the decision and returns it. If a decision already exists, returns that one instead. */
  async #store(
    vote: Vote,
    { transaction, versions, mayBeCommitted }: VoteCount,
    deadline: Deadline,
    { isSuccessor, hasRejected, isCurrent }: StoreGuard,
  ): Promise<Vote> {
    const path = childOf(this.path, DECISION);
    // The sites of a deleted transaction are still waiting, so `abort` creates its znode again.
    while (transaction === undefined) {
      transaction = await identify(this.#client, this.path, deadline);
      // After an outage, another coordinator may have decided and forgotten the transaction.
      if (transaction === undefined && hasRejected()) return vote;
      if (transaction === undefined && mayBeCommitted) throw this.#goneError(this.path, "not-applied");
      if (transaction === undefined) await ensurePersistent(this.#client, this.path, deadline);
    }
    // A znode without sites is the one that this call has just created.
    const isReplaced = isSuccessor(transaction) && transaction.stat.numChildren !== 0;
    // A request that the network delays must not commit a transaction that was begun again meanwhile.
    const checks =
      vote === "commit" ? [...versions].map(([site, version]) => op.check(site, { version })) : [];
    try {
      await this.#writeTo(
        isReplaced ? undefined : transaction,
        this.path,
        deadline,
        (call) => this.#client.multi([op.create(path, { data: vote }), ...checks], call),
        isCurrent,
      );
      return vote;
    } catch (error) {
      if (!isCode(error, "NODEEXISTS")) throw error;
      return this.#read(deadline).catch(keepOutcomeOf(error));
    }
  }

  /** A vote or a decision must not reach a later transaction with the same path, so it fails if its own is gone. */
  async #writeTo(
    znode: KnownZnode | undefined,
    path: string,
    deadline: Deadline,
    send: (options: CallOptions) => Promise<unknown>,
    isCurrent = true,
  ): Promise<void> {
    const result = znode && (await writeTo(this.#client, znode, { isCurrent }, deadline, send));
    if (result === "written") return;
    throw this.#goneError(path, result === "uncertain" ? "unknown" : "not-applied");
  }

  #goneError(path: string, outcome: Outcome): KeeperError {
    return new KeeperError({
      code: "NONODE",
      codeNumber: ErrorCode.NONODE,
      path,
      op: "exists",
      zxid: this.#client.lastZxid,
      hint: "the transaction or the site does not exist, or was deleted meanwhile",
      outcome,
    });
  }
}

const DECISION = "decision";
