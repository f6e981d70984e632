import { ZXID_NONE, zxidText } from "../../protocol/zxid.ts";
import { beats, type Candidate, type ElectionVote, NO_VOTE } from "./vote.ts";

/** A search can last for days, so only each voter's latest changes of vote are kept. */
const VOTES_PER_VOTER_MAX = 4;

/**
 * Records the votes that one server sees during a search, to explain the result in a single line. The line is for
 * operators, and the election does not depend on it.
 */
export class VoteRecord {
  readonly #voters: ReadonlySet<number>;
  readonly #votes = new Map<number, readonly string[]>();
  readonly #candidates = new Map<number, Candidate>();

  constructor(voters: ReadonlySet<number>) {
    this.#voters = voters;
  }

  add(voter: number, vote: ElectionVote): void {
    if (!this.#voters.has(voter)) return;
    const earlier = this.#votes.get(voter) ?? [];
    const text = describeVote(vote);
    if (text !== earlier.at(-1)) this.#votes.set(voter, [...earlier, text].slice(-VOTES_PER_VOTER_MAX));
    const { state, leader, zxid, peerEpoch } = vote;
    if (state === "looking" && zxid >= 0 && this.#voters.has(leader))
      this.#candidates.set(leader, { leader, zxid, peerEpoch });
  }

  /** Says why `winner` won, and lists the votes and the candidates. `reason` replaces the one that the votes give. */
  explain(winner: number, reason?: string): string {
    const ranked = [...this.#candidates.values()].sort((a, b) => (beats(a, b, () => 1) ? -1 : 1));
    const votes = [...this.#voters]
      .sort((a, b) => a - b)
      .map((sid) => `server ${sid} ${this.#votes.get(sid)?.join(", then ") ?? "was not heard"}`);
    const candidates = ranked.map(
      ({ leader, peerEpoch, zxid }) => `server ${leader} (epoch ${peerEpoch}, zxid ${zxidText(zxid)})`,
    );
    const sentences = [
      `Server ${winner} won because ${reason ?? reasonOf(winner, ranked)}`,
      `Votes: ${votes.join("; ")}`,
    ];
    if (candidates.length > 0) sentences.push(`Candidates: ${candidates.join(", ")}`);
    return sentences.join(". ");
  }
}

function describeVote({ state, leader, zxid }: ElectionVote): string {
  if (state === "leading") return "was leading";
  if (state !== "looking") return `was ${state} ${leader}`;
  return leader === NO_VOTE || zxid === ZXID_NONE ? "abstained" : `voted for ${leader}`;
}

function reasonOf(winner: number, ranked: readonly Candidate[]): string {
  const [best, next] = ranked;
  if (best === undefined || !ranked.some(({ leader }) => leader === winner))
    return "a quorum had already chosen it";
  if (best.leader !== winner)
    return `it had a quorum, and the better candidate, server ${best.leader}, had none`;
  if (next === undefined) return "it was the only candidate that this server saw";
  if (best.peerEpoch !== next.peerEpoch) return `it has a later epoch than server ${next.leader}`;
  if (best.zxid !== next.zxid) return `it has a later zxid than server ${next.leader}`;
  return `it has the same epoch and zxid as server ${next.leader}, and a higher id`;
}
