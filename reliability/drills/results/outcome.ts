/** Numbers of writes, by where they came from. */
export interface WriteCounts {
  readonly scripted: number;
  readonly load: number;
}

/** What a person had to restore, from the least to the most serious. */
export const INTERVENTIONS = ["nothing", "a member", "the service"] as const;
export type Intervention = (typeof INTERVENTIONS)[number];

export interface Outages {
  /** The longest time in which no client had a write acknowledged. */
  readonly longestOutageMs: number;
  /** The longest outage of each member's client, by the member's id. */
  readonly clientOutagesMs: Readonly<Record<number, number>>;
}

/** The periods of a run in which no member served, in order to protect data. */
export interface StopEvidence {
  /** Whether the run ended in such a period. */
  readonly isCurrent: boolean;
  /** The results outside those periods. */
  readonly otherwise: Outages & { readonly sessionsLost: number };
}

/** The safety halts of a run. */
export interface HaltEvidence extends StopEvidence {
  /** The episodes in which a halt began. */
  readonly episodes: readonly number[];
}

/** What one run of a drill on one product measured. */
export interface DrillOutcome extends Outages {
  readonly acknowledged: WriteCounts;
  /** Acknowledged writes that some serving member lacks at the end. All of them if none serves. */
  readonly unserved: WriteCounts;
  /** Those of the unserved writes that are in no file of any server. */
  readonly destroyed: WriteCounts;
  /** The episodes in which more scripted writes became unserved or were destroyed. */
  readonly episodesWithLoss: readonly number[];
  readonly sessions: number;
  readonly sessionsLost: number;
  /** Whether writes succeed at the end. */
  readonly hasService: boolean;
  /** The members that do not serve at the end. */
  readonly membersOut: readonly number[];
  readonly intervention: Intervention;
  /** Absent without a halt, and if a server with foreign data took part in one. */
  readonly halt?: HaltEvidence;
  /** Absent unless the ensemble has waited for an absent voter. */
  readonly wait?: StopEvidence;
  /** The outages without the clients of foreign members, and the times in which a quorum needed such a member. */
  readonly withoutForeign?: Outages;
  /** Whether members are out at the end, and all of them have another ensemble's data or another server's identity. */
  readonly areOnlyForeignOut: boolean;
  /** The drill's own figures. Lower is better. A name that ends in " ms" is a time. */
  readonly figures: Readonly<Record<string, number>>;
  /** By how much each figure may exceed Apache's. */
  readonly allowances?: Readonly<Record<string, number>>;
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
  clientOutagesMs: {},
  episodesWithLoss: [],
  hasService: true,
  membersOut: [],
  intervention: "nothing",
  areOnlyForeignOut: false,
  figures: {},
  unmet: [],
};
