import { makeZxid, ZXID_NONE, type Zxid } from "../../../protocol/zxid.ts";
import { areRelated, shareZnode } from "../lineage/compare-histories.ts";
import {
  guessedHistory,
  isEmpty,
  isStandalone,
  type LineageOffer,
  type RootSample,
  unknownLineage,
} from "../lineage/lineage.ts";
import { rootSampleOf } from "../lineage/tree-evidence.ts";
import { type HistoryVerdict, type Join, judge } from "../lineage/verdict.ts";
import type { PeerContext } from "../peer-context.ts";
import type { RoleEnd } from "../role.ts";
import type { LeaderLink } from "./leader-link.ts";

/** Judges what LEADERINFO reveals of the leader's history (decision 44). */
export function checkLeader(
  own: PeerContext,
  sid: number,
  epoch: number,
  offer?: LineageOffer,
): HistoryVerdict {
  const guess = guessedHistory(sid, epoch, offer?.lastProposed);
  if (offer === undefined) return judge(own.history, guess);
  const root = offer.tree?.root ?? own.lineage?.announced.get(sid)?.root ?? matchingRoot(own, offer);
  // An observer cannot bring a standalone server's data into an empty ensemble, so it joins as if that had data.
  const cannotWin = own.learnerType === "observer" && isStandalone(own.history);
  const lastChange = cannotWin ? undefined : offer.tree?.lastChange;
  const ownRoot = root && !own.isDamaged ? rootSampleOf(own.database) : undefined;
  const verdict = judge({ ...own.history, root: ownRoot }, { ...guess, lineage: offer, root, lastChange });
  if (verdict.kind !== "join" || offer.epochs.every(({ base }) => base <= verdict.dropped.after))
    return verdict;
  return { ...verdict, dropped: { ...verdict.dropped, mayBeRestore: true } };
}

/**
 * An observer can reach an observer master before the leader's vote arrives. The sample of another member with the offered
 * lineage then identifies its data. One without a common znode proves nothing, because that member may lag.
 */
function matchingRoot(own: PeerContext, offer: LineageOffer): RootSample | undefined {
  if (own.isDamaged || own.lineage === undefined || own.history.provenance === "non-member") return undefined;
  const history = { ...own.history, root: rootSampleOf(own.database) };
  const members = [...own.lineage.announced.values()].filter((each) => each.standaloneAfter === undefined);
  return members.find((member) => areRelated(member.lineage, offer) && shareZnode(member, history))?.root;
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
  const lineage = unknownLineage(epoch, zxid < makeZxid(epoch, 0) ? zxid : ZXID_NONE);
  const leader = { ...guessedHistory(link.leaderSid, epoch), lineage };
  const verdict = link.verdict ?? judge(own, leader);
  // No ensemble is known to have a copy of such data.
  const isAtRisk = verdict.kind === "join" && verdict.dropped.evidence === "unknown" && isStandalone(own);
  if (!isAtRisk || keepsLog || isEmpty(own)) return verdict;
  return { ...verdict, dropped: { ...verdict.dropped, evidence: "doubtful" } };
}

/** Returns whether the member joins. If not, it stays out from now on, and its role has ended. */
export function joinsOrStaysOut(
  verdict: HistoryVerdict,
  { lineage }: PeerContext,
  end: RoleEnd,
): verdict is Join {
  if (verdict.kind === "join") return true;
  if (lineage !== undefined) lineage.rejection = verdict;
  const advice = "Run `menagerie recover` to compare the members and choose a lineage";
  end.ended(`${verdict.detail}. Nothing is discarded. ${advice}`);
  return false;
}
