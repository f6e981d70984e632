import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import type { Client } from "../../client/index.ts";
import { LIST_MANY } from "../../protocol/children-scan.ts";
import { counterOf } from "../../protocol/counter-marker.ts";
import type { StepLine } from "../../protocol/history.ts";
import { parentOf } from "../../protocol/path.ts";
import type { Stat } from "../../protocol/records/data.ts";
import { guardOfSameSize } from "../guarded-delete.ts";
import { guardedMulti, type ReadStat } from "../guarded-multi.ts";
import { asOneOperation } from "../operation.ts";
import { ADVANCE_MAX, advanceCounter, isDenied, statOf } from "../sequence-counter.ts";
import {
  opens,
  type Raise,
  type Schedule,
  type UndoAclStep,
  type UndoTxn,
  type Write,
} from "./undo-schedule.ts";

/** The most operations in one batch of a phase that does not fit into one multi. */
const BATCH_OPERATIONS = 1000;

/** A znode is no longer what the plan assumed. */
export class StalePlanError extends Error {
  override readonly name = "StalePlanError";

  constructor(path: string | undefined) {
    super(`another client has changed ${path} since the plan was made`);
  }
}

/** What a znode must be, given the plan and the writes so far. */
interface Expected {
  czxid?: number;
  aversion: number;
  version?: number;
  /** The sequence counter of a znode that gains readers. It reveals that a child was created. */
  counter?: number;
}

/** The txns of a schedule, in their order. */
export function txnsOf({ early, acls, late, finalAcls }: Schedule, client: Client): UndoTxn[] {
  return [...batchesOf(early, client), ...acls, ...batchesOf(late, client), ...finalAcls];
}

/** Splits writes into multis. They stay together if they fit into one, so that a small undo is atomic. */
export function batchesOf(writes: readonly Write[], client: Client): Write[][] {
  const countFitting = (some: readonly Write[]): number => {
    const operations = some.flatMap((write) =>
      isDeletion(write) ? [guardOfSameSize(write.operation.path), write.operation] : write.operation,
    );
    const [first] = client.batches(operations, { operationsMax: operations.length });
    const fitting = new Set(first);
    return Math.max(1, some.filter(({ operation }) => fitting.has(operation)).length);
  };
  if (writes.length === 0) return [];
  if (countFitting(writes) === writes.length) return [[...writes]];
  const batches: Write[][] = [];
  for (let start = 0; start < writes.length; start += batches.at(-1)!.length) {
    const batch = writes.slice(start, start + BATCH_OPERATIONS);
    batch.length = countFitting(batch);
    const end =
      start + batch.length < writes.length ? batch.findLastIndex((write) => !write.staysWithNext) : -1;
    batches.push(end < 0 ? batch : batch.slice(0, end + 1));
  }
  return batches;
}

function isDeletion({ step }: Write): boolean {
  return step?.op === "delete";
}

/** Carries out the schedule of an undo, and stops at the first znode that somebody else has changed. */
export class UndoWriter {
  /** How many steps of the plan are done. */
  applied = 0;
  /** Whether the server has confirmed any write. */
  hasWritten = false;
  /** The counters that could not be restored. */
  readonly failedRaises: Raise[] = [];
  readonly #client: Client;
  readonly #signal: AbortSignal;
  readonly #onProgress: (applied: number) => void;
  readonly #expected = new Map<string, Expected>();

  constructor(client: Client, signal: AbortSignal, onProgress: (applied: number) => void) {
    this.#client = client;
    this.#signal = signal;
    this.#onProgress = onProgress;
  }

