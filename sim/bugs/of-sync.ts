import { revalidatesByItself } from "./false-messages.ts";
import { type KnownBug, UNCUT } from "./known-bug.ts";
import { commitLostInDiff, holeInLog, servesBeforeUpToDate, snapshotNotInstalled } from "./lost-in-sync.ts";
import { newLeaderAckNotAwaited, newLeaderBeforeSnapshotEnds, proposalAckFirst } from "./newleader-order.ts";
import { several } from "./several.ts";
import {
  falseTrunc,
  interruptedTruncKeepsMemory,
  truncCutsNothing,
  truncKeepsLaterEpoch,
  truncKeepsNext,
} from "./wrong-cuts.ts";
import { holeInCommittedLog } from "./wrong-memory.ts";

/** Bugs in the synchronization of a learner with its leader. */
export const BUGS_OF_SYNC: readonly KnownBug[] = [
  {
    name: "commit-lost-in-diff",
    source: "ZOOKEEPER-4394",
    detectedBy: ["link-order"],
    seed: 2,
    mutate: commitLostInDiff,
  },
  {
    name: "hole-in-log",
    source: "ZOOKEEPER-4925",
    detectedBy: ["contiguous-log", "log-agreement"],
    seed: 1,
    mutate: holeInLog,
  },
  { name: "trunc-cuts-nothing", source: "F29, F64", detectedBy: UNCUT, seed: 2, mutate: truncCutsNothing },
  {
    name: "snapshot-not-installed",
    source: "ZOOKEEPER-3642",
    detectedBy: ["newleader-ack"],
    seed: 4,
    mutate: snapshotNotInstalled,
  },
  {
    name: "serves-before-uptodate",
    source: "S24",
    detectedBy: ["service"],
    seed: 4,
    mutate: () => several(servesBeforeUpToDate, revalidatesByItself),
  },
  {
    name: "hole-in-committed-log",
    source: "ZOOKEEPER-4925, F39",
    detectedBy: ["link-order", "truncation"],
    seed: 2,
    mutate: holeInCommittedLog,
  },
  {
    name: "proposal-ack-first",
    source: "ZOOKEEPER-4685",
    detectedBy: ["newleader-ack"],
    seed: 2,
    mutate: proposalAckFirst,
  },
  {
    name: "newleader-ack-not-awaited",
    source: "ZOOKEEPER-4685, F20",
    detectedBy: ["service"],
    seed: 1,
    mutate: newLeaderAckNotAwaited,
  },
  {
    name: "newleader-before-snapshot-ends",
    source: "ZOOKEEPER-3104",
    detectedBy: ["link-order"],
    seed: 9,
    mutate: newLeaderBeforeSnapshotEnds,
  },
  {
    name: "false-trunc",
    source: "ZOOKEEPER-3526, S19",
    detectedBy: ["truncation"],
    seed: 1,
    mutate: falseTrunc,
  },
  {
    name: "trunc-keeps-next",
    source: "F64",
    detectedBy: UNCUT,
    seed: 2,
    mutate: truncKeepsNext,
  },
  {
    name: "trunc-keeps-later-epoch",
    source: "F65",
    detectedBy: UNCUT,
    seed: 107,
    mutate: truncKeepsLaterEpoch,
  },
  {
    name: "interrupted-trunc-keeps-memory",
    source: "ZOOKEEPER-5094, F26",
    detectedBy: ["votes", "ack-epoch"],
    seed: 2,
    mutate: interruptedTruncKeepsMemory,
  },
];
