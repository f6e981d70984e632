import {
  availableBytes,
  type DiskSpace,
  LOAD_SAMPLE_INTERVAL_MS,
  type LoadedTrust,
  type OwnProblems,
  type TimelineEvent,
} from "../admin/insights.ts";
import { shared } from "../base/pacing.ts";
import { ADMIN_WORD } from "../protocol/admin-location.ts";
import { offsetOf } from "./clock-offset.ts";
import { ignoreFailure, pairsOf, queryCommand, queryFourLetterWord } from "./commands.ts";
import { withDigestRecovery } from "./health-rules.ts";
import type { Member } from "./member.ts";
import { type MonitorTime, REAL_TIME } from "./monitor-time.ts";
import { inferredEvents, reachabilityEvents, type StatusReading, sampleBetween } from "./observations.ts";
import { type Reading, readByCommands, readByFourLetterWords, shownNumbers } from "./read-status.ts";
import type { RoleChange } from "./role-spans.ts";
import { ServerRecords } from "./server-records.ts";
import type { EnsembleEvent, MemberFacts, MemberSamples, MemberStatus, Sample } from "./types.ts";

const FRESH_MS = 1000;
const HOUR_MS = 3_600_000;
const EVENTS_MAX = 300;
/** A reading older than this is neither shown nor compared with a new one. */
const STALE_MS = 20_000;
/** A firewall makes each attempt wait for its timeout, so an AdminServer that failed is skipped for a while. */
const ADMIN_RETRY_MS = 10_000;

interface TimelineResponse {
  readonly events: readonly TimelineEvent[];
  readonly disks: readonly DiskSpace[];
  readonly problems?: OwnProblems;
  readonly trust?: LoadedTrust;
  readonly time?: number;
}

/** What only a Menagerie server reports about itself. */
type OwnFacts = Pick<MemberFacts, "ownProblems" | "trust" | "clockOffset">;

/** Reads one member on demand, and remembers its last hour. What it has read outlives a restart of the member. */
export class MemberMonitor {
  readonly member: Member;
  #refresh = shared(FRESH_MS, () => this.#read());
  /** Why the last attempt of each four-letter word has failed. */
  readonly wordFailures = new Map<string, Error>();
  /** Why the AdminServer, or one of its commands, could not be read since the last reading began. */
  adminFailure: Error | undefined;
  #metrics: Reading["numbers"] = {};
  #own: OwnFacts = {};
  #last: StatusReading | undefined;
  #queryTime = 0;
  /** The status in its last response. */
  #lastSeen: MemberStatus | undefined;
  #lastSampled: StatusReading | undefined;
  #adminFailedAt = Number.NEGATIVE_INFINITY;
  #isSampled = false;
  /** A Menagerie server's zxid shows a new epoch only after its first write. Its timeline has the epoch at once. */
  #servedEpoch: number | undefined;
  #samples: Sample[] = [];
  #events: EnsembleEvent[] = [];
  readonly #records = new ServerRecords();
  /** The events that stand in for a timeline that could not be read. */
  readonly #inferred = new WeakSet<EnsembleEvent>();
  #roleChanges: RoleChange[] = [];
  readonly #time: MonitorTime;

  constructor(member: Member, time: MonitorTime = REAL_TIME) {
    this.#time = time;
    this.member = {
      ...member,
      word: async (word) => {
        try {
          const text = await queryFourLetterWord(member, word);
          this.wordFailures.delete(word);
          return text;
        } catch (error) {
          this.wordFailures.set(word, error as Error);
          throw error;
        }
      },
    };
  }

  /** Reads the member, unless that has just been done. Never rejects. */
  refresh(): Promise<void> {
    return this.#refresh();
  }

  /** Makes the next refresh read the member again. */
  expire(): void {
    this.#refresh = shared(FRESH_MS, () => this.#read());
  }

