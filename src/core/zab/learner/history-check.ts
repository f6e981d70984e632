import { makeZxid, ZXID_NONE, ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import { type History, type Lineage, type LineageOffer, unknownLineage } from "../lineage/lineage.ts";
import {
  type HistoryRejection,
  type HistoryVerdict,
  isStandalone,
  judge,
  standaloneData,
} from "../lineage/verdict.ts";
import type { PeerContext } from "../peer-context.ts";
import type { LeaderLink } from "./leader-link.ts";

/** Judges what LEADERINFO reveals of the leader's history (decision 44). */
export function checkLeader(
  context: PeerContext,
  sid: number,
  epoch: number,
  offer: LineageOffer | undefined,
): HistoryVerdict {
  const leader = historyOf(sid, epoch, offer ?? unknownLineage(epoch), offer?.lastProposed);
  return remember(context, judge(context.history, leader));
}

/**
 * Judges again when the sync begins. A leader without a lineage reveals its history only through the `zxid` of DIFF,
 * TRUNC or SNAP. Going back within the leader's own epoch is harmless, because it sends those txns again.
 */
export function checkSync(
  context: PeerContext,
  link: LeaderLink,
  zxid: Zxid,
  keepsLog: boolean,
): HistoryVerdict {
  const { history: own, acceptedEpoch: epoch } = context;
  const leader = historyOf(
    link.leaderSid,
    epoch,
    unknownLineage(epoch, zxid < makeZxid(epoch, 0) ? zxid : ZXID_NONE),
  );
  const verdict = link.hasLineage ? link.verdict! : judge(own, leader);
  // No ensemble is known to have a copy of such data.
  const isAtRisk = verdict.kind === "join" && verdict.dropped.evidence === "unknown" && isStandalone(own);
  return remember(context, isAtRisk && !keepsLog && context.mayVote ? standaloneData(own, leader) : verdict);
}

/** The reason for the log with which a role ends after a rejection. */
export function reasonToEnd({ detail }: HistoryRejection): string {
  return `${detail}. Nothing is discarded. Run \`menagerie recover\` to compare the members and choose a history`;
}

function historyOf(sid: number, epoch: number, lineage: Lineage, lastZxid = makeZxid(epoch + 1, 0)): History {
  return { sid, lineage, currentEpoch: epoch, lastZxid, committed: ZXID_ZERO, provenance: "unknown" };
}

function remember({ lineage, learnerType }: PeerContext, verdict: HistoryVerdict): HistoryVerdict {
  if (verdict.kind === "reject") lineage?.reject(verdict, learnerType === "participant");
  return verdict;
}
