// The names of set-aside files: `<kind>.<UTC time>.<original name>`. No server reads such a name as data.
import { logNames, snapshotNames } from "../directory/file-names.ts";

/** Who set the files aside: a truncation or snapshot install, a repair, or `menagerie recover`. */
export type SetKind = "dropped" | "damaged" | "replaced";

/**
 * What is known about the txns that only a set may hold. The state is the name of the set's marker file, so that it can
 * change atomically and on a full disk.
 * - `uncommitted`: no quorum can have had them.
 * - `unknown`: the leader's snapshot may or may not contain them.
 * - `doubtful`: the leader lacks them, and they may have been acknowledged to a client.
 * - `acknowledged`: they were doubtful, and an operator has acknowledged that.
 */
export type SetState = (typeof STATES)[number];

/** The files that were set aside together. */
export interface SetFiles {
  /** What their names start with, such as `dropped.20260102T030405678Z`. */
  readonly name: string;
  readonly kind: SetKind;
  readonly wallMs: number;
  /** Undefined if the set has no marker. */
  readonly state: SetState | undefined;
  /** The original names, including the marker's. */
  readonly files: readonly string[];
}

const STATES = ["uncommitted", "unknown", "doubtful", "acknowledged"] as const;
const FILE_NAME = /^((dropped|damaged|replaced)\.(\d{8}T\d{9}Z))\.(.+)$/;

/** Groups the names of a member's two directories into sets, oldest first. */
export function setsIn(names: readonly string[]): SetFiles[] {
  const sets = new Map<string, Omit<SetFiles, "state"> & { files: string[] }>();
  for (const fileName of new Set(names)) {
    const [, name, kind, time, file] = FILE_NAME.exec(fileName) ?? [];
    if (name === undefined) continue;
    const set = sets.get(name) ?? { name, kind: kind as SetKind, wallMs: parseTime(time!), files: [] };
    set.files.push(file!);
    sets.set(name, set);
  }
  return [...sets.values()]
    .filter(({ wallMs }) => !Number.isNaN(wallMs))
    .map((set) => ({ ...set, state: STATES.find((state) => set.files.includes(state)) }))
    .sort((a, b) => a.wallMs - b.wallMs || (a.name < b.name ? -1 : 1));
}

/** Whether a set holds logs or snapshots. */
export function hasData({ files }: SetFiles): boolean {
  return logNames(files).length + snapshotNames(files).length > 0;
}

/** Names a set. It sorts after all sets in `earlier`, even if the clock stands still or has been set back. */
export function setName(kind: SetKind, wallMs: number, earlier: readonly SetFiles[] = []): string {
  const timeMs = Math.max(wallMs, ...earlier.map((set) => set.wallMs + 1));
  return `${kind}.${new Date(timeMs).toISOString().replace(/[-:.]/g, "")}`;
}

function parseTime(text: string): number {
  return Date.parse(text.replace(/^(....)(..)(..)T(..)(..)(..)/, "$1-$2-$3T$4:$5:$6."));
}
