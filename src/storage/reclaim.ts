// What is deleted when a data disk is short of space, and in which order. The server, its start and `menagerie purge`
// share this policy; disk-room.ts has the threshold.
import { DiskError } from "../base/ports.ts";
import { logNames, pathIn, snapshotNames } from "./directory/file-names.ts";
import { filesFrom } from "./log/log-reader.ts";
import { type Deletion, freedBytesOf, purgeOldest, SNAP_RETAIN_COUNT_MIN } from "./retention.ts";
import { listSets, type ServerFiles, SetAside } from "./set-aside/set-aside.ts";
import {
  filesReplacedByRestore,
  mayStemFromRestore,
  oldestFirst,
  spareFiles,
} from "./set-aside/set-retention.ts";

export interface ReclaimOptions extends ServerFiles {
  /** `autopurge.snapRetainCount`. Undefined if the server does not purge, in which case all history stays. */
  readonly snapRetainCount: number | undefined;
}

/** The paths of the deleted files, by kind and in the order of deletion, and the problems on the way. */
export interface Reclaimed {
  /** Set-aside files whose txns the ensemble is known to have. */
  readonly spare: string[];
  /** Set-aside files that an operator's restore has replaced, or may have. */
  readonly replaced: string[];
  readonly history: string[];
  /** Snapshots that do not count as retained. */
  readonly damaged: string[];
  readonly failures: DiskError[];
}

/** Files of one set that are deleted together. */
interface SetStep {
  readonly kind: "spare" | "replaced";
  readonly set: SetAside;
  readonly names: readonly string[];
}

export function nothingReclaimed(): Reclaimed {
  return { spare: [], replaced: [], history: [], damaged: [], failures: [] };
}

export function hasReclaimed({ spare, replaced, history }: Reclaimed): boolean {
  return spare.length + replaced.length + history.length > 0;
}

/**
 * Deletes files until `isEnough` says so. A file that cannot be deleted does not stop the later steps.
 *
 * @param result is added to, so that a caller who restarts an outdated plan still learns of every deletion
 */
export async function reclaim(
  options: ReclaimOptions,
  isEnough: (deletedBytesIn: (directory: string) => number) => Promise<boolean>,
  deletion: Deletion = (step) => step(),
  result: Reclaimed = nothingReclaimed(),
): Promise<Reclaimed> {
  const { disk, snapRetainCount } = options;
  const failed = (error: unknown): void => {
    if (!(error instanceof DiskError)) throw error;
    result.failures.push(error);
  };
  const deletedBytes = new Map<string, number>();
  const deletedIn = (folder: string): number => deletedBytes.get(folder) ?? 0;
  const failedSets = new Set<string>();
  for (const { kind, set, names } of await setSteps(options, failed)) {
    // A snapshot that could not be deleted must keep its logs.
    if (failedSets.has(set.name)) continue;
    try {
      const sizes: [folder: string, bytes: number][] = [];
      for (const name of names)
        sizes.push([set.directoryOf(name), await freedBytesOf(disk, set.pathOf(name))]);
      result[kind].push(...(await deletion(() => set.remove(names))));
      for (const [folder, bytes] of sizes) deletedBytes.set(folder, deletedIn(folder) + bytes);
      if (await isEnough(deletedIn)) return result;
    } catch (error) {
      failed(error);
      failedSets.add(set.name);
    }
  }
  if (snapRetainCount === undefined) return result;
  await purgeOldest(
    { ...options, snapRetainCount },
    (purgedIn) => isEnough((folder) => deletedIn(folder) + purgedIn(folder)),
    deletion,
  ).then(({ removed, damaged }) => {
    for (const path of removed) result.history.push(path);
    result.damaged.push(...damaged);
  }, failed);
  return result;
}

/**
 * How much {@link reclaim} could free on the disk of `directory`, if the newest snapshots are intact. It is 0 if the
 * files cannot be read.
 */
export async function reclaimableBytes(
  options: ReclaimOptions,
  directory: string,
  isSameDisk: (a: string, b: string) => Promise<boolean>,
): Promise<number> {
  const { snapDir, logDir } = options.directory;
  try {
    const files = (await setSteps(options, () => {}))
      .flatMap(({ set, names }) => names.map((name) => [set.directoryOf(name), set.pathOf(name)] as const))
      .concat(await historyFiles(options));
    let bytes = 0;
    for (const folder of new Set([snapDir, logDir])) {
      if (!(await isSameDisk(folder, directory))) continue;
      for (const [parent, path] of files)
        if (parent === folder) bytes += await freedBytesOf(options.disk, path);
    }
    return bytes;
  } catch (error) {
    if (error instanceof DiskError) return 0;
    throw error;
  }
}

/** The warnings for a server's log, by topic. @param cause completes "because" */
export function reclaimWarnings(
  reclaimed: Reclaimed,
  cause: string,
): [topic: keyof Reclaimed, text: string][] {
  const { spare, replaced, history, damaged, failures } = reclaimed;
  const warnings: [keyof Reclaimed, string][] = [
    [
      "spare",
      `deleted ${spare.length} set-aside files that hold no set-aside txn, because ${cause}. ` +
        "If a restore has replaced their data since, returning to it may now need a backup",
    ],
    [
      "replaced",
      `deleted ${replaced.length} set-aside files with data that a restore has replaced or may have replaced, because ${cause}. ` +
        "Returning to that data may now need a backup",
    ],
    [
      "history",
      `history was shortened, because ${cause}: deleted the ${history.length} oldest snapshots and logs. ` +
        "menagerie status shows how far history reaches. To keep more, add space",
    ],
    ["damaged", `${damaged[0]} is damaged; an older snapshot is kept in its place`],
    ["failures", `a purge for space failed: ${failures[0]?.message}`],
  ];
  return warnings.filter(([topic]) => reclaimed[topic].length > 0);
}

async function setSteps(files: ServerFiles, failed: (error: unknown) => void): Promise<SetStep[]> {
  const spare: SetStep[] = [];
  const replaced: SetStep[] = [];
  for (const listed of await listSets(files)) {
    const set = new SetAside(files, listed.name);
    try {
      for (const names of oldestFirst(await spareFiles(files, listed)))
        spare.push({ kind: "spare", set, names });
      if (await mayStemFromRestore(files, listed))
        for (const step of spare.splice(0)) replaced.push({ ...step, kind: "replaced" });
      for (const names of oldestFirst(await filesReplacedByRestore(files, listed)))
        replaced.push({ kind: "replaced", set, names });
    } catch (error) {
      failed(error);
    }
  }
  return [...spare, ...replaced].filter(({ names }) => names.length > 0);
}

async function historyFiles(options: ReclaimOptions): Promise<(readonly [folder: string, path: string])[]> {
  const { disk, directory, snapRetainCount } = options;
  if (snapRetainCount === undefined) return [];
  const { snapDir, logDir } = directory;
  const logs = logNames(await disk.list(logDir));
  const snapshots = snapshotNames(await disk.list(snapDir));
  const retained = snapshots.splice(0, Math.max(SNAP_RETAIN_COUNT_MIN, snapRetainCount));
  if (retained.length === 0) return [];
  logs.length -= filesFrom(logs, retained.at(-1)!.zxid).length;
  return [
    ...snapshots.map(({ name }) => [snapDir, pathIn(snapDir, name)] as const),
    ...logs.map(({ name }) => [logDir, pathIn(logDir, name)] as const),
  ];
}
