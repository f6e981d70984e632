import { readFileSync } from "node:fs";
import { join } from "node:path";

export interface Release {
  readonly commit: string;
  /** The directory with what record.ts saved of it. */
  readonly recording: string;
  /** Whether it had backups, history indexes and password files. */
  readonly hasOperatorFiles: boolean;
  /** Whether it had lineages, commit records, member lists, recovery reports and redactions. */
  readonly hasRecoveryFiles?: boolean;
  /** Whether it had set-aside files, rules, worker queues and `init`. */
  readonly hasFeatureFiles?: boolean;
  /** Whether it had staged epoch files. */
  readonly hasStagedFiles?: boolean;
  /** Whether it had delayed jobs and the cache file of `liveConfig`. */
  readonly hasRecipeFiles?: boolean;
  /** Whether its `init` configured revocation lists. */
  readonly hasRevocationLists?: boolean;
  /** Whether its exports had sequence counters. */
  readonly hasExportedCounters?: boolean;
  /** Whether it had `safety.log-elsewhere`, `backup.last`, a queue's keys and pause, and lifetimes in exports. */
  readonly hasMarksAndKeys?: boolean;
}

const recording = (name: string): string => join(import.meta.dirname, "../../golden/vectors/releases", name);

const SINCE_EXPORTED_COUNTERS = {
  hasOperatorFiles: true,
  hasRecoveryFiles: true,
  hasFeatureFiles: true,
  hasStagedFiles: true,
  hasRecipeFiles: true,
  hasRevocationLists: true,
  hasExportedCounters: true,
};

/** The commits whose stored data must open, oldest first. */
export const RELEASES: readonly Release[] = [
  { commit: "89656238", recording: recording("0.1.0"), hasOperatorFiles: false },
  { commit: "1b53b295", recording: recording("1b53b295"), hasOperatorFiles: true },
  { commit: "b222ed35", recording: recording("b222ed35"), hasOperatorFiles: true, hasRecoveryFiles: true },
  {
    commit: "3f77f50c",
    recording: recording("3f77f50c"),
    hasOperatorFiles: true,
    hasRecoveryFiles: true,
    hasFeatureFiles: true,
  },
  {
    commit: "eede5173",
    recording: recording("eede5173"),
    hasOperatorFiles: true,
    hasRecoveryFiles: true,
    hasFeatureFiles: true,
    hasStagedFiles: true,
    hasRecipeFiles: true,
    hasRevocationLists: true,
  },
  ...["4142a6e0", "ae4e6f32", "91945877", "5f255831", "6aa2a61d", "d8d3ecb3", "a4340e95f"].map((commit) => ({
    commit,
    recording: recording(commit),
    ...SINCE_EXPORTED_COUNTERS,
  })),
  {
    commit: "b19d27691",
    recording: recording("b19d27691"),
    ...SINCE_EXPORTED_COUNTERS,
    hasMarksAndKeys: true,
  },
];

export const RELEASED_COMMITS: readonly string[] = RELEASES.map(({ commit }) => commit);

/** The release whose documented programs keep working, and from which a rolling upgrade works. */
export const LAST_RELEASE: string = RELEASED_COMMITS.at(-1)!;

/** This released commit and all later ones. */
export function releasedSince(commit: string): readonly string[] {
  const index = RELEASED_COMMITS.indexOf(commit);
  if (index === -1) throw new Error(`${commit} is not a released commit`);
  return RELEASED_COMMITS.slice(index);
}

/** The lines of a text file in a release's recording. */
export function recordedLines({ recording }: Release, name: string): string[] {
  return readFileSync(join(recording, name), "utf8").trimEnd().split("\n");
}
