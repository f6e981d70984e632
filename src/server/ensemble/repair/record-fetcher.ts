import { Buffer } from "node:buffer";
import type { ElectionVote } from "../../../core/election/vote.ts";
import { votersOf } from "../../../core/quorum/quorum-view.ts";
import type { PeerReady } from "../../../core/zab/peer-io.ts";
import { ZXID_NONE, type Zxid } from "../../../protocol/zxid.ts";
import { framedRecordsIn } from "../../../storage/repair/framed-records.ts";
import type { DataRepair } from "./data-repair.ts";
import { REMINDER_MS, type RepairContext } from "./repair-context.ts";
import { Claim, claimIn, type RepairMessage, withRepairMessage } from "./repair-wire.ts";
import { mayResume, type VoterState } from "./resume-rule.ts";

/** After this many ticks without progress, the member stops waiting for single records. */
const FETCH_TICKS = 2;

/**
 * Requests the log records that this damaged member has lost from the other members, and notifies the state machine
 * when a repair is ready (docs/internals/repair.md#fetching-the-lost-records). `RepairExchange` calls it.
 *
 * A request is appended to this member's election notification. It asks for the records after the zxid `after`. With
 * `ZXID_NONE` it asks for none, and only shows that this member is running and damaged.
 */
export class RecordFetcher {
  readonly repair: DataRepair;
  readonly #context: RepairContext;
  /**
   * The members that are running. `after` is the zxid in a member's last request for records, and is undefined if that
   * member is not damaged.
   */
  readonly #running = new Map<number, { readonly state: VoterState; readonly after: Zxid | undefined }>();
  /** For each member, the part that has arrived of a record that is too large for one reply. */
  readonly #parts = new Map<number, Buffer>();
  /** The length of each entry of `#parts` at the last retry. */
  readonly #partBytes = new Map<number, number>();
  /** For each member, the furthest position that its parts have reached. */
  readonly #furthest = new Map<number, { readonly after: Zxid; readonly bytes: number }>();
  /** The machine's current notification to each member, to be repeated with a new request. */
  readonly #ownVotes = new Map<number, Uint8Array>();
  /** The number of ticks since fetching last made progress, or since another member appeared or was repaired. */
  #idleTicks = 0;
  /** For how many ticks in a row `mayResume` has allowed the member to continue with the data that it has. */
  #resumeTicks = 0;

  constructor(context: RepairContext, repair: DataRepair) {
    this.#context = context;
    this.repair = repair;
    repair.observe(context.timeline, () => {
      // Other records are wanted from now on.
      this.#idleTicks = this.#resumeTicks = 0;
      this.#parts.clear();
      this.#furthest.clear();
    });
  }

  /**
   * Whether the other members' votes are kept from the state machine. With those votes it would find the leader at once
   * and fetch a whole snapshot, although a few records may be enough.
   */
  get holdsVotes(): boolean {
    return this.repair.filling !== undefined && this.#idleTicks < FETCH_TICKS;
  }

