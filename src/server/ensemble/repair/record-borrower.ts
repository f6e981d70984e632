import { Buffer } from "node:buffer";
import { containsAllQuorums, votersOf } from "../../../core/quorum/quorum-view.ts";
import type { NotificationReceived, PeerReady } from "../../../core/zab/peer-face.ts";
import { ZXID_NONE, type Zxid } from "../../../protocol/zxid.ts";
import { framedRecordsIn } from "../../../storage/repair/framed-records.ts";
import type { ServerFoundation } from "../../server-parts.ts";
import type { DataRepair } from "./data-repair.ts";
import type { ExchangeLinks } from "./repair-exchange.ts";
import { encodeReadable, type RepairMessage, readableIn, withRepairMessage } from "./repair-wire.ts";

/** After so many ticks without progress, the member stops preferring single records to a leader's snapshot. */
const PATIENCE_TICKS = 2;
/** The interval between reminders in the log that the member is still waiting. */
const REMINDER_MS = 60_000;
const NO_BYTES = Buffer.alloc(0);

/** Asks the other members for the records that this one has lost, and tells the machine when a repair is ready. */
export class RecordBorrower {
  readonly #foundation: ServerFoundation;
  readonly #links: ExchangeLinks;
  readonly #repair: DataRepair;
  /** The request in each member's last notification, or undefined if it had none and so is not damaged. */
  readonly #heard = new Map<number, RepairMessage | undefined>();
  /** The members that have answered, each with the start of a record that is too large for one answer. */
  readonly #lenders = new Map<number, Buffer>();
  /** Votes that the machine gets later. With them it would find the leader and fetch a whole snapshot at once. */
  readonly #heldVotes = new Map<number, NotificationReceived>();
  /** The machine's current notification to each member, to be repeated with a new request. */
  readonly #ownVotes = new Map<number, Uint8Array>();
  #idleTicks = 0;
  /** For how many ticks only a torn write has been left as an explanation. */
  #tornTicks = 0;
  #cancelTick: (() => void) | undefined;

  constructor(foundation: ServerFoundation, links: ExchangeLinks, repair: DataRepair) {
    this.#foundation = foundation;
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
    // A member that has just appeared or has mended its own log may have more to lend.
    const hasNews = !this.#heard.has(from) || this.#heard.get(from)?.after !== request?.after;
    this.#heard.set(from, request && { ...request, bytes: Buffer.from(request.bytes) });
    if (hasNews) this.#ask(from);
    this.#heldVotes.set(from, vote);
    this.#releaseVotes();
  }

  /** Handles the records that a member has sent. */
  answered(from: number, { after, skip, bytes }: RepairMessage): void {
    const begun = this.#lenders.get(from) ?? NO_BYTES;
    if (after === ZXID_NONE || after !== this.#wantedAfter || skip !== begun.length) return;
    const received = Buffer.concat([begun, bytes]);
    const records = framedRecordsIn(received);
    const isPart =
      records.length === 0 && bytes.length > 0 && skip < this.#foundation.storage.kit.recordBytesMax;
    this.#lenders.set(from, isPart ? received : NO_BYTES);
    if (isPart) this.#ask(from);
    this.#repair.filling?.offer(records);
    if (this.#wantedAfter === after) return;
    this.progressed();
    if (this.#repair.isReady) this.#links.step({ kind: "repairReady" });
    else for (const sid of this.#ownVotes.keys()) this.#ask(sid);
  }

  /** Other records are wanted from now on. */
  progressed(): void {
    this.#idleTicks = this.#tornTicks = 0;
    for (const sid of this.#lenders.keys()) this.#lenders.set(sid, NO_BYTES);
  }

  stop(): void {
    this.#cancelTick?.();
  }

  get #wantedAfter(): Zxid {
    const { filling, isReady } = this.#repair;
    return filling === undefined || isReady ? ZXID_NONE : filling.wantedAfter;
  }

  #request(to: number, vote: Uint8Array): Uint8Array {
    const { doubtfulAfter } = this.#repair;
    const kind = doubtfulAfter === undefined ? "damaged" : "doubtful";
    const bytes = doubtfulAfter === undefined ? NO_BYTES : encodeReadable(doubtfulAfter);
    const skip = this.#lenders.get(to)?.length ?? 0;
    return withRepairMessage(vote, { kind, after: this.#wantedAfter, skip, bytes });
  }

  #ask(sid: number): void {
    const vote = this.#ownVotes.get(sid);
    if (vote !== undefined && this.#wantedAfter !== ZXID_NONE)
      this.#links.notify(sid, this.#request(sid, vote));
  }

  #releaseVotes(): void {
    if (this.#repair.filling !== undefined && this.#idleTicks < PATIENCE_TICKS) return;
    const votes = [...this.#heldVotes.values()];
    this.#heldVotes.clear();
    for (const vote of votes) this.#links.step(vote);
  }

  #awaitTick(): void {
    const { config, ports } = this.#foundation;
    this.#cancelTick = ports.timer.after(config.sessions.tickTimeMs, () => {
      if (!this.isActive) return;
      this.#awaitTick();
      this.#tick();
    });
  }

  #tick(): void {
    const { ensemble, sessions } = this.#foundation.config;
    this.#idleTicks++;
    this.#tornTicks = this.#isTornWriteLeft ? this.#tornTicks + 1 : 0;
    if (this.#tornTicks > ensemble.initLimitTicks && this.#isNextToCut) this.#repair.takeAsTorn();
    if (this.#repair.isReady) {
      this.#links.step({ kind: "repairReady" });
      return;
    }
    this.#releaseVotes();
    if (this.#idleTicks % ensemble.syncLimitTicks === 0)
      for (const sid of this.#lenders.keys()) this.#ask(sid);
    if (this.#idleTicks % Math.ceil(REMINDER_MS / sessions.tickTimeMs) === 0)
      this.#repair.remind(this.#silent);
  }

  /** The other voters from which nothing has arrived. */
  get #silent(): number[] {
    const { serverId } = this.#foundation.config.files;
    return [...votersOf(this.#links.view())].filter((sid) => sid !== serverId && !this.#heard.has(sid));
  }

  /**
   * Doubtful voters cut their logs one at a time: first the one that can read most, and among equals the highest id.
   * A shorter log could otherwise complete a quorum that lacks txns which another voter still has.
   */
  get #isNextToCut(): boolean {
    const { serverId } = this.#foundation.config.files;
    const own = this.#repair.doubtfulAfter!;
    return [...votersOf(this.#links.view())].every((sid) => {
      const request = this.#heard.get(sid);
      if (request === undefined) return true;
      const readable = readableIn(request);
      return readable < own || (readable === own && sid < serverId);
    });
  }

  /** Whether everybody has been asked, nothing points to a bad disk, and no leader can come (decision 44, Zeros). */
  get #isTornWriteLeft(): boolean {
    if (this.#repair.doubtfulAfter === undefined || this.#silent.length > 0) return false;
    const view = this.#links.view();
    const others = [...votersOf(view)].filter((sid) => this.#heard.has(sid));
    if (others.some((sid) => this.#heard.get(sid)?.kind === "damaged")) return false;
    return !containsAllQuorums(view, new Set(others.filter((sid) => this.#heard.get(sid) === undefined)));
  }
}
