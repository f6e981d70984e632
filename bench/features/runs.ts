// The ways to run a feature once. Each run has a new server, so that no feature pays for another's log or garbage.

import { type ChildProcess, execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { type Client, connect } from "../../src/client/index.ts";
import { freePort } from "../../test/support/free-port.ts";
import { classPath } from "../../test/support/servers/apache.ts";
import type { BenchContext } from "../bench-context.ts";
import { bundled, CACHE, REPOSITORY } from "../paths.ts";
import type { Cluster } from "../servers/cluster.ts";
import { Link } from "./link.ts";
import { type Cost, launch, measureCommand, measureProgram } from "./measure.ts";
import type { Setting } from "./scenario.ts";
import type { ScenarioName } from "./scenarios/index.ts";
import { plant, TREE, treeOf } from "./shapes.ts";

const BULLMQ = ["bullmq@6.9.0", "ioredis@5"];

/** The conditions of one run. */
export interface Trial extends Pick<Setting, "size" | "shape" | "seed" | "checkout"> {
  readonly context: BenchContext;
  readonly side: "menagerie" | "baseline";
  readonly roundTripMs: number;
}

export type Run = (trial: Trial) => Promise<Cost>;

export async function withServer(
  { context, side, roundTripMs }: Trial,
  port: "client" | "admin",
  work: (cluster: Cluster, link: Link, near: string) => Promise<Cost>,
): Promise<Cost> {
  const adminPort = await freePort();
  const settings = {
    "admin.enableServer": true,
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": adminPort,
    "admin.trustLocalCallers": true,
    "history.admitAllClients": true,
    "4lw.commands.whitelist": "*",
  };
  await using cluster = await context.start(side, { servers: 1, settings });
  const nearPort = port === "client" ? cluster.port : adminPort;
  using link = await Link.open(nearPort, roundTripMs);
  return await work(cluster, link, `127.0.0.1:${nearPort}`);
}

export function programOf(
  name: ScenarioName,
  { size, shape, seed, checkout }: Trial,
  places: Pick<Setting, "far" | "near" | "client" | "packages">,
): string[] {
  return [
    process.execPath,
    bundled("feature-program"),
    name,
    JSON.stringify({ size, shape, seed, checkout, ...places }),
  ];
}

/** Runs a scenario against Menagerie. */
export function program(
  name: ScenarioName,
  { port = "client", dropsLink = false }: { port?: "client" | "admin"; dropsLink?: boolean } = {},
): Run {
  return (trial) =>
    withServer(trial, port, ({ pids, port: clientPort }, link, near) =>
      measureProgram(
        programOf(name, trial, { far: link.address, near, client: `127.0.0.1:${clientPort}` }),
        { link, serverPid: pids[0]! },
        () => dropsLink && link.drop(),
      ),
    );
}

/** Runs Curator's version of a scenario against Menagerie. */
export function curator(name: ScenarioName): Run {
  return (trial) =>
    withServer(trial, "client", async ({ pids }, link, near) => {
      await using zk = await connect(near);
      if (name.startsWith("cache")) await plant(zk, treeOf(trial.shape, trial.size, trial.seed));
      const java = [
        "java",
        "-cp",
        join(dirname(classPath("apache-3.9")), "*"),
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
      ];
      const source = join(REPOSITORY, "bench/features/CuratorFeatures.java");
      return await measureProgram([...java, source, name, link.address, near, String(trial.size)], {
        link,
        serverPid: pids[0]!,
      });
    });
}

/** Waits for a line of a process, and fails if it ends first. */
export function untilPrinted(child: ChildProcess, readiness: RegExp): Promise<void> {
  return new Promise((resolve, reject) => {
    child.once("error", reject).once("exit", () => reject(new Error(`${child.spawnfile} has ended`)));
    for (const stream of [child.stdout!, child.stderr!])
      createInterface(stream).on("line", (line) => readiness.test(line) && resolve());
  });
}

/** Runs a scenario against another product's server, which is ready once it has printed `readiness`. */
function against(
  name: ScenarioName,
  commandOf: (port: number) => Promise<string[]>,
  readiness: RegExp,
  packages?: () => string,
): Run {
  return async (trial) => {
    const [port, directory] = [await freePort(), mkdtempSync(join(trial.context.scratch, "peer-"))];
    using server = launch(await commandOf(port), directory);
    await untilPrinted(server, readiness);
    using link = await Link.open(port, trial.roundTripMs);
    const places = { far: link.address, near: `127.0.0.1:${port}`, packages: packages?.() };
    return await measureProgram(programOf(name, trial, places), { link, serverPid: server.pid! });
  };
}

let bullMqFolder: string | undefined;

function installBullMq(): string {
  const folder = join(CACHE, "bullmq");
  execFileSync("npm", [
    "install",
    "--prefix",
    folder,
    "--ignore-scripts",
    "--no-audit",
    "--no-fund",
    ...BULLMQ,
  ]);
  return folder;
}

/** Redis flushes each write before it replies, as Menagerie does. */
export function bullMq(name: ScenarioName): Run {
  const redis = async (port: number) =>
    `redis-server --bind 127.0.0.1 --port ${port} --appendonly yes --appendfsync always`.split(" ");
  return against(name, redis, /Ready to accept/, () => (bullMqFolder ??= installBullMq()));
}

export function etcd(name: ScenarioName): Run {
  const command = async (port: number) => {
    const [clients, peers] = [port, await freePort()].map((each) => `http://127.0.0.1:${each}`);
    return `etcd --listen-client-urls ${clients} --advertise-client-urls ${clients} --listen-peer-urls ${peers} --initial-advertise-peer-urls ${peers} --initial-cluster default=${peers}`.split(
      " ",
    );
  };
  return against(name, command, /serving insecure client requests|ready to serve client requests/);
}

/** What the lines of a command can refer to. */
export interface Scene {
  readonly zk: Client;
  /** The paths of the generated tree. */
  readonly paths: readonly string[];
  readonly dataDir: string;
}

/**
 * Plants the trial's tree, runs each line of `menagerie`, and measures the last. `SERVER` stands for the flag of the
 * server behind the link.
 */
export function command(
  linesOf: string | readonly string[] | ((scene: Scene) => Promise<readonly string[]>),
): Run {
  return (trial) =>
    withServer(trial, "client", async (cluster, link, near) => {
      await using zk = await connect(near);
      const znodes = treeOf(trial.shape, trial.size, trial.seed);
      await plant(zk, znodes);
      const scene = { zk, paths: znodes.map(({ path }) => path), dataDir: cluster.processes[0]!.dataDir };
      const lines = typeof linesOf === "function" ? await linesOf(scene) : [linesOf].flat();
      const directory = mkdtempSync(join(trial.context.scratch, "command-"));
      const run = (line: string, address: string): Promise<Cost> => {
        const words = line.replace("SERVER", `--server ${address}`).replaceAll("TREE", TREE).split(" ");
        return measureCommand([join(trial.checkout, "dist/bin/menagerie.js"), ...words], directory, {
          link,
          serverPid: cluster.pids[0]!,
        });
      };
      for (const line of lines.slice(0, -1)) await run(line, near);
      await cluster.settle();
      const cost = await run(lines.at(-1)!, link.address);
      rmSync(directory, { recursive: true });
      return cost;
    });
}

/** Starts Node.js, which does nothing. */
export const bareNode: Run = (trial) =>
  withServer(trial, "client", async (cluster, link) => {
    await cluster.settle();
    return measureCommand(["-e", ""], trial.context.scratch, { link, serverPid: cluster.pids[0]! });
  });
