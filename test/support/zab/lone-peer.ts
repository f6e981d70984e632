import { createPrng } from "../../../src/base/prng.ts";
import type { QuorumView } from "../../../src/core/quorum/quorum-view.ts";
import type { PeerOptions } from "../../../src/core/zab/peer-options.ts";
import { ZXID_ZERO } from "../../../src/protocol/zxid.ts";
import { serverOptions } from "../core/server-options.ts";
import { ENSEMBLE_OPTIONS } from "./ensemble-defaults.ts";
import { PeerCluster } from "./peer-cluster.ts";

/** The options of an empty member that a test drives directly, without other members. */
export function lonePeerOptions(sid: number, view: QuorumView): PeerOptions {
  const cluster = new PeerCluster(view.committed);
  return {
    server: { ...serverOptions(), allowsReconfig: true },
    ensemble: { ...ENSEMBLE_OPTIONS, sid, observerMasterPort: 2191 },
    view,
    database: cluster.databaseAt(0),
    createDatabase: () => cluster.databaseAt(0),
    mayVote: true,
    acceptedEpoch: 1,
    currentEpoch: 1,
    lastZxid: ZXID_ZERO,
    rng: createPrng(1),
    startedAt: { elapsedMs: 0, wallMs: 0 },
  };
}
