// Scripted servers whose disks are emptied, copied and restored.
import { expect } from "vitest";
import { ScriptedCluster, type ScriptedClusterOptions } from "../../sim/damage/scripted-cluster.ts";
import { CONFIG_FILE } from "../../sim/virtual/virtual-config.ts";
import type { VirtualMember } from "../../sim/virtual/virtual-member.ts";
import type { Client } from "../../src/client/index.ts";

export const INIT_LIMIT_MS = 2000;
export const ALL = [1, 2, 3];
/** Long enough for every member to record the last write as committed. */
export const RECORDED_MS = 1500;

export type Files = readonly (readonly [path: string, bytes: Uint8Array])[];
type Outcome = "serves" | "loses the write" | "stalls" | `waits for ${number}`;

/** Simulated servers, by id. They have no checkers, because those assume that disks keep their data. */
export class Site {
  readonly cluster: ScriptedCluster;
  readonly #base: string;
  readonly #configs = new Map<number, string>();

  static run(options: Partial<ScriptedClusterOptions>, script: (site: Site) => Promise<void>): Promise<void> {
    const defaults = { seed: 1, checkers: [], restartsMembers: false, hasSeveralEnsembles: true };
    return ScriptedCluster.run({ ...defaults, ...options }, (cluster) => script(new Site(cluster)));
  }

  private constructor(cluster: ScriptedCluster) {
    this.cluster = cluster;
    this.#base = Buffer.from(this.member(1).disk.get(CONFIG_FILE)!)
      .toString()
      .replace(/^server\..*$/gm, "");
  }

  member(sid: number): VirtualMember {
    return this.cluster.members[sid - 1]!;
  }

  /** Replaces the server lines of these servers. */
  configure(sids: readonly number[], lines: readonly string[]): void {
    for (const sid of sids) {
      this.#configs.set(sid, [this.#base, ...lines].join("\n"));
      this.member(sid).configure(this.#configs.get(sid)!);
    }
  }

  start(...sids: number[]): void {
    for (const sid of sids) this.member(sid).start();
  }

  kill(...sids: number[]): void {
    for (const sid of sids) this.member(sid).kill();
  }

  empty(...sids: number[]): void {
    for (const sid of sids) {
      this.member(sid).emptyDisk();
      if (this.#configs.has(sid)) this.member(sid).configure(this.#configs.get(sid)!);
    }
  }

  /** Copies the logs of a server, as a snapshot of their volume does. */
  logs(sid: number): Files {
    const { disk } = this.member(sid);
    const paths = disk.paths().filter((path) => path.includes("/version-2/log."));
    return paths.map((path) => [path, disk.get(path)!.slice()]);
  }

  /** Replaces the logs of a stopped server, as a mount does, and returns those that it had. */
  swapLogs(sid: number, logs: Files = []): Files {
    const member = this.member(sid);
    const files: Files = member.disk.paths().map((path) => [path, member.disk.get(path)!]);
    const isLog = ([path]: Files[number]): boolean => path.includes("/version-2/log.");
    member.emptyDisk();
    for (const [path, bytes] of [...files.filter((file) => !isLog(file)), ...logs])
      member.disk.put(path, bytes);
    return files.filter(isLog);
  }

  async advance(ms: number): Promise<void> {
    await this.cluster.clock.advance(ms);
  }

  serve(sids: readonly number[], ms = 4 * INIT_LIMIT_MS): Promise<boolean> {
    return this.cluster.advanceUntil(ms, () => sids.every((sid) => this.member(sid).database !== undefined));
  }

  /** Whether any server serves a tree without this znode. */
  lacks(path: string): boolean {
    return this.cluster.members.some(
      ({ database }) => database !== undefined && database.tree.lookup(path) <= 0,
    );
  }

  async call(sids: readonly number[], work: (client: Client) => Promise<unknown>): Promise<void> {
    const { client } = this.cluster.client(sids);
    await this.cluster.clock.runUntil(work(client).then(() => client.close()));
  }

  write(sids: readonly number[], path: string): Promise<void> {
    return this.call(sids, (client) => client.create(path));
  }

  /** Starts new servers, and writes `/data`. */
  async found(sids: readonly number[]): Promise<void> {
    this.start(...sids);
    expect(await this.serve(sids)).toBe(true);
    await this.write(sids, "/data");
    await this.advance(300);
  }

  /** Founds the ensemble, and writes `/late` without those `behind`. Then all fail, and some lose their disks. */
  async loseDisks(behind: readonly number[], emptied: readonly number[], idleMs = 0): Promise<void> {
    const all = this.cluster.members.map(({ sid }) => sid);
    await this.found(all);
    this.kill(...behind);
    await this.write(
      all.filter((sid) => !behind.includes(sid)),
      "/late",
    );
    if (idleMs > 0) await this.advance(idleMs);
    this.kill(...all);
    this.empty(...emptied);
  }

  /** Runs `fault` after this many steps of the first election, counted from server 2's first epoch. */
  duringFirstStart(steps: number, fault: () => void): void {
    let left = steps;
    this.cluster.onStep = () => {
      if ((this.member(2).peer?.acceptedEpoch ?? 0) > 0 && left-- === 0) queueMicrotask(fault);
    };
  }

  async outcome(sids: readonly number[], path = "/data"): Promise<Outcome> {
    if (await this.serve(sids)) return this.lacks(path) ? "loses the write" : "serves";
    const wait = this.cluster.members
      .map(({ peer }) => peer?.safety)
      .find((each) => each?.state === "waiting");
    return wait === undefined ? "stalls" : `waits for ${wait.server}`;
  }
}
