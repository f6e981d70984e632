import type { Clock, Disk } from "../base/ports.ts";
import type { Database } from "../core/tree/database.ts";
import { TimeMachine } from "../history/time-machine.ts";
import { nextZxid, zxidText } from "../protocol/zxid.ts";
import { EpochFiles } from "../storage/directory/epoch-files.ts";
import { installNames, logNames, pathIn, snapshotNames } from "../storage/directory/file-names.ts";
import { filesFrom } from "../storage/log/log-reader.ts";
import { replayLog } from "../storage/recovery/log-replay.ts";
import { loadNewestSnapshot } from "../storage/recovery/snapshot-load.ts";
import { BackupRefused, damaged } from "./backup-refused.ts";
import { checkpointOf } from "./checkpoint.ts";
import { emptyDatabase, encodeSnapshot, FIELD_BYTES_MAX } from "./snapshot-stream.ts";
import { loggedTxns, type Source } from "./source.ts";
import { namesIn } from "./stores/disk-streams.ts";

/** The directories of a server, as in zoo.cfg. */
export interface ServerDirectories {
  readonly dataDir: string;
  readonly dataLogDir?: string | undefined;
}

/**
 * Loads a data directory of Menagerie or of Apache ZooKeeper as a server would, but without locking or changing it.
 *
 * @param warn is told why the data may differ from what the clients have seen
 * @throws BackupRefused, StartRefused, DiskError
 */
export async function directorySource(
  { disk, clock }: { readonly disk: Disk; readonly clock: Clock },
  { dataDir, dataLogDir }: ServerDirectories,
  warn: (text: string) => void = () => {},
): Promise<Source> {
  const [snapDir, logDir] = [pathIn(dataDir, "version-2"), pathIn(dataLogDir ?? dataDir, "version-2")];
  const names = await namesIn(disk, snapDir);
  const refuse = (problem: string) => new BackupRefused("usage", `${snapDir} ${problem}`);
  if (installNames(names).length > 0)
    throw refuse("is being replaced by a snapshot: let its server finish that");
  if (snapshotNames(names).length === 0) throw refuse("has no snapshot: name the dataDir of a server");
  if (await new EpochFiles(disk, snapDir).isFenced()) {
    throw damaged(
      "broken",
      snapDir,
      "its server has found damage and not repaired it yet. Back up another member",
    );
  }
  // A backup of the snapshot alone would silently lack all recent writes.
  if (dataLogDir === undefined && logNames(names).length === 0) {
    throw refuse(
      "has no txn log: add --data-log-dir. If the server has not written yet, name this dataDir there",
    );
  }
  const logs = logNames(await disk.list(logDir));
  if (logs.length === 0 && logNames(names).length > 0)
    throw refuse(`has txn logs, and ${logDir} has none: leave out --data-log-dir`);
  if (logs.length === 0)
    warn(
      `${logDir} has no txn log, so the backup lacks any write after the last snapshot. Check --data-log-dir`,
    );
  if (names.includes("currentEpoch")) {
    warn(
      `${dataDir} belongs to a member of an ensemble. Its log can lack the newest writes, or end with txns that ` +
        "were never committed. If a Menagerie member is serving, back it up with --admin instead",
    );
  }
  const timeMs = clock.now().wallMs;
  const database = await load(disk, snapDir, logDir);
  const checkpoint = checkpointOf(database, timeMs);
  const past = new TimeMachine({ disk, directory: { snapDir, logDir } });
  return {
    name: dataDir,
    checkpoint: async () => checkpoint,
    snapshot: async () => ({ checkpoint, chunks: encodeSnapshot(database) }),
    txns: (after, through) => loggedTxns(past, after, through),
  };
}

async function load(disk: Disk, snapDir: string, logDir: string): Promise<Database> {
  const options = { disk, fieldBytesMax: FIELD_BYTES_MAX, recordBytesMax: FIELD_BYTES_MAX };
  const { loaded, skipped } = await loadNewestSnapshot({
    ...options,
    directory: snapDir,
    createTarget: emptyDatabase,
  });
  if (loaded === undefined)
    throw damaged("broken", skipped[0]?.file ?? snapDir, skipped[0]?.reason ?? "it is empty");
  const { target, zxid, file } = loaded;
  const files = filesFrom(logNames(await disk.list(logDir)), nextZxid(zxid));
  await replayLog({
    ...options,
    directory: logDir,
    files,
    target,
    base: zxid,
    context: { snapshot: file, skipped },
  });
  // A snapshot can hold parts of later txns. Only the log makes it the data of one moment.
  const needed = [target.tree.digests.fuzzyUntil, skipped[0]?.zxid].find(
    (at = zxid) => at > target.lastProcessedZxid,
  );
  if (needed === undefined) return target;
  const detail = `it ends at ${zxidText(target.lastProcessedZxid)}, but a snapshot has reached ${zxidText(needed)}`;
  throw damaged("cut", `The log in ${logDir}`, detail);
}