  /** Checks the whole plan before the first write, because the user may have taken long to confirm it. */
  async verify(steps: readonly StepLine[]): Promise<void> {
    for (const { path, before, parent } of steps) {
      if (parent !== undefined && !this.#expected.has(parentOf(path)!))
        this.#expected.set(parentOf(path)!, { czxid: Number(parent.czxid), aversion: parent.aversion });
      if (before === null) continue;
      const { czxid, aversion, version } = before.stat;
      this.#expected.set(path, { czxid: Number(czxid), aversion, version });
    }
    await this.#client.sync("/");
    await this.#checkAll(this.#expected.keys());
    await inParallel(
      steps.filter(opens),
      async ({ path, before }) => {
        const stat = await this.#check(path);
        const { pzxid } = before!.stat;
        if (pzxid !== undefined && Number(pzxid) !== stat.pzxid) throw new StalePlanError(path);
        this.#expected.get(path)!.counter = counterOf(stat);
      },
      IN_FLIGHT_MAX,
    );
    // A znode below a missing parent cannot exist.
    const created = new Set(steps.filter(({ op }) => op === "create").map(({ path }) => path));
    const tops = [...created].filter((path) => !created.has(parentOf(path)!));
    for (const [at, list] of (await this.#client[LIST_MANY](tops)).entries()) {
      if (list.isOk) throw new StalePlanError(tops[at]);
      if (list.error.code !== "NONODE") throw list.error;
    }
  }

  /** Writes the txns. Several are marked as one operation on the subtree at `root`. */
  async run(root: string, txns: readonly UndoTxn[]): Promise<void> {
    const write = async (): Promise<void> => {
      for (const txn of txns) await ("acl" in txn ? this.#setAcl(txn) : this.#write(txn));
    };
    await (txns.length > 1 ? asOneOperation(this.#client, root, write) : write());
  }

  #checkAll(paths: Iterable<string>): Promise<ReadStat[]> {
    return inParallel(paths, async (path) => ({ path, stat: await this.#check(path) }), IN_FLIGHT_MAX);
  }

  /** Only deletions are guarded within their txn, so all znodes are checked just before it. */
  async #check(path: string): Promise<Stat> {
    const stat = await statOf(this.#client, path);
    const { czxid, aversion, version } = this.#expected.get(path)!;
    if (
      stat === null ||
      stat.aversion !== aversion ||
      stat.czxid !== (czxid ?? stat.czxid) ||
      stat.version !== (version ?? stat.version)
    )
      throw new StalePlanError(path);
    return stat;
  }

  async #write(batch: readonly Write[]): Promise<void> {
    this.#signal.throwIfAborted();
    const affected = batch.map(
      ({ operation: { type, path }, raise }) => raise?.path ?? (type === "create" ? parentOf(path)! : path),
    );
    await this.#client.sync("/");
    const known = new Set(affected.filter((path) => this.#expected.has(path)));
    const deleted = new Set(batch.filter(isDeletion).map(({ operation }) => operation.path));
    const guarded = (await this.#checkAll(known)).filter(({ path }) => deleted.has(path));
    const written = await this.#multi(batch, guarded);
    for (const write of written) this.#record(write);
    this.#onProgress(this.applied);
    const raises = new Set(written.flatMap(({ raise }) => raise ?? []));
    await inParallel(raises, (raise) => this.#finishRaise(raise));
  }

  /** Sends a batch, without the markers that the server rejects. Resolves with what was written. */
  async #multi(batch: readonly Write[], guarded: readonly ReadStat[]): Promise<readonly Write[]> {
    for (let writes = batch; writes.length > 0;) {
      try {
        await guardedMulti(
          this.#client,
          writes.map(({ operation }) => operation),
          guarded,
        );
        this.hasWritten = true;
        return writes;
      } catch (error) {
        const raise = isDenied(error)
          ? writes.find(({ operation }) => operation.path === error.path)?.raise
          : undefined;
        if (raise === undefined) throw error;
        this.failedRaises.push(raise);
        writes = writes.filter((write) => write.raise !== raise);
      }
    }
    return [];
  }

  #record({ operation: { type, path }, step, raise }: Write): void {
    if (step !== undefined) this.applied++;
    if (raise !== undefined) return;
    if (type === "set") {
      const expected = this.#expected.get(path)!;
      expected.version = (expected.version! + 1) | 0;
    } else if (type === "create") {
      this.#expected.set(path, { aversion: 0 });
      const parent = this.#expected.get(parentOf(path)!);
      if (parent?.counter !== undefined) parent.counter++;
    }
  }

  async #finishRaise(raise: Raise): Promise<void> {
    const advanceMax = ADVANCE_MAX[raise.isEssential ? "essential" : "other"];
    let stat: Stat | null;
    try {
      stat = await advanceCounter(this.#client, raise, advanceMax, this.#signal);
    } catch (error) {
      // The restored ACL may hide the counter.
      if (!isDenied(error)) throw error;
      this.failedRaises.push(raise);
      return;
    }
    if (stat === null) throw new StalePlanError(raise.path);
    const expected = this.#expected.get(raise.path);
    if (expected?.counter !== undefined) expected.counter = counterOf(stat);
    if (counterOf(stat) < raise.counter) this.failedRaises.push(raise);
  }

  async #setAcl({ path, acl, step, opens }: UndoAclStep): Promise<void> {
    this.#signal.throwIfAborted();
    const expected = this.#expected.get(path)!;
    if (opens) {
      await this.#client.sync("/");
      if (counterOf(await this.#check(path)) !== expected.counter) throw new StalePlanError(path);
    }
    expected.aversion = (await this.#client.setAcl(path, acl, { aversion: expected.aversion })).aversion;
    this.hasWritten = true;
    if (step !== undefined) this.#onProgress(++this.applied);
  }
}
