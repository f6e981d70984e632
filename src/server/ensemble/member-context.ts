import type { QuorumView } from "../../core/quorum/quorum-view.ts";
import type { LeaseTiming } from "../../core/zab/leases/lease-timing.ts";
import type { StoredLineage } from "../../core/zab/lineage/lineage-tracker.ts";
import type { Peer } from "../../core/zab/peer.ts";
import type { PeerInput } from "../../core/zab/peer-io.ts";
import type { Epochs } from "../../storage/directory/epoch-rules.ts";
import type { ServerContext } from "../server-context.ts";
import type { MembershipKeeper } from "./membership-keeper.ts";
import type { SafetyFiles } from "./safety/safety-files.ts";
import type { QuorumSecurity } from "./security/quorum-security.ts";

/** What a member has read from its disk before it is put together. */
export interface MemberStart {
  readonly epochs: Epochs;
  /** The recent epochs of the member's history, and the last txn that it knows to be committed. */
  readonly lineage: StoredLineage;
  /** The timing settings that were stored with the lineage, and so applied before this start. */
  readonly previousTiming: LeaseTiming | undefined;
  readonly safetyFiles: SafetyFiles;
  /** The committed configuration of the ensemble, and a proposed one if there is any. */
  readonly view: QuorumView;
  readonly memberships: MembershipKeeper;
  /** Undefined without TLS and SASL between servers. */
  readonly security: QuorumSecurity | undefined;
}

/** What the storage, the network and the clients of a member are assembled from. */
export interface MemberContext extends ServerContext {
  readonly start: MemberStart;
  /** The state machine, which makes all decisions of the election and of Zab. */
  readonly machine: Peer;
  /** Passes an input to the state machine. */
  readonly step: (input: PeerInput) => void;
}
