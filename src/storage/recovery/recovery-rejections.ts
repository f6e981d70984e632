import { DiskError } from "../../base/ports.ts";
import { nextZxid, ZXID_ZERO, type Zxid, zxidText } from "../../protocol/zxid.ts";
import { LOG_HEADER_BYTES, type LogEnd, type LogRecord } from "../log/log-format.ts";
import { StartRejectedError } from "../start-rejected-error.ts";
import type { SkippedSnapshot } from "./snapshot-load.ts";

/** The recovery state that is included in the message when startup is rejected. */
export interface RejectionContext {
  /** The snapshot that was loaded, if any. */
  readonly snapshot: string | undefined;
  readonly skipped: readonly SkippedSnapshot[];
}

const NOTHING_CHANGED = "Nothing on disk was changed.";
const FROM_THE_LEADER =
  "In an ensemble: do not delete, cut or move files. Run menagerie recover, which shows what each member holds and " +
  "what each choice would lose (docs/guides/recovery.md).";
const REMOVE_OBSTACLE =
  "remove the cause that is named above, and start again. Only if the file is beyond repair, move it out of " +
  "version-2. The next start then lists what is left to do.";
const BEGIN_EMPTY =
  "A single server without a backup: move version-2 (in dataDir and dataLogDir) aside, and start. Then the server " +
  "begins empty: everything is lost permanently.";

/** Formats a numbered list of fixes: that for an ensemble, then those for a single server, the least loss first. */
function formatFixes(...standalone: readonly string[]): string {
  const fixes = [FROM_THE_LEADER, ...standalone].map((fix, at) => `(${at + 1}) ${fix}`);
  return `${NOTHING_CHANGED} What can be done: ${fixes.join(" ")}`;
}

/** The position in the log beyond which recovery cannot continue. */
interface Place {
  readonly file: string;
  readonly offset: number;
  /** The last recoverable zxid, or 0 if there is none. */
  readonly lastZxid: Zxid;
}

/** Describes the last resort, which is to discard the log from this position on, and says what is lost. */
function continueWithout({ skipped }: RejectionContext, { file, offset, lastZxid }: Place): string {
  const isCut = offset > LOG_HEADER_BYTES;
  const cut = isCut ? `cut ${file} there (truncate -s ${offset} ${file}), ` : "";
  const moved = [
    ...(isCut ? [] : [file]),
    "all later log files",
    ...skipped.filter(({ zxid }) => zxid > lastZxid).map((snapshot) => snapshot.file),
  ];
  const outcome =
    lastZxid > ZXID_ZERO
      ? `has every txn up to ${zxidText(lastZxid)}, and all later ones are lost permanently`
      : "begins empty: everything is lost permanently";
  return (
    "A single server without a backup: run menagerie recover with --keep. Or by hand: " +
    `copy version-2, ${cut}move ${moved.join(" and ")} out of it, and start. Then the server ${outcome}.`
  );
}

/** Builds the error for log corruption that a crash cannot explain. */
export function rejectDamage(context: RejectionContext, place: Place, detail: string): StartRejectedError {
  const { file, offset, lastZxid } = place;
  return new StartRejectedError(
    "log-corrupt",
    `the transaction log ${file} is damaged at offset ${offset}: ${detail}. Txns up to ${zxidText(lastZxid)} are readable; later ` +
      `ones may have been acknowledged.${showSkipped(context)}`,
    {
      file,
      offset,
      fixes: formatFixes(
        "A single server: put this file back from a backup that has it intact.",
        continueWithout(context, place),
      ),
    },
  );
}

/** Builds the error for a record that has its checksum. That proves no damage, so nothing is to be discarded. */
export function rejectUndecodable(
  file: string,
  { offset, zxid }: LogRecord,
  error: Error,
): StartRejectedError {
  return new StartRejectedError(
    "log-corrupt",
    `the transaction log ${file} has a valid checksum at offset ${offset} (txn ${zxidText(zxid)}), but a txn that ` +
      `cannot be decoded: ${error.message}. Another version may have written it.`,
    { file, offset, fixes: formatFixes("A single server: start the version that wrote it.") },
  );
}

/** Replaces the advice of a rejection that may only result from a snapshot that is not known to be damaged. */
export function rejectUnproven(
  { reason, finding, file, offset, lastZxid }: StartRejectedError,
  snapshot: SkippedSnapshot,
): StartRejectedError {
  return new StartRejectedError(reason, finding, {
    file,
    offset,
    lastZxid,
    cause: snapshot.obstacle,
    fixes: formatFixes(`${snapshot.file} may be intact: ${REMOVE_OBSTACLE}`),
  });
}

/** Builds the error for a snapshot that is not known to be damaged, and that the other files cannot replace. */
export function rejectObstacle({ file, reason, obstacle }: SkippedSnapshot): StartRejectedError {
  if (obstacle instanceof DiskError) return rejectInaccessible(obstacle);
  return new StartRejectedError("data-inaccessible", `${file} is intact, but cannot be loaded: ${reason}.`, {
    file,
    cause: obstacle,
    fixes: NOTHING_CHANGED,
  });
}

/** The possible causes of a gap in the log. */
export interface GapCause {
  /** An earlier file that ends with a torn record. */
  readonly torn: { readonly path: string; readonly end: LogEnd } | undefined;
  /** A snapshot that cannot be read, and holds the txns that are missing. */
  readonly bridge: SkippedSnapshot | undefined;
}

