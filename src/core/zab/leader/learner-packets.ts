import { unreachable } from "../../../base/invariant.ts";
import type { QuorumPacket } from "../../../protocol/records/quorum.ts";
import { counterOf, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import { decodeLease } from "../leases/lease-packets.ts";
import type { LeaseRounds } from "../leases/lease-rounds.ts";
import { readMemoryReport } from "../memory-report.ts";
import { PacketType, requireData } from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { RoleEnd } from "../role.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";
import {
  decodeSuccessionReply,
  decodeTransferRequest,
  encodeTransferReply,
} from "../transfer/transfer-packets.ts";
import type { EpochChoice } from "./epoch-choice.ts";
import type { EpochRoll } from "./epoch-roll.ts";
import type { Leadership } from "./leadership.ts";
import type { LearnerActivation } from "./learner-activation.ts";
import type { LearnerRequests } from "./learner-requests.ts";
import type { OutgoingTransfer } from "./outgoing-transfer.ts";
import type { PingTimes } from "./ping-times.ts";
import type { SyncRounds } from "./sync-rounds.ts";

/** The parts of the leader that receive packets. */
interface LeaderParts {
  readonly leadership: Leadership;
  readonly learners: ServedLearners;
  readonly epochChoice: EpochChoice;
  readonly activation: LearnerActivation;
  readonly roll: EpochRoll;
  readonly requests: LearnerRequests;
  readonly syncs: SyncRounds;
  readonly leases: LeaseRounds | undefined;
  readonly pingTimes: PingTimes;
  readonly transfer: OutgoingTransfer;
  readonly end: Pick<RoleEnd, "transferRequested">;
  readonly nextPingMs: () => number;
  /** Commits the proposals that a quorum has acknowledged. */
  readonly advance: () => void;
}

/**
 * Checks each packet against its learner's phase, and passes it to the part of the leader that handles it. `Leader`
 * calls it for every packet from a learner. `served-learner.ts` describes the phases.
 */
export class LearnerPackets {
  readonly #context: PeerContext;
  readonly #leader: LeaderParts;

  constructor(context: PeerContext, leader: LeaderParts) {
    this.#context = context;
    this.#leader = leader;
  }

  /** @throws JuteError if the packet is malformed */
  dispatch(learner: ServedLearner, packet: QuorumPacket): void {
    const { epochChoice, learners } = this.#leader;
    const { nowMs, syncLimitMs } = this.#context;
    switch (learner.phase) {
      case "connected":
        epochChoice.introduced(learner, packet);
        break;
      case "informed":
        epochChoice.acknowledged(learner, packet);
        break;
      case "introduced":
      case "electing":
      case "inspecting":
      case "waiting":
        learners.close(learner, `packet of type ${packet.type} before the leader sent it a request`);
        break;
      case "syncing":
      case "synced":
      case "serving":
        // A learner that is `synced` waits silently for the rest of the quorum, so it has no deadline.
        if (learner.phase !== "synced") learner.deadlineMs = nowMs + syncLimitMs;
        this.#following(learner, packet);
        break;
      default:
        unreachable(learner.phase, "learner phase");
    }
  }

  /** Handles a packet of a learner whose synchronisation has begun or is complete. */
  #following(learner: ServedLearner, { type, zxid, data, authinfo }: QuorumPacket): void {
    const { end, learners, leases, nextPingMs, pingTimes, requests, roll, syncs, transfer } = this.#leader;
    const isServing = learner.phase === "serving";
    switch (type) {
      case PacketType.ACK:
        this.#acked(learner, zxid);
        break;
      case PacketType.PING:
        // A learner's PING is its reply to the leader's, and also reports its active sessions and its memory limit.
        requests.touched(learner, data, nextPingMs());
        readMemoryReport(data, learner.sid, this.#context);
        pingTimes.replied(learner, zxid);
        syncs.pingReplyReceived(learner, zxid);
        transfer.pingReplyReceived(learner);
        break;
      case PacketType.REQUEST:
        if (isServing) requests.request(learner, requireData(data), authinfo);
        break;
      case PacketType.REVALIDATE:
        if (isServing) requests.revalidate(learner, requireData(data));
        break;
      case PacketType.LEASE:
        if (isServing) leases?.replied(learner, decodeLease(data));
        break;
      case PacketType.SUCCESSION:
        transfer.replyReceived(learner, decodeSuccessionReply(data));
        break;
      case PacketType.TRANSFER:
        if (!isServing) break;
        end.transferRequested(decodeTransferRequest(data), (reply) => {
          if (learners.get(learner.link) === learner)
            this.#context.peerOutbox.send(learner.link, encodeTransferReply(reply));
        });
        break;
      case PacketType.ACKEPOCH:
        if (roll.epochAcknowledged(learner, zxid)) break;
        learners.close(learner, "an unexpected ACKEPOCH");
        break;
      default:
        learners.close(learner, `packet of type ${type}, which no learner sends`);
    }
  }

  #acked(learner: ServedLearner, zxid: Zxid): void {
    const { activation, advance, leadership, learners, leases, roll } = this.#leader;
    // An ACK with counter 0 is for NEWLEADER, either in an epoch change without an election or when the learner joins.
    if (counterOf(zxid) === 0) {
      if (roll.newLeaderAcknowledged(learner, zxid)) advance();
      else if (activation.acknowledged(learner, zxid)) {
        leases?.joined();
        advance();
      }
      return;
    }
    if (zxid > (leadership.proposals?.sent ?? leadership.lastProposed)) {
      learners.close(learner, `ACK of ${zxidText(zxid)}, which was never proposed`);
      return;
    }
    leadership.proposals?.countAck(learner.sid, zxid);
    this.#context.stats.observer?.acknowledged(learner.sid, zxid);
    learner.ackedUpTo(zxid, this.#context.nowMs);
    advance();
  }
}
