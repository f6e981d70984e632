/** The three-way merge of the operator's files with those that another copy of the directory has applied. */

import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { filesOf } from "./change-record.ts";
import type { Deployment } from "./deployment.ts";
import { type EnsembleFiles, type HostFiles, settingsIn } from "./directory/ensemble-files.ts";
import { CONFIG_FILE, EXTRA_FILES, folderOf } from "./directory/ensemble-plan.ts";
import { initialSettings, NEW_ENSEMBLE_SETTINGS } from "./directory/server-files.ts";
import { withoutSecret } from "./host-changes.ts";
import { latestChange } from "./host-state.ts";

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
  const [base, latest] = [baseOf(deployment), latestChange(hosts)];
  // A host that was skipped, or restored from an image, is behind the directory.
  const shared = latest !== undefined && latest.timeMs >= (seen?.timeMs ?? 0) ? latest : undefined;
  const sources = [
    { owner: undefined, change: shared },
    ...hosts.map((host) => ({ owner: folderOf(host), change: host.change })),
  ];
  return sources.flatMap(({ owner, change }) => {
    const part = (all: HostFiles): HostFiles => filesOf(all, (each) => each === owner);
    return change === undefined
      ? []
      : compare(part(base), part(files.all), part(change.files), seen?.beforeMerge);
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

function compare(
  base: HostFiles,
  ours: HostFiles,
  theirs: HostFiles,
  beforeMerge: string | undefined,
): UnseenChange[] {
  return Object.keys({ ...base, ...theirs }).flatMap((path): UnseenChange[] => {
    const versions = [base[path], ours[path], theirs[path]];
    if (basename(path) !== CONFIG_FILE) {
      const what = path in theirs ? (path in ours ? "replaced" : "added") : "deleted";
      return difference(versions).map((found) => ({ ...found, path, description: `${path} was ${what}` }));
    }
    const settings = versions.map((text) => settingsIn(text));
    const earlier = path === CONFIG_FILE && beforeMerge !== undefined ? settingsIn(beforeMerge) : undefined;
    const valuesOf = (key: string): (string | undefined)[] => {
      const [seen, own, applied] = settings.map((each) => each.get(key));
      // A checkout that overwrites a merged setting is no request to undo it.
      return [earlier !== undefined && earlier.get(key) === own ? own : seen, own, applied];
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
