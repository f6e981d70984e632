// A learner's checks that following its leader loses no acknowledged write (decision 44). A leader whose quorum has
// lost its data may lack such writes, and Zab would make the learner drop them. These functions collect what is known
// of both histories, and `lineage/verdict.ts` judges it. `lineage/lineage.ts` defines the terms *lineage*, *last
// change* and *sample*.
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

/**
 * Decides from LEADERINFO whether this member may follow leader `sid`, before it accepts the epoch. The `offer` is the
 * leader's description of its history. Apache sends none, so its history is guessed from the epoch, and
 * {@link checkSync} judges it again.
 */
export function checkLeader(
  own: PeerContext,
  sid: number,
  epoch: number,
  offer?: LineageOffer,
): HistoryVerdict {
  const guess = guessedHistory(sid, epoch, offer?.lastProposed);
  if (offer === undefined) return judge(own.history, guess);
  const root = offer.tree?.root ?? own.lineage?.announced.get(sid)?.root ?? matchingRoot(own, offer);
  // A voter with a standalone server's data rejects an empty ensemble, so that its data can win the next election. An
  // observer cannot win one. So the leader's last change is treated as unknown, as if the ensemble had data, and the
  // observer joins.
  const cannotWin = own.learnerType === "observer" && isStandalone(own.history);
  const lastChange = cannotWin ? undefined : offer.tree?.lastChange;
  const ownRoot = root && !own.isDamaged ? rootSampleOf(own.database) : undefined;
  const verdict = judge({ ...own.history, root: ownRoot }, { ...guess, lineage: offer, root, lastChange });
  if (verdict.kind !== "join" || offer.epochs.every(({ base }) => base <= verdict.dropped.after))
    return verdict;
  // This member lacks the last proposal of some epoch. That proposal may have replaced all data, because an operator's
  // restore is always the last proposal of its epoch (`restoring-leader.ts`).
  return { ...verdict, dropped: { ...verdict.dropped, mayBeRestore: true } };
}

/**
 * Finds a substitute for the sample of the leader's tree. An observer master offers no sample, and an observer can
 * reach it before the leader's vote has brought one. The sample in the vote of another member with the offered lineage
 * then identifies the same data. It is used only if it shares a znode with this member's tree. A sample without a
 * common znode proves nothing, because that member may lag.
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
 *
 * @param keepsLog whether the sync only appends to this member's log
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
  // No ensemble is known to have a copy of a standalone server's data. If the sync replaces such data, and the leader
  // may lack it, the host keeps a copy marked as doubtful, and an operator is told.
  const isAtRisk = verdict.kind === "join" && verdict.dropped.evidence === "unknown" && isStandalone(own);
  if (!isAtRisk || keepsLog || isEmpty(own)) return verdict;
  return { ...verdict, dropped: { ...verdict.dropped, evidence: "doubtful" } };
}

/**
 * Acts on the verdict, and returns whether the member joins. If not, it records the rejection, which keeps the member
 * out of that history's elections, and ends the role.
 */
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
