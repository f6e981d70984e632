import { DISK_STATES, type DiskStateName } from "./disk-states.ts";

/** One action of the operator. Members are given by their position in the case. */
export type OperatorStep =
  | { readonly start: readonly number[]; readonly stop?: number }
  /** A client writes if any server is serving, and then all running members are killed and restarted. */
  | "write-and-restart";

/** The orders in which the members start. */
export const SCHEDULES = {
  together: [{ start: [0, 1, 2] }, "write-and-restart"],
  late: [{ start: [0, 1] }, { start: [2] }, "write-and-restart"],
  "late-after-write": [{ start: [0, 1] }, "write-and-restart", { start: [2] }, "write-and-restart"],
  /** The late member first connects to only one of the members that have served without it. */
  swap: [
    { start: [0, 1] },
    "write-and-restart",
    { stop: 0, start: [2] },
    { start: [0] },
    "write-and-restart",
  ],
  /**
   * The manual's procedure for a restore or a disk replacement: members with data first, then the empty ones, one by
   * one.
   */
  manual: [{ start: [0] }, { start: [1] }, { start: [2] }, "write-and-restart"],
} as const satisfies Record<string, readonly OperatorStep[]>;

export interface RecoveryCase {
  readonly states: readonly DiskStateName[];
  readonly schedule: keyof typeof SCHEDULES;
}

const STATES = Object.keys(DISK_STATES) as DiskStateName[];
const SWAPPED_IN: readonly DiskStateName[] = ["intact", "torn", "old-flipped"];

/** The names of all cases, such as `torn,lagging,wiped/late`. Members that start together appear in only one order. */
export function allCaseNames(): string[] {
  const isEmpty = (state: DiskStateName): boolean => state.startsWith("wiped");
  const names: string[] = [];
  for (const [i, first] of STATES.entries()) {
    for (const [j, second] of STATES.entries()) {
      for (const [k, third] of STATES.entries()) {
        const states = `${first},${second},${third}`;
        if (i <= j && j <= k) names.push(`${states}/together`);
        if (i <= j) names.push(`${states}/late`, `${states}/late-after-write`);
        if (SWAPPED_IN.includes(third)) names.push(`${states}/swap`);
        if (!isEmpty(first) && isEmpty(third)) names.push(`${states}/manual`);
      }
    }
  }
  return names;
}

/** @throws Error if the name is not that of a case */
export function parseCase(name: string): RecoveryCase {
  const [list = "", schedule = "", ...rest] = name.split("/");
  const states = list.split(",");
  const isKnown = states.length === 3 && states.every((state) => Object.hasOwn(DISK_STATES, state));
  if (isKnown && Object.hasOwn(SCHEDULES, schedule) && rest.length === 0)
    return { states, schedule } as RecoveryCase;
  throw new Error(
    `no case is called ${name}; write STATE,STATE,STATE/SCHEDULE with the states ${STATES.join(", ")} ` +
      `and the schedules ${Object.keys(SCHEDULES).join(", ")}`,
  );
}
