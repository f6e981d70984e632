/** The three-way merge of the operator's files with those that another copy of the directory has applied. */

import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { type ChangeRecord, filesOf } from "./change-record.ts";
import type { Deployment } from "./deployment.ts";
import { type EnsembleFiles, type HostFiles, settingsIn } from "./directory/ensemble-files.ts";
import { CONFIG_FILE, EXTRA_FILES, folderOf } from "./directory/ensemble-plan.ts";
import { initialSettings, NEW_ENSEMBLE_SETTINGS } from "./directory/server-files.ts";
import { describeChanges, withoutSecret } from "./host-changes.ts";
import { latestChange, settingsAmong } from "./host-state.ts";

/** A setting or file that the hosts have got from another copy, and that this one would undo. */
export interface UnseenChange {
  readonly path: string;
  /** Undefined for a whole file. */
  readonly key?: string;
  /** Undefined for a deletion. */
  readonly value: string | undefined;
  readonly description: string;
  /** This copy has changed the same thing. */
  readonly isConflict: boolean;
}

export function unseenChanges(deployment: Deployment): UnseenChange[] {
  const { hosts, files, seen } = deployment;
  const base = baseOf(deployment);
  const latest = latestChange(hosts);
  // A host that was skipped, or restored from an image, is behind the directory.
  const shared = latest !== undefined && latest.timeMs >= (seen?.timeMs ?? 0) ? latest : undefined;
  const history = historyOf(deployment, shared);
  const sources = [
    { owner: undefined, change: shared },
    ...hosts.map((host) => ({ owner: folderOf(host), change: host.change })),
  ];
  return sources.flatMap(({ owner, change }) => {
    const part = (all: HostFiles): HostFiles => filesOf(all, (each) => each === owner);
    return change === undefined ? [] : compare(part(base), part(files.all), part(change.files), history);
  });
}

export function keepUnseen({ path, key, value }: UnseenChange, files: EnsembleFiles): void {
  files.supersede(path, key === undefined ? value : files.all[path]);
  if (key !== undefined) files.edit(path, key, value);
}

/** The operator's files as they were when this copy last agreed with the hosts. */
function baseOf({ plan, files, seen }: Deployment): HostFiles {
  // An earlier release has kept no record, so any difference may be another copy's change.
  if (seen === undefined)
    return plan.isAdopted ? files.all : { [CONFIG_FILE]: initialSettings(plan) + NEW_ENSEMBLE_SETTINGS };
  // Version control leaves that folder out, which is no request to delete its files.
  return existsSync(join(plan.directory, EXTRA_FILES))
    ? seen.files
    : { [CONFIG_FILE]: seen.files[CONFIG_FILE]! };
}

/** What tells this copy's own edits of zoo.cfg from values that version control has put there. */
interface History {
  /** Versions from before the hosts' own. A value from one of them is outdated, and no request to undo a change. */
  readonly earlier?: readonly Map<string, string>[];
  /** The committed version, if it descends from the hosts' own. Its values, and any new edits, are then meant. */
  readonly pulled?: Map<string, string>;
}

function historyOf({ checkout, seen }: Deployment, latest: ChangeRecord | undefined): History {
  const earlier = seen?.beforeMerge === undefined ? [] : [settingsIn(seen.beforeMerge)];
  const base = latest?.commit && checkout?.find(latest.commit);
  if (!latest || !checkout || !base) return { earlier };
  const filesAt = (commit: string): HostFiles => ({ [CONFIG_FILE]: checkout.configAt(commit) });
  const isApplied = (files: HostFiles): boolean =>
    describeChanges(files, latest.files, [CONFIG_FILE]).length === 0;
  if (checkout.changes(base).some((commit) => isApplied(filesAt(commit))))
    return { pulled: settingsAmong(filesAt(checkout.head)) };
  // The hosts got uncommitted edits on top of their commit. A copy that has seen those may take them back.
  const hasSeen = seen?.commit === latest.commit && isApplied(seen.files);
  return { earlier: hasSeen ? earlier : [...earlier, settingsAmong(filesAt(base))] };
}

function compare(base: HostFiles, ours: HostFiles, theirs: HostFiles, history: History): UnseenChange[] {
  return Object.keys({ ...base, ...theirs }).flatMap((path): UnseenChange[] => {
    const versions = [base[path], ours[path], theirs[path]];
    if (basename(path) !== CONFIG_FILE) {
      const what = path in theirs ? (path in ours ? "replaced" : "added") : "deleted";
      return difference(versions).map((found) => ({ ...found, path, description: `${path} was ${what}` }));
    }
    const settings = versions.map((text) => settingsIn(text));
    const { earlier = [], pulled }: History = path === CONFIG_FILE ? history : {};
    const valuesOf = (key: string): (string | undefined)[] => {
      const [seen, own, applied] = settings.map((each) => each.get(key));
      if (pulled !== undefined && (own !== seen || own === pulled.get(key))) return [applied, own, applied];
      return [earlier.some((version) => version.get(key) === own) ? own : seen, own, applied];
    };
    return [...new Set(settings.flatMap((each) => [...each.keys()]))].flatMap((key) =>
      difference(valuesOf(key)).map((found) => ({
        ...found,
        path,
        key,
        description: `${found.value === undefined ? `${key} was deleted` : withoutSecret(`${key}=${found.value}`)} in ${path}`,
      })),
    );
  });
}

function difference([base, ours, theirs]: readonly (string | undefined)[]): Pick<
  UnseenChange,
  "value" | "isConflict"
>[] {
  return theirs === base || theirs === ours ? [] : [{ value: theirs, isConflict: ours !== base }];
}
