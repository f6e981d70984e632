import { boolean, integer, listOf, parts, type Schema, string, typed } from "../../base/arguments/index.ts";
import {
  AbortedError,
  type CallOptions,
  type Client,
  DeadlineError,
  InvalidDataError,
  op,
  type Stat,
  type WriteOp,
  type WriteResults,
} from "../../client/index.ts";
import { MULTI_IF_UNCHANGED, PREFETCH_OFFER, SET_IF_UNCHANGED } from "../../protocol/children-scan.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf, nameOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import type { OwnedZnode } from "../shared/deletion.ts";
import { isSession, outcomeOf } from "../shared/retry.ts";
import { parseStored } from "../shared/stored-json.ts";
import { waitUntil } from "../shared/wakeup.ts";
import { sendWrite } from "../shared/writes.ts";
import { ensurePersistent, readIfExists } from "../shared/znode-calls.ts";
import { textOf } from "../shared/znode-path.ts";
import {
  blockedAfterMs,
  type Claims,
  hasRunEarly,
  isClaimed,
  isEarly,
  isSuperseded,
  withClaim,
} from "./claims.ts";
import { type FailingMachines, handicapOf, waitOf, withResult } from "./failing-machines.ts";

/**
 * The state of a run. `ended` means that its result is not known: it returned after its signal had aborted, or its
 * scheduler does not tell. `lost` means that its session ended before its result was stored.
 */
export type RunOutcome = "running" | "succeeded" | "failed" | "ended" | "lost";

/** A run of a scheduled job. Times are milliseconds since 1970, by the clock of its machine. */
export interface JobRun {
  /** The due time that it claimed. */
  readonly dueMs: number;
  /** The name of its machine. */
  readonly identifier: string;
  /** When it started. */
  readonly startedAtMs: number;
  /** When it ended, if that is known. */
  readonly endedAtMs?: number | undefined;
  /** Its state or result. */
  readonly outcome: RunOutcome;
  /** The message of a failed run's error, up to 1,000 characters. */
  readonly error?: string | undefined;
}

/** Why a machine did not run a job. */
export type SkipReason = "claimed" | "overlap" | "superseded" | "early" | "unavailable";

/** The data of `last-run`. */
export interface JobRecord {
  readonly claims: Claims;
  /** Identifies the claim of `run` after a lost reply. It is also the data of `running`. */
  readonly id?: string | undefined;
  readonly run?: JobRun | undefined;
  /** The latest due times whose claims were undone since `run`, for the next run to report. */
  readonly abandoned?: readonly number[] | undefined;
  // Records that 0.6.0 has stored lack the following.
  /** The machine of `run`, by a name that outlasts its process. */
  readonly machine?: string | undefined;
  readonly failing?: FailingMachines | undefined;
  /** Whether a machine that may succeed has been due since a failing one last waited. */
  readonly hasStandby?: boolean | undefined;
  /** How the run before `run` ended, so that a failure stays visible during the next run. Records up to 0.7.0 lack it. */
  readonly previous?: Pick<JobRun, "outcome" | "error"> | undefined;
}

/** One machine's attempt to claim a due time. */
export interface Claim {
  readonly id: string;
  readonly dueMs: number;
  readonly identifier: string;
  readonly machine: string;
  /** Whether this process's last run has failed, if it has had one. */
  readonly hasFailed: boolean | undefined;
  readonly startWithinMs: number;
  /** The record that the claim replaces. Set once the claim may have been written. */
  replaced?: JobRecord | undefined;
  /** The lock that the claim has obtained. */
  lock?: OwnedZnode | undefined;
  /** Set if the claim also blocks the due times between this one and the next that is claimed. */
  blockedAfterMs?: number | undefined;
  /** Set if a fast clock has claimed the due time long ago. */
  hasRunEarly?: boolean | undefined;
}

interface Stored {
  readonly record: JobRecord;
  readonly stat: Stat;
}

const range = typed(
  "a range",
  (value) => Array.isArray(value) && value.length === 2 && value.every(Number.isFinite),
);

