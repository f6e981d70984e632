import { type KeeperError, op } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf, nameOf, parentOf } from "../../protocol/path.ts";
import type { CachedNode } from "../caches/cached-node.ts";
import { SKIP_UNREADABLE, TreeCache } from "../caches/tree-cache.ts";
import { Hold } from "../holds/hold.ts";
import type { Deadline } from "../shared/deadline.ts";
import type { OwnedZnode } from "../shared/deletion.ts";
import { retry } from "../shared/retry.ts";
import { parseStored } from "../shared/stored-json.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { mapCalls, readIfExists } from "../shared/znode-calls.ts";
import {
  ANSWER_TIMEOUT_MS,
  ASSIGNMENT,
  type Assignment,
  type Notice,
  newNotices,
  PARTITION_LIST,
  WORKER_STATUS,
  type WorkerContext,
  type WorkerStatus,
} from "./layout.ts";
import { type Member, Plan } from "./plan.ts";

const withoutNotices = (status: WorkerStatus | undefined): string =>
  JSON.stringify({ ...status, notices: [] });

/**
 * One term of the elected worker that writes the assignments. Only it watches the whole group, and each other worker
 * watches its own znodes, so a join wakes no more than the workers that it concerns.
 */
export class Planner {
  readonly #context: WorkerContext;
  readonly #hold: Hold;
  readonly #onNotice: (workerId: string, notice: Notice) => void;
  readonly #plan = new Plan();
  readonly #wakeup = new Wakeup();
  /** By path. */
  readonly #lists = new Map<string, ReadonlySet<string>>();
  /** By the worker's id. */
  readonly #workers = new Map<string, { readonly node: CachedNode; readonly status: WorkerStatus }>();
  /** Nobody else writes them during the term, so each is read only once. */
  #assignments = new Map<string, Assignment>();

  constructor(
    context: WorkerContext,
    place: OwnedZnode,
    onNotice: (workerId: string, notice: Notice) => void,
  ) {
    this.#context = context;
    // Each write checks the znode, so a planner that has been replaced without noticing can do no harm.
    this.#hold = new Hold(context.client, place, { onSuspended: "keep" });
    this.#onNotice = onNotice;
  }

  /** Resolves when the election is lost. The caller deletes the candidate's znode. */
  async run(deadline: Deadline): Promise<void> {
    const { client, paths, lifecycle } = this.#context;
    const cache = new TreeCache(client, paths.workers, { depth: 2 })[SKIP_UNREADABLE]();
    this.#hold.signal.addEventListener("abort", this.#wakeup.notify);
    cache.on((event) => {
      if (event.type === "failed") lifecycle.report(event.error);
      else if (event.type === "removed") this.#note({ ...event.before, data: null });
      else if (event.type !== "repaired") this.#note(event.node);
    });
    // The planner's own outage must not count as the silence of a worker.
    const stopListening = client.on("state", () => this.#plan.extendProbes(performance.now()));
    try {
      await cache.start(deadline.options);
      while (this.#hold.isHeld) {
        // Deciding after a burst of joins moves each partition once, instead of once for each join.
        await this.#timed(deadline.until(cache.settled()));
        const members = await this.#timed(this.#members(deadline));
        const { assignments, againAtMs } = this.#plan.decide(members, performance.now());
        await this.#timed(this.#store(members, assignments, deadline));
        if (againAtMs === Number.POSITIVE_INFINITY) await this.#wakeup.wait(deadline);
        else await this.#wakeup.waitAtMost(againAtMs - performance.now(), deadline);
        // An answer that seems overdue may be on its way.
        if (performance.now() >= againAtMs)
          await this.#timed(retry(() => client.sync(paths.workers, deadline.options), deadline));
      }
    } finally {
      stopListening();
      this.#hold.detach();
      await cache.close();
    }
  }

  /** If the planner's own requests are slow, a late answer says nothing about its worker. */
  async #timed<T>(requests: Promise<T>): Promise<T> {
    const sentAtMs = performance.now();
    const result = await requests;
    if (performance.now() - sentAtMs >= ANSWER_TIMEOUT_MS / 2) this.#plan.extendProbes(performance.now());
    return result;
  }

  #note(node: CachedNode): void {
    const { path, data } = node;
    if (parentOf(path) === this.#context.paths.workers) {
      const list = parseStored(PARTITION_LIST, data);
      if (list === undefined) this.#lists.delete(path);
      else this.#lists.set(path, new Set(list));
    } else {
      const status = parseStored(WORKER_STATUS, data);
      const before = this.#workers.get(nameOf(path))?.status;
      if (status === undefined) this.#workers.delete(nameOf(path));
      else this.#workers.set(nameOf(path), { node, status });
      // Each failure of a handler changes the notices, and each decision visits all partitions.
      if (withoutNotices(status) === withoutNotices(before)) return;
    }
    this.#wakeup.notify();
  }

  async #members(deadline: Deadline): Promise<Member[]> {
    const { client, paths } = this.#context;
    const workers = [...this.#workers].sort(([, a], [, b]) => a.node.stat.czxid - b.node.stat.czxid);
    await mapCalls(
      workers.filter(([id]) => !this.#assignments.has(id)),
      async ([id]) => {
        const stored = await readIfExists(client, childOf(paths.assignments, id), deadline);
        const assignment = parseStored(ASSIGNMENT, stored?.data);
        if (assignment !== undefined) this.#assignments.set(id, assignment);
      },
    );
    return workers.flatMap(([id, { node, status }]) => {
      const accepted = this.#lists.get(parentOf(node.path)!);
      const assignment = this.#assignments.get(id);
      return accepted && assignment ? { id, status, accepted, assignment } : [];
    });
  }

  async #store(
    members: readonly Member[],
    assignments: readonly Assignment[],
    deadline: Deadline,
  ): Promise<void> {
    const changes = members
      .map(({ id, assignment }, at) => ({ id, before: assignment, after: assignments[at]! }))
      .filter(({ before, after }) => JSON.stringify(before) !== JSON.stringify(after));
    // Partitions are taken before they are given, so the next planner finds none with two workers if this one dies.
    const growth = ({ before, after }: (typeof changes)[number]): number =>
      after.partitions.length - before.partitions.length;
    changes.sort((a, b) => growth(a) - growth(b));
    await mapCalls(changes, async ({ id, before, after }) => {
      await this.#write(id, after, deadline);
      for (const notice of newNotices(before, after)) this.#onNotice(id, notice);
    });
    this.#assignments = new Map(members.map(({ id }, at) => [id, assignments[at]!]));
  }

  async #write(id: string, assignment: Assignment, deadline: Deadline): Promise<void> {
    const { client, paths } = this.#context;
    const ops = [
      op.check(this.#hold.path),
      op.set(childOf(paths.assignments, id), JSON.stringify(assignment)),
    ];
    try {
      await retry(() => client.multi(ops, deadline.options), deadline);
    } catch (error) {
      if (!isCode(error, "NONODE")) throw error;
      // Otherwise the worker has left, which the cache is about to report.
      if ((error as KeeperError).index === 0) this.#hold.lose("deleted");
    }
  }
}
