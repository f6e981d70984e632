import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";
import { expect, onTestFinished } from "vitest";
import type { EnsembleProcesses } from "../../ensemble/ensemble.ts";
import { RunningProgram } from "../../processes/running-program.ts";
import { REPOSITORY } from "../../repository/root.ts";
import { until } from "../../until.ts";

/** Inside the repository, where the package resolves to its own build. */
const PROGRAM = join(REPOSITORY, `.cache/examples/fastify-service-${process.pid}.mjs`);
const DEADLINE_MS = 120_000;
const POLL_MS = 100;
const PARTITIONS = 64;

export function eventually(what: string, probe: () => boolean | Promise<boolean>): Promise<unknown> {
  return until(what, probe, DEADLINE_MS, POLL_MS);
}

interface LogLine {
  readonly msg: string;
  readonly time: number;
  readonly partition: string;
  readonly fencingToken: number;
  readonly due: string;
}

/** The links of one machine to the servers. Each listens on its server's address, which the certificate names. */
class Network {
  readonly #sockets = new Set<Socket>();
  #isCutOff = false;
  connections = 0;

  /** Resolves with the connect string. */
  async open(servers: readonly string[]): Promise<string> {
    const addresses = servers.map(async (server) => {
      const [host, port] = server.split(":") as [string, string];
      const relay = createServer({ noDelay: true }, (near) => {
        if (this.#isCutOff) return void near.destroy();
        this.connections++;
        const far = connect({ host, port: Number(port), noDelay: true });
        this.#forward(near, far);
        this.#forward(far, near);
      });
      onTestFinished(() => void relay.close());
      await once(relay.listen(0, host), "listening");
      return `${host}:${(relay.address() as AddressInfo).port}`;
    });
    return (await Promise.all(addresses)).join();
  }

  reset(): void {
    for (const socket of this.#sockets) socket.resetAndDestroy();
  }

  cutOff(): void {
    this.#isCutOff = true;
    this.reset();
  }

  heal(): void {
    this.#isCutOff = false;
  }

  #forward(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    from.on("error", () => {}).pipe(to);
    from.on("close", () => this.#sockets.delete(from) && to.destroy());
  }
}

export class Instance extends RunningProgram {
  readonly network: Network;
  readonly #lines = new Map<string, LogLine[]>();
  #parsedLength = 0;

  constructor(cwd: string, env: NodeJS.ProcessEnv, network: Network) {
    super([process.execPath, PROGRAM], { cwd, env });
    this.network = network;
  }

  lines(message: string): readonly LogLine[] {
    const complete = this.stdout.slice(this.#parsedLength, this.stdout.lastIndexOf("\n") + 1);
    this.#parsedLength += complete.length;
    for (const text of complete.split("\n").filter((each) => each.startsWith("{"))) {
      const line: LogLine = JSON.parse(text);
      if (!this.#lines.has(line.msg)) this.#lines.set(line.msg, []);
      this.#lines.get(line.msg)!.push(line);
    }
    return this.#lines.get(message) ?? [];
  }

  get stops(): number {
    return this.lines("partition stopped").length;
  }

  get load(): number {
    return this.lines("partition started").length - this.stops;
  }

  async url(): Promise<string> {
    return (await this.prints(/listening at (http:[^"]+)/))[1]!;
  }
}

export function statusOf(url: string): Promise<number> {
  return fetch(url)
    .then((response) => response.text().then(() => response.status))
    .catch(() => 0);
}

/** Processes of the service in docs/guides/service.md. Requests enter through the instance "gateway". */
export class ServiceTrial {
  readonly all: Instance[] = [];
  readonly live = new Map<string, Instance>();
  readonly #ensemble: EnsembleProcesses;
  readonly #cwd = mkdtempSync(join(tmpdir(), "menagerie-service-"));

  private constructor(ensemble: EnsembleProcesses) {
    this.#ensemble = ensemble;
  }

  static async prepare(ensemble: EnsembleProcesses): Promise<ServiceTrial> {
    const trial = new ServiceTrial(ensemble);
    onTestFinished(() => {
      for (const path of [trial.#cwd, PROGRAM]) rmSync(path, { recursive: true, force: true });
    });
    const path = join(import.meta.dirname, "faulty-work.ts");
    await build({
      entryPoints: [join(REPOSITORY, "examples/fastify-service/server.ts")],
      outfile: PROGRAM,
      bundle: true,
      packages: "external",
      tsconfigRaw: {},
      format: "esm",
      platform: "node",
      plugins: [
        {
          name: "faults",
          setup: (bundler) => bundler.onResolve({ filter: /^\.\/work\.ts$/ }, () => ({ path })),
        },
      ],
    });
    return trial;
  }

  async launch(name: string, variables: NodeJS.ProcessEnv = {}): Promise<Instance> {
    const { directory, variables: admin } = this.#ensemble.production;
    const network = new Network();
    const env = {
      ...process.env,
      ZOOKEEPER: await network.open(admin.MENAGERIE_SERVER!.split(",")),
      ZOOKEEPER_CERTS: join(directory, "certs/app"),
      PORT: "0",
      INSTANCE: name,
      SCHEDULE: "* * * * * *",
      ...variables,
    };
    const instance = new Instance(this.#cwd, env, network);
    this.all.push(instance);
    this.live.set(name, instance);
    return instance;
  }

  /** Ends an instance, and waits until the others have its partitions. */
  async remove(name: string, signal: NodeJS.Signals): Promise<void> {
    const instance = this.live.get(name)!;
    this.live.delete(name);
    const before = this.stops;
    expect(await instance.end(signal), instance.stderr).toBe(signal === "SIGTERM" ? 0 : signal);
    await this.balanced();
    expect(this.stops - before, "a departure interrupts no other partition").toBe(0);
  }

  /** Begins one of the faults in faulty-work.ts. Returns the function that ends it. */
  inject(fault: string): () => void {
    writeFileSync(join(this.#cwd, fault), "");
    return () => rmSync(join(this.#cwd, fault));
  }

  get stops(): number {
    return [...this.live.values()].reduce((sum, instance) => sum + instance.stops, 0);
  }

  /** The due times of all lines with this message. */
  dueTimes(message = "report sent"): string[] {
    return this.all.flatMap((instance) => instance.lines(message).map(({ due }) => due));
  }

  /** Waits until the live instances share all partitions evenly, apart from those that must have none. */
  async balanced(...except: string[]): Promise<void> {
    const count = this.live.size - except.length;
    const shares = Array.from({ length: count }, (_, n) => Math.floor((PARTITIONS + n) / count));
    const loads = () => [...this.live].map(([name, { load }]) => (except.includes(name) ? -load : load));
    await expect
      .poll(
        () =>
          loads()
            .filter((load) => load !== 0)
            .sort((a, b) => a - b),
        { timeout: DEADLINE_MS, interval: POLL_MS },
      )
      .toEqual(shares);
  }

  /** Sends requests until `incident` is over and the job has run again. Resolves with the number that failed. */
  async failuresDuring(incident: () => Promise<unknown>): Promise<number> {
    const url = `${await this.live.get("gateway")!.url()}/relay`;
    const statuses: number[] = [];
    let isOver = false;
    const request = async (): Promise<boolean> => statuses.push(await statusOf(url)) >= 20 && isOver;
    const requests = until("the end of the incident", request, 3 * DEADLINE_MS, 50);
    try {
      await incident();
      const before = this.dueTimes().length;
      await eventually("the next report", () => this.dueTimes().length > before);
    } finally {
      isOver = true;
      await requests;
    }
    return statuses.filter((status) => status !== 200).length;
  }

  /** No job has run twice, and the owners of each partition have followed each other in the order of their tokens. */
  expectNoOverlap(): void {
    expect(this.dueTimes()).toEqual([...new Set(this.dueTimes())]);
    const stopTimes = new Map(
      this.all
        .flatMap((each) => each.lines("partition stopped"))
        .map((line) => [line.fencingToken, line.time]),
    );
    const starts = this.all
      .flatMap((each) => each.lines("partition started"))
      .sort((x, y) => x.fencingToken - y.fencingToken);
    const freeAt = new Map<string, number>();
    for (const { partition, time, fencingToken } of starts) {
      expect(time, `the start of ${partition}`).toBeGreaterThanOrEqual(freeAt.get(partition) ?? 0);
      freeAt.set(partition, stopTimes.get(fencingToken) ?? time);
    }
  }
}
