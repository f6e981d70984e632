import type { ErrorCode } from "../../../protocol/error-code.ts";
import type { ReconfigRequest } from "../../../protocol/records/proto.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import type { ReconfigHandler } from "../../operations/operation.ts";
import { type Membership, memberOf, sameQuorumAddresses } from "../../quorum/membership.ts";
import { formatMembership } from "../../quorum/membership-text.ts";
import { quorumSystemOf } from "../../quorum/quorum-system.ts";
import { decideReconfig } from "../../quorum/reconfig.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";
import type { Outstanding } from "./proposals.ts";

/** The leader's handling of reconfig requests (quorum-protocol 5.3, 5.7). */
export class Reconfiguration implements ReconfigHandler {
  readonly #context: PeerContext;
  readonly #learners: ServedLearners;
  #decided: Membership | undefined;

  constructor(context: PeerContext, learners: ServedLearners) {
    this.#context = context;
    this.#learners = learners;
  }

  decide(request: ReconfigRequest, zxid: Zxid): string | ErrorCode {
    const connected = new Set([this.#context.sid]);
    // Observers send no acknowledgements. A reconfig that needed one for its quorum would block all later writes.
    for (const { phase, isObserver, sid } of this.#learners) {
      if (phase === "serving" && !isObserver) connected.add(sid);
    }
    const { joiningServers, leavingServers, newMembers, curConfigId } = request;
    const { view, ensemble } = this.#context;
    const decision = decideReconfig(
      { joining: joiningServers, leaving: leavingServers, newMembers, curConfigId },
      view,
      ensemble.rules,
      connected,
    );
    if ("error" in decision) {
      this.#context.notice("info", `reconfig refused: ${decision.reason}`);
      return decision.error;
    }
    this.#decided = { ...decision.proposed, version: zxid };
    return formatMembership(this.#decided);
  }

  propose(): void {
    if (this.#decided !== undefined) this.#context.setLastSeen(this.#decided);
    this.#decided = undefined;
  }

  /**
   * Chooses the leader for the time after a reconfig. It is this server if it remains a voter at the same quorum
   * addresses. Otherwise it is the voter that has acknowledged the most of the later proposals.
   */
  designate({ reconfig, entry }: Outstanding, laterZxids: readonly Zxid[]): number {
    const { sid, view } = this.#context;
    if (reconfig === undefined) return sid;
    const before = memberOf(view.committed, sid);
    const after = memberOf(reconfig, sid);
    const { voters } = quorumSystemOf(reconfig);
    const staysAt = before === undefined || after === undefined || sameQuorumAddresses(before, after);
    if (voters.has(sid) && staysAt) return sid;
    let candidates = [...this.#learners].filter(
      (learner) => voters.has(learner.sid) && learner.hasAcked(entry.zxid),
    );
    for (const zxid of laterZxids) {
      const left = candidates.filter(({ acked }) => acked >= zxid);
      if (left.length === 0) break;
      candidates = left;
    }
    return candidates[0]?.sid ?? sid;
  }

  /** Logs the observers that a committed reconfig has turned into voters. */
  noteNewVoters(membership: Membership): void {
    for (const learner of this.#learners) {
      const member = memberOf(membership, learner.sid);
      if (member?.peerType !== "participant" || !learner.isObserver) continue;
      this.#context.notice("info", `${learner.name} is a voter now: it will come back as a follower`);
    }
  }
}
