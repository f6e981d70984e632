import { ZXID_NONE, zxidToHex } from "../../protocol/zxid.ts";
import { quorumSystemsOf } from "../quorum/quorum-view.ts";
import type { ElectionRound } from "./election-round.ts";
import { agree, type ElectionVote, NO_VOTE } from "./vote.ts";

/**
 * Explains to an operator why a search has found no leader: which quorums are missing, and how each voter has voted.
 * `zab/roles.ts` logs the text at intervals while a search lasts.
 *
 * @param received the last vote of each voter that is not silent
 */
export function describeSearch(search: ElectionRound, received: ReadonlyMap<number, ElectionVote>): string {
  const { self, vote: own, voters } = search;
  const votes = new Map([...received, [self.sid, own]]);
  const supporters = new Set(
    [...votes].filter(([, vote]) => isCast(vote) && agree(own, vote)).map(([sid]) => sid),
  );
  const missing = quorumSystemsOf(self.view).flatMap((system, index) => {
    if (system.containsQuorum(supporters)) return [];
    const name = index === 0 ? "the voters" : "the voters of the pending reconfig";
    return [`no quorum of ${name} (${list(system.voters)}) agrees`];
  });
  const silent = [...voters].filter((sid) => !votes.has(sid));
  return [
    ...missing,
    ...(silent.length === 0 ? [] : [`no answer from server${silent.length > 1 ? "s" : ""} ${list(silent)}`]),
    `this server ${own.zxid === ZXID_NONE ? "abstains because its data is missing or damaged" : describeVote(own, voters)}`,
    ...[...received]
      .sort(([a], [b]) => a - b)
      .map(([sid, vote]) => `server ${sid} ${describeVote(vote, voters)}`),
  ].join("; ");
}

/** Whether the vote names a candidate. A non-voter names none, and a server that *abstains* sends the zxid -1. */
function isCast({ leader, zxid }: ElectionVote): boolean {
  return leader !== NO_VOTE && zxid !== ZXID_NONE;
}

function describeVote(vote: ElectionVote, voters: ReadonlySet<number>): string {
  const { state, leader, zxid, electionEpoch } = vote;
  if (state === "leading") return "leads";
  if (leader === NO_VOTE) return "is not a voter in its own configuration";
  const candidate = `server ${leader}${voters.has(leader) ? "" : ", which is not a voter here"}`;
  if (state !== "looking") return `${state === "following" ? "follows" : "observes"} ${candidate}`;
  // The text points to the sender's log. A leader that has stepped down abstains too, but only briefly, so an
  // abstention that lasts until a search is reported has a cause that the operator must look up.
  if (zxid === ZXID_NONE) return "abstains (its own log has the reason)";
  const history = zxid < 0 ? "" : `zxid 0x${zxidToHex(zxid)}, `;
  return `votes for ${candidate} (${history}round ${electionEpoch})`;
}

function list(sids: Iterable<number>): string {
  return [...sids].sort((a, b) => a - b).join(", ");
}
