import type { Check } from "../../../monitor/health/check.ts";
import { RESYNC } from "../../../monitor/health/server-checks.ts";
import { counterOf, EPOCH_MAX, epochOf, zxidText } from "../../../protocol/zxid.ts";
import { LOG_HEADER_BYTES } from "../../../storage/log/log-format.ts";
import type { DataFacts } from "./data-facts.ts";

const REPAIR =
  "Do not delete or cut files. Start all members: a Menagerie member repairs this from its peers. If it stays " +
  "damaged, or is standalone or Apache's, run menagerie recover; see docs/guides/recovery.md.";

/** The checks of whether a server can start from its files, and with all of its data. */
export const RECOVERY_CHECKS: readonly Check<DataFacts>[] = [
  {
    id: "file-unreadable",
    level: "error",
    when: "A log or a snapshot cannot be read.",
    meaning: "If the server gets the same error, it cannot start from that file.",
    fix: "Run the doctor as the server's user. If the error stays, check permissions, links and the kernel log.",
    find: (facts) => [...facts.unreadable, ...rejections("data-inaccessible")(facts)],
  },
  {
    id: "log-damaged",
    level: "error",
    when: "A log that the next start needs has a damaged record.",
    meaning: "This server has lost transactions that may have been acknowledged. Its disk may be failing.",
    fix: REPAIR,
    find: rejections("log-corrupt"),
  },
  {
    id: "log-gap",
    level: "error",
    when: "Transactions are missing between the snapshot and the end of the log.",
    meaning: "A log file was deleted or cut. Apache before 3.9.4 starts anyway, and serves wrong data.",
    fix: `Put the missing file back if you have it. ${REPAIR}`,
    find: rejections("log-gap"),
  },
  {
    id: "newest-log-missing",
    level: "error",
    when: "The newest log file that the server has written is gone.",
    meaning: "Its writes are missing. A standalone server refuses to start, and a member needs a repair.",
    fix:
      "Check dataLogDir and its mount, and put the file back if you have it. Otherwise start the server: a member " +
      "repairs itself from its peers, and a standalone server names the ways out. See docs/guides/recovery.md.",
    find: ({ lostLog }) => lostLog,
  },
  {
    id: "log-zeroed",
    level: "error",
    when: "A log has zeroed sectors before intact records.",
    meaning:
      "A power failure, a bad disk or a copy of a running server has left a hole. The later records are unusable.",
    fix: REPAIR,
    find: ({ recovered }) =>
      recovered?.zeroed !== undefined &&
      `${recovered.zeroed.path} has zeros at offset ${recovered.zeroed.offset}, after ${zxidText(recovered.zeroed.after)}.`,
  },
  {
    id: "epoch-gap",
    level: "error",
    when: "The tree digest stops matching at the start of an epoch.",
    meaning: "The last transactions before that epoch are missing. A log file was probably deleted or cut.",
    fix: `Put the missing file back if you have it. ${REPAIR}`,
    find: ({ recovered }) =>
      recovered?.epochGap !== undefined &&
      `Transactions are missing between ${zxidText(recovered.epochGap.after)} and ${recovered.epochGap.path}.`,
  },
  {
    id: "histories-mixed",
    level: "error",
    when: "The log has different transactions with the same zxid.",
    meaning: "Files of a backup or of another server were copied over existing data.",
    fix: `On a standalone server, move the files of the unwanted lineage out of version-2. In an ensemble: ${RESYNC}`,
    find: rejections("log-order"),
  },
  {
    id: "snapshot-missing",
    level: "error",
    when: "There are logs but no snapshot.",
    meaning:
      "The snapshots are on another disk or were deleted, or the data is from a 3.4 server that has not taken a snapshot yet.",
    fix:
      "If you named a dataLogDir, name the server's zoo.cfg instead. " +
      `Otherwise check dataDir and its mount. After 3.4, start once with snapshot.trust.empty=true. ${REPAIR}`,
    find: rejections("snapshot-missing"),
  },
  {
    id: "no-usable-snapshot",
    level: "error",
    when: "Every snapshot is damaged.",
    meaning: "The server cannot rebuild its tree from this directory.",
    fix: REPAIR,
    find: rejections("snapshots-unreadable"),
  },
  {
    id: "format-too-new",
    level: "error",
    when: "A file has a newer format than this release reads.",
    meaning: "A later release has written the data, and this one refuses to start on it.",
    fix: "Use the release that wrote the file.",
    find: rejections("newer-format"),
  },
  {
    id: "snapshot-damaged",
    level: "warning",
    when: "A snapshot is incomplete or has a wrong checksum.",
    meaning:
      "It is useless for a start or as a backup. A crash, a full disk or a failing disk has caused this.",
    fix:
      "Check the disk. Keep all older snapshots and logs until there is a newer valid snapshot. " +
      "menagerie recover shows how far the data is readable.",
    find: ({ snapshots, recovered }) => [
      ...snapshots.map(({ path, damage }) => damage !== undefined && `${path}: ${damage}.`),
      ...(recovered?.skippedSnapshots ?? []).map(({ file, reason }) => `${file}: ${reason}.`),
    ],
  },
  {
    id: "old-log-damaged",
    level: "warning",
    when: "A log that the next start does not read has a damaged record.",
    meaning:
      "The server can start, but it cannot fall back to an older snapshot or answer history queries for that range.",
    fix: "Check the disk, and take a new backup. menagerie recover shows which transactions are readable.",
    find: ({ logs, recovered }) =>
      recovered !== undefined &&
      logs.map(
        ({ path, end }) =>
          (end.kind === "corrupt" || end.kind === "foreign") &&
          `${path}, offset ${end.offset}: ${end.detail}.`,
      ),
  },
  {
    id: "log-torn",
    level: "advice",
    when: "The log ends with an incomplete write.",
    meaning:
      "The server crashed, or the file was copied while in use. After a crash nothing acknowledged is lost.",
    fix: "Leave the file as it is: the next start drops that write. Find out why the server stopped.",
    find: ({ recovered }) =>
      recovered?.zeroed === undefined &&
      recovered?.logTail.torn.map(({ name, offset }) => `${name} is incomplete from offset ${offset}.`),
  },
  {
    id: "log-without-header",
    level: "warning",
    when: "A log file is too short for its header.",
    meaning: "The disk was probably full. Most Apache releases refuse to start with such a file.",
    fix: "Make room on the disk, and delete that file while the server is stopped. It holds no transaction.",
    find: ({ logs }) =>
      logs.map(({ path, bytes }) => bytes < LOG_HEADER_BYTES && `${path} has ${bytes} bytes.`),
  },
  {
    id: "log-misnamed",
    level: "warning",
    when: "The name of a log differs from its first zxid.",
    meaning:
      "Recovery and purging select files by name, so they can skip or delete transactions that are needed.",
    fix: "Stop the server, and name the file log.ZXID after its first transaction, without 0x.",
    find: ({ logs }) =>
      logs.map(
        ({ path, zxid, firstZxid = zxid }) =>
          firstZxid !== zxid && `${path} starts with ${zxidText(firstZxid)}.`,
      ),
  },
  {
    id: "logs-missing",
    level: "warning",
    when: "A voter has taken several snapshots, but its dataLogDir has no log.",
    meaning: "The server would start from its snapshot, without any of the writes that came after it.",
    fix:
      "Before you start it, check dataLogDir and its mount. Make sure that no job deletes log.* as text logs. " +
      "If the logs are lost, run menagerie recover.",
    find: ({ config, logs, logDir, snapshots, lostLog }) =>
      lostLog === undefined &&
      config?.ensemble.peerType === "participant" &&
      logs.length === 0 &&
      snapshots.filter(({ zxid }) => counterOf(zxid) > 0).length > 1 &&
      `There is no log in ${logDir}.`,
  },
  {
    id: "log-ends-inside-snapshot",
    level: "warning",
    when: "The log ends before the last transaction that ran while the snapshot was written.",
    meaning:
      "The tree may hold only a part of those transactions. A backup has probably copied the logs first.",
    fix:
      "Get the rest of the log. In a backup, always copy the snapshots before the logs. " +
      "If the log is lost, run menagerie recover.",
    find: ({ recovered, logs }) => {
      const needed = recovered?.target.tree.digests.fuzzyUntil;
      return (
        needed !== undefined && logs.length > 0 && `The snapshot needs the log up to ${zxidText(needed)}.`
      );
    },
  },
  {
    id: "stored-digest-mismatch",
    level: "error",
    when: "The recovered tree does not have the digest that was recorded with it.",
    meaning: "The checksums are right, but the data differs from what the leader had at that zxid.",
    fix: `${RESYNC} On a standalone server, restore a backup.`,
    find: ({ mismatchZxid, recovered }) =>
      // Report this only if recovery succeeded. A missing snapshot or log also changes the digest, and other checks
      // report that.
      recovered !== undefined &&
      recovered.epochGap === undefined &&
      mismatchZxid !== undefined &&
      `The digest first differs at ${zxidText(mismatchZxid)}.`,
  },
  {
    id: "repair-pending",
    level: "error",
    when: "A member has marked its data as damaged.",
    meaning:
      "It neither votes nor serves until it has the data from its peers. Apache cannot start here meanwhile.",
    fix: "Keep it running, and start all other members. Do not edit currentEpoch. If it stays so, run menagerie recover.",
    find: ({ isUnderRepair, snapDir }) => isUnderRepair && `currentEpoch in ${snapDir} has the mark.`,
  },
  {
    id: "epoch-file-invalid",
    level: "error",
    when: "acceptedEpoch or currentEpoch holds no valid number.",
    meaning: "The member does not know what it has promised to a leader, and does not start.",
    fix: RESYNC,
    find: rejections("epoch-file"),
  },
  {
    id: "epochs-inconsistent",
    level: "error",
    when: "acceptedEpoch is lower than currentEpoch or than the epoch of the data.",
    meaning: "The files come from different servers or times, and the member does not start.",
    fix: RESYNC,
    find: rejections("epoch-order"),
  },
  {
    id: "current-epoch-behind",
    level: "warning",
    when: "currentEpoch is lower than the epoch of the data.",
    meaning:
      "The member crashed during a sync. Menagerie corrects this at its start, but Apache refuses to start.",
    fix: `For an Apache member: ${RESYNC}`,
    find: ({ recovered, currentEpoch, acceptedEpoch = 0 }) => {
      const epoch = recovered === undefined ? 0 : epochOf(recovered.lastZxid);
      return (
        (currentEpoch ?? epoch) < epoch &&
        epoch <= acceptedEpoch &&
        `currentEpoch is ${currentEpoch}, but the data is of epoch ${epoch}.`
      );
    },
  },
  {
    id: "epochs-without-data",
    level: "error",
    when: "A member has been in an epoch, but has neither snapshots nor logs.",
    meaning: "Elections compare epochs first, so this empty server can win against one that has older data.",
    fix: `Put the files back if you have them. Otherwise: ${RESYNC}`,
    find: ({ currentEpoch = 0, snapshots, logs, isUnderRepair }) =>
      currentEpoch > 0 &&
      snapshots.length + logs.length === 0 &&
      !isUnderRepair &&
      `currentEpoch is ${currentEpoch}, and there is no data.`,
  },
  {
    id: "epoch-near-limit",
    level: "warning",
    when: "The epoch is above half of Menagerie's limit of 2,097,151.",
    meaning:
      "Elections have run in a loop for a long time, or the file was edited. Menagerie stops at the limit.",
    fix: "Find the cause of the elections. To start at epoch 1 again, export the tree into a new ensemble.",
    find: ({ acceptedEpoch = 0 }) => acceptedEpoch > EPOCH_MAX / 2 && `acceptedEpoch is ${acceptedEpoch}.`,
  },
  {
    id: "member-data-standalone",
    level: "warning",
    when: "The data is that of a member, but zoo.cfg describes a standalone server.",
    meaning:
      "Alone, the server would serve another tree than its ensemble. Its writes are set aside if it ever joins again.",
    fix: "Restore the server lines. If it is to run alone, delete safety.committed if that exists, and no other file.",
    find: ({ config, currentEpoch = 0, isOfMember }) =>
      config?.ensemble.isDistributed === false &&
      currentEpoch > 0 &&
      `The server was a member in epoch ${currentEpoch}${isOfMember ? ", and refuses to start alone" : ""}.`,
  },
];

/** Finds the rejections of one kind, without the list of fixes that the server would log after them. */
function rejections(wanted: string): (facts: DataFacts) => string[] {
  return (facts) => facts.rejections.filter(({ reason }) => reason === wanted).map(({ finding }) => finding);
}
