import type { Rng } from "../src/base/ports.ts";
import type { Feature } from "./features/feature.ts";
import type { Trace } from "./observe/trace.ts";
import type { WorkloadClient } from "./run/ensemble-workload.ts";
import type { VirtualClock } from "./virtual/virtual-clock.ts";
import type { CrashKind } from "./virtual/virtual-disk.ts";
import type { VirtualMember } from "./virtual/virtual-member.ts";
import type { VirtualNetwork } from "./virtual/virtual-network.ts";

export interface NemesisOptions {
  readonly rng: Rng;
  readonly clock: VirtualClock;
  readonly network: VirtualNetwork;
  readonly members: readonly VirtualMember[];
  readonly clients: readonly WorkloadClient[];
  readonly trace: Trace;
  /** Mean pause between two faults, ms. */
  readonly pauseMs: number;
  /** Further faults that the mode has, such as damage to files. */
  readonly features?: readonly Feature[];
}

const CRASHES: readonly CrashKind[] = ["lost", "kept", "torn", "reordered"];

/** One kind of fault. `weight` is its relative frequency. */
interface FaultKind {
  readonly name: string;
  readonly weight: number;
  readonly inject: (nemesis: Nemesis) => void;
}

const KINDS: readonly FaultKind[] = [
  { name: "kill", weight: 4, inject: (n) => n.kill() },
  { name: "power failure", weight: 4, inject: (n) => n.powerFailure() },
  { name: "power failure at a write", weight: 5, inject: (n) => n.powerFailureAtWrite() },
  { name: "power failure of all", weight: 1, inject: (n) => n.powerFailureOfAll() },
  { name: "pause", weight: 4, inject: (n) => n.pause() },
  { name: "partition", weight: 5, inject: (n) => n.partition() },
  { name: "one-way cut", weight: 3, inject: (n) => n.cutOneWay() },
  { name: "reset", weight: 5, inject: (n) => n.reset() },
  { name: "slow link", weight: 2, inject: (n) => n.slowLink() },
  { name: "client cut off", weight: 2, inject: (n) => n.cutClient() },
  { name: "drift", weight: 2, inject: (n) => n.drift() },
  { name: "wall clock jump", weight: 1, inject: (n) => n.jump() },
  { name: "slow disk", weight: 2, inject: (n) => n.slowDisk() },
  { name: "full disk", weight: 1, inject: (n) => n.fullDisk() },
  { name: "write error", weight: 1, inject: (n) => n.diskError("sync") },
  { name: "read error", weight: 1, inject: (n) => n.diskError("read") },
];

const WEIGHT = KINDS.reduce((sum, { weight }) => sum + weight, 0);

/**
 * Injects random, temporary faults that may overlap. It ignores roles, so it hits the leader as often as any other
 * server. It may also hit a majority, which costs availability but must never violate safety.
 */
export class Nemesis {
  readonly #options: NemesisOptions;
  /** The number of injected faults, by kind. */
  readonly counts = new Map<string, number>();
  #hasEnded = false;

  constructor(options: NemesisOptions) {
    this.#options = options;
  }

