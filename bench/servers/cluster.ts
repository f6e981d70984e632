import { readdirSync } from "node:fs";
import { join } from "node:path";
import { EnsembleProcesses, type MemberOptions } from "../../test/support/ensemble/ensemble.ts";
import { processMemory } from "../../test/support/processes/proc.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";
import { output } from "../machine.ts";
import { plantTree } from "./big-tree.ts";
import type { ClusterShape, Settings } from "./cluster-shape.ts";
import { InitEnsemble } from "./init-ensemble.ts";
import { discard, STOP_TIMEOUT_MS, settle } from "./process-probes.ts";
import { awaitHandshake } from "./ready-probe.ts";

const SERVING_TIMEOUT_MS = 180_000;
const MIB = 1024 * 1024;

/** The settings for both products. Everything else keeps its default, including fsync and the snapshot frequency. */
const COMMON: Settings = {
  tickTime: 2000,
  initLimit: 30,
  syncLimit: 5,
  maxSessionTimeout: 60_000,
  clientPortAddress: "127.0.0.1",
  maxClientCnxns: 0,
  "admin.enableServer": false,
  "4lw.commands.whitelist": "srvr,mntr",
};

/** The measurements of a standalone server or an ensemble, ours or Apache's. Disposing of it deletes its data. */
export class Cluster implements AsyncDisposable {
  /** How long the last start took, from spawning until every server was serving, in ms. */
  startMs = 0;
  readonly ensemble: EnsembleProcesses;
  readonly processes: ServerProcess[];

  private constructor(ensemble: EnsembleProcesses) {
    this.ensemble = ensemble;
    this.processes = [...ensemble.members];
  }

  /** Prepares a directory for each server in `scratch`, and resolves when all of them serve. */
  static async start(side: MemberOptions, shape: ClusterShape, scratch: string): Promise<Cluster> {
    const members = Array.from({ length: shape.servers }, () => side);
    const ensemble = shape.init
      ? await InitEnsemble.write(side, scratch, shape)
      : await EnsembleProcesses.create({ members, baseConfig: { ...COMMON, ...shape.settings }, scratch });
    if (shape.znodes) for (const { dataDir } of ensemble.members) plantTree(dataDir, shape.znodes);
    const cluster = new Cluster(ensemble);
    try {
      await cluster.startStopped();
      if (shape.servers > 1) await cluster.#putLeaderLast();
    } catch (error) {
      await ensemble.dispose();
      throw error;
    }
    return cluster;
  }

  get ports(): number[] {
    return this.processes.map(({ port }) => port);
  }

  /** The client port of the first server. */
  get port(): number {
    return this.ports[0]!;
  }

  processAt(port: number): ServerProcess {
    return this.processes[this.ports.indexOf(port)]!;
  }

  get pids(): number[] {
    return this.processes.map(({ pid }) => pid);
  }

  /** The resident memory of all servers together. */
  get residentMib(): number {
    return this.processes.reduce((sum, each) => sum + processMemory(each.pid).rssBytes, 0) / MIB;
  }

  /** The sum of each server's highest resident memory since its start. */
  get peakMib(): number {
    return this.processes.reduce((sum, each) => sum + processMemory(each.pid).peakRssBytes, 0) / MIB;
  }

  /** The certificate that clients need, if any. */
  get tls(): InitEnsemble["tls"] {
    return this.ensemble instanceof InitEnsemble ? this.ensemble.tls : undefined;
  }

  /** The number of snapshots on all servers. */
  get snapshotCount(): number {
    const names = this.processes.flatMap(({ dataDir }) => readdirSync(join(dataDir, "version-2")));
    return names.filter((name) => name.startsWith("snapshot.")).length;
  }

  leader(): Promise<ServerProcess> {
    return this.ensemble.leader();
  }

  /** Starts every server that is not running, and resolves when all of them serve. */
  async startStopped(): Promise<void> {
    this.#flushDisk();
    const spawnedAt = performance.now();
    for (const each of this.processes) if (!each.isRunning) each.launch();
    try {
      this.startMs = (await this.#awaitServing()) - spawnedAt;
    } catch (error) {
      throw new Error(
        `a server did not start: ${(error as Error).message}\n${await this.ensemble.describe()}`,
      );
    }
  }

  /** Waits until background work is done, so that it does not disturb the other side's round. */
  async settle(): Promise<void> {
    await settle(this.processes);
    this.#flushDisk();
  }

  /** Stops all servers with SIGTERM or SIGKILL, and keeps their data. */
  async end(how: "stop" | "kill"): Promise<void> {
    await Promise.all(this.processes.map((each) => each[how](STOP_TIMEOUT_MS)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.processes.map(discard));
    await this.ensemble.dispose();
  }

  /** The first ports get the odd connections and the single writer, so they must have the same role on both sides. */
  async #putLeaderLast(): Promise<void> {
    const { port } = await this.leader();
    this.processes.sort((a, b) => Number(a.port === port) - Number(b.port === port));
  }

  /** Copied trees and Apache's snapshots are not synced. The kernel would write them during a later measurement. */
  #flushDisk(): void {
    output("sync", ["-f", this.processes[0]!.directory]);
  }

  async #awaitServing(): Promise<number> {
    if (this.processes.length === 1) return awaitHandshake(this.port, () => this.processes[0]!.isRunning);
    await this.ensemble.awaitServing(undefined, SERVING_TIMEOUT_MS);
    return performance.now();
  }
}
