import type { KnownBug } from "./known-bug.ts";
import { UNCUT } from "./known-bug.ts";
import { snapshotOfUncommitted } from "./lost-in-sync.ts";
import { lyingDisk } from "./lying-disk.ts";
import { stoppedRoleAppends } from "./stopped-role.ts";
import { replaySkipsWhatIsThere, sessionMissingInSnapshot, snapshotAheadOfTree } from "./wrong-memory.ts";

/** Bugs in durability and recovery. */
export const BUGS_OF_DISKS: readonly KnownBug[] = [
  {
    name: "log-not-synced",
    source: "forceSync=no, S14",
    detectedBy: ["proposal-ack"],
    seed: 1,
    wrapDisk: (disk) => lyingDisk(disk, { sync: (path) => path.includes("/log.") }),
  },
  {
    name: "accepted-epoch-not-synced",
    source: "S10, F13",
    detectedBy: ["ack-epoch"],
    seed: 1,
    wrapDisk: (disk) => lyingDisk(disk, { sync: (path) => path.includes("acceptedEpoch") }),
  },
  {
    name: "trunc-keeps-snapshots",
    source: "ZOOKEEPER-4837, -1549",
    detectedBy: UNCUT,
    seed: 1,
    mutate: snapshotOfUncommitted,
    wrapDisk: (disk) => lyingDisk(disk, { remove: (path) => /\/snapshot\.[0-9a-f]+$/.test(path) }),
  },
  {
    name: "cut-not-synced",
    source: "F66",
    detectedBy: UNCUT,
    seed: 9,
    wrapDisk: (disk) => lyingDisk(disk, { truncate: (path) => path.includes("/log.") }),
  },
  {
    name: "write-error-ignored",
    source: "ZOOKEEPER-4882, F36",
    detectedBy: ["proposal-ack", "commit-quorum"],
    seed: 6,
    wrapDisk: (disk) => lyingDisk(disk, { failure: (path) => path.includes("/log.") }),
  },
  {
    name: "epochs-not-synced",
    source: "ZOOKEEPER-1653, -2354",
    detectedBy: ["ack-epoch"],
    seed: 1,
    wrapDisk: (disk) => lyingDisk(disk, { sync: (path) => /Epoch(\.tmp)?$/.test(path) }),
  },
  {
    name: "accepted-epoch-from-data",
    source: "S10, quorum-protocol 3.6",
    detectedBy: ["epoch-files"],
    seed: 1,
    wrapDisk: (disk) => lyingDisk(disk, { find: (path) => path.endsWith("/acceptedEpoch") }),
  },
  {
    name: "configuration-not-synced",
    source: "S23, quorum-protocol 5.2",
    detectedBy: ["membership"],
    seed: 13,
    wrapDisk: (disk) => lyingDisk(disk, { sync: (path) => path.endsWith("zoo.cfg.tmp") }),
  },
  {
    name: "snapshot-not-synced",
    source: "storage-formats 1",
    detectedBy: ["newleader-ack", "startable"],
    seed: 2,
    wrapDisk: (disk) =>
      lyingDisk(disk, { sync: (path) => path.includes("/snapshot.") || path.includes("/install.") }),
  },
  {
    name: "stopped-role-appends",
    source: "ZOOKEEPER-4712, -4541, -4502",
    detectedBy: ["votes", "ack-epoch", "alive"],
    seed: 2,
    mutate: stoppedRoleAppends,
  },
  {
    name: "session-missing-in-snapshot",
    source: "ZOOKEEPER-3144",
    detectedBy: ["same-trees"],
    seed: 2,
    mutate: sessionMissingInSnapshot,
  },
  {
    name: "snapshot-ahead-of-tree",
    source: "ZOOKEEPER-3127",
    detectedBy: ["digest", "same-trees"],
    seed: 1,
    mutate: snapshotAheadOfTree,
  },
  {
    name: "replay-skips-what-is-there",
    source: "ZOOKEEPER-3125, -3249",
    detectedBy: ["digest", "same-trees"],
    seed: 20,
    patch: replaySkipsWhatIsThere,
  },
];