/** Builds the error for txns that are missing between `lastZxid` and `record`. */
export function rejectGap(
  context: RejectionContext,
  lastZxid: Zxid,
  record: LogRecord,
  file: string,
  { torn, bridge }: GapCause,
): StartRejectedError {
  const { offset } = record;
  let cause = context.snapshot === undefined ? "" : ` The snapshot used is ${context.snapshot}.`;
  if (torn !== undefined) {
    cause = ` ${torn.path} ends at offset ${torn.end.offset} with an incomplete record (${torn.end.detail}).`;
  } else if (bridge !== undefined) {
    cause = ` ${bridge.file} holds what was between them, and cannot be used.`;
  }
  return new StartRejectedError(
    "log-gap",
    `txns are missing: ${zxidText(lastZxid)} is followed by ${zxidText(record.zxid)}, at offset ${offset} of ${file}.` +
      `${cause}${showSkipped(context)}`,
    {
      file,
      offset,
      lastZxid,
      fixes: formatFixes(
        "A single server: the log must continue where the snapshot ends, even if they come from a backup. Look there, and wherever files " +
          `were moved to, for the log files with the txns from ${zxidText(nextZxid(lastZxid))} on, or for a newer snapshot, put them ` +
          "beside the others, and start again.",
        continueWithout(context, { file, offset, lastZxid }),
      ),
    },
  );
}

/** Builds the error for a log whose zxids go backwards, which suggests that two histories were mixed. */
export function rejectOrder(
  context: RejectionContext,
  lastZxid: Zxid,
  record: LogRecord,
  file: string,
): StartRejectedError {
  const { offset } = record;
  return new StartRejectedError(
    "log-order",
    `the transaction log goes back: ${zxidText(lastZxid)} is followed by a different ${zxidText(record.zxid)}, at offset ` +
      `${offset} of ${file}. Files of two lineages seem to be mixed, such as those of a backup and those written since.` +
      showSkipped(context),
    {
      file,
      offset,
      fixes: formatFixes(
        "A single server: decide which lineage is to stay, move the logs and snapshots of the other one out of version-2, and start again.",
        continueWithout(context, { file, offset, lastZxid }),
      ),
    },
  );
}

export function rejectNewer(file: string, end: LogEnd): StartRejectedError {
  return new StartRejectedError(
    "newer-format",
    `${file} was written by a newer version: ${end.detail}. Start the version that wrote it.`,
    { file, offset: end.offset, fixes: NOTHING_CHANGED },
  );
}

/**
 * Whether a log is sufficient without a snapshot.
 * - `complete`: it starts with the very first txn.
 * - `late`: earlier txns are missing.
 * - `unknown`: it starts with the first txn of an epoch and has no digest to show whether any came before.
 */
export type LogStart = "complete" | "late" | "unknown";

const TRUST_ONCE = "start once with zookeeper.snapshot.trust.empty=true";

/** Describes the fix that is left when there is only the log and no snapshot. */
function fromLogAlone(beginning: LogStart | undefined): string {
  switch (beginning) {
    case "complete":
      return `A single server without a backup: the log begins with the first txn, so nothing is missing if it is replayed on an empty tree: ${TRUST_ONCE}.`;
    case "unknown":
      return (
        "A single server without a backup: the log begins with the first txn of an epoch, and does not show whether there were earlier txns. If this " +
        `ensemble began with it, and never had a snapshot, ${TRUST_ONCE}. If not, everything older would be lost permanently.`
      );
    case "late":
    case undefined:
      return BEGIN_EMPTY;
  }
}

/** Builds the error for a directory that has snapshots, none of which is readable. */
export function rejectSnapshots(
  directory: string,
  skipped: readonly SkippedSnapshot[],
  beginning: LogStart | undefined,
): StartRejectedError {
  const isLogEnough = beginning === "complete" || beginning === "unknown";
  const aside = isLogEnough ? ` Move the damaged snapshots out of ${directory} before that.` : "";
  return new StartRejectedError(
    "snapshots-unreadable",
    `none of the snapshots in ${directory} can be read.${listSkipped(skipped)}`,
    {
      file: skipped[0]!.file,
      fixes: formatFixes(
        "A single server: put a snapshot from a backup there, and beside it all logs that were written since.",
        fromLogAlone(beginning) + aside,
      ),
    },
  );
}

/** Builds the error for a log that has no snapshot to start from. */
export function rejectMissingSnapshot(
  logDir: string,
  snapDir: string,
  beginning: LogStart,
  skipped: readonly SkippedSnapshot[],
): StartRejectedError {
  const isLate = beginning === "late";
  return new StartRejectedError(
    "snapshot-missing",
    `No snapshot found, but there are log entries: ${logDir} has txns and ${snapDir} has no usable snapshot.` +
      `${listSkipped(skipped)}${isLate ? " The log does not begin with the first txn, so it is not enough by itself." : ""} ` +
      "Is dataDir right, is its disk mounted?",
    {
      file: snapDir,
      fixes: formatFixes(
        `A single server: put a snapshot from a backup into ${snapDir}; the log must reach back to it.`,
        fromLogAlone(beginning),
      ),
    },
  );
}

/** Builds the error for an I/O failure during recovery. */
export function rejectInaccessible(error: DiskError): StartRejectedError {
  return new StartRejectedError(
    "data-inaccessible",
    `the data of this server cannot be read or prepared: ${error.message}. Check the disk, its free space, and that the ` +
      "user of this process may read and write there.",
    { file: error.path, cause: error },
  );
}

function showSkipped(context: RejectionContext): string {
  return context.skipped.length === 0
    ? ""
    : ` Newer snapshots could not be used.${listSkipped(context.skipped)}`;
}

function listSkipped(skipped: readonly SkippedSnapshot[]): string {
  return skipped.map(({ file, reason }) => ` ${file}: ${reason}.`).join("");
}
