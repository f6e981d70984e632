import { Buffer } from "node:buffer";
import { votersOf } from "../../../core/quorum/quorum-view.ts";
import type { Peer } from "../../../core/zab/peer.ts";
import type { NotificationReceived } from "../../../core/zab/peer-io.ts";
import { ZXID_NONE, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import { voteIn } from "./peer-vote.ts";
import type { ExchangeLinks, RepairContext } from "./repair-context.ts";
import { committedIn, type RepairMessage, readableIn } from "./repair-wire.ts";

type OwnPosition = Pick<Peer, "currentEpoch" | "lastZxid">;

/**
 * Keeps a member from electing a leader that lacks acknowledged txns which a damaged voter can still read (decision
 * 44). It holds such votes back until that voter is repaired or has been silent for `syncLimit`. A member with data
 * considers the txns that are known to be committed. One without data may have acknowledged any txn.
 */
export class VoteFilter {
  readonly #context: RepairContext;
  readonly #links: ExchangeLinks;
  readonly #own: OwnPosition;
  /** For each damaged voter, the txn that a leader must have. */
  readonly #claims = new Map<number, { readonly zxid: Zxid; readonly cancel: () => void }>();
  readonly #heldVotes = new Map<number, NotificationReceived>();
  #hasWarned = false;

  constructor(context: RepairContext, links: ExchangeLinks, own: OwnPosition) {
    this.#context = context;
    this.#links = links;
    this.#own = own;
  }

  /** Passes a member's vote on to the state machine, now or later. */
  notified(vote: NotificationReceived, request: RepairMessage | undefined): void {
    const { from } = vote;
    const isNew = request !== undefined && !this.#claims.has(from);
    this.#claims.get(from)?.cancel();
    this.#claims.delete(from);
    this.#heldVotes.delete(from);
    if (request !== undefined && votersOf(this.#links.view()).has(from))
      this.#noteClaim(from, this.#own.currentEpoch === 0 ? readableIn(request) : committedIn(request));
    if (this.#isHeld(vote)) this.#hold(vote);
    else this.#links.step(vote);
    if (isNew && this.#claims.has(from))
      this.#links.step({ kind: "candidateRequired", zxid: this.#claims.get(from)!.zxid });
    this.#release();
  }

  stop(): void {
    for (const { cancel } of this.#claims.values()) cancel();
  }

  #noteClaim(from: number, zxid: Zxid): void {
    const { config, ports } = this.#context;
    const silenceMs = Math.max(3, config.ensemble.syncLimitTicks) * config.sessions.tickTimeMs;
    const cancel = ports.timer.after(silenceMs, () => {
      this.#claims.delete(from);
      this.#release();
    });
    this.#claims.set(from, { zxid, cancel });
  }

  #hold(vote: NotificationReceived): void {
    this.#heldVotes.set(vote.from, { ...vote, payload: Buffer.from(vote.payload) });
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const claims = [...this.#claims].map(([sid, { zxid }]) => `server ${sid} can read ${zxidText(zxid)}`);
    this.#context.ports.log.warn(
      {},
      `this server votes for no leader that lacks the txns of a damaged member (${claims.join(", ")}). If no leader ` +
        "appears, run `menagerie recover`",
    );
  }

  #isHeld({ payload }: NotificationReceived): boolean {
    if (this.#claims.size === 0) return false;
    const vote = voteIn(payload);
    if (vote === undefined || vote.state !== "looking" || vote.zxid === ZXID_NONE) return false;
    const required = Math.max(...[...this.#claims.values()].map(({ zxid }) => zxid));
    if (vote.zxid >= required) return false;
    // A member that is a better candidate itself never adopts this vote, but it must learn the voter's round.
    return this.#own.lastZxid < required || this.#own.currentEpoch < vote.peerEpoch;
  }

  #release(): void {
    for (const [from, vote] of this.#heldVotes) {
      if (this.#isHeld(vote)) continue;
      this.#heldVotes.delete(from);
      this.#links.step(vote);
    }
  }
}
