import type { StatsFs } from "node:fs";
import { isNearlyFull } from "../../../admin/insights.ts";
import type { Check } from "../../../monitor/health/check.ts";
import { condition } from "../../../monitor/health/conditions.ts";
import { HOUR_MS, MIB, mebibytes } from "../../../monitor/health/units.ts";
import {
  installNames,
  isLogFileName,
  isSnapshotFileName,
  isSnapshotLeftover,
  logNames,
  pathIn,
  snapshotNames,
} from "../../../storage/directory/file-names.ts";
import { setsIn } from "../../../storage/set-aside/set-names.ts";
import { allowsEveryone } from "../machine.ts";
import type { DataFacts } from "./data-facts.ts";

/** The numbers by which Linux names file systems in statfs(2). */
const IN_MEMORY: Readonly<Record<number, string>> = { 16914836: "tmpfs", 2240043254: "ramfs" };
const ON_NETWORK: Readonly<Record<number, string>> = { 26985: "NFS", 4283649346: "CIFS", 4266872130: "SMB" };
const OVERLAY = 0x794c7630;

/** What to do about a disk that fills up. */
const MAKE_ROOM = condition("server-disk-nearly-full").fix;

/** The checks of names, permissions and file systems. */
export const DIRECTORY_CHECKS: readonly Check<DataFacts>[] = [
  {
    id: "disk-nearly-full",
    level: "warning",
    when: "Less than 20 % and less than 10 GiB of a data disk are free, including what the server can delete.",
    meaning:
      "A server stops when it cannot write its log. The disks of all members tend to fill up together.",
    fix: MAKE_ROOM,
    find: volumes(
      ({ bavail, blocks, bsize }, reclaimableBytes) =>
        isNearlyFull(bavail * bsize + reclaimableBytes, blocks * bsize) &&
        `has ${mebibytes(bavail * bsize)} free`,
    ),
  },
  {
    id: "no-room-for-snapshot",
    level: "error",
    when: "The free space is less than the newest snapshot plus 64 MiB.",
    meaning: "The next snapshot or the log after it will not fit. Every start writes a snapshot too.",
    fix: MAKE_ROOM,
    find: ({ machine, snapDir, snapshots, reclaimableBytes }) => {
      const { bavail = 0, bsize = 0, blocks = 0 } = machine.volume(snapDir) ?? {};
      const needed = (snapshots[0]?.bytes ?? 0) + 64 * MIB;
      return (
        blocks > 0 &&
        bavail * bsize + (reclaimableBytes.get(snapDir) ?? 0) < needed &&
        `${snapDir} has ${mebibytes(bavail * bsize)} free, and needs ${mebibytes(needed)}.`
      );
    },
  },
  {
    id: "inodes-exhausted",
    level: "warning",
    when: "A data disk has fewer than 1,000 free inodes.",
    meaning: "The server will fail to create its next log, although there is free space.",
    fix: "Find the directory with very many files on that disk, for example with du --inodes.",
    find: volumes(({ files, ffree }) => files > 0 && ffree < 1000 && `has ${ffree} free inodes`),
  },
  {
    id: "data-in-memory",
    level: "warning",
    when: "The data is on tmpfs or ramfs.",
    meaning: "A reboot erases it, including writes that this server has acknowledged.",
    fix: "Stop the server, and move the data to a persistent disk.",
    find: volumes(({ type }) => type in IN_MEMORY && `is on ${IN_MEMORY[type]}`),
  },
  {
    id: "data-on-network-share",
    level: "warning",
    when: "The data is on NFS or SMB.",
    meaning: "Every write waits for the file server, and members that share it fail together.",
    fix: "Give each member a local disk or a block volume.",
    find: volumes(({ type }) => type in ON_NETWORK && `is on ${ON_NETWORK[type]}`),
  },
  {
    id: "data-in-container-layer",
    level: "advice",
    when: "The data is on an overlay file system.",
    meaning: "It is lost when the container is replaced.",
    fix: "Mount a volume at both dataDir and dataLogDir.",
    find: volumes(({ type }) => type === OVERLAY && "is on overlayfs"),
  },
  {
    id: "data-writable",
    level: "warning",
    when: "The mode of a version-2 directory lets every user write it.",
    meaning: "Any local user can add or replace data files, regardless of ACLs.",
    fix: "Give the directory to the server's user, and run chmod o-rwx on it.",
    find: ({ snapDir, logDir, machine }) =>
      [snapDir, logDir].map(
        (path) => allowsEveryone("write", machine.stat(path)) && `Everybody may write ${path}.`,
      ),
  },
  {
    id: "owners-mixed",
    level: "warning",
    when: "The logs and snapshots belong to different users.",
    meaning:
      "The server was once started or restored as another user. Its usual user may be unable to write them.",
    fix: "Stop the server, and run chown -R with the server's user on its data directories.",
    find: ({ snapshots, logs, machine }) => {
      const examples = new Map([...snapshots, ...logs].map(({ path }) => [machine.stat(path)?.uid, path]));
      examples.delete(undefined);
      return examples.size > 1 && [...examples].map(([uid, path]) => `${path} belongs to user ${uid}.`);
    },
  },
  {
    id: "directory-nested",
    level: "warning",
    when: "A version-2 directory lies inside another one.",
    meaning: "A copy or a setting is one level off, so the server sees only one of two sets of data.",
    fix: "Find out which set is current. dataDir must name the parent of its version-2 directory.",
    find: ({ snapDir, logDir, entries }) =>
      [snapDir, logDir, ...entries.map(({ path }) => path)].map(
        (path) => /[\\/]version-2[\\/]version-2$/.test(path) && `The path ${path} has version-2 twice.`,
      ),
  },
  {
    id: "files-renamed",
    level: "warning",
    when: "A name starts like that of a log or snapshot, but is not one, such as log.1.gz.",
    meaning: "Menagerie ignores the file, while Apache may misread or purge it. logrotate is a common cause.",
    fix: "Keep copies outside version-2, and exclude this directory from log rotation.",
    find: ({ entries }) =>
      entries
        .filter(({ name }) => (isLogFileName(name) || isSnapshotFileName(name)) && !name.endsWith(".tmp"))
        .map(
          ({ name, path }) =>
            logNames([name]).length + snapshotNames([name]).length === 0 &&
            `${path} is not the name of a data file.`,
        ),
  },
  {
    id: "snapshot-abandoned",
    level: "warning",
    when: "A temporary snapshot has not grown for an hour.",
    meaning: "The server crashed or ran out of space while it wrote the snapshot.",
    fix: "Look for the cause in the server's log. The temporary file can be deleted.",
    find: ({ entries, machine }) =>
      entries
        .filter(({ name }) => isSnapshotLeftover(name))
        .map(
          ({ path }) =>
            Math.abs(machine.nowMs() - (machine.stat(path)?.mtimeMs ?? Number.NaN)) > HOUR_MS &&
            `${path} was never finished.`,
        ),
  },
  {
    id: "install-unfinished",
    level: "warning",
    when: "A snapshot from the leader or from a restore is waiting to replace the data.",
    meaning:
      "Menagerie completes this at its next start. Apache would ignore it and start from what is left.",
    fix: "Start Menagerie once before you copy this directory or start Apache on it.",
    find: ({ entries }) =>
      installNames(entries.map(({ name }) => name)).map(({ name }) => `${name} is waiting.`),
  },
  {
    ...condition("doubtful-txns"),
    id: "doubtful-txns-kept",
    level: "error",
    when: "The directory holds set-aside txns that may have been acknowledged, and no operator has acknowledged that.",
    find: ({ entries }) =>
      setsIn(entries.map(({ name }) => name)).map(
        ({ name, state }) => state === "doubtful" && `${name} holds txns that may have been acknowledged.`,
      ),
  },
  {
    id: "damaged-files-kept",
    level: "warning",
    when: "A member has repaired itself and kept the damaged files.",
    meaning: "The data is intact again, but the disk has damaged it once. These files are never purged.",
    fix: "Check the disk and the kernel log. Then delete the files.",
    find: ({ entries }) =>
      entries.map(({ name, path }) => name.startsWith("damaged.") && `${path} was set aside.`),
  },
  {
    id: "replaced-files-kept",
    level: "advice",
    when: "menagerie recover has kept the files that it replaced.",
    meaning: "They may hold transactions that the ensemble no longer has. They are never purged.",
    fix: "Take a backup, and delete the files when you no longer need them.",
    find: ({ entries }) =>
      entries.map(({ name, path }) => name.startsWith("replaced.") && `${path} was set aside.`),
  },
  {
    id: "snapshots-piling-up",
    level: "warning",
    when: "There are more than 100 snapshots beyond those to retain.",
    meaning: "Nothing purges this directory often enough, so it grows until the disk is full.",
    fix: MAKE_ROOM,
    find: ({ snapshots, snapDir, config }) =>
      snapshots.length > 100 + (config?.storage.purgeRetainCount ?? 3) &&
      `${snapDir} has ${snapshots.length} snapshots.`,
  },
  {
    id: "initialize-marker-left",
    level: "warning",
    when: "The file initialize exists although the server has data.",
    meaning:
      "A script probably creates it before every start. A server that has lost its data may then vote.",
    fix: "Delete the file, and create it only when you set up a new ensemble.",
    find: ({ dataLogDir, logs, machine }) =>
      logs.length > 0 &&
      machine.stat(pathIn(dataLogDir, "initialize")) !== undefined &&
      `${dataLogDir} has the file.`,
  },
];

/** Applies a test to the file systems of both directories. The test returns the end of a sentence. */
function volumes(
  test: (volume: StatsFs, reclaimableBytes: number) => string | false,
): Check<DataFacts>["find"] {
  return ({ snapDir, logDir, machine, reclaimableBytes }) =>
    [snapDir, logDir].map((path) => {
      const volume = machine.volume(path);
      const problem = volume !== undefined && test(volume, reclaimableBytes.get(path) ?? 0);
      return problem && `${path} ${problem}.`;
    });
}
