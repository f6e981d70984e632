import { setTimeout as sleep } from "node:timers/promises";
import { writesInFiles } from "../load/ledger.ts";
import type { DrillServer } from "./drill-server.ts";

/** A poll connects to every server, which competes with their startup for the CPU. */
const POLL_MS = 250;
/** How long a process may take to open its client port. The deadline begins after that, so it excludes a slow JVM. */
const STARTUP_MS = 60_000;

/** Polls until `probe` returns something other than undefined or false. Returns undefined when the time is up. */
export async function within<T>(
  deadlineMs: number,
  probe: () => Promise<T | undefined | false> | T | undefined | false,
): Promise<T | undefined> {
  const endMs = performance.now() + deadlineMs;
  for (;;) {
    const value = await probe();
    if (value !== undefined && value !== false) return value;
    if (performance.now() > endMs) return undefined;
    await sleep(POLL_MS);
  }
}

export const isServing = (mode: string | undefined): boolean => mode !== undefined && mode !== "none";

export const isActive = ({ isWanted, isPaused }: DrillServer): boolean => isWanted && !isPaused;

/** Whether the operator can expect service from these members. */
export function hasActiveMajority(
  members: readonly DrillServer[],
  counts: (server: DrillServer) => boolean = () => true,
): boolean {
  const voters = members.filter(({ role }) => role === "participant");
  return 2 * voters.filter(isActive).filter(counts).length > voters.length;
}

/** Whether the voters that are up are a majority only with those that have foreign data. */
export function needsForeignVote(members: readonly DrillServer[]): boolean {
  const isUp = ({ isStarting }: DrillServer): boolean => !isStarting;
  return (
    hasActiveMajority(members, isUp) && !hasActiveMajority(members, (each) => isUp(each) && !each.isForeign)
  );
}

/** Waits until the active servers among `awaited` serve. It waits only for their startup if too few voters are active. */
export async function awaitService(
  members: readonly DrillServer[],
  awaited: readonly DrillServer[],
  deadlineMs: number,
): Promise<boolean> {
  const results = awaited.filter(isActive).map(async (server) => {
    await within(STARTUP_MS, async () => !server.isRunning || (await server.mode()) !== undefined);
  });
  await Promise.all(results);
  const allServe = async (): Promise<boolean> =>
    (await Promise.all(awaited.filter(isActive).map((server) => server.mode()))).every(isServing);
  return (await within(hasActiveMajority(members) ? deadlineMs : 0, allServe)) ?? false;
}

/** Whether a member reports that it waits for an absent voter, and a running voter really has no write in its files. */
export function waitsForVoter(members: readonly DrillServer[]): boolean {
  const isEmptied = ({ isRunning, role, dataDir }: DrillServer): boolean =>
    isRunning && role === "participant" && writesInFiles([dataDir]).size === 0;
  return members.some(({ isRunning, isWaiting }) => isRunning && isWaiting) && members.some(isEmptied);
}
