import { setMaxListeners } from "node:events";
import { op } from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { Contention } from "../holds/contention.ts";
import { electionRules } from "../holds/election-rules.ts";
import { Deadline } from "../shared/deadline.ts";
import type { OwnedZnode } from "../shared/deletion.ts";
import { isInterrupted, retry } from "../shared/retry.ts";
import { Wakeup, waitUntil } from "../shared/wakeup.ts";
import { readIfExists } from "../shared/znode-calls.ts";
import { ANSWER_TIMEOUT_MS, PLAN_WAIT_MS, type WorkerContext } from "./layout.ts";
import { PartitionError } from "./partition-error.ts";

/**
 * The election of the planner. A killed planner would hold up every move until its session expires, so a worker that
 * needs a plan probes it: the worker empties the planner's znode, and deletes it unless the planner fills it again. A
 * mistake is harmless, because the locks decide who owns a partition.
 */
export class PlannerElection {
  readonly #context: WorkerContext;
  readonly #identifier: string;
  readonly #queue: Contention;
  readonly #wakeup = new Wakeup();
  #isEligible = false;

  constructor(context: WorkerContext, identifier: string) {
    const rules = electionRules("latch", (error) => context.lifecycle.report(error));
    this.#context = context;
    this.#identifier = identifier;
    this.#queue = new Contention(context.client, context.paths.planner, rules, identifier);
  }

  /** Called once the worker is admitted and not on probation. */
  makeEligible(): void {
    this.#isEligible = true;
    this.#wakeup.notify();
  }

  /** Stands once the worker is eligible or nobody else stands, or a crash loop would fill the queue with dead sessions. */
  async win(deadline: Deadline): Promise<OwnedZnode> {
    const { client, paths } = this.#context;
    const wakeup = this.#wakeup;
    const stopWatching = wakeup.notifyOnEnd(client);
    let hasProbed = false;
    try {
      while (!this.#isEligible) {
        const last = (await this.#queue.contenders(deadline)).at(-1);
        if (last === undefined) break;
        if (!(await readIfExists(client, childOf(paths.planner, last), deadline, wakeup))) continue;
        if (hasProbed) await wakeup.wait(deadline);
        else if (!(await wakeup.waitAtMost(PLAN_WAIT_MS, deadline)))
          hasProbed = await this.replaceSilentPlanners(deadline.options.signal);
      }
    } finally {
      stopWatching();
    }
    return this.#queue.acquire(deadline);
  }

  /** Runs `plan` and answers probes meanwhile, until either it ends or the planner's znode is deleted. */
  async serve(
    { path }: OwnedZnode,
    plan: (term: Deadline) => Promise<void>,
    deadline: Deadline,
  ): Promise<void> {
    const { client } = this.#context;
    const { signal } = deadline.options;
    const end = new AbortController();
    const abort = (): void => end.abort();
    const term = new Deadline(deadline.what, { signal: end.signal });
    // Each request of the term listens to this signal.
    setMaxListeners(0, end.signal);
    signal?.addEventListener("abort", abort);
    const answering = waitUntil(client, term, async (wakeup) => {
      const own = await readIfExists(client, path, term, wakeup);
      if (own !== undefined && !own.data?.length)
        await retry(() => client.set(path, this.#identifier, term.options), term).catch(ignoreCode("NONODE"));
      return own === undefined;
    });
    const tasks = [answering, plan(term)];
    try {
      await Promise.race(tasks);
    } finally {
      signal?.removeEventListener("abort", abort);
      abort();
      await Promise.allSettled(tasks);
    }
  }

  /**
   * Resolves with true once a planner has answered or been replaced. Without a connection it resolves with
   * false, because silence then says nothing about the planner.
   */
  async replaceSilentPlanners(signal?: AbortSignal): Promise<boolean> {
    const { client, paths } = this.#context;
    if (client.state !== "connected") return false;
    const end = new AbortController();
    const abort = (): void => end.abort();
    const deadline = new Deadline(`probing ${paths.planner}`, { signal: end.signal });
    const stopListening = client.on("state", abort);
    signal?.addEventListener("abort", abort);
    try {
      let candidates = await this.#queue.contenders(deadline);
      // Whoever stands later is alive. Probing those too would keep a slow group from ever finishing a plan.
      const suspects = new Set(candidates);
      while (candidates[0] !== undefined && suspects.has(candidates[0])) {
        if (await this.#probe(childOf(paths.planner, candidates[0]), deadline)) break;
        candidates = await this.#queue.contenders(deadline);
      }
      return true;
    } catch (error) {
      if (end.signal.aborted || isInterrupted(client, error)) return false;
      throw error;
    } finally {
      stopListening();
      signal?.removeEventListener("abort", abort);
    }
  }

  /** Resolves with whether the planner has answered. Workers that probe at the same time share one write. */
  async #probe(path: string, deadline: Deadline): Promise<boolean> {
    const { client, paths, lifecycle } = this.#context;
    const wakeup = new Wakeup();
    const stopWatching = wakeup.notifyOnEnd(client);
    try {
      const { data, stat } = await client.get(path, deadline.options);
      let { version } = stat;
      if (data?.length)
        await client
          .set(path, "", { ...deadline.options, version: version++ })
          .catch(ignoreCode("BADVERSION"));
      do {
        const current = await client.get(path, { ...deadline.options, watch: wakeup.at(path) });
        if (current.stat.version > version) return true;
      } while (await wakeup.waitAtMost(ANSWER_TIMEOUT_MS, deadline));
      // The next candidates may be dead too, so all are removed. Those that are alive stand again.
      const others = (await this.#queue.contenders(deadline))
        .map((name) => childOf(paths.planner, name))
        .filter((other) => other !== path);
      await client.multi(
        [op.delete(path, { version }), ...others.map((other) => op.delete(other))],
        deadline.options,
      );
      const message =
        "the worker that assigns the partitions does not respond, so another takes over that task";
      lifecycle.report(new PartitionError("unresponsive", message));
      return false;
    } catch (error) {
      if (!isCode(error, "NONODE", "BADVERSION")) throw error;
      return isCode(error, "BADVERSION");
    } finally {
      stopWatching();
    }
  }
}
