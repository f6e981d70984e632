import { leaderGivesUpAtEpochEnd, nextEpochAckedBeforeStored } from "../bugs/epoch-ends.ts";
import { revalidatesByItself } from "../bugs/false-messages.ts";
import type { KnownBug } from "../bugs/known-bug.ts";
import {
  readOnlyAcceptsEpoch,
  readOnlyAnswersWrites,
  readOnlySessionLivesOn,
  readOnlyShowsStale,
  readOnlyUnrequested,
} from "../bugs/read-only.ts";
import { sessionsNeverExpire } from "../bugs/sessions-never-expire.ts";
import { staleCleanUp } from "../bugs/stale-clean-up.ts";
import { upgradeWithoutTxn } from "../bugs/upgrade-without-txn.ts";

/** Bugs that show only in a particular mode. */
export const MODE_BUGS: readonly KnownBug[] = [
  {
    name: "read-only-answers-writes",
    source: "S24, quorum-protocol 4.8",
    detectedBy: ["read-only"],
    seed: 53,
    mode: "read-only",
    mutate: readOnlyAnswersWrites,
  },
  {
    name: "read-only-uninvited",
    source: "client-protocol 2.2",
    detectedBy: ["read-only"],
    seed: 1,
    mode: "read-only",
    mutate: readOnlyUnrequested,
  },
  {
    name: "read-only-shows-past",
    source: "client-protocol 2.2, S22",
    detectedBy: ["client-order"],
    seed: 7,
    mode: "read-only",
    mutate: readOnlyShowsStale,
  },
  {
    name: "read-only-accepts-epoch",
    source: "S24",
    detectedBy: ["read-only"],
    seed: 7,
    mode: "read-only",
    mutate: readOnlyAcceptsEpoch,
  },
  {
    name: "read-only-session-lives-on",
    source: "client-protocol 8.4",
    detectedBy: ["read-only"],
    seed: 1,
    mode: "read-only",
    mutate: readOnlySessionLivesOn,
  },
  {
    name: "local-session-anywhere",
    source: "quorum-protocol 4.7",
    detectedBy: ["local-sessions"],
    seed: 1,
    mode: "local-sessions",
    mutate: () => revalidatesByItself(),
  },
  {
    name: "upgrade-without-txn",
    source: "quorum-protocol 4.7, S21",
    detectedBy: ["local-sessions", "sessions"],
    seed: 1,
    mode: "local-sessions",
    mutate: upgradeWithoutTxn,
  },
  {
    name: "sessions-never-expire",
    source: "L5",
    detectedBy: ["phantoms"],
    seed: 1,
    mutate: sessionsNeverExpire,
  },
  {
    name: "leader-gives-up-at-epoch-end",
    source: "quorum-protocol 3.14",
    detectedBy: ["steady"],
    seed: 2,
    mode: "epoch-ends",
    mutate: leaderGivesUpAtEpochEnd,
  },
  {
    name: "next-epoch-acked-before-stored",
    source: "S13, quorum-protocol 3.14",
    detectedBy: ["newleader-ack"],
    seed: 1,
    mode: "epoch-ends",
    mutate: nextEpochAckedBeforeStored,
  },
  {
    name: "stale-clean-up",
    source: "ZOOKEEPER-5129, client-protocol 4.5",
    detectedBy: ["clean-up"],
    seed: 1,
    mode: "lifetimes",
    patch: staleCleanUp,
  },
];
