import { ScriptedCluster } from "../../../../sim/damage/scripted-cluster.ts";
import { dialOn } from "../../../../sim/virtual/virtual-client-port.ts";
import { VirtualClocks, VirtualProcess } from "../../../../sim/virtual/virtual-process.ts";
import { CLIENT_PORT, hostOf } from "../../../../sim/world.ts";
import type { Rng } from "../../../../src/base/ports.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { ZooKeeperError } from "../../../../src/client/index.ts";
import type { WaitOptions } from "../../../../src/recipes/index.ts";
import { Actor, runScript } from "../actor.ts";

export const SESSION_TIMEOUT_MS = 4000;
const FAULTS_MS = 20_000;
const ACTORS = 4;
const SERVERS = [1, 2, 3].map(hostOf);

/** Uses recipes while the faults last, and throws if an outcome is wrong. It closes what it has started. */
export type Workload = (run: RandomRun) => Promise<void>;
export type Workloads = Readonly<Record<string, Workload>>;

/** Processes with recipes on a simulated ensemble of three, through elections, partitions, pauses and expiries. */
export class RandomRun {
  readonly actors: readonly Actor[];
  /** A client whose own links never fail. */
  readonly observer: Actor;
  readonly rng: Rng;
  readonly cluster: ScriptedCluster;
  /** Resolves when the faults have ended, and every lost session has expired. */
  readonly healed: Promise<void>;
  hasFaults = true;
  readonly #processes = new Map<Actor, VirtualProcess>();

  static run(seed: number, workload: Workload): Promise<void> {
    // The simulation suite checks the servers.
    return ScriptedCluster.run({ seed, checkers: [] }, async (cluster) => {
      for (const member of cluster.members) member.start();
      await cluster.clock.advance(2000);
      await runScript(cluster.clock, 10 * FAULTS_MS, new RandomRun(cluster, seed).#check(workload));
    });
  }

  private constructor(cluster: ScriptedCluster, seed: number) {
    this.cluster = cluster;
    this.rng = createPrng(seed);
    this.actors = Array.from({ length: ACTORS }, (_, at) => this.#start(`c${at + 1}`));
    this.observer = this.#start("c9");
    this.healed = this.#injectFaults();
  }

  draw<const T>(...choices: T[]): T {
    return choices[this.rng.below(choices.length)]!;
  }

  /** No limit, a deadline or an abort. The short ones end while a request is in flight. */
  limits(actor: Actor): WaitOptions {
    const afterMs = this.rng.below(this.draw(10, 50, 3000));
    const abort = new AbortController();
    void actor.sleep(afterMs).then(() => abort.abort());
    return this.draw<WaitOptions>(
      { deadlineMs: 3 * FAULTS_MS },
      { deadlineMs: afterMs },
      { signal: abort.signal },
    );
  }

  /** The work of a callback, which is sometimes slow. */
  work(actor: Actor): Promise<void> {
    return actor.sleep(this.rng.below(this.draw(5, 50, 50, 200, 1500)));
  }

  /** Makes each actor repeat `step` while the faults last. A step may fail by its limits, or with an unknown outcome. */
  async repeat(step: (actor: Actor) => Promise<unknown>, actors = this.actors): Promise<void> {
    const loop = async (actor: Actor): Promise<void> => {
      while (this.hasFaults) {
        await step(actor).catch((error) => {
          const isUnknown = error instanceof ZooKeeperError && error.outcome === "unknown";
          if (!isUnknown && !["DeadlineError", "AbortError"].includes(error.name)) throw error;
        });
        await actor.sleep(this.rng.below(200));
      }
    };
    await Promise.all(actors.map(loop));
  }

  /** Starts one more process, which the workload has to {@link kill}. */
  spawn(): Actor {
    return this.#start(`c${10 + this.#processes.size}`);
  }

  /** Ends a process at once, as SIGKILL does. Its session lasts until it expires. */
  kill(actor: Actor): void {
    this.#processes.get(actor)!.kill();
    this.cluster.network.processEnded(actor.id);
  }

  #start(id: string): Actor {
    const { clock, network } = this.cluster;
    const time = new VirtualProcess(clock, new VirtualClocks(clock));
    const actor = new Actor({
      id,
      seed: this.rng.uint32(),
      time,
      dial: dialOn(network.attach(id, time)),
      servers: SERVERS.map((host) => ({ host, port: CLIENT_PORT })),
      connect: {
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        failover: this.draw("reconnect", "reconnect", "transparent"),
        backoff: { initialMs: 50, maxMs: 400 },
      },
    });
    this.#processes.set(actor, time);
    return actor;
  }

  async #check(workload: Workload): Promise<void> {
    await Promise.all([workload(this), this.healed]);
    await this.observer.sleep(1000);
    for (const { id, zk, timers } of this.actors) {
      const left = await zk.ephemerals();
      if (left.length + timers.size > 0) throw new Error(`${id} leaves ${timers.size} timers, and [${left}]`);
    }
    for (const { sid, metrics } of this.cluster.members)
      if (metrics.get("watch_count") !== 0)
        throw new Error(`server ${sid} has ${metrics.get("watch_count")} watches`);
  }

  async #injectFaults(): Promise<void> {
    const { sleep } = this.observer;
    const repairs: Promise<unknown>[] = [];
    for (const endMs = this.observer.nowMs + FAULTS_MS; this.observer.nowMs < endMs;) {
      await sleep(this.rng.below(1000));
      const repair = this.#injectFault();
      repairs.push(sleep(this.rng.below(this.draw(100, 500, 1500, 1.5 * SESSION_TIMEOUT_MS))).then(repair));
    }
    await Promise.all(repairs);
    await sleep(1000);
    this.hasFaults = false;
    await sleep(3 * SESSION_TIMEOUT_MS);
  }

  /** Returns the function that ends the fault. */
  #injectFault(): () => void {
    const { network, members } = this.cluster;
    const actor = this.draw(...this.actors);
    const isWhole = members.every(({ database }) => database !== undefined);
    const leader = isWhole ? members.find(({ peer }) => peer?.state === "leading") : undefined;
    const fault = this.draw(
      "requests",
      "requests",
      "replies",
      "replies",
      "replies",
      "pause",
      "kill",
      "partition",
    );
    if (fault === "pause") {
      this.#processes.get(actor)!.pause();
      return () => this.#processes.get(actor)!.resume();
    }
    if (fault === "kill" && leader !== undefined) {
      leader.kill();
      return () => void (leader.isOn || leader.start());
    }
    const host = fault === "partition" && leader !== undefined ? hostOf(leader.sid) : actor.id;
    const others = SERVERS.filter((other) => other !== host);
    for (const other of others) {
      if (fault !== "replies") network.cut(host, other);
      if (fault !== "requests") network.cut(other, host);
    }
    return () => {
      for (const other of others) {
        network.reset(host, other);
        network.heal(host, other);
      }
    };
  }
}