/** The children of a job's path: its {@link JobRecord}, the lock of its run, and its last overlap. */
export const JOB_ZNODES = { record: "last-run", lock: "running", skip: "last-skip" } as const;

export const JOB_RECORD: Schema<JobRecord> = parts({
  claims: listOf(range, "ranges").required(),
  id: string,
  abandoned: listOf(integer(), "times"),
  machine: string,
  failing: listOf(string, "names"),
  hasStandby: boolean,
  previous: parts({ outcome: string.required() }),
  run: parts({ dueMs: integer().required(), identifier: string.required(), outcome: string.required() }),
}) as Schema<unknown> as Schema<JobRecord>;

/**
 * The znodes of a scheduled job. One txn adds a due time to `last-run`, on condition that it is unchanged, and creates the
 * ephemeral `running`. The first prevents a repeat, and the second an overlap. Each method may be retried after any error.
 */
export class JobStore {
  readonly #client: Client;
  readonly #recordPath: string;
  readonly #lockPath: string;
  readonly #skipPath: string;
  /** The claim after which this process has last waited. It waits only once, or each due time could supersede the last. */
  #yieldedAfterId: string | undefined;

  constructor(client: Client, path: string) {
    this.#client = client;
    this.#recordPath = childOf(path, JOB_ZNODES.record);
    this.#lockPath = childOf(path, JOB_ZNODES.lock);
    this.#skipPath = childOf(path, JOB_ZNODES.skip);
  }

