import { Buffer } from "node:buffer";
import { hostname } from "node:os";
import {
  callable,
  checkNoSurplus,
  duration,
  listOf,
  nonEmptyString,
  type OptionsOf,
  options,
} from "../../base/arguments/index.ts";
import { type Client, MisuseError } from "../../client/index.ts";
import { HOLD } from "../holds/hold.ts";
import { checkClientAndPath, znodeName } from "../shared/argument-schemas.ts";
import { Deadline, startDeadline, type WaitOptions } from "../shared/deadline.ts";
import { deleteOwned } from "../shared/deletion.ts";
import { Lifecycle } from "../shared/lifecycle.ts";
import { processName } from "../shared/process-name.ts";
import { REPORTS } from "../shared/report.ts";
import { awaitCleanup } from "../shared/shutdown.ts";
import { HandlerHealth } from "./handler-health.ts";
import {
  type Assignment,
  type HandlerNotice,
  type Notice,
  newNotices,
  PLAN_WAIT_MS,
  partitionPaths,
  type WorkerContext,
} from "./layout.ts";
import { Membership, type MembershipHost } from "./membership.ts";
import { PartitionError } from "./partition-error.ts";
import { type PartitionHandler, PartitionRunner, type RunnerOptions } from "./partition-runner.ts";
import { Planner } from "./planner.ts";
import { PlannerElection } from "./planner-election.ts";

/** The list is one znode, and must fit into a request together with the worker's own znodes. */
const LIST_BYTES_MAX = 900_000;
/** How many problems of its handlers a worker stores for the dashboard. */
const NOTICES_MAX = 3;
/** The key of the notice about the whole worker. No partition can have this name. */
const QUARANTINE = "/quarantine";
/** Enough to replace a dead planner and to find all dead workers, which takes three unanswered probes. */
const HANDOVER_MS_MAX = 8000;

export const PARTITION_WORKER = options({
  /** The partitions that the group divides, as names without "/". */
  partitions: listOf(znodeName, "names").required(),
  /** Called with each partition that this worker gets and its `Hold`. It must return when the hold's signal aborts. */
  handler: callable<PartitionHandler>().required(),
  /**
   * This worker's name in reports, ideally the same after a restart. Default: the client's name, host name and process
   * id.
   */
  identifier: nonEmptyString.defaultText("the client's name, host name and process id"),
  /** How long a handler may take to return before it is reported, and before `close` stops waiting. Default: 10000. */
  stopTimeoutMs: duration.default(10_000),
  ...HOLD.fields,
  ...REPORTS.fields,
});
/** Options for {@link PartitionWorker}. */
export interface PartitionWorkerOptions extends OptionsOf<typeof PARTITION_WORKER> {}

/**
 * Runs a handler for this process's share of a list of partitions. When a worker joins or leaves, only the partitions
 * that change their owner are interrupted.
 * @example
 * ```ts
 * await using worker = await new PartitionWorker(zk, "/shards", {
 *   partitions: ["a", "b", "c"],
 *   handler: (_partition, hold) => work({ signal: hold.signal, token: hold.fencingToken }),
 * }).start();
 * ```
 */
export class PartitionWorker implements AsyncDisposable {
  /** The base path of the group's znodes. */
  readonly path: string;
  /** This worker's name. */
  readonly identifier: string;
  readonly #context: WorkerContext;
  readonly #election: PlannerElection;
  readonly #host: MembershipHost;
  readonly #accepted: ReadonlySet<string>;
  readonly #runnerOptions: RunnerOptions;
  /** The latest runner of each partition, until it has ended. */
  readonly #runners = new Map<string, PartitionRunner>();
  readonly #notices = new Map<string, HandlerNotice>();
  readonly #health = new HandlerHealth(() => this.#membership?.statusChanged());
  readonly #cleanups = new Set<Promise<unknown>>();
  #membership: Membership | undefined;
  /** Set once the worker is leaving, and aborted when it stops waiting for successors. */
  #handover: AbortController | undefined;
  #closed: Promise<void> | undefined;

