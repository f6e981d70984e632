import { epochOf, ZXID_ZERO, type Zxid, zxidText } from "../../protocol/zxid.ts";
import { StartRejectedError } from "../start-rejected-error.ts";
import type { EpochFiles } from "./epoch-files.ts";

/** The two epochs that an ensemble member stores. Neither may ever decrease (quorum-protocol 3.6). */
export interface Epochs {
  /** The highest epoch that this server has promised to follow. */
  readonly accepted: number;
  /** The epoch of the last leader that this server synced with. The local data is a prefix of that leader's history. */
  readonly current: number;
}

/**
 * Reads a member's epoch files and repairs them where that is safe. A missing file gets the epoch of the last txn.
 *
 * A crash between a sync and the write of `currentEpoch` leaves data that is ahead of `currentEpoch` but not of
 * `acceptedEpoch`. That data is a prefix of its epoch's history, so `currentEpoch` is advanced to match. Apache needs
 * an operator to do this.
 *
 * @param lastZxid the last zxid of the recovered data, or -1 if there is none
 * @throws StartRejectedError if the data and the epochs are inconsistent. Nothing has been changed in that case.
 */
export async function openEpochs(files: EpochFiles, snapDir: string, lastZxid: Zxid): Promise<Epochs> {
  const dataEpoch = epochOf(lastZxid > ZXID_ZERO ? lastZxid : ZXID_ZERO);
  const stored = { accepted: await files.readAccepted(), current: await files.readCurrent() };
  const accepted = stored.accepted ?? dataEpoch;
  const current = Math.max(stored.current ?? dataEpoch, dataEpoch);
  if (current > accepted) {
    throw reject(
      dataEpoch > accepted
        ? `the last txn ${zxidText(lastZxid)} is of epoch ${dataEpoch}, but acceptedEpoch is ${accepted}`
        : `currentEpoch is ${current}, but acceptedEpoch is ${stored.accepted === undefined ? `missing (the last txn is of epoch ${dataEpoch})` : accepted}`,
      snapDir,
    );
  }
  if (stored.accepted === undefined) await files.writeAccepted(accepted);
  if (stored.current !== current) await files.writeCurrent(current);
  return { accepted, current };
}

function reject(what: string, snapDir: string): StartRejectedError {
  return new StartRejectedError(
    "epoch-order",
    `${what}: these are data and epoch files of different ensembles or times, or an epoch file was lost.`,
    {
      file: snapDir,
      fixes:
        "Nothing on disk was changed. " +
        `What can be done: (1) Put the acceptedEpoch and currentEpoch that belong to this data back into ${snapDir}. ` +
        "(2) Run menagerie recover, which shows what each member holds. It can replace this server's data by the " +
        "leader's, or keep it with new epoch files (docs/guides/recovery.md).",
    },
  );
}
