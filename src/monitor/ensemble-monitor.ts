import { LOAD_SAMPLE_INTERVAL_MS } from "../admin/insights.ts";
import type { Log } from "../base/ports.ts";
import { sleep } from "../base/real-time.ts";
import { examineServers } from "./health/examine-servers.ts";
import { FactWindow } from "./health/fact-window.ts";
import { headlinesOf } from "./health/headlines.ts";
import { isSupersededLeader } from "./health/leader-changes.ts";
import { isBehind, isLearnerOf, isServing, reportedRoleOf } from "./health-rules.ts";
import type { Member } from "./member.ts";
import { MemberMonitor } from "./member-monitor.ts";
import { type MonitorTime, REAL_TIME } from "./monitor-time.ts";
import { roleSpans } from "./role-spans.ts";
import type { MemberStatus, Overview } from "./types.ts";

/** How long a page waits for slow members. Their responses appear with its next update. */
const TIMEOUT_MS = 400;
/** A standalone dashboard continues sampling for this long after the last visit. */
const SAMPLING_MS = 3_600_000;
/** Members are read at slightly different times, so only a lag that lasts this long counts. */
const BEHIND_MS = 10_000;
const EVENTS_MAX = 300;

/** What an {@link EnsembleMonitor} reads, and when. */
export interface MonitorOptions {
  members(): Promise<readonly Member[]>;
  /** If set, the members are also sampled between visits, and failures of that are logged here. */
  readonly samplingLog?: Pick<Log, "error"> | undefined;
}

/** Polls all members while somebody is viewing them. */
export class EnsembleMonitor {
  readonly #options: MonitorOptions;
  #monitors: MemberMonitor[] = [];
  readonly #windows = new WeakMap<MemberMonitor, FactWindow>();
  #cancelSample: (() => void) | undefined;
  #lastVisit = 0;
  /** The leader's recent zxids, oldest first. */
  #leaderZxids: { readonly time: number; readonly zxid: string }[] = [];
  readonly #time: MonitorTime;

  constructor(options: MonitorOptions, time: MonitorTime = REAL_TIME) {
    this.#time = time;
    this.#options = options;
  }

