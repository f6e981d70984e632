import { statusIn } from "../../src/core/zab/failure-detection/status-message.ts";
import { Leader } from "../../src/core/zab/leader/leader.ts";
import { PacketType } from "../../src/core/zab/packets.ts";
import type { PeerInput } from "../../src/core/zab/peer-io.ts";
import { ScriptedCluster, type ScriptedClusterOptions } from "../damage/scripted-cluster.ts";
import type { WorkloadClient } from "../run/ensemble-workload.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import { QUORUM_PORT } from "../world.ts";
import { type Scene, type StepCase, sizeOf } from "./cases.ts";

const SAMPLE_TIMING = ["tickTime=2000", "leaderChange.detectionTime=1200", "commitLogCount=500"];
/** A healthy majority must acknowledge a write this long after its last member has started. */
export const SERVICE_LIMIT_MS = 5000;
/** The same if the majority needs an emptied member, which joins only a leader that has a quorum. It is `initLimit` more. */
export const EMPTIED_SERVICE_LIMIT_MS = 25_000;
/** The steps of a change without a fault are over within this time. */
const CHANGE_MS = 1000;
/** When the victim starts again. The old leader, and then an emptied member, follow at the same interval each. */
const RETURN_MS = { early: 100, late: 2700 } as const;
const START_INTERVAL_MS = 400;
const SETTLE_MS = 45_000;
const PERIODIC_PACKETS: readonly number[] = [PacketType.PING, PacketType.REVALIDATE, PacketType.LEASE];

export type StepOptions = Pick<ScriptedClusterOptions, "seed" | "bug" | "write">;

export interface StepResult {
  /** `exempt`: the victim is not running, or no running member would have all acknowledged writes beside an emptied one. */
  readonly outcome: "passed" | "failed" | "exempt";
  readonly failure?: string;
  /** How long the healthy majority took to acknowledge a write, if there was one and it did not wait for the victim. */
  readonly outageMs?: number | undefined;
  readonly needsEmptied?: boolean;
}

/** Runs a scene without a fault, and returns the number of its steps. @throws Error if it fails */
export function countSteps(scene: Scene, options: StepOptions): Promise<number> {
  return withRun(scene, options, async (run, { clock, world }) => {
    let steps = 0;
    await run.begin(() => steps++);
    await clock.advance(CHANGE_MS);
    if (world.violation !== undefined) throw new Error(world.violation.message);
    return steps;
  });
}

export function runStepCase(stepCase: StepCase, options: StepOptions): Promise<StepResult> {
  return withRun(stepCase, options, async (run, { world }) => {
    const result = await run.withFault(stepCase);
    const { violation } = world;
    return violation ? { outcome: "failed", failure: `${violation.checker}: ${violation.message}` } : result;
  });
}

function withRun<T>(
  scene: Scene,
  options: StepOptions,
  script: (run: StepRun, cluster: ScriptedCluster) => Promise<T>,
): Promise<T> {
  const settings = { ...sizeOf(scene), settings: SAMPLE_TIMING, restartsMembers: false, giveUpMs: 120_000 };
  return ScriptedCluster.run({ ...options, ...settings }, (cluster) =>
    script(new StepRun(cluster, scene, options.seed), cluster),
  );
}

/** Whether an input advances an election or a sync. What timers send periodically does not. */
function isStep(input: PeerInput): boolean {
  if (input.kind === "packet") return !PERIODIC_PACKETS.includes(input.packet.type);
  if (input.kind === "notification") return statusIn(input.payload) === undefined;
  return ["linkUp", "linkAccepted", "epochsStored", "persisted", "snapshotInstalled"].includes(input.kind);
}

class StepRun {
  readonly #cluster: ScriptedCluster;
  readonly #scene: Scene;
  readonly #seed: number;
  readonly #voters: readonly VirtualMember[];
  readonly #emptied = new Set<VirtualMember>();
  /** The leader that was killed to cause the election. */
  #killed: VirtualMember | undefined;

  constructor(cluster: ScriptedCluster, scene: Scene, seed: number) {
    this.#cluster = cluster;
    this.#scene = scene;
    this.#seed = seed;
    this.#voters = cluster.members.slice(0, sizeOf(scene).voters);
  }

