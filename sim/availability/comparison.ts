import type { TraceWriter } from "../observe/trace.ts";
import type { ReleaseOutcome } from "./lock-owners.ts";
import { describeSchedule, repeated, type Schedule, scheduleOf } from "./schedule.ts";
import { type RunOutcome, runReleases, runSchedule } from "./schedule-run.ts";
import { isLost, lateReleasesOf, regressionsOf } from "./verdict.ts";

export interface Comparison {
  readonly plain: RunOutcome;
  readonly ours: RunOutcome;
  /** One sentence for each way in which our run was worse than the bounds allow. */
  readonly regressions: readonly string[];
}

/** Runs a schedule with plain Zab's timing, and again with the hold, the leases, early detection and transfer. */
export async function compare(schedule: Schedule, write?: TraceWriter): Promise<Comparison> {
  const plain = await runSchedule(schedule, true, write);
  write?.("=== with the additions");
  const ours = await runSchedule(schedule, false, write);
  return { plain, ours, regressions: regressionsOf(schedule, plain, ours) };
}

/** Compares the schedules of these seeds, and prints the regressions and totals. Returns the exit code. */
export async function runAvailabilitySeeds(
  first: number,
  count: number,
  write?: TraceWriter,
): Promise<number> {
  const totals = { plain: new Totals(), ours: new Totals() };
  let failed = 0;
  for (let seed = first; seed < first + count; seed++) {
    const schedule = scheduleOf(seed);
    const { plain, ours, regressions: ofLiving } = await compare(schedule, write);
    totals.plain.add(plain, ours);
    totals.ours.add(ours, plain);
    totals.plain.addReleases(await runReleases(repeated(schedule), true));
    write?.("=== with dead clients and repeated faults");
    const released = await runReleases(repeated(schedule), false, write);
    totals.ours.addReleases(released);
    const regressions = [...ofLiving, ...lateReleasesOf(released)];
    if (regressions.length === 0) continue;
    failed++;
    console.log(`seed ${seed} (${describeSchedule(schedule)}): ${regressions.join("; ")}`);
    console.log(`  again: npm run sim -- --availability --seed ${seed}`);
  }
  console.log(`plain Zab: ${totals.plain}\nwith the additions: ${totals.ours}`);
  console.log(`${count} seeds, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

/** Sums one side's results, including the losses that the bounds allow. */
class Totals {
  #sessions = 0;
  #expired = 0;
  #lost = 0;
  #lostAlone = 0;
  #outageMs = 0;
  /** By how much each dead client's lock has outlasted its session timeout. */
  readonly #delaysMs: number[] = [];

  addReleases({ releases }: ReleaseOutcome): void {
    for (const { afterMs, timeoutMs } of releases) this.#delaysMs.push(afterMs - timeoutMs);
  }

  add({ clients }: RunOutcome, other: RunOutcome): void {
    for (const [at, client] of clients.entries()) {
      this.#sessions++;
      this.#outageMs += client.outageMs;
      if (client.isExpired) this.#expired++;
      if (isLost(client)) this.#lost++;
      if (isLost(client) && !isLost(other.clients[at]!)) this.#lostAlone++;
    }
  }

  toString(): string {
    const lost = `${this.#lost} of ${this.#sessions} sessions lost`;
    const delaysMs = this.#delaysMs.toSorted((a, b) => a - b);
    const delays = `locks released ${delaysMs[delaysMs.length >> 1]} ms after their timeout (median), at most ${delaysMs.at(-1)} ms`;
    return `${lost} (${this.#expired} expired, ${this.#lostAlone} on this side only), ${Math.round(this.#outageMs / 1000)} s of outages; ${delays}`;
  }
}