  /** Injects faults until {@link stop} is called. */
  start(): void {
    this.#later(this.#below(this.#options.pauseMs * 2), () => {
      this.#inject();
      this.start();
    });
  }

  /** Stops injecting faults and heals all of them. */
  stop(): void {
    const { members, network } = this.#options;
    this.#hasEnded = true;
    network.healAll();
    for (const member of members) {
      member.disk.cutPowerAt(Number.POSITIVE_INFINITY);
      member.repairDisk();
      member.diskSlowerByMs = 0;
      member.resume();
      member.clocks.drift(1);
      if (!member.isOn && member.isWanted) member.start();
    }
  }

  /**
   * Restarts a server after a delay. This also works after {@link stop}, because the last fault may take effect late.
   */
  restartLater(member: VirtualMember): void {
    this.#options.clock.after(this.#below(4000), () => {
      member.repairDisk();
      if (!member.isOn && member.isWanted) member.start();
    });
  }

  #inject(): void {
    const { features = [] } = this.#options;
    let at = this.#below(features.reduce((sum, { weight }) => sum + weight, WEIGHT));
    for (const { name, weight, inject } of KINDS) {
      at -= weight;
      if (at >= 0) continue;
      this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
      inject(this);
      return;
    }
    features.find(({ weight }) => (at -= weight) < 0)!.inject();
  }

  kill(): void {
    const member = this.#running();
    if (member === undefined) return;
    this.#logEvent(`kill ${member.host}`);
    member.kill();
    this.restartLater(member);
  }

  powerFailure(): void {
    const member = this.#running();
    if (member === undefined) return;
    const crash = this.#pick(CRASHES);
    this.#logEvent(`power failure of ${member.host}, what was not synced is ${crash}`);
    member.powerFailed(crash);
    this.restartLater(member);
  }

  powerFailureAtWrite(): void {
    const member = this.#running();
    if (member === undefined) return;
    const change = this.#below(20);
    const crash = this.#pick(CRASHES);
    this.#logEvent(
      `power failure of ${member.host} at its write ${change} from now, what was not synced is ${crash}`,
    );
    member.powerFailsAt(change, crash);
  }

  powerFailureOfAll(): void {
    const crash = this.#pick(CRASHES);
    this.#logEvent(`power failure of all, what was not synced is ${crash}`);
    for (const member of this.#present) {
      member.powerFailed(crash);
      this.restartLater(member);
    }
  }

  pause(): void {
    const member = this.#running();
    if (member === undefined || member.isPaused) return;
    const ms = this.#below(4000);
    this.#logEvent(`pause ${member.host} for ${ms} ms`);
    member.pause();
    this.#later(ms, () => member.resume());
  }

  partition(): void {
    const { network } = this.#options;
    const members = this.#present;
    const isAside = members.map(() => this.#below(2) === 0);
    const pairs: [string, string][] = [];
    members.forEach((a, i) => {
      members.forEach((b, j) => {
        if (isAside[i] && !isAside[j]) pairs.push([a.host, b.host]);
      });
    });
    if (pairs.length === 0) return;
    this.#logEvent(`partition: ${members.filter((_, i) => isAside[i]).map(({ host }) => host)} aside`);
    for (const [a, b] of pairs) {
      network.cut(a, b);
      network.cut(b, a);
    }
    this.#later(this.#below(6000), () => {
      this.#logEvent("partition is over");
      for (const [a, b] of pairs) network.heal(a, b);
    });
  }

  cutOneWay(): void {
    const [a, b] = this.#two();
    this.#logEvent(`nothing of ${a} reaches ${b}`);
    this.#options.network.cut(a, b);
    this.#later(this.#below(6000), () => this.#options.network.heal(a, b));
  }

  reset(): void {
    const [a, b] = this.#two();
    this.#logEvent(`connections between ${a} and ${b} are reset`);
    this.#options.network.reset(a, b);
  }

  slowLink(): void {
    const { network } = this.#options;
    const [a, b] = this.#two();
    const path = network.path(a, b);
    path.slowerByMs = this.#below(300);
    path.bytesPerMs = 1 + this.#below(200);
    this.#logEvent(`${a} to ${b}: ${path.slowerByMs} ms slower, ${path.bytesPerMs} bytes per ms`);
    this.#later(this.#below(8000), () => network.heal(a, b));
  }

  cutClient(): void {
    const { clients, network } = this.#options;
    const client = this.#pick(clients).name;
    const { host } = this.#pick(this.#present);
    this.#logEvent(`${client} and ${host} are cut off from each other`);
    network.cut(client, host);
    network.cut(host, client);
    this.#later(this.#below(8000), () => network.heal(client, host));
  }

  drift(): void {
    const member = this.#pick(this.#present);
    const rate = 1 + (this.#below(2001) - 1000) / 20_000;
    this.#logEvent(`the clock of ${member.host} runs at ${rate}`);
    member.clocks.drift(rate);
  }

  jump(): void {
    const member = this.#pick(this.#present);
    const byMs = this.#below(7_200_000) - 3_600_000;
    this.#logEvent(`the wall clock of ${member.host} is set by ${byMs} ms`);
    member.clocks.jump(byMs);
  }

  slowDisk(): void {
    const member = this.#pick(this.#present);
    member.diskSlowerByMs = this.#below(200);
    this.#logEvent(`the disk of ${member.host} is ${member.diskSlowerByMs} ms slower`);
    this.#later(this.#below(6000), () => {
      member.diskSlowerByMs = 0;
    });
  }

  fullDisk(): void {
    const member = this.#running();
    if (member === undefined) return;
    this.#logEvent(`the disk of ${member.host} is full`);
    member.allowFailure();
    member.disk.capacityBytes = member.disk.usedBytes + this.#below(4096);
    this.#later(this.#below(4000), () => member.repairDisk());
  }

  diskError(operation: "sync" | "read"): void {
    const member = this.#running();
    if (member === undefined) return;
    this.#logEvent(`the disk of ${member.host} fails to ${operation === "sync" ? "write" : "read"}`);
    member.allowFailure();
    const times = 1 + this.#below(2);
    // The log uses synchronous writes instead of separate syncs, so a sync fault must hit writes too.
    for (const each of operation === "sync" ? (["write", "sync"] as const) : (["read"] as const)) {
      member.disk.inject({ operation: each, code: "EIO", times });
    }
    this.#later(this.#below(4000), () => member.repairDisk());
  }

  /** The machines that have a server, including former members. */
  get #present(): readonly VirtualMember[] {
    return this.#options.members.filter(({ isWanted, isOn }) => isWanted || isOn);
  }

  #running(): VirtualMember | undefined {
    const running = this.#present.filter(({ isOn }) => isOn);
    return running.length === 0 ? undefined : this.#pick(running);
  }

  /** Picks two different machines. */
  #two(): [string, string] {
    const members = this.#present;
    const first = this.#below(members.length);
    const second = (first + 1 + this.#below(members.length - 1)) % members.length;
    return [members[first]!.host, members[second]!.host];
  }

  #pick<T>(from: readonly T[]): T {
    return from[this.#below(from.length)]!;
  }

  #below(bound: number): number {
    return this.#options.rng.below(bound);
  }

  /** Schedules a repair. It is skipped after {@link stop}, which repairs everything. */
  #later(ms: number, then: () => void): void {
    this.#options.clock.after(ms, () => {
      if (!this.#hasEnded) then();
    });
  }

  #logEvent(text: string): void {
    this.#options.trace.logEvent("FAULT", text);
  }
}
