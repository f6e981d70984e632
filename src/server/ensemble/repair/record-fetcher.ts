import { Buffer } from "node:buffer";
import { votersOf } from "../../../core/quorum/quorum-view.ts";
import type { NotificationReceived, PeerReady } from "../../../core/zab/peer-io.ts";
import { ZXID_NONE, type Zxid } from "../../../protocol/zxid.ts";
import { framedRecordsIn } from "../../../storage/repair/framed-records.ts";
import type { GapFilling } from "../../../storage/repair/gap-filling.ts";
import type { HoleFilling } from "../../../storage/repair/hole-filling.ts";
import type { LogExtent } from "../../../storage/repair/log-extent.ts";
import { voteIn } from "./peer-vote.ts";
import type { ExchangeLinks, RepairContext } from "./repair-context.ts";
import { encodeReadable, type RepairMessage, readableIn, withRepairMessage } from "./repair-wire.ts";
import { mayResume, type SuspectedLoss, type VoterState } from "./resume-rule.ts";

/** After this many ticks without progress, the member stops waiting for single records. */
const FETCH_TICKS = 2;
/** The interval between reminders in the log that the member is still waiting. */
const REMINDER_MS = 60_000;
const NO_BYTES = Buffer.alloc(0);

/** What the fetcher needs from `DataRepair`. */
interface RepairProgress {
  readonly isDamaged: boolean;
  readonly isReady: boolean;
  readonly filling: HoleFilling | GapFilling | undefined;
  readonly suspectedLoss: SuspectedLoss | undefined;
  readonly extent: LogExtent;
  readonly committed: Zxid;
  resume(): void;
  remind(silent: readonly number[]): void;
}

/** Requests the records that this member has lost from the others, and notifies the machine when a repair is ready. */
export class RecordFetcher {
  readonly #context: RepairContext;
  readonly #links: ExchangeLinks;
  readonly #repair: RepairProgress;
  /** The position of each member's last request for records, or undefined if it is not damaged. */
  readonly #reported = new Map<number, Zxid | undefined>();
  /** The state of each member that is running, as its last notification shows it. */
  readonly #states = new Map<number, VoterState>();
  /** The members that have replied, each with the start of a record that is too large for one reply. */
  readonly #donors = new Map<number, Buffer>();
  /** Votes that the machine gets later. With them it would find the leader and fetch a whole snapshot at once. */
  readonly #heldVotes = new Map<number, NotificationReceived>();
  /** The machine's current notification to each member, to be repeated with a new request. */
  readonly #ownVotes = new Map<number, Uint8Array>();
  #idleTicks = 0;
  /** For how many ticks the member has been allowed to continue with the data that it has. */
  #resumeTicks = 0;
  #cancelTick: (() => void) | undefined;

  constructor(context: RepairContext, links: ExchangeLinks, repair: RepairProgress) {
    this.#context = context;
    this.#links = links;
    this.#repair = repair;
  }

  get isActive(): boolean {
    return this.#repair.isDamaged;
  }

