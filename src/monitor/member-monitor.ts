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
import { type RoleChange, roleAfter } from "./role-spans.ts";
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
  #lastSampled: StatusReading | undefined;
  #adminFailedAt = Number.NEGATIVE_INFINITY;
  #isSampled = false;
  /** A Menagerie server's zxid shows a new epoch only after its first write. Its timeline has the epoch at once. */
  #servedEpoch: number | undefined;
  #samples: Sample[] = [];
  #events: EnsembleEvent[] = [];
  #seenEvents = new Set<string>();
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
      ({ kind, time }) => kind === "slow_disk" && Math.abs(time - last.time) < 60_000,
    );
    return {
      ...last.status,
      time: last.time,
      numbers: this.#metrics,
      ownProblems: this.#own.ownProblems,
      trust: this.#own.trust,
      clockOffset: this.#own.clockOffset,
      slowSync: slowSync?.text,
      ...(this.member.isDiscovered && { isDiscovered: true }),
    };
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
    const reading = await this.#reading();
    const isOurs = this.#hasAdmin && reading.version?.includes("menagerie") === true;
    const known = this.#events.length;
    const disks = isOurs
      ? await this.#copyOwnRecords(reading.role === "standalone").catch(ignoreFailure)
      : undefined;
    if (disks === undefined) this.#own = await this.#ownFactsByWord(reading).catch(() => ({}));
    this.#metrics = reading.numbers;
    this.#forgetFuture(isOurs);
    const before = fresh(this.#last, this.#time);
    const status = withDigestRecovery(this.#statusOf(reading, disks ?? []), before?.status);
    const now = { time: this.#time.wallMs(), status };
    this.#recordRoles(now, this.#events.slice(known), disks !== undefined);
    this.#last = now;
    if (before !== undefined) {
      const observedEvents = [
        ...reachabilityEvents(before, now),
        ...(disks ? [] : inferredEvents(before, now)),
      ];
      this.#events.push(
        ...observedEvents.map((event) => ({ ...event, time: now.time, member: this.member.name })),
      );
    }
    if (reading.zxid !== undefined) this.#isSampled = !isOurs;
    if (reading.zxid !== undefined && this.#isSampled) await this.#sample(now);
    this.#events = this.#events.slice(-EVENTS_MAX);
    this.#samples = this.#samples.filter(({ time }) => time > now.time - HOUR_MS);
  }

  /** After a clock has been set back, what it has dated ahead would count as the newest sample or role for that long. */
  #forgetFuture(hasOwnRecords: boolean): void {
    const { clockOffset } = this.#own;
    if (hasOwnRecords && clockOffset === undefined) return;
    const latestMs = this.#time.wallMs() + Math.max(0, clockOffset?.maxMs ?? 0);
    this.#samples = this.#samples.filter(({ time }) => time <= latestMs);
    this.#roleChanges = this.#roleChanges.filter(({ time }) => time <= latestMs);
  }

  async #ownFactsByWord(reading: Reading): Promise<OwnFacts> {
    if (!this.#mayKnowAdminWord(reading)) return {};
    const sentMs = this.#time.wallMs();
    const { problems, trust, timeMs } = JSON.parse(await this.member.word(ADMIN_WORD));
    return { ownProblems: problems, trust, clockOffset: offsetOf(timeMs, sentMs, this.#time.wallMs()) };
  }

  /** Apache and early releases log the word as a broken request. */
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
    const pauses = this.loadSamples(this.#time.wallMs() - 5 * 60_000).samples.flatMap(
      (sample) => sample.pause_max_ms ?? [],
    );
    return {
      ...reading,
      numbers: shownNumbers(reading.numbers),
      name,
      address,
      previousRole: fresh(this.#last, this.#time)?.status.role,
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

  /** Copies what is new in the timeline and the load samples of a Menagerie server. */
  async #copyOwnRecords(isStandalone: boolean): Promise<readonly DiskSpace[]> {
    const after = this.#isSampled ? 0 : (this.#samples.at(-1)?.time ?? 0);
    const sentMs = this.#time.wallMs();
    const [{ events, disks, problems, trust, time: serverMs }, { samples }] = await Promise.all([
      queryCommand<TimelineResponse>(this.member, "timeline"),
      queryCommand<{ samples: Sample[] }>(this.member, `load_samples?after=${after}`),
    ]);
    const served = events.findLast(({ kind }) => kind === "serving");
    // Ids start again at each start of the server, so an id alone does not identify an event.
    const keyOf = ({ id, time }: TimelineEvent): string => `${id} ${time}`;
    for (const event of events.filter((each) => !this.#seenEvents.has(keyOf(each)))) {
      const { time, kind, level, text } = event;
      this.#events.push({
        time,
        kind,
        level,
        text,
        member: this.member.name,
        role: roleAfter(event, isStandalone),
      });
    }
    this.#own = {
      ownProblems: problems,
      trust,
      clockOffset: offsetOf(serverMs, sentMs, this.#time.wallMs()),
    };
    this.#servedEpoch = served?.epoch;
    this.#seenEvents = new Set(events.map(keyOf));
    const firstTime = samples[0]?.time ?? Number.POSITIVE_INFINITY;
    this.#samples = [...this.#samples.filter(({ time }) => time < firstTime), ...samples];
    return disks;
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
