import { PeerContext } from "../../src/core/zab/peer-context.ts";
import { closesBeforeCreate, closingSessionsWrite } from "./closing-sessions.ts";
import { outlivesLeader, ownTimeInTxns, revalidatesByItself, touchesLost } from "./false-messages.ts";
import type { KnownBug } from "./known-bug.ts";
import { lateWatchEvents } from "./late-watch-events.ts";
import { several } from "./several.ts";
import { ownSyncsAtOnce, syncWithoutQuorum } from "./unconfirmed-sync.ts";

/** The reads of a resumed session wait for the record of its move, which would hide a member's stale tree. */
function recordsNoMoves(): () => void {
  const { machineOptions } = PeerContext.prototype;
  PeerContext.prototype.machineOptions = function (this: PeerContext) {
    return { ...machineOptions.call(this), recordsMoves: false };
  };
  return () => {
    PeerContext.prototype.machineOptions = machineOptions;
  };
}

/** Bugs that clients can observe directly. */
export const BUGS_OF_SERVICE: readonly KnownBug[] = [
  {
    name: "revalidates-by-itself",
    source: "S22, L4, quorum-protocol 3.12",
    detectedBy: ["session-order", "own-writes"],
    seed: 26,
    mutate: () => several(revalidatesByItself, outlivesLeader),
    patch: recordsNoMoves,
  },
  {
    name: "sync-without-quorum",
    source: "S28",
    detectedBy: ["linearizable-sync"],
    seed: 2,
    mutate: syncWithoutQuorum,
    patch: ownSyncsAtOnce,
  },
  {
    name: "touches-lost",
    source: "quorum-protocol 3.12",
    detectedBy: ["expiry"],
    seed: 1,
    mutate: touchesLost,
  },
  {
    name: "own-time-in-txns",
    source: "quorum-protocol 4.1, S20",
    detectedBy: ["log-agreement"],
    seed: 1,
    mutate: ownTimeInTxns,
  },
  {
    name: "late-watch-events",
    source: "client-protocol 5.5",
    detectedBy: ["watch-order"],
    seed: 1,
    mutate: lateWatchEvents,
  },
  {
    name: "closing-session-writes",
    source: "S21, F43",
    detectedBy: ["sessions"],
    seed: 2,
    mutate: closesBeforeCreate,
    patch: closingSessionsWrite,
  },
];
