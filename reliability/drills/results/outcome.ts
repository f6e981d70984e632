/** Numbers of writes, by where they came from. */
export interface WriteCounts {
  readonly scripted: number;
  readonly load: number;
}

/** What a person had to restore, from the least to the most serious. */
export const INTERVENTIONS = ["nothing", "a member", "the service"] as const;
export type Intervention = (typeof INTERVENTIONS)[number];

/** What one run of a drill on one product measured. */
export interface DrillOutcome {
  readonly acknowledged: WriteCounts;
  /** Acknowledged writes that some serving member lacks at the end. All of them if none serves. */
  readonly unserved: WriteCounts;
  /** Those of the unserved writes that are in no file of any server. */
  readonly destroyed: WriteCounts;
  readonly sessions: number;
  readonly sessionsLost: number;
  readonly longestOutageMs: number;
  /** How much shorter it is without the times in which a quorum needed the vote of a foreign member. */
  readonly foreignVoteOutageMs: number;
  readonly intervention: Intervention;
  /** Whether a server reported a safety halt, and none with foreign data took part in one. */
  readonly hasHalted: boolean;
  /** Whether members are out at the end, and all of them were given foreign data or another server's identity. */
  readonly areOnlyForeignOut: boolean;
  /** The drill's own figures. Lower is better. A name that ends in " ms" is a time. */
  readonly figures: Readonly<Record<string, number>>;
  /** The drill's own expectations that did not hold. */
  readonly unmet: readonly string[];
  /** Why the steps could not be completed. */
  readonly error?: string;
}

export const totalOf = ({ scripted, load }: WriteCounts): number => scripted + load;

const NO_WRITES: WriteCounts = { scripted: 0, load: 0 };

/** No product can do better, so a run that is no worse than this needs no comparison. */
export const FLAWLESS: DrillOutcome = {
  acknowledged: NO_WRITES,
  unserved: NO_WRITES,
  destroyed: NO_WRITES,
  sessions: 0,
  sessionsLost: 0,
  longestOutageMs: 0,
  foreignVoteOutageMs: 0,
  intervention: "nothing",
  hasHalted: false,
  areOnlyForeignOut: false,
  figures: {},
  unmet: [],
};
