import { createPrng } from "../../src/base/prng.ts";
import { Alive } from "../checkers/alive.ts";
import { Locks } from "../checkers/clients/locks.ts";
import { CommittedOrder } from "../checkers/committed-order.ts";
import { LogAgreement } from "../checkers/log-agreement.ts";
import { ScriptedCluster } from "../damage/scripted-cluster.ts";
import type { TraceWriter } from "../observe/trace.ts";
import type { DiskOperation } from "../virtual/virtual-disk.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import { LockOwners, type ReleaseOutcome } from "./lock-owners.ts";
import { isPlainFlush, PLAIN_SETTINGS } from "./plain-zab.ts";
import { type Fault, type RepeatedSchedule, type Schedule, SESSION_TIMEOUTS_MS } from "./schedule.ts";
import { type ClientOutcome, TimedClient } from "./timed-client.ts";

/** The timing of conf/zoo_sample.cfg, and the defaults that the other simulations reduce. */
const SETTINGS = [
  "tickTime=2000",
  "leaderChange.detectionTime=1200",
  "commitLogCount=500",
  "snapshotSizeFactor=0.33",
  // The virtual network does not retransmit a SYN, which TCP does after a second.
  "cnxTimeout=1000",
];
const WRITER_TIMEOUT_MS = 30_000;
const RECOVERY_MAX_MS = 90_000;
/** Everything must work for this long before a run ends, because a leader checks its quorum only once per tick. */
const STEADY_MS = 2500;

/** What the clients have experienced in one run. */
export interface RunOutcome {
  readonly clients: readonly ClientOutcome[];
  /** Whether another epoch has begun. */
  readonly hasElected: boolean;
  /** A checker's finding, or that the ensemble did not recover. */
  readonly failure: string | undefined;
}

/** Runs a schedule with our additions to Zab, or with plain Zab's timing. */
export function runSchedule(schedule: Schedule, isPlain: boolean, write?: TraceWriter): Promise<RunOutcome> {
  return withCluster(schedule, isPlain, write, (run) => run.run());
}

/** Measures when dead clients lose their locks, while the schedule's interruptions recur every `everyMs`. */
export function runReleases(
  schedule: RepeatedSchedule,
  isPlain: boolean,
  write?: TraceWriter,
): Promise<ReleaseOutcome> {
  return withCluster(schedule, isPlain, write, (run) => run.runReleases(schedule.everyMs));
}

function withCluster<T>(
  schedule: Schedule,
  isPlain: boolean,
  write: TraceWriter | undefined,
  script: (run: ScheduleRun) => Promise<T>,
): Promise<T> {
  const { seed, voters } = schedule;
  const settings = [...SETTINGS, ...(isPlain ? PLAIN_SETTINGS : [])];
  const checkers = [new Alive(), new LogAgreement(), new CommittedOrder(), ...(isPlain ? [] : [new Locks()])];
  const options = {
    seed,
    voters,
    settings,
    checkers,
    write,
    restartsMembers: false,
    giveUpMs: RECOVERY_MAX_MS,
    // Random delays are drawn per packet, so our extra packets would give the two runs different networks.
    jitter: { ...createPrng(seed), below: (bound: number) => bound >> 1 },
  };
  return ScriptedCluster.run(options, (cluster) => script(new ScheduleRun(cluster, schedule, isPlain)));
}

/** The log is opened with O_DSYNC, so each of its writes is a flush. */
export function isFlush(operation: DiskOperation, path: string): boolean {
  return operation === "write" ? path.includes("/log.") : operation.startsWith("sync");
}

class ScheduleRun {
  readonly #cluster: ScriptedCluster;
  readonly #schedule: Schedule;
  readonly #isPlain: boolean;
  /** The members that run at the start. The first one has the highest id, and therefore leads. */
  readonly #members: readonly VirtualMember[];
  readonly #clients: TimedClient[] = [];
  readonly #stalledUntilMs = new Map<VirtualMember, number>();

  constructor(cluster: ScriptedCluster, schedule: Schedule, isPlain: boolean) {
    this.#cluster = cluster;
    this.#schedule = schedule;
    this.#isPlain = isPlain;
    this.#members = cluster.members.toReversed().slice(0, schedule.running);
  }

