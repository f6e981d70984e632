import type { Rng } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";

/** The timeouts of the idle sessions. Every running member begins with one of each. */
export const SESSION_TIMEOUTS_MS: readonly number[] = [4000, 6000, 10_000, 18_000, 30_000];

/** Faults after which a member stays down. */
const EXITS = ["stop", "kill", "power failure"] as const;
/** `partition` cuts the members off from the other members, and `cut` from each other. Clients reach all members. */
const INTERRUPTIONS = ["pause", "pause", "disk stall", "partition", "cut"] as const;

export interface Fault {
  readonly kind: (typeof EXITS | typeof INTERRUPTIONS)[number];
  /** 0 is the leader at the start, and its followers are numbered from 1. */
  readonly members: readonly number[];
  readonly atMs: number;
  /** 0 if the members stay down. */
  readonly durationMs: number;
}

/** The conditions and faults of one comparison. */
export interface Schedule {
  readonly seed: number;
  readonly voters: number;
  /** The voters that run at the start. */
  readonly running: number;
  readonly flushMs: number;
  readonly roundTripMs: number;
  readonly faults: readonly Fault[];
}

/** Draws one fault, or two that overlap. A quorum always runs afterwards. */
export function scheduleOf(seed: number): Schedule {
  const rng = createPrng(seed * 17 + 11);
  const voters = pick(rng, [3, 3, 5]);
  const running = voters - pick(rng, [0, 0, 1]);
  const flushMs = rng.below(2) === 0 ? logUniform(rng, 1, 1000) / 10 : logUniform(rng, 100, 4000);
  const roundTripMs = rng.below(2) === 0 ? 0 : logUniform(rng, 2, 300);
  const followers = Array.from({ length: running - 1 }, (_, at) => at + 1);
  const interruption = (atMs: number): Fault => {
    const kind = pick(rng, INTERRUPTIONS);
    const members = kind === "cut" ? followers : pick(rng, [[0], [0], [pick(rng, followers)], followers]);
    return { kind, members, atMs, durationMs: logUniform(rng, 500, 15_000) };
  };
  const exit = (atMs: number): Fault => ({
    kind: pick(rng, EXITS),
    members: [pick(rng, [0, 0, 0, 1])],
    atMs,
    durationMs: 0,
  });
  const canLoseOne = running - 1 > voters / 2;
  const faults = [canLoseOne && rng.below(2) === 0 ? exit(500) : interruption(500)];
  if (rng.below(2) === 0) faults.push(interruption(pick(rng, [500, rng.below(1000)])));
  // Apache's exit takes no time in the simulator, so a pause could interrupt only ours.
  const [first, second] = faults as [Fault, Fault?];
  if (first.kind === "stop" && second?.kind === "pause" && second.members.includes(first.members[0]!))
    faults.pop();
  return { seed, voters, running, flushMs, roundTripMs, faults };
}

/** A schedule whose interruptions recur. Member 0 is whichever member leads at that moment. */
export interface RepeatedSchedule extends Schedule {
  readonly everyMs: number;
}

/** Repeats a schedule's interruptions, shortened so that plain Zab keeps its leader and commits between them. */
export function repeated(schedule: Schedule): RepeatedSchedule {
  const faults = schedule.faults.map((fault) => ({ ...fault, durationMs: Math.min(fault.durationMs, 5000) }));
  const flushMs = Math.min(schedule.flushMs, 300);
  const endMs = Math.max(...faults.map(({ atMs, durationMs }) => atMs + durationMs));
  const calmMs = 8 * (flushMs + schedule.roundTripMs) + logUniform(createPrng(schedule.seed), 1500, 12_000);
  return { ...schedule, faults, flushMs, everyMs: Math.round(endMs + calmMs) };
}

export function describeSchedule({ voters, running, flushMs, roundTripMs, faults }: Schedule): string {
  const described = faults.map(({ kind, members, atMs, durationMs }) => {
    const target = members[0] === 0 ? "the leader" : `follower ${members.join("+")}`;
    return `${kind} of ${target} at ${atMs}${durationMs > 0 ? ` for ${durationMs}` : ""} ms`;
  });
  return `${running} of ${voters} voters, flush ${flushMs} ms, round trip ${roundTripMs} ms; ${described.join("; ")}`;
}

function pick<T>(rng: Rng, choices: readonly T[]): T {
  return choices[rng.below(choices.length)]!;
}

function logUniform(rng: Rng, min: number, max: number): number {
  return Math.round(min * (max / min) ** (rng.below(1001) / 1000));
}
