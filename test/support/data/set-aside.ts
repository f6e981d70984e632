import type { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { type SetFiles, setsIn } from "../../../src/storage/set-aside/set-names.ts";
import { newDisk, recoverZxids } from "./storage.ts";

const nameOf = (path: string): string => path.slice(path.lastIndexOf("/") + 1);

/** The sets on a disk, oldest first. */
export function setsOn(disk: VirtualDisk): SetFiles[] {
  return setsIn(disk.paths().map(nameOf));
}

/** The paths of the files that are not set aside. */
export function livePaths(disk: VirtualDisk): string[] {
  return disk.paths().filter((path) => setsIn([nameOf(path)]).length === 0);
}

/** The zxids that a server would recover from the files of one set alone. */
export async function zxidsInSet(disk: VirtualDisk, { name }: SetFiles): Promise<number[]> {
  const alone = newDisk();
  for (const path of disk.paths().filter((each) => nameOf(each).startsWith(`${name}.`)))
    alone.put(`/data/version-2/${nameOf(path).slice(name.length + 1)}`, disk.get(path)!);
  return [...(await recoverZxids(alone)).target.txns.keys()].sort((a, b) => a - b);
}
