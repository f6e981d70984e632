import type { Membership } from "../../../src/core/quorum/membership.ts";
import type { QuorumView } from "../../../src/core/quorum/quorum-view.ts";
import type { Outstanding } from "../../../src/core/zab/leader/proposals.ts";
import { Proposals } from "../../../src/core/zab/leader/proposals.ts";
import { PROTOCOL_VERSION_OURS } from "../../../src/core/zab/packets.ts";
import type { PeerContext } from "../../../src/core/zab/peer-context.ts";
import type { ServedLearner } from "../../../src/core/zab/serving-learners/served-learner.ts";
import { ServedLearners } from "../../../src/core/zab/serving-learners/served-learners.ts";
import { QuorumPacket } from "../../../src/protocol/records/quorum.ts";
import { NO_SESSION } from "../../../src/protocol/session-id.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { type Overrides, override } from "../override.ts";
import { ENSEMBLE_OPTIONS, membershipOf } from "./ensemble-defaults.ts";
import { loneContext } from "./lone-learner.ts";

type Widened<T> = { [Key in keyof T]: T[Key] extends boolean ? boolean : T[Key] };

/** The real context of server 1, which leads five voters in epoch 1. `state` is the writable `context`. */
export function leaderParts<Extra extends object>(extra: Extra & Overrides<PeerContext>) {
  const sent: (QuorumPacket & { link: number })[] = [];
  const closed: number[] = [];
  const send = (link: number, bytes: Uint8Array) => sent.push({ ...QuorumPacket.decode(bytes), link });
  const view: { -readonly [Key in keyof QuorumView]: QuorumView[Key] } = {
    committed: membershipOf(5),
    lastSeen: null,
  };
  const defaults = {
    sid: 1,
    nowMs: 1000,
    tickMs: 100,
    syncLimitMs: 500,
    initLimitMs: 1000,
    ensemble: ENSEMBLE_OPTIONS,
    peerOutbox: { send, sendDurable: send, close: (link: number) => closed.push(link), listen() {} },
  };
  const context = override(loneContext().context, defaults);
  context.view = view;
  override(context, extra);
  const state: object = context;
  const learners = new ServedLearners(context, () => {});

  /** Adds a serving follower. Its id is that of its link, unless `fields` has another. */
  function join(link: number, fields: Partial<ServedLearner> = {}): ServedLearner {
    learners.accepted({ kind: "linkAccepted", link, remote: `s${link}` });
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
  return {
    state: state as typeof defaults &
      Pick<PeerContext, "isQuorum" | "peerStats"> & { view: typeof view } & Widened<Extra>,
    context,
    learners,
    join,
    sent,
    closed,
  };
}

/** The broadcast of epoch 1 before its first proposal, without learners. */
export function newProposals(context: PeerContext): Proposals {
  return new Proposals(context, makeZxid(1, 0), [], { designate: () => context.sid, willCommit() {} });
}

/** The outstanding proposal of a membership. */
export function proposedReconfig(reconfig: Membership, zxid: Zxid): Outstanding {
  const bytes = new Uint8Array(0);
  return { entry: { zxid, bytes }, packet: bytes, session: NO_SESSION, systems: [], sentAtMs: 0, reconfig };
}
