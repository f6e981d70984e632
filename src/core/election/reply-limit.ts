import type { ElectionVote } from "./vote.ts";

/**
 * A reply that `FastLeaderElection` is about to send: `vote` goes to server `to`, in answer to its notification
 * `query`.
 */
export interface ElectionReply {
  readonly to: number;
  readonly query: ElectionVote;
  readonly vote: ElectionVote;
}

/** Limits the memory that servers outside of the configuration can use. No ensemble is this large. */
const PEERS_MAX = 1024;

/**
 * Sends the same reply to the same notification at most once per interval. Two servers that disagree about the voters
 * or the round would otherwise reply to each other's replies in an endless loop.
 */
export class ElectionReplyLimit {
  readonly #intervalMs: number;
  readonly #last = new Map<number, { readonly key: string; readonly atMs: number }>();

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** Whether the reply may be sent now. If so, it is recorded as sent. */
  allows({ to, query, vote }: ElectionReply, nowMs: number): boolean {
    const key = `${keyOf(query)} ${keyOf(vote)}`;
    const last = this.#last.get(to);
    if (last?.key === key && nowMs - last.atMs < this.#intervalMs) return false;
    if (this.#last.size >= PEERS_MAX) this.#last.clear();
    this.#last.set(to, { key, atMs: nowMs });
    return true;
  }

  reset(): void {
    this.#last.clear();
  }
}

function keyOf({ state, leader, zxid, electionEpoch, peerEpoch }: ElectionVote): string {
  return `${state} ${leader} ${zxid} ${electionEpoch} ${peerEpoch}`;
}
