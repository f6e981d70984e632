import { Buffer } from "node:buffer";
import { resolve } from "node:path";
import type { Clock, Disk } from "../base/ports.ts";
import { HistoryReader } from "../history/history-reader.ts";
import { type ServerDirectories, versionDirectories } from "../storage/directory/data-directory.ts";
import { logNames, snapshotNames } from "../storage/directory/file-names.ts";
import { BackupRejectedError } from "./backup-rejected-error.ts";
import { checkpointOf } from "./checkpoint.ts";
import { loadDirectory, markedDamage, rejectPendingInstall } from "./load-directory.ts";
import { namesIn } from "./locations/disk-streams.ts";
import { lastRestore } from "./restore-marker.ts";
import { encodeSnapshot } from "./snapshot-stream.ts";
import { loggedTxns, type Source } from "./source.ts";

/** The header of a part has a size limit, and a finding can list any number of files. */
const DAMAGE_BYTES_MAX = 2000;

/**
 * Loads a data directory of Menagerie or of Apache ZooKeeper as a server would, but without locking or changing it.
 * Damage is reported in the checkpoint.
 *
 * @param warn called with the reason why the data may differ from what the clients have seen
 * @throws BackupRejectedError, StartRejectedError, DiskError
 */
export async function directorySource(
  { disk, clock }: { readonly disk: Disk; readonly clock: Clock },
  { dataDir, dataLogDir }: ServerDirectories,
  warn: (text: string) => void = () => {},
): Promise<Source> {
  const { snapDir, logDir } = versionDirectories({ dataDir, dataLogDir });
  const names = await namesIn(disk, snapDir);
  const reject = (problem: string) => new BackupRejectedError("usage", `${snapDir} ${problem}`);
  rejectPendingInstall(snapDir, names);
  if (snapshotNames(names).length === 0) throw reject("has no snapshot: name the dataDir of a server");
  // A backup of the snapshot alone would silently lack all recent writes. Known damage is reported instead.
  const logs = logNames(await disk.list(logDir));
  if (logs.length === 0 && logNames(names).length > 0)
    throw reject(`has txn logs, and ${logDir} has none: leave out --data-log-dir`);
  const isUnwritten = dataLogDir !== undefined && resolve(logDir) === resolve(snapDir);
  if (logs.length === 0 && !isUnwritten && (await markedDamage(disk, snapDir)) === undefined) {
    const step = dataLogDir === undefined ? ": add" : `, and neither has ${logDir}: correct`;
    throw reject(
      `has no txn log${step} --data-log-dir. If the server has not written yet, name this dataDir there`,
    );
  }
  if (logs.length === 0)
    warn(`${logDir} has no txn log, so the backup lacks any write after the last snapshot`);
  if (names.includes("currentEpoch")) {
    warn(
      `${dataDir} belongs to a member of an ensemble. Its log can lack the newest writes, or end with txns that ` +
        "were never committed. If a Menagerie member is serving, back it up with --admin instead",
    );
  }
  const timeMs = clock.now().wallMs;
  const { database, damage } = await loadDirectory(disk, { snapDir, logDir }, warn);
  const checkpoint = {
    ...checkpointOf(database, timeMs),
    ...(await lastRestore(disk, dataDir)),
    ...(damage !== undefined && { damage: shortened(damage) }),
  };
  const history = new HistoryReader({ disk, directory: { snapDir, logDir } });
  return {
    name: dataDir,
    checkpoint: async () => checkpoint,
    snapshot: async () => ({ checkpoint, chunks: encodeSnapshot(database) }),
    txns: (after, through) => loggedTxns(history, after, through),
  };
}

function shortened(text: string): string {
  if (Buffer.byteLength(JSON.stringify(text)) <= DAMAGE_BYTES_MAX) return text;
  return shortened(`${text.slice(0, Math.floor(text.length * 0.9))}...`);
}