  /** @throws MisuseError if the partitions take more than 900,000 bytes as JSON */
  constructor(client: Client, path: string, options: PartitionWorkerOptions) {
    checkNoSurplus("PartitionWorker", arguments, 3);
    checkClientAndPath("PartitionWorker", client, path);
    const settings = PARTITION_WORKER.read(options, "PartitionWorker");
    const host = hostname();
    const { identifier = processName(client) } = settings;
    this.path = path;
    this.identifier = identifier;
    this.#accepted = new Set(settings.partitions);
    const list = JSON.stringify([...this.#accepted].sort());
    if (Buffer.byteLength(list) > LIST_BYTES_MAX)
      throw new MisuseError(
        `PartitionWorker: partitions must take at most ${LIST_BYTES_MAX} bytes as JSON, not ${Buffer.byteLength(list)}`,
      );
    const lifecycle = new Lifecycle(client, `the partition worker of ${path}`, settings);
    this.#context = { client, paths: partitionPaths(path), lifecycle };
    this.#election = new PlannerElection(this.#context, identifier);
    const isNamed = settings.identifier !== undefined;
    this.#host = {
      list,
      status: () => ({
        identifier,
        isNamed,
        host,
        isLeaving: this.#handover !== undefined,
        failedRounds: this.#health.failedRounds || undefined,
        notices: this.#firstNotices(),
      }),
      onAssignment: (after, before) => this.#assign(after, before),
    };
    this.#runnerOptions = {
      ...settings,
      identifier,
      health: this.#health,
      running: new Set(),
      isClosing: () => this.#closed !== undefined,
      onNotice: (partition, notice) => this.#setNotice(partition, notice),
    };
  }

  /**
   * Joins the group, and resolves once this worker is a member. Its handlers start as the partitions arrive.
   * @throws MisuseError if this worker was already started
   */
  async start(options: WaitOptions = {}): Promise<this> {
    checkNoSurplus("PartitionWorker.start", arguments, 1);
    const deadline = startDeadline(`joining ${this.path}`, options, "PartitionWorker.start");
    const { lifecycle } = this.#context;
    let candidacy: Promise<void> | undefined;
    const work = async (limit: Deadline): Promise<void> => {
      const { signal } = limit.options;
      const fail = (error: unknown): void => void (signal!.aborted || lifecycle.fail(error));
      const onJoined = (): void => {
        candidacy ??= this.#planWhenElected(limit).catch(fail);
        lifecycle.notify();
      };
      await this.#stayMember(limit, onJoined).catch(fail);
      await candidacy;
    };
    await lifecycle.open(work, () => candidacy !== undefined, deadline);
    return this;
  }

