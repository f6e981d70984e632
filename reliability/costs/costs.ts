/** The phases of the scenario, in their order. */
export const PHASES = [
  "start",
  "idle",
  "steady work",
  "reconnect",
  "rolling restart",
  "workers come and go",
  "idle again",
] as const;

export type Phase = (typeof PHASES)[number];

/** What is counted during a phase. */
export const FLOWS = [
  "txns",
  "log bytes",
  "snapshot bytes",
  "requests",
  "bytes from clients",
  "bytes to clients",
  "bytes between servers",
] as const;

/** The flows, and what remains at the end of a phase. */
export const COUNTS = [...FLOWS, "znodes", "watches"] as const;

export type Count = (typeof COUNTS)[number];

export type Counts = Readonly<Record<Count, number>>;

export type Costs = Readonly<Record<Phase, Counts>>;
