import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { allFinished } from "../directory/atomic-file.ts";
import { settleNames } from "../directory/data-directory.ts";
import { installNames, logNames, pathIn, snapshotName, snapshotNames } from "../directory/file-names.ts";
import { unmarkLog } from "../directory/log-mark.ts";
import { unlessMissing } from "../disk-errors.ts";
import { type Drop, listSets, type ServerFiles, SetAside, UNKNOWN_DROP } from "../set-aside/set-aside.ts";
import { type SetFiles, setName, setsIn } from "../set-aside/set-names.ts";
import type { SnapshotSource } from "./snapshot-port.ts";
import type { SnapshotStore } from "./snapshot-store.ts";

/** Precedes the name of a set's marker until the install is complete. */
const PENDING = "install.";

export interface CompleteInstallOptions extends ServerFiles {
  /** Names the set if {@link prepareInstall} has not, as after a crash of an earlier release. */
  readonly wallMs?: number;
  /** This process has begun the install, and has flushed all that it wrote. */
  readonly isFlushed?: boolean;
}

export interface InstallOptions extends ServerFiles {
  readonly store: SnapshotStore;
  readonly source: SnapshotSource;
  /** The set that keeps the old files. */
  readonly set: SetAside;
  readonly drop: Drop;
}

/** Writes a leader's snapshot and installs it. The log must be closed. */
export async function installSnapshot({ store, source, set, drop, ...files }: InstallOptions): Promise<void> {
  const marked = prepareInstall(files, set, drop);
  await allFinished([marked, store.writeForInstall(source, marked)]);
  await completeInstall({ ...files, isFlushed: true });
}

/** Records the set for the old files and what is known about their txns, for a startup that resumes the install. */
async function prepareInstall(files: ServerFiles, set: SetAside, drop: Drop): Promise<void> {
  const { disk, directory } = files;
  for (const { name, state } of pendingSets(await disk.list(directory.snapDir)))
    await disk.remove(pathIn(directory.snapDir, `${PENDING}${name}.${state}`)).catch(unlessMissing);
  await set.mark(drop, PENDING);
  await set.flush(drop.state, PENDING);
}

/**
 * Replaces this server's state with a leader's snapshot that `SnapshotStore.writeForInstall` has written. It sets the
 * log and all other snapshots aside, then gives the snapshot its final name. The old state is untouched until the
 * snapshot is complete on disk. From then on every startup resumes the install, so a crash never leaves a mix of both.
 *
 * Log records older than the snapshot go too. Keeping them in the log would leave a gap that is undetectable once a new
 * epoch follows it, and this server could later send that incomplete log to a learner (fault scenarios F30, F39).
 *
 * Call it before recovery, with the log closed. Returns the snapshot's zxid, or undefined if no install was pending.
 * Throws DiskError.
 */
export async function completeInstall(options: CompleteInstallOptions): Promise<Zxid | undefined> {
  const { disk, directory } = options;
  const { snapDir } = directory;
  const names = await disk.list(snapDir);
  const [install] = installNames(names);
  if (install === undefined) {
    await completeMarker(options, names);
    return undefined;
  }
  const { name, zxid, compression } = install;
  // If a killed process began this install, a power failure could otherwise lose the snapshot after the log has been
  // moved, or bring the log back after the snapshot has its final name.
  if (!options.isFlushed) await settleNames(disk, directory);
  await unmarkLog(disk, directory);
  await setOldFilesAside(options);
  await disk.rename(pathIn(snapDir, name), pathIn(snapDir, snapshotName(zxid, compression)));
  await disk.syncDirectory(snapDir);
  return zxid;
}

async function setOldFilesAside(options: CompleteInstallOptions): Promise<void> {
  const { disk, directory, wallMs = Date.now() } = options;
  const { snapDir, logDir } = directory;
  const names = await disk.list(snapDir);
  const snapshots = snapshotNames(names);
  const old = [...logNames(await disk.list(logDir)), ...snapshots].map(({ name }) => name);
  const [pending] = pendingSets(names);
  if (pending === undefined && old.length === 0) return;
  const sets = await listSets(options);
  const set = new SetAside(options, pending?.name ?? setName("dropped", wallMs, sets));
  if (pending === undefined) await prepareInstall(options, set, UNKNOWN_DROP);
  const state = pending?.state ?? UNKNOWN_DROP.state;
  const marker = pathIn(snapDir, `${PENDING}${set.name}.${state}`);
  const isBegun = sets.some(({ name }) => name === set.name);
  const hasNoTxn = old.length === snapshots.length && snapshots.every(({ zxid }) => zxid === ZXID_ZERO);
  if (hasNoTxn && !isBegun && pending?.kind !== "damaged") {
    for (const name of old) await disk.remove(pathIn(snapDir, name)).catch(unlessMissing);
    await disk.remove(marker);
  } else {
    await set.move(old);
    await disk.rename(marker, set.pathOf(state));
    // A repair's set may exist before its install, so `completeMarker` cannot tell whether that has taken place.
    if (pending?.kind !== "damaged") return;
  }
  await disk.syncDirectory(snapDir);
}

/** The marker and the snapshot get their final names in one flush, so a power failure may keep only the snapshot's. */
async function completeMarker(files: ServerFiles, names: readonly string[]): Promise<void> {
  const [pending] = pendingSets(names);
  if (pending?.kind !== "dropped") return;
  if (!(await listSets(files)).some(({ name, state }) => name === pending.name && state === undefined))
    return;
  const { snapDir } = files.directory;
  const marker = `${pending.name}.${pending.state}`;
  await files.disk.rename(pathIn(snapDir, PENDING + marker), pathIn(snapDir, marker));
}

function pendingSets(names: readonly string[]): SetFiles[] {
  const pending = names.filter((name) => name.startsWith(PENDING));
  return setsIn(pending.map((name) => name.slice(PENDING.length))).filter(({ state }) => state !== undefined);
}
