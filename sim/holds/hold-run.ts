import { createPrng } from "../../src/base/prng.ts";
import { ClientMachine } from "../../src/client/machine/client-machine.ts";
import type { HoldOptions } from "../../src/recipes/holds/hold.ts";
import { ScriptedCluster } from "../damage/scripted-cluster.ts";
import { pick } from "../features/feature.ts";
import { PROXY, startVirtualProxy } from "../moves/virtual-relays.ts";
import { hostOf } from "../world.ts";
import { Contender } from "./contender.ts";
import { HOLD_FAULTS, type HoldFault, LEADER_CUT_OFF, slowDisks } from "./hold-faults.ts";
import { OneHolder } from "./one-holder.ts";

const SAMPLE_TIMING = ["tickTime=2000", "leaderChange.detectionTime=1200"];
const FAULTS = Object.keys(HOLD_FAULTS) as HoldFault[];

export interface HoldRunOptions extends HoldOptions {
  readonly seed: number;
  /** By default the seed chooses. */
  readonly fault?: HoldFault;
}

export interface HoldOutcome {
  /** The seed's choices, for the message of a failure. */
  readonly plan: string;
  readonly violation: string | undefined;
  /** Whether the first hold has outlasted the fault. */
  readonly hasSurvived: boolean;
  /** Whether another process has got the lock. */
  readonly hasPassedOn: boolean;
}

/** Lets one fault hit the holder of a lock, while a rival at each other member waits for that lock. */
export function runHolds({ seed, fault, onSuspended = "grace" }: HoldRunOptions): Promise<HoldOutcome> {
  const rng = createPrng(seed);
  const plan = {
    fault: fault ?? FAULTS[seed % FAULTS.length]!,
    voters: pick([3, 3, 5], rng)!,
    timeoutMs: pick([4000, 12_000, 30_000], rng)!,
    route: pick(["reconnect", "transparent", "proxy"] as const, rng)!,
    isBusy: rng.below(3) > 0,
    isAtLeader: rng.below(2) === 0,
    // Without leases, a member that is cut off replies until `syncLimit` passes.
    apacheTiming: rng.below(3) === 0,
    isAtObserver: rng.below(5) === 0,
  };
  // Such a leader replies for longest without leases. It steps down after `syncLimit`, so the session must be shorter.
  if (plan.fault === LEADER_CUT_OFF)
    Object.assign(plan, { isAtLeader: true, timeoutMs: 4000, apacheTiming: true });
  const { voters, timeoutMs, route, isBusy } = plan;
  const settings = [...SAMPLE_TIMING, `apacheTiming=${plan.apacheTiming}`];
  const observers = plan.isAtObserver && !plan.isAtLeader ? 1 : 0;
  return ScriptedCluster.run({ seed, voters, observers, settings, checkers: [] }, async (cluster) => {
    const { members, clock, network } = cluster;
    const checker = new OneHolder();
    for (const member of members) member.start();
    if (!(await cluster.advanceUntil(30_000, () => members.every(({ peer }) => peer?.isServing))))
      throw new Error("the ensemble does not serve");
    const member = members.findLast(({ peer }) => (peer!.state === "leading") === plan.isAtLeader)!;
    const others = members.filter((each) => each !== member).map(({ sid }) => sid);
    const sids = [member.sid, ...others];
    const common = { timeoutMs, onSuspended, rng };
    const site = route === "proxy" ? ["holder", hostOf(PROXY)] : ["holder"];
    // The proxy chooses its own server, so it reaches only one at first.
    if (route === "proxy") for (const sid of others) network.cut(hostOf(PROXY), hostOf(sid));
    if (route === "proxy") await startVirtualProxy(cluster, sids);
    const holder = new Contender(cluster, checker, {
      ...common,
      name: "holder",
      sids: route === "proxy" ? [PROXY] : sids,
      failover: route === "transparent" ? route : "reconnect",
      isBusy,
    });
    if (!(await cluster.advanceUntil(60_000, () => holder.hold !== undefined))) throw new Error("no holder");
    network.healAll();
    const first = holder.hold!;
    const rivals = others.slice(0, 2).map((sid) => {
      const options = { name: `rival${sid}`, sids: [sid], failover: "reconnect", isBusy: false } as const;
      return new Contender(cluster, checker, { ...common, ...options });
    });
    await clock.advance(rng.below(timeoutMs));
    const servers = [...sids, PROXY].map(hostOf);
    HOLD_FAULTS[plan.fault]({ cluster, rng, timeoutMs, holder, member, site, servers });
    const hasPassedOn = (): boolean => rivals.some(({ hold }) => hold !== undefined);
    await cluster.advanceUntil(2 * timeoutMs + 25_000, hasPassedOn);
    network.healAll();
    await clock.advance(holder.process.isPaused ? 2 * timeoutMs : 1000);
    const violation = checker.violation ?? cluster.world.violation?.message;
    return {
      plan: JSON.stringify({ seed, ...plan }),
      violation,
      hasSurvived: first.isHeld,
      hasPassedOn: hasPassedOn(),
    };
  });
}

export interface SlowRunOptions extends HoldOptions {
  readonly seed: number;
  readonly flushMs: number;
}

/** Resolves with whether a hold with a session of 4 s lasts for 20 s, while another client keeps slow disks busy. */
export function lastsOnSlowDisks(options: SlowRunOptions): Promise<boolean> {
  const { seed, flushMs, onSuspended = "grace" } = options;
  return ScriptedCluster.run({ seed, settings: SAMPLE_TIMING, checkers: [] }, async (cluster) => {
    const { members, clock } = cluster;
    const rng = createPrng(seed);
    for (const member of members) member.start();
    if (!(await cluster.advanceUntil(30_000, () => members.every(({ peer }) => peer?.isServing))))
      throw new Error("the ensemble does not serve");
    const sids = members.filter(({ peer }) => peer!.state !== "leading").map(({ sid }) => sid);
    const checker = new OneHolder();
    const common = {
      sids,
      timeoutMs: 4000,
      onSuspended,
      rng,
      failover: "transparent",
      isBusy: false,
    } as const;
    slowDisks(cluster, flushMs);
    const holder = new Contender(cluster, checker, { ...common, name: "holder" });
    await cluster.advanceUntil(10_000, () => holder.client.state === "connected");
    const { client } = new Contender(cluster, checker, { ...common, name: "writer", timeoutMs: 30_000 });
    for (let ms = 0; ms < 25_000; ms += 200) clock.after(ms, () => void client.set("/", "").catch(() => {}));
    if (!(await cluster.advanceUntil(10_000, () => holder.hold !== undefined))) throw new Error("no holder");
    const first = holder.hold!;
    await clock.advance(20_000);
    return first.isHeld;
  });
}

/**
 * Plants an unsafe rule: a disconnected hold lasts until two thirds of the timeout after the last request that got any
 * reply. Returns a function that removes it.
 */
export function trustReplies(): () => void {
  const { prototype } = ClientMachine;
  const original = Object.getOwnPropertyDescriptor(prototype, "confirmedMs")!;
  Object.defineProperty(prototype, "confirmedMs", {
    configurable: true,
    get(this: ClientMachine): number {
      // The hold adds a quarter of the timeout.
      return this.sessionEndsMs - (this.session?.timeoutMs ?? 0) * (1 / 3 + 1 / 4);
    },
  });
  return () => void Object.defineProperty(prototype, "confirmedMs", original);
}
