import { type Disk, DiskError } from "../../../base/ports.ts";
import type { Config } from "../../../config/config.ts";
import { Database } from "../../../core/tree/database.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import type { DataDirectory } from "../../../storage/directory/data-directory.ts";
import { EpochFiles } from "../../../storage/directory/epoch-files.ts";
import { openEpochs } from "../../../storage/directory/epoch-rules.ts";
import { findLostLog } from "../../../storage/directory/log-mark.ts";
import { isMemberDirectory } from "../../../storage/directory/safety-record.ts";
import { type Recovered, recover } from "../../../storage/recovery/recovery.ts";
import { StartRejectedError } from "../../../storage/start-rejected-error.ts";
import { frozenDisk } from "./frozen-disk.ts";
import type { FileScan } from "./scan-files.ts";
import { RECORD_BYTES_MAX } from "./scan-log.ts";

/** What would happen if a server started on the data. */
export interface TrialStart {
  readonly rejections: StartRejectedError[];
  recovered?: Recovered<Database> | undefined;
  /** The first txn after which the tree had another digest than the recorded one. */
  mismatchZxid?: Zxid;
  /** Set if the newest log file is gone. */
  lostLog?: string | undefined;
  /** Whether a standalone server would refuse the directory, because a member has used it last. */
  isOfMember?: boolean;
  currentEpoch?: number | undefined;
  acceptedEpoch?: number | undefined;
}

/** Runs the server's own recovery on the scanned files, so that the doctor and a real start reach the same verdict. */
export async function trialStart(
  realDisk: Disk,
  directory: DataDirectory,
  scan: FileScan,
  config: Config | undefined,
): Promise<TrialStart> {
  const disk = frozenDisk(realDisk, lengthsOf(scan));
  const trial: TrialStart = { rejections: [] };
  const rejected = (error: unknown): undefined => {
    if (!(error instanceof StartRejectedError)) throw error;
    trial.rejections.push(error);
  };
  const limits = { recordBytesMax: RECORD_BYTES_MAX, fieldBytesMax: RECORD_BYTES_MAX };
  const createTarget = () =>
    new Database({
      ...limits,
      hasDigest: config?.tree.hasDigest ?? true,
      hasExtendedTypes: config?.tree.hasExtendedTypes ?? false,
      emulate353TTLNodes: config?.tree.emulates353TtlNodes ?? false,
      onDigestMismatch: ({ zxid }) => (trial.mismatchZxid ??= zxid),
    });
  const isEmptySnapshotTrusted = config?.storage.trustsEmptySnapshot ?? false;
  trial.recovered = await recover({ disk, directory, createTarget, isEmptySnapshotTrusted, ...limits }).catch(
    rejected,
  );
  // Without a configuration and without any log, the log is probably just in a directory that was not named.
  const knowsLogDir = config !== undefined || scan.logs.length > 0 || directory.logDir !== directory.snapDir;
  if (knowsLogDir) trial.lostLog = await findLostLog(realDisk, directory).catch(unlessUnreadable);
  trial.isOfMember = (await isMemberDirectory(realDisk, directory.snapDir).catch(unlessUnreadable)) === true;
  const epochs = new EpochFiles(disk, directory.snapDir);
  trial.currentEpoch = await epochs.readCurrent().catch(rejected);
  trial.acceptedEpoch = await epochs.readAccepted().catch(rejected);
  if (trial.recovered !== undefined && config?.ensemble.isDistributed !== false)
    await openEpochs(epochs, directory.snapDir, trial.recovered.lastZxid).catch(rejected);
  return trial;
}

/** The scan reports files that this user cannot read. */
function unlessUnreadable(error: unknown): undefined {
  if (!(error instanceof DiskError)) throw error;
}

function lengthsOf({ snapshots, logs }: FileScan): Map<string, number> {
  return new Map([
    ...snapshots.map(({ path, bytes }) => [path, bytes] as const),
    ...logs.map(({ path, bytes, end }) => [path, end.kind === "clean" ? end.offset : bytes] as const),
  ]);
}