  /** The monitors of the current members, with new readings from those that answer promptly. */
  async monitors(): Promise<readonly MemberMonitor[]> {
    this.#monitors = (await this.#options.members()).map(
      (member) =>
        this.#monitors.find(
          (old) => old.member.name === member.name && old.member.address === member.address,
        ) ?? new MemberMonitor(member, this.#time),
    );
    this.#lastVisit = this.#time.wallMs();
    if (this.#options.samplingLog !== undefined) this.#cancelSample ??= this.#scheduleSample();
    await briefly(this.#time, this.#refresh());
    return this.#monitors;
  }

  /** @param waitsForAll whether to wait for slow members too */
  async overview(waitsForAll = false): Promise<Overview> {
    const monitors = await this.monitors();
    const windows = monitors.map((monitor) => this.#windowOf(monitor));
    const refresh = Promise.all(windows.map((window) => window.refresh()));
    await (waitsForAll ? refresh : briefly(this.#time, refresh));
    const time = this.#time.wallMs();
    const readings = windows.map((window) => window.facts());
    const silent = readings.map((each) =>
      isSupersededLeader(each, readings, time) ? silentStatus(each) : undefined,
    );
    const members = this.#comparedWithLeader(
      monitors.map(({ status }, at) => silent[at] ?? status),
      time,
    ).map((member, at, all) => ({
      ...member,
      reportedRole: reportedRoleOf(member, all),
      dashboardUrl: monitors[at]!.member.dashboardUrl,
      commandFlags: monitors[at]!.member.commandFlags,
    }));
    const events = monitors.flatMap((monitor) => monitor.events.toReversed()).sort((a, b) => b.time - a.time);
    const facts = windows.map((window, at) => ({
      ...readings[at]!,
      ...silent[at],
      reportedRole: window.monitor.member.isPeer ? members[at]!.reportedRole : undefined,
    }));
    const { findings, gaps } = examineServers(facts);
    // Setups are read at different times, so a change of membership can look like a disagreement.
    if (findings.some(({ id }) => id === "memberships-differ"))
      for (const window of windows) window.expireSetup();
    return {
      time,
      members,
      findings: headlinesOf(findings, members),
      gaps,
      events: events.slice(0, EVENTS_MAX),
      roles: monitors.flatMap(({ roleChanges }, at) => roleSpans(members[at]!, roleChanges, time)),
    };
  }

  /** Takes two readings `intervalMs` apart, which must be under a second, for a command that reports once. */
  async examine(intervalMs: number): Promise<Overview> {
    const first = await this.overview(true);
    if (!first.members.some(isServing)) return first;
    await sleep(intervalMs);
    // A member that hangs would cost a second timeout.
    for (const monitor of this.#monitors) if (!monitor.status.hasTimedOut) monitor.expire();
    return this.overview(true);
  }

  #windowOf(monitor: MemberMonitor): FactWindow {
    if (!this.#windows.has(monitor)) this.#windows.set(monitor, new FactWindow(monitor));
    return this.#windows.get(monitor)!;
  }

  stopSampling(): void {
    this.#cancelSample?.();
    this.#cancelSample = undefined;
  }

  #refresh(): Promise<unknown> {
    return Promise.all(this.#monitors.map((monitor) => monitor.refresh()));
  }

  #scheduleSample(): () => void {
    return this.#time.after(LOAD_SAMPLE_INTERVAL_MS, () => this.#sample());
  }

  #sample(): void {
    this.#cancelSample = this.#scheduleSample();
    if (Math.abs(this.#time.wallMs() - this.#lastVisit) > SAMPLING_MS) this.stopSampling();
    else
      this.#refresh().catch((err) =>
        this.#options.samplingLog?.error({ err }, "the dashboard could not take a sample"),
      );
  }

  #comparedWithLeader(members: readonly MemberStatus[], time: number): readonly MemberStatus[] {
    const [leader, secondLeader] = members.filter(({ role }) => role === "leader");
    if (leader?.zxid === undefined || secondLeader !== undefined) return members;
    const head = BigInt(leader.zxid);
    this.#leaderZxids = this.#leaderZxids.filter(
      (sample) => sample.time > time - 2 * BEHIND_MS && sample.time <= time,
    );
    if (this.#leaderZxids.at(-1)?.zxid !== leader.zxid) this.#leaderZxids.push({ time, zxid: leader.zxid });
    const due = this.#leaderZxids.findLast((sample) => sample.time <= time - BEHIND_MS)?.zxid;
    const epochStart = (head >> 32n) << 32n;
    return members.map((member) => {
      if (member.zxid === undefined || !isLearnerOf(member, leader)) return member;
      // Until the first write of an epoch, a follower still reports the last zxid of the epoch before.
      const own = BigInt(member.zxid) > epochStart ? BigInt(member.zxid) : epochStart;
      return {
        ...member,
        epoch: Math.max(member.epoch ?? 0, leader.epoch ?? 0),
        lagTxns: Math.max(0, Number(head - own)),
        roundTripMs: leader.numbers[`${member.serverId}_round_trip_ms`],
        isBehind: isBehind(member, leader, due),
      };
    });
  }
}

/** What the query that is still waiting will report when it times out. */
function silentStatus({ name, address, serverId }: MemberStatus): MemberStatus {
  const problem = "it has not responded since another server became the leader";
  return { name, address, serverId, role: "unreachable", problem, hasTimedOut: true, numbers: {} };
}

function briefly(time: MonitorTime, work: Promise<unknown>): Promise<unknown> {
  return Promise.race([work, new Promise<void>((resolve) => time.after(TIMEOUT_MS, resolve))]);
}
