import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { prepareMember, type ServerLine, serverLines } from "../../test/support/ensemble/ensemble-files.ts";
import { freePort } from "../../test/support/free-port.ts";
import { fourLetterWord } from "../../test/support/servers/apache.ts";
import { output } from "../machine.ts";
import type { BenchOptions, SubjectName } from "../options.ts";
import { plantTree } from "./big-tree.ts";
import type { ClusterShape, Settings } from "./cluster-shape.ts";
import { awaitHandshake } from "./ready-probe.ts";
import { ServerProcess, settle } from "./server-process.ts";
import { sideOf } from "./sides.ts";

const SERVING_TIMEOUT_MS = 180_000;
const POLL_INTERVAL_MS = 100;
const MIB = 1024 * 1024;

/** The settings for both products. Everything else keeps its default, including fsync and the snapshot frequency. */
const COMMON: Settings = {
  initLimit: 30,
  syncLimit: 5,
  maxSessionTimeout: 60_000,
  clientPortAddress: "127.0.0.1",
  maxClientCnxns: 0,
  "admin.enableServer": false,
  "4lw.commands.whitelist": "srvr,mntr",
};

interface Member {
  readonly port: number;
  readonly directory: string;
  readonly process: ServerProcess;
}

async function freeLines(servers: number): Promise<ServerLine[]> {
  const lines: ServerLine[] = [];
  for (let sid = 1; sid <= servers; sid++) {
    const ports = { client: await freePort(), quorum: await freePort(), election: await freePort() };
    lines.push({ sid, role: "participant", ...ports });
  }
  return lines;
}

/** A standalone server or an ensemble on this machine, ours or Apache's. Disposing of it deletes its data. */
export class Cluster implements AsyncDisposable {
  /** How long the last start took, from spawning until every server was serving, in ms. */
  startMs = 0;
  #members: readonly Member[];

  private constructor(members: readonly Member[]) {
    this.#members = members;
  }

  /** Prepares a directory for each server in `scratch`, and resolves when all of them serve. */
  static async start(
    name: SubjectName,
    shape: ClusterShape,
    options: BenchOptions,
    scratch: string,
  ): Promise<Cluster> {
    const lines = await freeLines(shape.servers);
    const peers = shape.servers > 1 ? serverLines(lines) : {};
    const members: Member[] = [];
    for (const { sid, client: port } of lines) {
      const directory = join(scratch, `${name}-${port}`);
      const dataDir = prepareMember(directory, sid);
      if (shape.znodes) plantTree(dataDir, shape.znodes);
      const side = await sideOf(name, options, shape);
      const own = { tickTime: options.tick, dataDir, clientPort: port };
      const settings = Object.entries({ ...COMMON, ...own, ...peers, ...side.settings, ...shape.settings });
      const configFile = join(directory, "zoo.cfg");
      writeFileSync(configFile, settings.map(([key, value]) => `${key}=${value}\n`).join(""));
      members.push({ port, directory, process: new ServerProcess([...side.command, configFile], directory) });
    }
    const cluster = new Cluster(members);
    await cluster.startStopped();
    if (shape.servers > 1) await cluster.#putLeaderLast();
    return cluster;
  }

  get ports(): number[] {
    return this.#members.map(({ port }) => port);
  }

  /** The client port of the first server. */
  get port(): number {
    return this.ports[0]!;
  }

  get processes(): ServerProcess[] {
    return this.#members.map(({ process }) => process);
  }

  processAt(port: number): ServerProcess {
    return this.processes[this.ports.indexOf(port)]!;
  }

  get pids(): number[] {
    return this.processes.map(({ pid }) => pid);
  }

  /** The resident memory of all servers together. */
  get residentMib(): number {
    return this.processes.reduce((sum, each) => sum + each.memory().rssBytes, 0) / MIB;
  }

  /** The sum of each server's highest resident memory since its start. */
  get peakMib(): number {
    return this.processes.reduce((sum, each) => sum + each.memory().peakRssBytes, 0) / MIB;
  }

  /** The disk space that the first server's data directory occupies. */
  get diskMib(): number {
    return Number.parseInt(output("du", ["-sk", join(this.#members[0]!.directory, "data")]), 10) / 1024;
  }

  /** Counts the logs or the snapshots of all servers. */
  countFiles(kind: "log" | "snapshot"): number {
    const names = this.#members.flatMap(({ directory }) => readdirSync(join(directory, "data/version-2")));
    return names.filter((name) => name.startsWith(`${kind}.`)).length;
  }

  async leader(): Promise<{ port: number; pid: number }> {
    const { port, process } = this.#members[(await this.#modes()).indexOf("leader")]!;
    return { port, pid: process.pid };
  }

  /** Starts every server that is not running, and resolves when all of them serve. */
  async startStopped(): Promise<void> {
    this.#flushDisk();
    const spawnedAt = performance.now();
    for (const each of this.processes) if (!each.isRunning) each.start();
    try {
      this.startMs = (await this.#awaitServing()) - spawnedAt;
    } catch (error) {
      const logs = this.processes.map((each) => each.describe()).join("\n");
      throw new Error(`a server did not start: ${(error as Error).message}\n${logs}`);
    }
  }

  /** Waits until background work is done, so that it does not disturb the other side's round. */
  async settle(): Promise<void> {
    await settle(this.processes);
    this.#flushDisk();
  }

  /** Stops all servers with SIGTERM or SIGKILL, and keeps their data. */
  async end(how: "stop" | "kill"): Promise<void> {
    await Promise.all(this.processes.map((each) => each[how]()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.processes.map((each) => each.discard()));
    for (const { directory } of this.#members) rmSync(directory, { recursive: true, force: true });
  }

  /** The first ports get the odd connections and the single writer, so they must have the same role on both sides. */
  async #putLeaderLast(): Promise<void> {
    const { port } = await this.leader();
    this.#members = this.#members.toSorted((a, b) => Number(a.port === port) - Number(b.port === port));
  }

  /** Copied trees and Apache's snapshots are not synced. The kernel would write them during a later measurement. */
  #flushDisk(): void {
    output("sync", ["-f", this.#members[0]!.directory]);
  }

  async #modes(): Promise<(string | undefined)[]> {
    const answers = this.ports.map((port) => fourLetterWord(port, "srvr", 1000).catch(() => ""));
    return (await Promise.all(answers)).map((answer) => /^Mode: (\S+)/m.exec(answer)?.[1]);
  }

  async #awaitServing(): Promise<number> {
    const isAlive = (): boolean => this.processes.every(({ isRunning }) => isRunning);
    if (this.#members.length === 1) return awaitHandshake(this.port, isAlive);
    const deadline = performance.now() + SERVING_TIMEOUT_MS;
    while (isAlive() && performance.now() < deadline) {
      const modes = await this.#modes();
      if (modes.includes("leader") && !modes.includes(undefined)) return performance.now();
      await wait(POLL_INTERVAL_MS);
    }
    throw new Error(isAlive() ? `no quorum within ${SERVING_TIMEOUT_MS} ms` : "the process ended");
  }
}
