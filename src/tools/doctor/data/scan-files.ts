import { namesIn } from "../../../backup/locations/disk-streams.ts";
import { type Disk, DiskError } from "../../../base/ports.ts";
import { MINUTE_MS } from "../../../monitor/health/units.ts";
import { JuteError } from "../../../protocol/jute-reader.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import { logNames, pathIn, snapshotNames } from "../../../storage/directory/file-names.ts";
import { NewerSnapshotError } from "../../../storage/snapshot/snapshot-decoder.ts";
import { TruncatedSnapshotError } from "../../../storage/snapshot/snapshot-format.ts";
import { NOWHERE, readSnapshot } from "../../../storage/snapshot/snapshot-reader.ts";
import type { HostMachine } from "../machine.ts";
import { type LogScan, RECORD_BYTES_MAX, scanLog, Traffic } from "./scan-log.ts";

interface DataFile {
  readonly path: string;
  /** The zxid in its name. */
  readonly zxid: Zxid;
  readonly bytes: number;
}

/** The result of verifying the checksums of all logs and snapshots. */
export interface FileScan {
  /** Newest first. */
  readonly snapshots: (DataFile & { readonly damage: string | undefined })[];
  /** Oldest first. */
  readonly logs: (DataFile & LogScan)[];
  readonly unreadable: string[];
  readonly gaps: string[];
  readonly traffic: Traffic;
}

/** The two version-2 directories, which may be the same. */
export interface Directories {
  readonly snapDir: string;
  readonly logDir: string;
}

/** Reads every file. Snapshots come first, so that the logs of a running server reach at least as far as they do. */
export async function scanFiles(
  disk: Disk,
  { snapDir, logDir }: Directories,
  machine: HostMachine,
): Promise<FileScan> {
  const files: FileScan = {
    snapshots: [],
    logs: [],
    unreadable: [],
    gaps: [],
    traffic: new Traffic(machine.nowMs()),
  };
  const visit = async (
    directory: string,
    name: string,
    read: (path: string) => Promise<void>,
  ): Promise<void> => {
    machine.onStep?.(`Verifying ${name}`);
    try {
      await read(pathIn(directory, name));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      const wasPurged = !(await namesIn(disk, directory)).includes(name);
      if (!wasPurged) files.unreadable.push(`${pathIn(directory, name)}: ${error.message}.`);
    }
  };
  for (const [at, snapshot] of snapshotNames(await namesIn(disk, snapDir)).entries()) {
    await visit(snapDir, snapshot.name, async (path) => {
      const options = { disk, directory: snapDir, fieldBytesMax: RECORD_BYTES_MAX };
      const damage = await readSnapshot(snapshot, NOWHERE, options).then(() => undefined, asDamage);
      const { size = 0, mtimeMs = 0 } = machine.stat(path) ?? {};
      // Apache writes a snapshot under its final name.
      const mayGrow =
        at === 0 &&
        Math.abs(machine.nowMs() - mtimeMs) < MINUTE_MS &&
        damage instanceof TruncatedSnapshotError;
      if (mayGrow) files.gaps.push(`${path}, which is incomplete but new. Run the doctor again in a minute.`);
      else files.snapshots.push({ path, zxid: snapshot.zxid, bytes: size, damage: damage?.message });
    });
  }
  for (const { name, zxid } of logNames(await namesIn(disk, logDir))) {
    await visit(logDir, name, async (path) => {
      const scan = await scanLog(disk, path, files.traffic);
      files.logs.push({ path, zxid, bytes: machine.stat(path)?.size ?? 0, ...scan });
    });
  }
  return files;
}

/** A snapshot of a newer format is left to the trial recovery. */
function asDamage(error: unknown): JuteError | undefined {
  if (error instanceof JuteError) return error;
  if (!(error instanceof NewerSnapshotError)) throw error;
  return undefined;
}
