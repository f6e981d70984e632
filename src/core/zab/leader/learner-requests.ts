import { Fifo } from "../../../base/fifo.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { JuteWriter } from "../../../protocol/jute-writer.ts";
import type { QuorumPacket } from "../../../protocol/records/quorum.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import { ZXID_NONE } from "../../../protocol/zxid.ts";
import { RESUME_CONTACT } from "../../pipeline/connections/session-leases.ts";
import { encodeWithData, PacketType } from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";
import { encodeProbeReply, tokenOfProbe } from "../session-probe.ts";
import type { Leadership } from "./leadership.ts";
import type { QuorumContact } from "./quorum-contact.ts";
import type { SyncRounds } from "./sync-rounds.ts";

/** The parts of the leader that forwarded requests need. */
interface RequestDeps {
  readonly leadership: Leadership;
  readonly learners: ServedLearners;
  readonly quorum: QuorumContact;
  readonly syncs: SyncRounds;
  /** Whether the leader is about to transfer its leadership, and proposes nothing. */
  readonly holdsWrites: () => boolean;
}

/** Handles the requests that learners forward for their clients (quorum-protocol 3.12, 3.15). */
export class LearnerRequests {
  readonly #context: PeerContext;
  readonly #leadership: Leadership;
  readonly #learners: ServedLearners;
  readonly #quorum: QuorumContact;
  readonly #syncs: SyncRounds;
  readonly #holdsWrites: () => boolean;
  /**
   * The requests that wait while the leader is about to hand over to a successor (`outgoing-transfer.ts`). Syncs and
   * revalidations wait with the writes, because a learner expects its replies in order.
   */
  readonly #held = new Fifo<{ readonly learner: ServedLearner; readonly handle: () => void }>();

  constructor(context: PeerContext, { leadership, learners, quorum, syncs, holdsWrites }: RequestDeps) {
    this.#holdsWrites = holdsWrites;
    this.#syncs = syncs;
    this.#learners = learners;
    this.#quorum = quorum;
    this.#context = context;
    this.#leadership = leadership;
  }

  /**
   * Handles a learner's PING, which lists the sessions that were active there, and restarts their timeouts.
   *
   * An Apache leader gets one such report for each of its regular pings. A Menagerie learner sends further reports in
   * between, with its probes (`session-probe.ts`). Their timeouts are counted from the next regular ping, when Apache
   * would have learned of that activity. Otherwise the sessions would expire sooner than they do on Apache.
   */
  touched(learner: ServedLearner, data: Uint8Array | null, nextPingMs: number): void {
    const { nowMs, server } = this.#context;
    const delayMs = learner.pingAfterReportMs === nextPingMs ? Math.max(0, nextPingMs - nowMs) : 0;
    learner.pingAfterReportMs = nextPingMs;
    if (data === null || server === null) return;
    const reader = new JuteReader(data);
    while (reader.remaining >= 12) {
      const session = reader.readInt64();
      server.learnerClients.touch(session, reader.readInt(), delayMs);
    }
  }

  /** Handles the held requests in their order, after an abandoned transfer of the leadership or a committed reconfig. */
  resume(): void {
    while (this.#held.length > 0 && !this.#holdsWrites()) {
      const { learner, handle } = this.#held.shift()!;
      try {
        if (this.#learners.get(learner.link) === learner) handle();
      } catch (error) {
        if (!(error instanceof JuteError)) throw error;
        this.#learners.close(learner, error.message);
      }
    }
  }

  /** Handles a write or a sync. */
  request(learner: ServedLearner, data: Uint8Array, authinfo: QuorumPacket["authinfo"]): void {
    if (this.#holdsWrites()) {
      const kept = new Uint8Array(data);
      this.#held.push({ learner, handle: () => this.request(learner, kept, authinfo) });
      return;
    }
    learner.requests++;
    const kind = this.#context.server?.learnerClients.request(learner.link, data, authinfo);
    if (kind === "sync") this.#syncs.request(learner);
  }

  /**
   * Handles a REVALIDATE, which is either a probe (`session-probe.ts`) or a query about a session. Both wait for
   * contact with a quorum, because a leader that has been replaced cannot confirm any session.
   *
   * @throws JuteError if the data is too short
   */
  revalidate(learner: ServedLearner, data: Uint8Array): void {
    const reader = new JuteReader(data);
    const session = reader.readInt64();
    const timeoutOrSid = reader.readInt();
    // The client has returned in time, so its session must not expire while the reply waits.
    if (!session.isZero()) this.#context.server?.learnerClients.touch(session);
    // A learner's own probe is never held. Its reply may overtake the others, and a learner that gets no reply
    // disconnects its clients (docs/internals/session-leases.md).
    if (this.#holdsWrites() && !(session.isZero() && timeoutOrSid === (learner.sid | 0))) {
      const kept = new Uint8Array(data);
      this.#held.push({ learner, handle: () => this.revalidate(learner, kept) });
      return;
    }
    const { nowMs } = this.#context;
    // A probe needs contact with a quorum from now on. To resume a session, contact within the last part of its timeout
    // is enough.
    const sinceMs = session.isZero() ? nowMs : nowMs - Math.max(0, timeoutOrSid) * RESUME_CONTACT;
    const token = tokenOfProbe(data);
    const reply = (): void => {
      if (this.#learners.get(learner.link) !== learner) return;
      if (session.isZero()) this.#replyToProbe(learner, timeoutOrSid, token);
      else this.#replyToRevalidation(learner, session, timeoutOrSid);
    };
    this.#quorum.whenContactSince(sinceMs, reply, learner);
  }

  /**
   * A learner's own probe does not wait for commits, so that a slow disk disconnects no client. A probe that an
   * observer master has forwarded keeps its place, because that master matches replies to requests by their order.
   */
  #replyToProbe(learner: ServedLearner, senderSid: number, token: number | undefined): void {
    if (senderSid === (learner.sid | 0)) {
      learner.confirmedProbe = token;
      this.#context.peerOutbox.send(learner.link, encodeProbeReply());
    } else this.#leadership.proposals?.reply(learner, encodeProbeReply());
  }

  /**
   * Tells a learner whether a session is alive, and makes the learner its *owner*, the one server from which the leader
   * accepts that session's writes.
   *
   * The reply waits until the session's earlier proposals are committed. A learner matches txns to requests by session
   * and cxid, and a program that resumes a session counts its cxids from the start. If an old txn were committed after
   * the reply, it could acknowledge a new write with the same cxid, which the leader has not even received.
   */
  #replyToRevalidation(learner: ServedLearner, session: SessionId, timeoutMs: number): void {
    const { peerStats, server } = this.#context;
    peerStats.counters.revalidate_count++;
    const isValid = server?.learnerClients.revalidate(learner.link, session, timeoutMs) ?? false;
    const writer = new JuteWriter(9);
    writer.writeInt64(session);
    writer.writeBoolean(isValid);
    const packet = encodeWithData(PacketType.REVALIDATE, ZXID_NONE, writer.bytes());
    this.#leadership.proposals?.reply(learner, packet, session);
  }
}
