// Finds the losses at the end of a member's log, which leave files that look intact (docs/internals/repair.md#a-missing-log).
import type { Config } from "../../../config/config.ts";
import { lostTxn } from "../../../core/zab/lineage/lineage.ts";
import { type Zxid, zxidText } from "../../../protocol/zxid.ts";
import type { DataDirectory } from "../../../storage/directory/data-directory.ts";
import { EpochFiles } from "../../../storage/directory/epoch-files.ts";
import { logNames } from "../../../storage/directory/file-names.ts";
import { findLostLog } from "../../../storage/directory/log-mark.ts";
import type { Damage } from "../../../storage/repair/diagnosis.ts";
import type { HostPorts } from "../../host-ports.ts";
import { SafetyFiles } from "../safety/safety-files.ts";

const CHECK_MOUNT = "Check that its volume is mounted, and that dataLogDir is right.";

/**
 * @param lastZxid the last txn of the recovered data, or undefined if the recovery has failed
 * @param wasCut whether the member has just cut its log at a hole, which may have removed the only file
 */
export async function findLogLoss(
  { storage }: Config,
  ports: HostPorts,
  directory: DataDirectory,
  lastZxid: Zxid | undefined,
  wasCut: boolean,
): Promise<Damage | undefined> {
  const { snapDir, logDir } = directory;
  // A lost file is damage even without a recorded change. Otherwise the member would write a file of the same name into
  // an empty mount point, and a later mount would replace it unnoticed.
  const lostFile = await findLostLog(ports.disk, directory);
  if (lostFile !== undefined) return { finding: `${lostFile} ${CHECK_MOUNT}`, logEnd: "lost" };
  const hasLogs = wasCut || logNames(await ports.disk.list(logDir)).length > 0;
  // Beside the snapshots, or without `forceSync`, a short log is what a power failure can leave.
  if (lastZxid === undefined || (hasLogs && (logDir === snapDir || !storage.syncsLog))) return undefined;
  const lost = await lostChange(ports, snapDir, lastZxid);
  if (lost === undefined) return undefined;
  const finding = `${logDir} has no log after ${zxidText(lastZxid)}, although this server has logged txns up to ${zxidText(lost)}.`;
  // The files of an earlier release have no mark, but a log without any file is certainly not just an older copy.
  if (!hasLogs) return { finding: `${finding} ${CHECK_MOUNT}`, logEnd: "lost" };
  return { finding: `${finding} Its volume may be from an older copy than dataDir.`, logEnd: "short" };
}

/** A change beyond `lastZxid` that the member has logged and recorded as committed. */
async function lostChange(
  { disk, log }: HostPorts,
  snapDir: string,
  lastZxid: Zxid,
): Promise<Zxid | undefined> {
  const epochs = new EpochFiles(disk, snapDir);
  const stored = { current: (await epochs.readCurrent()) ?? 0, accepted: (await epochs.readAccepted()) ?? 0 };
  const { lineage, committed, committedChange } = await new SafetyFiles(disk, snapDir, log).read(stored);
  if (committedChange === undefined || lineage.epochs.length === 0) return undefined;
  // Only `committed` is known to have been on this disk. An observer that keeps no log records later changes too.
  return lostTxn({ lineage, committed: Math.min(committed, committedChange.min) as Zxid, lastZxid });
}
