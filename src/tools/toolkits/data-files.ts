import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { logNames, snapshotNames } from "../../storage/directory/file-names.ts";
import { parseDrop } from "../../storage/set-aside/set-aside.ts";
import { type SetFiles, setsIn } from "../../storage/set-aside/set-names.ts";
import { type EntryFilter, isLater } from "./entry-filter.ts";
import { ToolkitError } from "./toolkit.ts";

/** Returns `place` if it is a file. For a directory, returns in order the logs that the zxid range touches. */
export function logFilesAt(place: string, { from, to }: EntryFilter): string[] {
  const directory = directoryAt(place);
  if (directory === undefined) return [place];
  const logs = logNames(readdirSync(directory));
  if (logs.length === 0)
    throw new ToolkitError(`${directory} has no transaction logs. If dataLogDir is set, they are there.`);
  return logs
    .filter((log, index) => {
      const next = logs[index + 1];
      return !(to && isLater(log, to)) && !(from && next && isLater(from, next));
    })
    .map(({ name }) => join(directory, name));
}

/** A set of set-aside files, with the logs that may hold txns above `after`. */
export interface SetAsideLogs extends SetFiles {
  readonly after: Zxid;
  readonly logs: readonly string[];
}

/** Returns the sets in the directories among `places`. Markers are in dataDir, and logs in dataLogDir. */
export function setsAt(places: readonly string[]): SetAsideLogs[] {
  const directories = places.map(directoryAt).filter((directory) => directory !== undefined);
  const paths = new Map(directories.flatMap((at) => readdirSync(at).map((name) => [name, join(at, name)])));
  return setsIn([...paths.keys()]).map((set) => {
    const pathOf = (file: string): string => paths.get(`${set.name}.${file}`)!;
    const after = set.state ? parseDrop(set.state, readFileSync(pathOf(set.state), "utf8")).after : ZXID_ZERO;
    const logs = logNames(set.files).filter(
      (_, at, all) => !((all[at + 1]?.zxid ?? Number.NaN) <= after + 1),
    );
    return { ...set, after, logs: logs.map(({ name }) => pathOf(name)) };
  });
}

/** Returns `place` if it is a file, and the newest snapshot in it if it is a directory. */
export function snapshotFileAt(place: string): string {
  const directory = directoryAt(place);
  if (directory === undefined) return place;
  const [newest] = snapshotNames(readdirSync(directory));
  if (newest === undefined)
    throw new ToolkitError(`${directory} has no snapshots. Name the server's dataDir.`);
  return join(directory, newest.name);
}

function directoryAt(place: string): string | undefined {
  if (!existsSync(place)) throw new ToolkitError(`${place}: no such file or directory`);
  if (!statSync(place).isDirectory()) return undefined;
  return existsSync(join(place, "version-2")) ? join(place, "version-2") : place;
}
