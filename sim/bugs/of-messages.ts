import {
  ackBeforeFsync,
  ackEpochBeforeStored,
  epochBeforeLog,
  newLeaderAckBeforeLog,
  ownAckBeforeFsync,
} from "./early-acks.ts";
import {
  acceptedEpochLedAgain,
  actsOnProposedConfiguration,
  epochLedTwice,
  observerEpochBeforeLog,
  voteNotUpdated,
} from "./epochs.ts";
import { ackCountedTwice, epochCountsTwice, staleVote } from "./false-messages.ts";
import type { KnownBug } from "./known-bug.ts";

/** Bugs in which a server sends a premature or false message to its peers. */
export const BUGS_OF_MESSAGES: readonly KnownBug[] = [
  {
    name: "ack-before-fsync",
    source: "ZOOKEEPER-4646",
    detectedBy: ["proposal-ack"],
    seed: 1,
    mutate: ackBeforeFsync,
  },
  {
    name: "newleader-ack-before-log",
    source: "ZOOKEEPER-3911, -3023",
    detectedBy: ["newleader-ack"],
    seed: 1,
    mutate: newLeaderAckBeforeLog,
  },
  {
    name: "ackepoch-before-stored",
    source: "S12, F14",
    detectedBy: ["ack-epoch"],
    seed: 1,
    mutate: ackEpochBeforeStored,
  },
  {
    name: "epoch-before-log",
    source: "ZOOKEEPER-4643, -4785",
    detectedBy: ["newleader-ack"],
    seed: 2,
    mutate: epochBeforeLog,
  },
  {
    name: "own-ack-before-fsync",
    source: "S15, F37",
    detectedBy: ["commit-quorum"],
    seed: 2,
    mutate: ownAckBeforeFsync,
  },
  { name: "stale-vote", source: "ZOOKEEPER-2845, -2678", detectedBy: ["votes"], seed: 1, mutate: staleVote },
  { name: "epoch-counts-twice", source: "S12", detectedBy: ["ack-epoch"], seed: 3, mutate: epochCountsTwice },
  {
    name: "ack-counted-twice",
    source: "S15",
    detectedBy: ["commit-quorum"],
    seed: 1,
    mutate: ackCountedTwice,
  },
  {
    name: "vote-not-updated",
    source: "ZOOKEEPER-1732, -1818",
    detectedBy: ["votes", "liveness"],
    seed: 2,
    mutate: voteNotUpdated,
  },
  {
    name: "epoch-led-twice",
    source: "S1, S12",
    detectedBy: ["one-leader"],
    seed: 11,
    mutate: epochLedTwice,
    patch: acceptedEpochLedAgain,
  },
  {
    name: "observer-epoch-before-log",
    source: "F67, quorum-protocol 3.15",
    detectedBy: ["newleader-ack"],
    seed: 2,
    mutate: observerEpochBeforeLog,
  },
  {
    name: "acts-on-proposed-configuration",
    source: "S23",
    detectedBy: ["membership", "commit-quorum"],
    seed: 5,
    mutate: actsOnProposedConfiguration,
  },
];