  get status(): MemberStatus {
    const { name, address, serverId } = this.member;
    return fresh(this.#last, this.#time)?.status ?? { name, address, serverId, role: "unknown", numbers: {} };
  }

  /** The status with the further facts that health checks need. */
  get facts(): MemberFacts {
    const last = fresh(this.#last, this.#time);
    if (last === undefined) return { ...this.status, time: this.#time.wallMs() };
    const slowSync = this.#events.findLast(
      ({ kind, time, isTimeBound }) =>
        kind === "slow_disk" && !isTimeBound && Math.abs(time - last.time) < 60_000,
    );
    return {
      ...last.status,
      time: last.time,
      queryTime: this.#queryTime,
      numbers: this.#metrics,
      ownProblems: this.#own.ownProblems,
      trust: this.#own.trust,
      clockOffset: this.#own.clockOffset,
      slowSync: slowSync?.text,
      ...(this.member.isDiscovered && { isDiscovered: true }),
    };
  }

  /** By how much the member's clock is ahead of the monitor's. Its events and samples are already corrected. */
  get clockAheadMs(): number {
    return this.#records.aheadMs;
  }

  get events(): readonly EnsembleEvent[] {
    return this.#events;
  }

  get roleChanges(): readonly RoleChange[] {
    return this.#roleChanges;
  }

  loadSamples(after: number): MemberSamples {
    const samples = this.#samples.filter(({ time }) => time > after);
    return { name: this.member.name, isSampled: this.#isSampled, samples };
  }

  /** Queries the AdminServer if it works, and otherwise sends a four-letter word. Undefined if neither responds. */
  async either<T>(byCommand: () => Promise<T>, byWord: () => Promise<T>): Promise<T | undefined> {
    if (this.status.role === "unreachable") return undefined;
    const fallBack = (error: Error): Promise<T> => {
      this.adminFailure ??= error;
      return byWord();
    };
    return (this.#hasAdmin ? byCommand().catch(fallBack) : byWord()).catch(ignoreFailure);
  }

  get #hasAdmin(): boolean {
    return Math.abs(this.#time.wallMs() - this.#adminFailedAt) >= ADMIN_RETRY_MS;
  }

  async #read(): Promise<void> {
    const queryTime = this.#time.wallMs();
    const reading = await this.#reading();
    const isOurs = this.#hasAdmin && reading.version?.includes("menagerie") === true;
    this.#forgetFuture();
    const copied = isOurs
      ? await this.#copyOwnRecords(reading.role === "standalone").catch(ignoreFailure)
      : undefined;
    if (copied === undefined) {
      this.#own = await this.#ownFactsByWord(reading).catch(() => ({}));
      this.#records.measure(this.#own.clockOffset);
    }
    this.#metrics = reading.numbers;
    const before = fresh(this.#last, this.#time);
    const status = withDigestRecovery(this.#statusOf(reading, copied?.disks ?? []), before?.status);
    const now = { time: this.#time.wallMs(), status };
    // A server that hangs has been unreachable since the query, and its successor may have led since then.
    const roleTime = status.hasTimedOut ? queryTime : now.time;
    this.#recordRoles({ time: roleTime, status }, copied?.events ?? [], copied !== undefined);
    this.#last = now;
    this.#queryTime = queryTime;
    if (before !== undefined) {
      const source = { time: now.time, member: this.member.name };
      const inferred = [...(copied ? [] : inferredEvents(before, now, this.#lastSeen))].map((event) => ({
        ...event,
        ...source,
      }));
      for (const event of inferred) this.#inferred.add(event);
      this.#events.push(
        ...[...reachabilityEvents(before, now)].map((event) => ({ ...event, ...source })),
        ...inferred,
      );
    }
    if (status.role !== "unreachable") this.#lastSeen = status;
    if (reading.zxid !== undefined) this.#isSampled = !isOurs;
    if (reading.zxid !== undefined && this.#isSampled) await this.#sample(now);
    this.#events = this.#events.slice(-EVENTS_MAX);
    this.#samples = this.#samples.filter(({ time }) => time > now.time - HOUR_MS);
  }

  /**
   * After the monitor's clock has been set back, what it has dated ahead would count as the newest for that long. The
   * server's own records are copied again.
   */
  #forgetFuture(): void {
    const nowMs = this.#time.wallMs();
    const isPast = ({ time }: { readonly time: number }): boolean => time <= nowMs;
    if (!this.#samples.every(isPast)) this.#records.forgetSamples();
    this.#records.forgetEventsAfter(nowMs);
    this.#samples = this.#samples.filter(isPast);
    this.#events = this.#events.filter(isPast);
    this.#roleChanges = this.#roleChanges.filter(isPast);
  }

  async #ownFactsByWord(reading: Reading): Promise<OwnFacts> {
    if (!this.#mayKnowAdminWord(reading)) return {};
    const sentMs = this.#time.wallMs();
    const { problems, trust, timeMs } = JSON.parse(await this.member.word(ADMIN_WORD));
    return { ownProblems: problems, trust, clockOffset: offsetOf(timeMs, sentMs, this.#time.wallMs()) };
  }

  /** Apache logs the word as a broken request. */
  #mayKnowAdminWord({ role, version, numbers }: Reading): boolean {
    if ("watch_count" in numbers || "container_backlog" in numbers) return "container_backlog" in numbers;
    if (version !== undefined) return version.includes("menagerie");
    // A server without a leader hides its version. A wrong clock can be why it cannot join, so it is asked once.
    return role === "looking" && !this.wordFailures.has(ADMIN_WORD);
  }

  #recordRoles(
    { time, status }: StatusReading,
    newEvents: readonly EnsembleEvent[],
    hasTimeline: boolean,
  ): void {
    const changes = this.#roleChanges;
    const last = this.#last;
    // The member has not been polled for a while, and its own timeline does not cover that time.
    const hasRestarted = newEvents.some(({ kind, role }) => kind === "start" && role !== undefined);
    if (last !== undefined && (hasRestarted || (!hasTimeline && fresh(last, this.#time) === undefined)))
      if (last.status.role !== "unreachable" || fresh(last, this.#time) === undefined)
        changes.push({ time: last.time, role: "unknown" });
    for (const event of newEvents)
      if (event.role !== undefined) changes.push({ time: event.time, role: event.role });
    changes.sort((a, b) => a.time - b.time);
    // A timeline is read after the role, so it may be newer than that reading.
    const isCovered =
      hasTimeline &&
      newEvents.some(({ role }) => role !== undefined) &&
      changes.at(-1)?.role !== "unreachable";
    if (!isCovered && changes.at(-1)?.role !== status.role) changes.push({ time, role: status.role });
    this.#roleChanges = changes.slice(-EVENTS_MAX);
  }

  async #reading(): Promise<Reading> {
    if (!this.#hasAdmin) return readByFourLetterWords(this.member);
    this.adminFailure = undefined;
    return readByCommands(this.member).catch(async (error: Error) => {
      this.adminFailure = error;
      const reading = await readByFourLetterWords(this.member);
      if (reading.zxid !== undefined) this.#adminFailedAt = this.#time.wallMs();
      return reading;
    });
  }

  #statusOf(reading: Reading, disks: readonly DiskSpace[]): MemberStatus {
    const { name, address, serverId } = this.member;
    const [disk] = disks.toSorted(
      (a, b) => availableBytes(a) / a.total_bytes - availableBytes(b) / b.total_bytes,
    );
    const start = this.#events.findLast(({ kind, role }) => kind === "start" && role !== undefined);
    // The samples outlive a restart, but a pause of the previous process says nothing about this one.
    const pausesAfterMs = Math.max(this.#time.wallMs() - 5 * 60_000, (start?.time ?? 0) - 1);
    const pauses = this.loadSamples(pausesAfterMs).samples.flatMap((sample) => sample.pause_max_ms ?? []);
    return {
      ...reading,
      numbers: shownNumbers(reading.numbers),
      name,
      address,
      load:
        reading.zxid === undefined
          ? undefined
          : this.loadSamples(this.#time.wallMs() - STALE_MS).samples.at(-1),
      serverId: serverId ?? reading.serverId ?? this.#last?.status.serverId,
      epoch:
        reading.zxid === undefined
          ? this.#servedEpoch
          : Math.max(Number(BigInt(reading.zxid) >> 32n), this.#servedEpoch ?? 0),
      disk: disk && {
        freeBytes: disk.free_bytes,
        totalBytes: disk.total_bytes,
        reclaimableBytes: disk.reclaimable_bytes,
      },
      pauseMs: pauses.length === 0 || reading.role === "unreachable" ? undefined : Math.max(...pauses),
    };
  }

  /** Copies what is new in the timeline and the load samples of a Menagerie server. Resolves with the new events. */
  async #copyOwnRecords(
    isStandalone: boolean,
  ): Promise<{ events: EnsembleEvent[]; disks: readonly DiskSpace[] }> {
    const records = this.#records;
    if (this.#isSampled) records.forgetSamples();
    const isFromStart = records.lastSampleMs === 0;
    const sentMs = this.#time.wallMs();
    const [{ events: timeline, disks, problems, trust, time: serverMs }, response] = await Promise.all([
      queryCommand<TimelineResponse>(this.member, "timeline"),
      queryCommand<{ samples: Sample[] }>(this.member, `load_samples?after=${records.lastSampleMs}`),
    ]);
    const nowMs = this.#time.wallMs();
    this.#own = { ownProblems: problems, trust, clockOffset: offsetOf(serverMs, sentMs, nowMs) };
    records.measure(this.#own.clockOffset);
    this.#servedEpoch = timeline.findLast(({ kind }) => kind === "serving")?.epoch;

    const events = records
      .newEvents(timeline, isStandalone, nowMs)
      .map((event) => ({ ...event, member: this.member.name }));
    const coveredFromMs = events[0]?.time ?? Number.POSITIVE_INFINITY;
    const isReplaced = (event: EnsembleEvent): boolean =>
      this.#inferred.has(event) && event.time >= coveredFromMs;
    this.#events = [...this.#events.filter((event) => !isReplaced(event)), ...events];

    const samples = records.newSamples(response.samples, nowMs);
    const firstTime = samples[0]?.time ?? Number.POSITIVE_INFINITY;
    const kept = isFromStart ? this.#samples.filter(({ time }) => time < firstTime) : this.#samples;
    // A sample from just before a step of the server's clock gets a wrong time, and must not disturb the order.
    this.#samples = [...kept, ...samples.filter(({ time }) => time > (kept.at(-1)?.time ?? 0))];
    return { events, disks };
  }

  async #sample(now: StatusReading): Promise<void> {
    const before = fresh(this.#lastSampled, this.#time);
    if (before !== undefined && now.time - before.time < LOAD_SAMPLE_INTERVAL_MS * 0.8) return;
    this.#lastSampled = now;
    if (before === undefined) return;
    const heapBytes = await this.#heapBytes();
    this.#samples.push({ ...sampleBetween(before, now), heap_bytes: heapBytes });
  }

  /** Apache reports its heap only in its environment, in whole megabytes. */
  async #heapBytes(): Promise<number | null> {
    const environment = await this.either(
      () => queryCommand<Record<string, string>>(this.member, "environment"),
      async () => Object.fromEntries(pairsOf(await queryFourLetterWord(this.member, "envi"), "=")),
    );
    const megabytes = (name: string): number =>
      Number.parseInt(environment?.[`jvm.memory.${name}`] ?? environment?.[`os.memory.${name}`] ?? "", 10);
    return (megabytes("total") - megabytes("free")) * 1024 * 1024 || null;
  }
}

function fresh(observation: StatusReading | undefined, time: MonitorTime): StatusReading | undefined {
  return observation !== undefined && Math.abs(time.wallMs() - observation.time) < STALE_MS
    ? observation
    : undefined;
}