  /** Returns the notifications of a turn, each with a request for records. */
  requestsIn({ forgetsNotifications, notify }: PeerReady): Uint8Array[] {
    if (forgetsNotifications) this.#ownVotes.clear();
    for (const { to, payload } of notify) this.#ownVotes.set(to, payload);
    return notify.map(({ to, payload }) => this.#request(to, payload));
  }

  /** Handles a member's vote, which comes with a request if that member is damaged too. */
  notified(from: number, vote: ElectionVote, request: RepairMessage | undefined): void {
    const before = this.#running.get(from);
    const isRepaired = request === undefined && before?.after !== undefined;
    // A request for no records is only a sign of life, so the zxid of the member's previous request is kept.
    const after = request?.after === ZXID_NONE ? (before?.after ?? ZXID_NONE) : request?.after;
    this.#running.set(from, { state: stateOf(vote, request), after });
    if (isRepaired) this.#rewind(from);
    if (before === undefined || isRepaired) this.#idleTicks = this.#resumeTicks = 0;
    // A member is asked at once if it has just appeared, or if its own repair has advanced, so that it may have more
    // records to give.
    if (before === undefined || before.after !== after) this.#requestRecords(from);
  }

  unreachable(sid: number): void {
    this.#running.delete(sid);
  }

  /** Handles the records that a member has sent. */
  replyReceived(from: number, { after, skip, bytes }: RepairMessage): void {
    const begun = this.#parts.get(from) ?? Buffer.alloc(0);
    // A reply is dropped unless it continues exactly where this member's current request begins.
    if (after === ZXID_NONE || after !== this.#wantedFrom(from) || skip !== begun.length) return;
    const received = Buffer.concat([begun, bytes]);
    const records = framedRecordsIn(received);
    const { recordBytesMax } = this.#context.storage.storageFactory;
    if (records.length === 0 && bytes.length > 0 && skip < recordBytesMax) {
      this.#parts.set(from, received);
      this.#partReceived(from, after, received.length);
      this.#requestRecords(from);
    } else this.#parts.delete(from);
    if (this.repair.filling?.offer(records, from)) this.#idleTicks = this.#resumeTicks = 0;
    if (this.repair.isReady) this.#context.step({ kind: "repairReady" });
    else if (this.#wantedFrom(from) !== after) this.#requestRecords(from);
  }

  /**
   * Decides whether the member continues without the lost records, and otherwise repeats its requests. It is called
   * once per `tickTime`.
   */
  tick(): void {
    const { config, machine, step } = this.#context;
    const { initLimitTicks, syncLimitTicks } = config.ensemble;
    const { suspectedLoss, extent, committed } = this.repair;
    const { sid, view } = machine;
    const others = [...votersOf(view)].filter((each) => each !== sid);
    const running = others.filter((each) => this.#running.has(each));
    const voters = new Map(running.map((each) => [each, this.#running.get(each)!.state]));
    const facts = { sid, lastZxid: extent.lastZxid, committed, view, voters };
    const when = suspectedLoss ? mayResume({ ...facts, suspectedLoss }) : "no";
    this.#idleTicks++;
    this.#resumeTicks = when === "no" ? 0 : this.#resumeTicks + 1;
    if (this.#resumeTicks >= (when === "soon" ? FETCH_TICKS : initLimitTicks)) this.repair.isResuming = true;
    // A member that is joining a leader does not resume at once. By the time that it could, a voter may have stopped.
    else if (when === "no" && suspectedLoss === "short") this.repair.isResuming = false;
    if (this.repair.isReady) {
      step({ kind: "repairReady" });
      return;
    }
    // The other members forget a damaged voter that falls silent, so each tick sends them a request. Only every
    // `syncLimit` ticks does that request ask for records, because answering it makes them read their logs.
    const isRetryDue = this.#idleTicks % syncLimitTicks === 0;
    for (const to of this.#ownVotes.keys()) {
      if (isRetryDue && this.#running.get(to)?.after !== undefined && !this.#hasGrown(to)) this.#rewind(to);
      this.#requestRecords(to, isRetryDue ? this.#wantedFrom(to) : ZXID_NONE);
    }
    const isReminderDue = this.#idleTicks % Math.ceil(REMINDER_MS / config.sessions.tickTimeMs) === 0;
    if (isReminderDue || this.#idleTicks === initLimitTicks)
      this.repair.remind(others.filter((each) => !voters.has(each)));
  }

  /**
   * Counts a part of a large record as progress, unless that member has sent as much before. A damaged member is asked
   * for its records again at each retry, and the repeated parts must not keep this member waiting for ever.
   */
  #partReceived(sid: number, after: Zxid, bytes: number): void {
    const before = this.#furthest.get(sid);
    if (before !== undefined && (after === before.after ? bytes <= before.bytes : after < before.after))
      return;
    this.#furthest.set(sid, { after, bytes });
    this.#idleTicks = this.#resumeTicks = 0;
  }

  /** Whether more of a large record has arrived since the last retry. Starting again might never complete it. */
  #hasGrown(sid: number): boolean {
    const before = this.#partBytes.get(sid) ?? 0;
    const bytes = this.#parts.get(sid)?.length ?? 0;
    this.#partBytes.set(sid, bytes);
    return bytes > 0 && bytes !== before;
  }

  /**
   * Asks a member for its records from the start again. If it was damaged, it may now have some that it had to skip.
   */
  #rewind(sid: number): void {
    this.repair.filling?.donors.rewind(sid);
    this.#parts.delete(sid);
  }

  /** The zxid after which records are wanted from this member, or `ZXID_NONE` if none are. */
  #wantedFrom(sid: number): Zxid {
    const { filling, isReady } = this.repair;
    return (isReady ? undefined : filling?.wantedFrom(sid)) ?? ZXID_NONE;
  }

  #request(to: number, vote: Uint8Array, after: Zxid = this.#wantedFrom(to)): Uint8Array {
    const { suspectedLoss, extent, committed } = this.repair;
    const kind = suspectedLoss === undefined ? "damaged" : "doubtful";
    const skip = this.#parts.get(to)?.length ?? 0;
    const bytes = Claim.encode({ readable: extent.lastZxid, committed });
    return withRepairMessage(vote, { kind, after, skip, bytes });
  }

  #requestRecords(sid: number, after?: Zxid): void {
    const vote = this.#ownVotes.get(sid);
    if (vote !== undefined) this.#context.notify(sid, this.#request(sid, vote, after));
  }
}

function stateOf({ zxid }: ElectionVote, request: RepairMessage | undefined): VoterState {
  if (request === undefined)
    return { kind: zxid > 0 ? "intact" : zxid === 0 ? "empty" : "abstaining", lastZxid: zxid };
  return { kind: request.kind === "doubtful" ? "doubtful" : "damaged", lastZxid: claimIn(request).readable };
}