  async claim(claim: Claim, deadline: Deadline): Promise<OwnedZnode | SkipReason> {
    const client = this.#client;
    const { id, dueMs, identifier, machine } = claim;
    let hasYielded = false;
    let awaitedId: string | undefined;
    let hasCurrentTime = false;
    for (let isFirst = true; ; isFirst = false) {
      client[PREFETCH_OFFER]();
      // Later reads follow a write or an event, which the server has already applied.
      const stored = await this.#readRecord(deadline, isFirst);
      if (stored === undefined) {
        await ensurePersistent(client, this.#recordPath, deadline);
        continue;
      }
      const { record, stat } = stored;
      const lock = claim.replaced && (await this.#readLock(id, deadline));
      if (lock !== undefined && isSession(client, lock.stat.ephemeralOwner)) return lock;
      // Our own claim from an expired session has not started the work, so it may be made again.
      const before = record.id === id ? claim.replaced! : record;
      if (isClaimed(before.claims, dueMs)) {
        const isOpen = before.run?.dueMs === dueMs && before.run.outcome === "running";
        if (!isOpen || before.id === awaitedId || !(await this.#mayBeUndone(before.id, deadline))) {
          claim.hasRunEarly = hasRunEarly(dueMs, stat.mtime, before.run?.dueMs);
          await this.#noteStandby(claim, stored, deadline);
          return "claimed";
        }
        awaitedId = before.id;
        continue;
      }
      if (isSuperseded(before.claims, dueMs, Math.min(stat.mtime, Date.now()))) return "superseded";
      const isLate = isSuperseded(before.claims, dueMs, stat.mtime);
      if (
        isLate ||
        (before.run !== undefined && isEarly(before.claims, dueMs, stat.mtime, before.run.dueMs))
      ) {
        // The mtime may be old, or stem from a clock that has since been corrected, so it is refreshed before a skip.
        if (hasCurrentTime) return isLate ? "superseded" : "early";
        await this.#rewrite(stored, {}, deadline);
        hasCurrentTime = true;
        continue;
      }
      if (!hasYielded && this.#mustYield(claim, record)) {
        const result = await this.#yield(claim, stored, deadline);
        if (result === "early") return result;
        hasYielded = result === "waited";
        continue;
      }
      const isLost = before.run?.outcome === "running" && before.machine !== undefined;
      const failing = isLost ? withResult(before.failing, before.machine!, true) : before.failing;
      const run: JobRun = { dueMs, identifier, startedAtMs: Date.now(), outcome: "running" };
      const after: JobRecord = {
        id,
        run,
        machine,
        failing,
        previous: before.run && {
          outcome: before.run.outcome === "running" ? "lost" : before.run.outcome,
          error: before.run.error,
        },
        claims: withClaim(before.claims, dueMs, stat.mtime),
      };
      claim.blockedAfterMs = blockedAfterMs(before.claims, dueMs, stat.mtime);
      const ops = [
        op.set(this.#recordPath, JSON.stringify(after), { version: stat.version }),
        op.create(this.#lockPath, { mode: "ephemeral", data: id, result: "pathAndStat" }),
      ] as const;
      try {
        const [, created] = await sendWrite(client, deadline, (options) =>
          this.#multiIfUnchanged(stat, ops, options),
        );
        claim.replaced = before;
        // Some Apache releases return no Stat from a txn. The next turn then reads it.
        if (created.stat) return this.#lockOf(created.stat);
      } catch (error) {
        if (outcomeOf(error) === "unknown") claim.replaced = before;
        if (isCode(error, "NODEEXISTS")) return "overlap";
        if (!isCode(error, "BADVERSION", "NONODE")) throw error;
      }
    }
  }

  #mustYield({ machine, hasFailed }: Claim, { id, run, failing }: JobRecord): boolean {
    const hasEnded = run !== undefined && run.outcome !== "running";
    return hasEnded && id !== this.#yieldedAfterId && handicapOf(failing, machine, hasFailed) > 0;
  }

  /**
   * Lets the other machines claim first. One that is too far ahead to wait for them leaves them the due time, but only
   * if they have shown up, because the ensemble's clock may be the wrong one.
   */
  async #yield(claim: Claim, stored: Stored, deadline: Deadline): Promise<"waited" | "early" | "changed"> {
    const { dueMs, machine, hasFailed, startWithinMs } = claim;
    const { id, run, failing, hasStandby } = stored.record;
    const nowMs = Math.max(dueMs, Date.now());
    const written = await this.#rewrite(stored, { hasStandby: undefined }, deadline);
    if (written === undefined) return "changed";
    const limitMs = Math.min(startWithinMs, deadline.check(), Math.abs(dueMs - run!.dueMs));
    const wait = waitOf(handicapOf(failing, machine, hasFailed), nowMs - written.mtime, limitMs);
    if (wait.isTooFarAhead && hasStandby) return "early";
    this.#yieldedAfterId = id;
    await deadline.pause(wait.ms);
    return "waited";
  }

  /** Tells the machine that has failed last that it may leave a due time to this one. The skip stands in any case. */
  async #noteStandby({ machine, hasFailed }: Claim, stored: Stored, deadline: Deadline): Promise<void> {
    const { failing, hasStandby } = stored.record;
    if (failing === undefined || hasStandby || (hasFailed !== false && failing.at(-1) === machine)) return;
    await this.#rewrite(stored, { hasStandby: true }, deadline).catch(() => {});
  }

  /** Writes the record unless it has changed. Only a write tells the ensemble's time, and the last may be long ago. */
  async #rewrite(
    { record, stat }: Stored,
    change: Partial<JobRecord>,
    deadline: Deadline,
  ): Promise<Stat | undefined> {
    const data = JSON.stringify({ ...record, ...change });
    const written = this.#client[SET_IF_UNCHANGED](this.#recordPath, data, stat, deadline.options);
    return written.catch(ignoreCode("BADVERSION", "NONODE"));
  }

  /** Sends a txn once. It also fails with BADVERSION if the record has been created again since it had this Stat. */
  async #multiIfUnchanged<T extends readonly WriteOp[]>(
    stat: Stat | undefined,
    ops: T,
    options: CallOptions,
  ): Promise<WriteResults<T>> {
    const once = { ...options, retry: false };
    const compared = stat && {
      path: this.#recordPath,
      czxid: stat.czxid,
      version: stat.version,
      aversion: -1,
    };
    const reply = compared && (await this.#client[MULTI_IF_UNCHANGED](ops, [compared], once));
    return (reply?.results as WriteResults<T> | undefined) ?? this.#client.multi(ops, once);
  }

  /** Tells the other machines that the claim is final. If this write is lost, they only wait for longer. */
  noteStart({ id, lock }: Claim): void {
    this.#client[SET_IF_UNCHANGED](this.#lockPath, id, lock!.stat, { retry: false }).catch(() => {});
  }

  /** Changes the record and deletes the lock, each only if it still belongs to the claim `id`. */
  async release(id: string, change: (record: JobRecord) => JobRecord, deadline: Deadline): Promise<void> {
    // A damaged record must not keep the lock alive after an operator has repaired it.
    const unlessInvalid = (error: unknown) =>
      error instanceof InvalidDataError ? undefined : Promise.reject(error);
    for (;;) {
      const stored = await this.#readRecord(deadline).catch(unlessInvalid);
      const lock = await this.#readLock(id, deadline);
      if (lock === undefined && stored?.record.id !== id) return;
      // Every claim changes the version, so the condition also protects a successor's lock.
      const condition = { version: stored?.stat.version };
      const write =
        stored?.record.id === id
          ? op.set(this.#recordPath, JSON.stringify(change(stored.record)), condition)
          : op.check(this.#recordPath, condition);
      const ops = [...(stored ? [write] : []), ...(lock ? [op.delete(this.#lockPath)] : [])];
      try {
        await this.#multiIfUnchanged(stored?.stat, ops, deadline.options);
        return;
      } catch (error) {
        if (!isCode(error, "BADVERSION", "NONODE")) throw error;
      }
    }
  }

  /** Stores an overlap for the dashboard. */
  async noteOverlap({ dueMs, identifier }: Claim, deadline: Deadline): Promise<void> {
    await this.#client.put(this.#skipPath, JSON.stringify({ dueMs, identifier }), deadline.options);
  }

  async lastRun(deadline: Deadline): Promise<JobRun | undefined> {
    // A run that ends between the two reads has no lock either, so only an unchanged record shows a loss.
    for (let withoutLock: Stat | undefined; ;) {
      const stored = await this.#readRecord(deadline);
      const run = stored?.record.run;
      if (stored === undefined || run?.outcome !== "running") return run;
      if (stored.stat.mzxid === withoutLock?.mzxid) return { ...run, outcome: "lost" };
      if ((await this.#readLock(stored.record.id, deadline)) !== undefined) return run;
      withoutLock = stored.stat;
    }
  }

  /**
   * A machine that gives up before its work starts undoes its claim, and the due time would be lost if all others had
   * left by then. So this waits for the start, and resolves with true if the lock of the claim `id` goes instead.
   */
  async #mayBeUndone(id: string | undefined, deadline: Deadline): Promise<boolean> {
    try {
      let version = (await this.#readLock(id, deadline))?.stat.version;
      if (version === 0)
        await waitUntil(this.#client, deadline, async (wakeup) => {
          const lock = await readIfExists(this.#client, this.#lockPath, deadline, wakeup);
          version = lock !== undefined && textOf(lock.data) === id ? lock.stat.version : undefined;
          return version !== 0;
        });
      return version === undefined;
    } catch (error) {
      if (error instanceof AbortedError || error instanceof DeadlineError) return false;
      throw error;
    }
  }

  async #readRecord(deadline: Deadline, linearizable = true): Promise<Stored | undefined> {
    const path = this.#recordPath;
    const found = await this.#client
      .get(path, { ...deadline.options, linearizable })
      .catch(ignoreCode("NONODE"));
    if (found === undefined) return undefined;
    const record = found.data?.length ? parseStored(JOB_RECORD, found.data) : { claims: [] };
    if (record === undefined)
      throw new InvalidDataError(`${path} is not the record of a scheduled job. Restore or delete it`, path);
    return { record, stat: found.stat };
  }

  async #readLock(id: string | undefined, deadline: Deadline): Promise<OwnedZnode | undefined> {
    const found = await this.#client.get(this.#lockPath, deadline.options).catch(ignoreCode("NONODE"));
    return found !== undefined && textOf(found.data) === id ? this.#lockOf(found.stat) : undefined;
  }

  #lockOf(stat: Stat): OwnedZnode {
    return { path: this.#lockPath, name: nameOf(this.#lockPath), stat, isNameReused: true };
  }
}
