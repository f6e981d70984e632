import { mkdirSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { connect } from "../src/client/index.ts";
import { FlushDelay } from "../test/support/servers/flush-delay.ts";
import { LoadProcess } from "./load-process.ts";
import { canPin } from "./machine.ts";
import type { BenchOptions, SubjectName } from "./options.ts";
import { CACHE } from "./paths.ts";
import { Cluster } from "./servers/cluster.ts";
import type { ClusterShape } from "./servers/cluster-shape.ts";
import { sideOf } from "./servers/sides.ts";

/** What the workloads of a run share: the load generator, a scratch directory, and servers that are already warm. */
export class BenchContext implements AsyncDisposable {
  /** The options of the current workload. */
  options: BenchOptions;
  readonly load = new LoadProcess(canPin());
  /** A directory on the disk that is measured. It is deleted at the end. */
  readonly scratch: string;
  readonly #kept = new Map<string, AsyncDisposable>();
  #fixture: string | undefined;
  #flushDelay: FlushDelay | undefined;

  constructor(options: BenchOptions) {
    this.options = options;
    this.scratch = join(resolve(options.directory ?? CACHE), `run-${process.pid}`);
    mkdirSync(this.scratch, { recursive: true });
    process.once("exit", () => rmSync(this.scratch, { recursive: true, force: true, maxRetries: 3 }));
  }

  /** Begins a workload. Resources kept by earlier workloads are disposed of, unless they named the same fixture. */
  async enter(fixture: string | undefined): Promise<void> {
    if (fixture !== undefined && fixture === this.#fixture) return;
    this.#fixture = fixture;
    for (const each of [...this.#kept.values()].reverse()) await each[Symbol.asyncDispose]();
    this.#kept.clear();
  }

  /** Sets the delay of every flush. It affects the servers that are started after the first call. */
  delayFlushes(ms: number): void {
    this.#flushDelay ??= new FlushDelay(join(this.scratch, "flush-delay"));
    this.#flushDelay.set(ms);
  }

  /** Returns what `make` returned for this key earlier in the fixture, or calls it now. */
  async keep<T extends AsyncDisposable>(key: string, make: () => Promise<T>): Promise<T> {
    if (!this.#kept.has(key)) this.#kept.set(key, await make());
    return this.#kept.get(key) as T;
  }

  /** The roles and the last log lines of the fixture's servers. */
  async describeServers(): Promise<string> {
    const clusters = [...this.#kept.values()].filter((each) => each instanceof Cluster);
    return (await Promise.all(clusters.map(({ ensemble }) => ensemble.describe()))).join("\n");
  }

  /** Disposes of the resource for this key before the fixture ends. */
  async drop(key: string): Promise<void> {
    await this.#kept.get(key)?.[Symbol.asyncDispose]();
    this.#kept.delete(key);
  }

  /** Starts new servers, which the caller must dispose of. */
  async start(name: SubjectName, shape: ClusterShape): Promise<Cluster> {
    const side = { ...sideOf(name, this.options, shape), launcher: this.#flushDelay?.launcher };
    const cluster = await Cluster.start(side, shape, this.scratch);
    return orDispose(cluster, () => this.#proveFlushDelay(cluster));
  }

  async #proveFlushDelay({ ensemble, tls }: Cluster): Promise<void> {
    if (this.#flushDelay === undefined) return;
    // A session that can move would make our servers keep the move journal.
    await using client = await connect(ensemble.connectString, {
      failover: "reconnect",
      ...(tls && { tls }),
    });
    await FlushDelay.prove([this.#flushDelay], () =>
      client.create("/flush-", { mode: "ephemeral-sequential" }),
    );
  }

  /** Like {@link start}, but also checks the big tree and creates the znodes that the load works on. */
  async startPrepared(name: SubjectName, shape: ClusterShape): Promise<Cluster> {
    const cluster = await this.start(name, shape);
    const { port } = cluster;
    return orDispose(cluster, async () => {
      if (shape.znodes) await this.load.run({ kind: "verifyTree", port, znodes: shape.znodes });
      await this.load.run({ kind: "prepare", port });
    });
  }

  /** Returns this side's servers of the current fixture, and starts them on first use. */
  cluster(name: SubjectName, shape: ClusterShape): Promise<Cluster> {
    return this.keep(name, () => this.startPrepared(name, shape));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.enter(undefined);
    this.load[Symbol.dispose]();
  }
}

async function orDispose(cluster: Cluster, prepare: () => Promise<void>): Promise<Cluster> {
  try {
    await prepare();
    return cluster;
  } catch (error) {
    const logs = await cluster.ensemble.describe();
    await cluster[Symbol.asyncDispose]();
    throw new Error(`${(error as Error).message}\n${logs}`);
  }
}