  /** The partitions that this worker holds now, sorted. */
  get owned(): string[] {
    return [...this.#runners].flatMap(([partition, { isOwner }]) => (isOwner ? partition : [])).sort();
  }

  /**
   * Hands the partitions over, leaves the group, and resolves when the handlers have returned. A handler that takes
   * longer than `stopTimeoutMs` is not awaited, and keeps its partition until it returns or the session ends.
   */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #hasPartitions(): boolean {
    return [...this.#runners.values()].some(({ isStopped }) => !isStopped);
  }

  async #close(): Promise<void> {
    const { client, lifecycle } = this.#context;
    const needsPlan = !lifecycle.hasEnded && this.#hasPartitions;
    if (needsPlan && client.state === "connected") await this.#handOver();
    await lifecycle.close();
    // This follows our own resignation, because the next candidate may be dead too.
    if (needsPlan)
      this.#cleanUp(Promise.all(this.#cleanups).then(() => this.#election.replaceSilentPlanners()));
    const runners = [...this.#runners.values()];
    const haveReturned = await Promise.all(runners.map((runner) => runner.stop()));
    const releases = runners.filter((_, at) => haveReturned[at]).map(({ ended }) => ended);
    await awaitCleanup(client, Promise.all([...releases, ...this.#cleanups]));
  }

  /** Keeps the handlers running until their successors are ready, so that the search for those pauses no partition. */
  async #handOver(): Promise<void> {
    const { client, lifecycle } = this.#context;
    const handover = new AbortController();
    const { signal } = handover;
    const deadline = new Deadline(`leaving ${this.path}`, { signal });
    const timer = setTimeout(() => handover.abort(), HANDOVER_MS_MAX);
    const stopListening = client.on("state", () => handover.abort());
    this.#handover = handover;
    this.#membership?.statusChanged();
    try {
      for (;;) {
        await deadline.pause(PLAN_WAIT_MS);
        await this.#election.replaceSilentPlanners(signal);
      }
    } catch (error) {
      if (!signal.aborted) lifecycle.report(error);
    } finally {
      clearTimeout(timer);
      stopListening();
    }
  }

  async #stayMember(deadline: Deadline, onJoined: () => void): Promise<never> {
    const { lifecycle } = this.#context;
    for (;;) {
      const membership = new Membership(this.#context, this.#host);
      this.#membership = membership;
      try {
        await lifecycle.retry(
          () => membership.join(deadline),
          deadline,
          () => lifecycle.isAwaited,
        );
        onJoined();
        await membership.follow(deadline);
      } finally {
        this.#cleanUp(membership.leave());
      }
    }
  }

  async #planWhenElected(deadline: Deadline): Promise<never> {
    const { client, lifecycle } = this.#context;
    // A worker that keeps crashing may never get to report its own problem.
    const onNotice = (id: string, notice: Notice): void =>
      void (id === this.#membership?.id || this.#report(notice));
    const term = async (): Promise<void> => {
      const place = await this.#election.win(deadline);
      try {
        const plan = (limit: Deadline) => new Planner(this.#context, place, onNotice).run(limit);
        await this.#election.serve(place, plan, deadline);
      } finally {
        // A planner that the servers deny resigns too, so that it does not hold up the group.
        this.#cleanUp(lifecycle.retry(() => deleteOwned(client, place), new Deadline(deadline.what)));
      }
    };
    for (;;) await lifecycle.retry(term, deadline);
  }

  #assign(assignment: Assignment, before: Assignment): void {
    for (const notice of newNotices(before, assignment)) this.#report(notice);
    if (assignment.quarantineMs === undefined) this.#setNotice(QUARANTINE, undefined);
    else if (before.quarantineMs === undefined) this.#reportQuarantine();
    if (assignment.probe > 0 && assignment.probationMs === undefined) this.#election.makeEligible();
    const assigned = new Set(assignment.partitions);
    for (const [partition, runner] of this.#runners) if (!assigned.has(partition)) void runner.stop();
    // A leaver runs its gains too: their last owner may have let go because of an answer that this worker sent earlier.
    for (const partition of assigned) {
      const previous = this.#runners.get(partition);
      if (previous?.isStopped === false || !this.#accepted.has(partition)) continue;
      const runner = new PartitionRunner(this.#context, partition, this.#runnerOptions, previous);
      this.#runners.set(partition, runner);
      void runner.ended.then(
        () => this.#runners.get(partition) === runner && this.#runners.delete(partition),
      );
    }
    if (this.#handover !== undefined && !this.#hasPartitions) this.#handover.abort();
  }

  #firstNotices(): HandlerNotice[] {
    // Handlers that have finished their work must not hide one that fails.
    const failures: HandlerNotice[] = [];
    const returns: HandlerNotice[] = [];
    for (const notice of this.#notices.values()) {
      if (notice.problem === "handler-returned") returns.push(notice);
      else if (failures.push(notice) === NOTICES_MAX) break;
    }
    return failures.concat(returns).slice(0, NOTICES_MAX);
  }

  #setNotice(partition: string, notice: HandlerNotice | undefined): void {
    if (notice === this.#notices.get(partition)) return;
    if (notice !== undefined) this.#notices.set(partition, notice);
    else this.#notices.delete(partition);
    this.#membership?.statusChanged();
  }

  #reportQuarantine(): void {
    const message = `all handlers of worker ${this.identifier} keep failing, so other workers take its partitions`;
    this.#setNotice(QUARANTINE, { problem: "handler-failed", message });
    this.#context.lifecycle.warn(new PartitionError("handler-failed", message));
  }

  #report({ problem, message }: Notice): void {
    this.#context.lifecycle.report(new PartitionError(problem, message));
  }

  #cleanUp(work: Promise<unknown>): void {
    const cleanup: Promise<unknown> = work
      .catch((error) => this.#context.lifecycle.report(error))
      .then(() => this.#cleanups.delete(cleanup));
    this.#cleanups.add(cleanup);
  }
}