  get #nowMs(): number {
    return this.#cluster.clock.now().elapsedMs;
  }

  async run(): Promise<RunOutcome> {
    const { clock, world } = this.#cluster;
    const { faults, flushMs } = this.#schedule;
    await this.#startMembers();
    this.#startClients();
    await clock.advance(1500);
    this.#slowDown();
    await clock.advance(1000 + 2 * flushMs);
    for (const fault of faults) clock.after(fault.atMs, () => this.#inject(fault));
    await clock.advance(Math.max(...faults.map(({ atMs, durationMs }) => atMs + durationMs)));
    const hasRecovered = await this.#recover();
    return {
      clients: this.#clients.map(({ outcome }) => outcome),
      hasElected: this.#members.some(({ peer }) => (peer?.acceptedEpoch ?? 1) > 1),
      failure:
        world.violation?.message ?? (hasRecovered ? undefined : `no recovery in ${RECOVERY_MAX_MS} ms`),
    };
  }

  async runReleases(everyMs: number): Promise<ReleaseOutcome> {
    const { clock, world } = this.#cluster;
    await this.#startMembers();
    const owners = new LockOwners(
      this.#cluster,
      this.#members.map(({ host }) => host),
    );
    await clock.advance(1500);
    this.#slowDown();
    owners.kill();
    const strike = (fault: Fault): void => {
      const running = this.#members.filter(({ isOn }) => isOn);
      const epochLedBy = ({ peer }: VirtualMember): number =>
        peer?.state === "leading" ? peer.acceptedEpoch : 0;
      this.#inject(
        fault,
        running.toSorted((a, b) => epochLedBy(b) - epochLedBy(a)),
      );
      if (fault.durationMs > 0) clock.after(everyMs, () => strike(fault));
    };
    for (const fault of this.#schedule.faults) clock.after(fault.atMs, () => strike(fault));
    return { releases: await owners.releases(), failure: world.violation?.message };
  }

  async #startMembers(): Promise<void> {
    for (const member of this.#members) member.start();
    await this.#cluster.clock.advance(1500);
    if (this.#members[0]!.peer?.state !== "leading")
      throw new Error(`seed ${this.#schedule.seed} has an unexpected leader`);
  }

  #startClients(): void {
    const rng = createPrng(this.#schedule.seed);
    const all = this.#cluster.members.map(({ host }) => host);
    for (const { host, sid } of this.#members) {
      const hosts = [...all.slice(sid - 1), ...all.slice(0, sid - 1)];
      const start = (name: string, timeoutMs: number, isWriter: boolean): void =>
        void this.#cluster.clock.after(rng.below(1300), () =>
          this.#clients.push(new TimedClient(this.#cluster, { name, hosts, timeoutMs, isWriter })),
        );
      for (const timeoutMs of SESSION_TIMEOUTS_MS) start(`${host}-${timeoutMs / 1000}s`, timeoutMs, false);
      start(`${host}-writer`, WRITER_TIMEOUT_MS, true);
    }
  }

  #slowDown(): void {
    const waits = this.#isPlain ? isPlainFlush : isFlush;
    for (const member of this.#members) {
      member.diskLatencyMs = (operation, path) =>
        waits(operation, path)
          ? Math.max(this.#schedule.flushMs, (this.#stalledUntilMs.get(member) ?? 0) - this.#nowMs)
          : 0;
      for (const other of this.#members) this.#link(member, other);
    }
  }

  #link({ host: a }: VirtualMember, { host: b }: VirtualMember): void {
    const { network } = this.#cluster;
    if (network.path(a, b).isCut) network.heal(a, b);
    network.path(a, b).slowerByMs = network.path(b, a).slowerByMs = this.#schedule.roundTripMs / 2;
  }

  #inject({ kind, members, durationMs }: Fault, leaderFirst = this.#members): void {
    const { clock, network, world } = this.#cluster;
    const targets = members.flatMap((at) => leaderFirst[at] ?? []);
    for (const member of targets) {
      world.log(member.sid).warn({}, `FAULT: ${kind}`);
      // Apache exits on SIGTERM without a transfer.
      if (kind === "kill" || (kind === "stop" && this.#isPlain)) member.kill();
      else if (kind === "stop") member.stop();
      else if (kind === "power failure") member.powerFailed("lost");
      else if (kind === "disk stall") this.#stalledUntilMs.set(member, this.#nowMs + durationMs);
      else if (kind === "pause") {
        member.pause();
        clock.after(durationMs, () => member.resume());
      } else {
        for (const other of this.#members) {
          if (other === member || targets.includes(other) !== (kind === "cut")) continue;
          network.cut(member.host, other.host);
          network.cut(other.host, member.host);
          clock.after(durationMs, () => this.#link(member, other));
        }
      }
    }
  }

  async #recover(): Promise<boolean> {
    let unsettledAtMs = this.#nowMs;
    for (const endMs = this.#nowMs + RECOVERY_MAX_MS; this.#nowMs < endMs;) {
      await this.#cluster.clock.advance(500);
      const areServing = this.#members.every(({ isOn, peer }) => !isOn || peer!.isServing);
      if (!areServing) unsettledAtMs = this.#nowMs;
      else if (this.#clients.every((client) => client.hasSettled(unsettledAtMs + STEADY_MS))) return true;
    }
    return false;
  }
}
