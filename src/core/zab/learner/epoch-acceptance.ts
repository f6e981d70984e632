import { JuteError } from "../../../protocol/jute-reader.ts";
import type { QuorumPacket } from "../../../protocol/records/quorum.ts";
import { counterOf, epochOf, ZXID_ZERO, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import { type LineageOffer, lostTxn, unknownLineage } from "../lineage/lineage.ts";
import { decodeLeaderInfo, encodeAckEpoch, encodeDecline, PacketType } from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { RoleEnd } from "../role.ts";
import { checkLeader, joinsOrStaysOut } from "./history-check.ts";
import type { LeaderLink } from "./leader-link.ts";

/** Accepts the epochs that a leader proposes to this learner: the one at joining, and any later epoch changes. */
export class EpochAcceptance {
  readonly #context: PeerContext;
  readonly #link: LeaderLink;
  readonly #end: RoleEnd;
  #epoch = 0;
  #isChanging = false;

  constructor(context: PeerContext, link: LeaderLink, end: RoleEnd) {
    this.#context = context;
    this.#link = link;
    this.#end = end;
  }

  /** The last epoch accepted from this leader, or 0 if there is none yet. */
  get epoch(): number {
    return this.#epoch;
  }

  /** Whether an epoch change is under way. No txn of the new epoch may be logged until it is stored (invariant S11). */
  get isChanging(): boolean {
    return this.#isChanging;
  }

  /**
   * Handles the leader's first packet. The learner accepts the epoch, unless it rejects the leader's history or has
   * accepted a higher epoch. In those two cases its role ends, and a Menagerie leader is sent DECLINE.
   *
   * @param lastZxid the last zxid that this server reports to the leader
   * @throws JuteError if the packet is not LEADERINFO
   */
  join({ type, zxid, data }: QuorumPacket, lastZxid: Zxid): void {
    const link = this.#link;
    const context = this.#context;
    const epoch = epochOf(zxid);
    if (type !== PacketType.LEADERINFO) {
      throw new JuteError(`its first packet has type ${type}, not LEADERINFO`);
    }
    const { isOurs, offer } = decodeLeaderInfo(data);
    const verdict = checkLeader(context, link.leaderSid, epoch, offer);
    if (verdict.kind === "reject" && isOurs) link.send(encodeDecline(verdict.reason));
    if (!joinsOrStaysOut(verdict, context, this.#end)) return;
    // By accepting an epoch, this server has promised to follow no leader of a lower one. This check comes after that
    // of the history, because a DECLINE without a reason tells the leader that raising its epoch would let this server
    // join.
    if (epoch < context.acceptedEpoch) {
      if (isOurs) link.send(encodeDecline());
      this.#end.ended(
        `leader ${link.leaderSid} leads epoch ${epoch}, but epoch ${context.acceptedEpoch} was accepted here: that ` +
          "election did not finish. This server can join in a later epoch. If none comes, restart the leader",
      );
      return;
    }
    // The leader's lineage becomes this server's once the sync is complete. If the sync keeps none of the local txns,
    // an unrelated local lineage is dropped now, because a crash could otherwise leave it beside the leader's data.
    const keepsTxns = context.history.lastZxid !== ZXID_ZERO && !verdict.needsSnapshot;
    if (context.lineage?.follow(offer ?? unknownLineage(epoch), keepsTxns)) context.storeLineage();
    link.phase = "acknowledged";
    link.restartClock();
    link.isLeaderOurs = isOurs;
    // Without an offer, as from Apache, the verdict rests on a guess. It is not kept, and `checkSync` judges again.
    link.verdict = offer && verdict;
    // A learner that needs a snapshot reports the zxid 0, as if its log were empty.
    this.#accept(epoch, verdict.needsSnapshot ? ZXID_ZERO : lastZxid, this.#canVerify(offer));
  }

  /**
   * Whether this server's ACKEPOCH may count towards the leader's quorum. A damaged server cannot report its history,
   * so the leader cannot check that it is not ahead. It counts only if it knows the last txn that it can have
   * acknowledged, and the leader began its epoch with at least that txn. Otherwise it could help to establish a leader
   * that lacks a committed txn.
   */
  #canVerify(offer: LineageOffer | undefined): boolean {
    const { isDamaged, extent } = this.#context;
    if (!isDamaged) return true;
    const base = offer?.epochs.at(-1)?.base;
    return extent?.isExact === true && base !== undefined && base >= extent.lastZxid;
  }

  /**
   * Handles a leader moving to a new epoch without an election. This learner already has all earlier txns and keeps
   * them.
   *
   * @throws JuteError if the learner is not serving or `zxid` is not the start of a later epoch
   */
  change(zxid: Zxid, lastZxid: Zxid): void {
    const { phase } = this.#link;
    if (phase !== "serving" || epochOf(zxid) <= this.#context.acceptedEpoch || counterOf(zxid) !== 0) {
      throw new JuteError(`LEADERINFO of ${zxidText(zxid)} while ${phase}`);
    }
    this.#isChanging = true;
    this.#context.notice("info", `leader ${this.#link.leaderSid} is moving to epoch ${epochOf(zxid)}`);
    this.#context.lineage?.roll(epochOf(zxid), lastZxid);
    this.#accept(epochOf(zxid), lastZxid, true);
  }

  /**
   * Stores the epoch as accepted, and sends ACKEPOCH once it is on disk.
   *
   * Two servers can try to lead the same epoch. If this learner's acceptance counted for both, each could get a quorum,
   * and they would give the same zxid to different txns. So only the first acceptance of an epoch counts (invariant
   * S12). A repeated one carries -1 in place of the current epoch, and so does one for which `counts` is false.
   */
  #accept(epoch: number, lastZxid: Zxid, counts: boolean): void {
    const context = this.#context;
    let reply = -1;
    if (epoch > context.acceptedEpoch) {
      if (counts) reply = context.votingEpoch;
      context.storeAccepted(epoch);
    }
    this.#epoch = epoch;
    // When it joins a leader that has sent an offer, the learner also reports a committed txn that its disk has lost.
    // The leader marks its epoch as unverified if it lacks that txn too.
    const own = this.#link.verdict && !this.#isChanging ? context.history : undefined;
    this.#link.sendDurable(encodeAckEpoch(lastZxid, reply, own && lostTxn(own)));
  }

  /** Called when the epoch `current` is durable. Returns true if that completes an epoch change. */
  stored(current: number | undefined): boolean {
    if (!this.#isChanging || current !== this.#context.acceptedEpoch) return false;
    this.#isChanging = false;
    return true;
  }
}