  /** Adds the request to the notifications of a turn. The first turn starts the timer. */
  withRequests(ready: PeerReady): PeerReady {
    if (this.#cancelTick === undefined) this.#awaitTick();
    if (ready.forgetsNotifications) this.#ownVotes.clear();
    for (const { to, payload } of ready.notify) this.#ownVotes.set(to, payload);
    const notify = ready.notify.map(({ to, payload }) => ({ to, payload: this.#request(to, payload) }));
    return { ...ready, notify };
  }

  /** Handles a member's vote, which comes with a request if that member is damaged too. */
  notified(vote: NotificationReceived, request: RepairMessage | undefined): void {
    const { from } = vote;
    // A member that has just appeared or has repaired its own log may have more records to supply.
    const isNew =
      !this.#reported.has(from) || (request === undefined && this.#reported.get(from) !== undefined);
    const hasNewRequest = isNewRequest(this.#reported, from, request);
    if (request === undefined && this.#reported.get(from) !== undefined) this.#rewind(from);
    if (hasNewRequest) this.#reported.set(from, request?.after);
    this.#states.set(from, stateOf(vote, request));
    if (hasNewRequest) {
      if (isNew) this.#idleTicks = this.#resumeTicks = 0;
      this.#requestRecords(from);
    }
    this.#heldVotes.set(from, vote);
    this.#releaseVotes();
  }

  /** A member that has gone away must not count as running. */
  unreachable(sid: number): void {
    this.#reported.delete(sid);
    this.#states.delete(sid);
    this.#heldVotes.delete(sid);
  }

  /** Handles the records that a member has sent. */
  answered(from: number, { after, skip, bytes }: RepairMessage): void {
    const begun = this.#donors.get(from) ?? NO_BYTES;
    if (after === ZXID_NONE || after !== this.#wantedFrom(from) || skip !== begun.length) return;
    const received = Buffer.concat([begun, bytes]);
    const records = framedRecordsIn(received);
    const isPart =
      records.length === 0 && bytes.length > 0 && skip < this.#context.storage.storageFactory.recordBytesMax;
    this.#donors.set(from, isPart ? received : NO_BYTES);
    if (isPart) this.#requestRecords(from);
    if (this.#repair.filling?.offer(records, from)) this.#idleTicks = this.#resumeTicks = 0;
    if (this.#repair.isReady) this.#links.step({ kind: "repairReady" });
    else if (this.#wantedFrom(from) !== after) this.#requestRecords(from);
  }

  /** Other records are wanted from now on. */
  progressed(): void {
    this.#idleTicks = this.#resumeTicks = 0;
    for (const sid of this.#donors.keys()) this.#donors.set(sid, NO_BYTES);
  }

  stop(): void {
    this.#cancelTick?.();
  }

  /** A donor that was damaged may now have records that it skipped before. */
  #rewind(sid: number): void {
    this.#repair.filling?.donors.rewind(sid);
    this.#donors.delete(sid);
  }

  #wantedFrom(sid: number): Zxid {
    const { filling, isReady } = this.#repair;
    return (isReady ? undefined : filling?.wantedFrom(sid)) ?? ZXID_NONE;
  }

  #request(to: number, vote: Uint8Array, after: Zxid = this.#wantedFrom(to)): Uint8Array {
    const { suspectedLoss, extent, committed } = this.#repair;
    const kind = suspectedLoss === undefined ? "damaged" : "doubtful";
    const skip = this.#donors.get(to)?.length ?? 0;
    const bytes = encodeReadable(extent.lastZxid, committed);
    return withRepairMessage(vote, { kind, after, skip, bytes });
  }

  #requestRecords(sid: number, after?: Zxid): void {
    const vote = this.#ownVotes.get(sid);
    if (vote !== undefined) this.#links.notify(sid, this.#request(sid, vote, after));
  }

  #releaseVotes(): void {
    if (this.#repair.filling !== undefined && this.#idleTicks < FETCH_TICKS) return;
    const votes = [...this.#heldVotes.values()];
    this.#heldVotes.clear();
    for (const vote of votes) this.#links.step(vote);
  }

  #awaitTick(): void {
    const { config, ports } = this.#context;
    this.#cancelTick = ports.timer.after(config.sessions.tickTimeMs, () => {
      if (!this.isActive) return;
      this.#awaitTick();
      this.#tick();
    });
  }

  #tick(): void {
    const { ensemble, sessions } = this.#context.config;
    this.#idleTicks++;
    const when = this.#mayResume();
    this.#resumeTicks = when === "no" ? 0 : this.#resumeTicks + 1;
    if (this.#resumeTicks >= (when === "soon" ? FETCH_TICKS : ensemble.initLimitTicks)) this.#repair.resume();
    if (this.#repair.isReady) {
      this.#links.step({ kind: "repairReady" });
      return;
    }
    this.#releaseVotes();
    // The others forget a damaged voter that falls silent. Records are requested less often, because that reads a log.
    const isRetryDue = this.#idleTicks % ensemble.syncLimitTicks === 0;
    for (const sid of this.#ownVotes.keys()) {
      if (isRetryDue && this.#reported.get(sid) !== undefined) this.#rewind(sid);
      this.#requestRecords(sid, isRetryDue ? this.#wantedFrom(sid) : ZXID_NONE);
    }
    const isReminderDue = this.#idleTicks % Math.ceil(REMINDER_MS / sessions.tickTimeMs) === 0;
    if (isReminderDue || this.#idleTicks === ensemble.initLimitTicks) this.#repair.remind(this.#silent);
  }

  #mayResume(): ReturnType<typeof mayResume> {
    const { suspectedLoss, committed } = this.#repair;
    if (suspectedLoss === undefined) return "no";
    const view = this.#links.view();
    const voters = new Map([...this.#states].filter(([sid]) => votersOf(view).has(sid)));
    return mayResume({ sid: this.#context.config.files.serverId, suspectedLoss, committed, view, voters });
  }

  /** The other voters from which nothing has arrived. */
  get #silent(): number[] {
    const { serverId } = this.#context.config.files;
    return [...votersOf(this.#links.view())].filter((sid) => sid !== serverId && !this.#reported.has(sid));
  }
}

function isNewRequest(
  reported: ReadonlyMap<number, Zxid | undefined>,
  from: number,
  request: RepairMessage | undefined,
): boolean {
  if (!reported.has(from)) return true;
  const isHeartbeat = request?.after === ZXID_NONE && reported.get(from) !== undefined;
  return !isHeartbeat && reported.get(from) !== request?.after;
}

function stateOf({ payload }: NotificationReceived, request: RepairMessage | undefined): VoterState {
  if (request !== undefined)
    return { kind: request.kind === "doubtful" ? "doubtful" : "damaged", lastZxid: readableIn(request) };
  const vote = voteIn(payload);
  if (vote === undefined || vote.zxid < 0) return { kind: "abstaining" };
  return vote.zxid === 0 ? { kind: "empty" } : { kind: "intact", lastZxid: vote.zxid };
}