  /** Prepares the members, and starts the change with one write in flight. */
  async begin(stepped: () => void): Promise<void> {
    const cluster = this.#cluster;
    const { change, start } = this.#scene;
    for (const member of cluster.members) member.start();
    await this.#require("start", () => cluster.members.every(({ peer }) => peer?.isServing));
    const leader = cluster.members.find(({ peer }) => peer?.state === "leading")!;
    const followers = this.#voters.filter((member) => member !== leader);
    // Among equal logs the highest id wins, so the seed decides which follower differs.
    if (this.#seed % 2 === 0) followers.reverse();
    const [late, successor] = [followers[0]!, followers.at(-1)!];
    const writer = cluster.client([successor.sid], { sessionTimeoutMs: 40_000 });
    await this.#require("write", this.#write(writer));
    if (start === "emptied") this.#empty(late);
    else if (start !== "equal" || change === "sync") late.kill();
    if (start !== "equal") await this.#require("write", this.#write(writer));

    let isPending = false;
    // A fault cannot come between the inputs of one turn, so they are one step.
    cluster.onStep = (input) => {
      if (isPending || !isStep(input)) return;
      isPending = true;
      cluster.clock.soon(() => {
        isPending = false;
        stepped();
      });
    };
    void writer.attempt((self) => self.set());
    if (!late.isOn) late.start();
    const role = leader.peer!.role;
    if (change === "transfer") void leader.transferLeadership(successor.sid);
    else if (change === "epoch" && role instanceof Leader) role.raiseEpochAbove(role.epoch);
    else if (change === "election") {
      this.#killed = leader;
      if (start === "one-holder") this.#empty(leader);
      else leader.kill();
    }
  }

  async withFault({ fault, victim: sid, returns, step }: StepCase): Promise<StepResult> {
    const cluster = this.#cluster;
    const { clock, members, network, world } = cluster;
    const victim = members[sid - 1]!;
    const comesBack = fault === "restart" || fault === "empty";
    const healthy = members.filter((member) => member !== victim || comesBack);
    let steps = 0;
    let state = "waiting" as "waiting" | "injected" | "exempt";
    const inject = (): void => {
      const holders = healthy.filter((member) => member !== victim || fault !== "empty");
      const hasLostDisk = fault === "empty" || this.#emptied.size > 0;
      const hasVictim = victim.isOn || fault === "block";
      state = !hasVictim || (hasLostDisk && !this.#haveAllWrites(holders)) ? "exempt" : "injected";
      if (state === "injected") this.#inject(fault, victim);
    };
    await this.begin(() => ++steps === step && inject());
    await this.#require(`step ${step}`, () => state !== "waiting");
    if (state !== "injected") return { outcome: "exempt" };

    // An emptied member that met only a lagging one would elect it, as on Apache, so it starts last.
    const absent = [...new Set([victim, this.#killed ?? victim])].filter((each) =>
      fault === "block" ? !each.isOn : healthy.includes(each),
    );
    absent.sort((a, b) => Number(this.#emptied.has(a)) - Number(this.#emptied.has(b)));
    for (const [at, member] of absent.entries()) {
      await clock.advance(at === 0 ? RETURN_MS[returns] : START_INTERVAL_MS);
      member.start();
    }
    const voters = healthy.filter((member) => this.#voters.includes(member));
    const needsEmptied = voters.filter((each) => !this.#emptied.has(each)).length <= this.#voters.length / 2;
    const limitMs = needsEmptied ? EMPTIED_SERVICE_LIMIT_MS : SERVICE_LIMIT_MS;
    const fromMs = world.nowMs;
    const probe = cluster.client(
      voters.map((each) => each.sid),
      { sessionTimeoutMs: 10_000 },
    );
    const hasServed = await cluster.advanceUntil(limitMs, this.#write(probe));
    // The emptied members and an absent victim could have been a quorum, so the others may wait for the victim.
    const waitsForVictim = ({ peer }: VirtualMember): boolean =>
      peer?.safety?.state === "waiting" && peer.safety.server === sid;
    if (!hasServed && !(needsEmptied && !comesBack && voters.some(waitsForVictim)))
      world.fail("liveness", `a healthy majority has acknowledged no write within ${limitMs} ms`);
    const outageMs = hasServed ? world.nowMs - fromMs : undefined;

    network.healAll();
    network.machine(victim.host).filter = undefined;
    victim.resume();
    if (!victim.isOn) victim.start();
    if (!(await cluster.settle(SETTLE_MS))) world.fail("liveness", "not every member serves after the fault");
    return { outcome: "passed", outageMs, needsEmptied };
  }

  #inject(fault: StepCase["fault"], victim: VirtualMember): void {
    const { members, network } = this.#cluster;
    if (fault === "freeze") victim.pause();
    else if (fault === "empty") this.#empty(victim);
    else if (fault === "block") network.machine(victim.host).filter = { port: QUORUM_PORT, action: "drop" };
    else if (fault !== "cut") victim.kill();
    else {
      for (const { host } of members.filter((member) => member !== victim)) {
        network.cut(victim.host, host);
        network.cut(host, victim.host);
      }
    }
  }

  #empty(member: VirtualMember): void {
    member.emptyDisk();
    this.#emptied.add(member);
  }

  /** Whether one of these voters has every committed txn on its disk. */
  #haveAllWrites(members: readonly VirtualMember[]): boolean {
    const { world } = this.#cluster;
    return members.some(
      (member) => this.#voters.includes(member) && world.durable(member.sid).has(world.history.tip),
    );
  }

  /** Starts a write, and returns whether it has been acknowledged. */
  #write(client: WorkloadClient): () => boolean {
    let isDone = false;
    void (async () => {
      await client.prepare();
      const before = client.acknowledged;
      while (client.acknowledged === before) await client.attempt((self) => self.set());
      isDone = true;
    })();
    return () => isDone;
  }

  async #require(what: string, isDone: () => boolean): Promise<void> {
    if (!(await this.#cluster.advanceUntil(10_000, isDone)))
      this.#cluster.world.fail("liveness", `no ${what}`);
  }
}
