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

/**
 * The leader's handling of reconfig requests (quorum-protocol 5.3, 5.7). The request pipeline calls {@link decide} and
 * {@link propose} for such a request. When the txn commits, `Proposals` calls {@link designate}.
 */
export class Reconfiguration implements ReconfigHandler {
  readonly #context: PeerContext;
  readonly #learners: ServedLearners;
  /** The configuration that {@link decide} has accepted, until {@link propose} makes it the proposed one. */
  #decided: Membership | undefined;
  #isLeaving = false;

  constructor(context: PeerContext, learners: ServedLearners) {
    this.#context = context;
    this.#learners = learners;
  }

  /**
   * Whether a pending reconfig ends this leadership. The leader proposes nothing after such a reconfig, so that a
   * follower that has acknowledged it has every txn, and can take over.
   */
  get isLeaving(): boolean {
    return this.#isLeaving;
  }

  /**
   * Checks a reconfig that would get this zxid. Returns the text of the new configuration, or the error for the client.
   */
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

  /**
   * Makes the configuration that {@link decide} has accepted the proposed one. Txns need its quorum too from now on.
   */
  propose(): void {
    if (this.#decided === undefined) return;
    this.#isLeaving = !this.#keepsLeading(this.#decided);
    this.#context.setLastSeen(this.#decided);
    this.#decided = undefined;
  }

  /**
   * Chooses the leader for the time after a reconfig. If this server cannot stay, it chooses a new voter that has
   * acknowledged the reconfig. Nothing was proposed after the reconfig, so that voter has every txn.
   */
  designate({ reconfig, entry }: Outstanding): number {
    const { sid } = this.#context;
    if (reconfig === undefined || this.#keepsLeading(reconfig)) return sid;
    const { voters } = quorumSystemOf(reconfig);
    return [...this.#learners].find((each) => voters.has(each.sid) && each.hasAcked(entry.zxid))?.sid ?? sid;
  }

  /** Whether this server remains a voter at the same quorum addresses. */
  #keepsLeading(next: Membership): boolean {
    const { sid, view } = this.#context;
    const before = memberOf(view.committed, sid);
    const after = memberOf(next, sid);
    const staysAt = before === undefined || after === undefined || sameQuorumAddresses(before, after);
    return quorumSystemOf(next).voters.has(sid) && staysAt;
  }

  /** Called when a reconfig is committed and this server still leads. Logs the observers that have become voters. */
  committed(membership: Membership): void {
    this.#isLeaving = false;
    for (const learner of this.#learners) {
      const member = memberOf(membership, learner.sid);
      if (member?.peerType !== "participant" || !learner.isObserver) continue;
      this.#context.notice("info", `${learner.name} is a voter now: it will come back as a follower`);
    }
  }
}
