import { containsAllQuorums, type QuorumView } from "../../../src/core/quorum/quorum-view.ts";
import { PROTOCOL_VERSION_OURS } from "../../../src/core/zab/packets.ts";
import type { PeerContext } from "../../../src/core/zab/peer-context.ts";
import { PeerStats } from "../../../src/core/zab/peer-stats.ts";
import type { ServedLearner } from "../../../src/core/zab/serving-learners/served-learner.ts";
import { ServedLearners } from "../../../src/core/zab/serving-learners/served-learners.ts";
import { QuorumPacket } from "../../../src/protocol/records/quorum.ts";
import { ENSEMBLE_OPTIONS, membershipOf } from "./ensemble-defaults.ts";

/** The surroundings for one part of server 1, which leads five voters in epoch 1. `state` is the writable `context`. */
export function leaderParts<Extra extends object>(extra: Extra) {
  const sent: (QuorumPacket & { link: number })[] = [];
  const closed: number[] = [];
  const send = (link: number, bytes: Uint8Array) => sent.push({ ...QuorumPacket.decode(bytes), link });
  const view: { -readonly [Key in keyof QuorumView]: QuorumView[Key] } = {
    committed: membershipOf(5),
    lastSeen: null,
  };
  const state = {
    sid: 1,
    nowMs: 1000,
    tickMs: 100,
    syncLimitMs: 500,
    initLimitMs: 1000,
    hasLeases: true,
    turn: { wallMs: 0 },
    view,
    ensemble: ENSEMBLE_OPTIONS,
    peerStats: new PeerStats(),
    peerOutbox: { send, sendDurable: send, close: (link: number) => closed.push(link), listen() {} },
    isQuorum: (sids: ReadonlySet<number>) => containsAllQuorums(view, sids),
    notice() {},
    ...extra,
  };
  const context = state as unknown as PeerContext;
  const learners = new ServedLearners(context, () => {});

  /** Adds a serving follower. Its id is that of its link, unless `fields` has another. */
  function join(link: number, fields: Partial<ServedLearner> = {}): ServedLearner {
    learners.accepted({ link, remote: `s${link}` } as never);
    const serving: Partial<ServedLearner> = {
      sid: link,
      phase: "serving",
      isForwarding: true,
      followedEpoch: 1,
      makesPromises: true,
      protocolVersion: PROTOCOL_VERSION_OURS,
    };
    return Object.assign(learners.get(link)!, serving, fields);
  }
  return { state, context, learners, join, sent, closed };
}
