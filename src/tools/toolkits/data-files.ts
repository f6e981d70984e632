import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { logNames, snapshotNames } from "../../storage/directory/file-names.ts";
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
