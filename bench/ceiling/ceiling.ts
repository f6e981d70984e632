import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { freePort } from "../../test/support/free-port.ts";
import type { BenchContext } from "../bench-context.ts";
import type { Load, LoadResult } from "../load/jobs.ts";
import { bundled } from "../paths.ts";
import { awaitHandshake } from "../servers/ready-probe.ts";
import { ServerProcess } from "../servers/server-process.ts";
import { P50, RATE } from "../workloads.ts";
import type { BareServerArgs } from "./bare-server.ts";

/** The two log write modes, in trial order. The first two trials are only a warm-up. */
const TRIALS = [0, 1, 1, 0];

interface BareServer extends BareServerArgs {
  readonly process: ServerProcess;
}

const freePair = async (): Promise<number[]> => [await freePort(), await freePort()];

async function startServer(directory: string, place: BareServerArgs): Promise<BareServer> {
  mkdirSync(directory, { recursive: true });
  const server = new ServerProcess(
    [process.execPath, bundled("bare-server"), JSON.stringify(place)],
    directory,
  );
  server.start();
  while (!server.describe().includes("\nstarted\n")) {
    if (!server.isRunning) throw new Error(`a bare server did not start: ${server.describe()}`);
    await wait(10);
  }
  return { ...place, process: server };
}

/** One or three running bare servers, which show the best that Node.js can do under a load. */
export class Ceiling implements AsyncDisposable {
  readonly #context: BenchContext;
  /** The leader is the last one, as in a `Cluster`. */
  readonly #servers: readonly BareServer[];
  #way = 0;

  private constructor(context: BenchContext, servers: readonly BareServer[]) {
    this.#context = context;
    this.#servers = servers;
  }

  static async start(context: BenchContext, count: number): Promise<Ceiling> {
    const quorumPorts = await freePair();
    const servers: BareServer[] = [];
    for (let id = count - 1; id >= 0; id--) {
      const place = { clientPorts: await freePair(), member: count > 1 ? { id, quorumPorts } : undefined };
      servers.unshift(await startServer(join(context.scratch, `bare-${place.clientPorts[0]}`), place));
    }
    for (const port of servers.flatMap(({ clientPorts }) => clientPorts))
      await awaitHandshake(port, () => servers.every(({ process }) => process.isRunning));
    return new Ceiling(context, servers);
  }

  /** Warms up the servers and picks the faster log write mode for this load. */
  async tune(load: Load): Promise<void> {
    const isPaced = load.kind === "throughput" && load.rate !== undefined;
    const scores = [0, 0];
    for (const way of TRIALS) {
      this.#way = way;
      const result = await this.measure(load, this.#context.options.warmup * 200);
      scores[way] = isPaced ? -P50.of(result) : RATE.of(result);
    }
    this.#way = scores.indexOf(Math.max(...scores));
  }

  measure(load: Load, ms: number): Promise<LoadResult> {
    const ports = this.#servers.map(({ clientPorts }) => clientPorts[this.#way]!);
    const pids = this.#servers.map(({ process }) => process.pid);
    return this.#context.load.measure(
      { ports, pids },
      load.kind === "throughput" ? { ...load, hasNoTree: true } : load,
      ms,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#servers.map(({ process }) => process.kill()));
  }
}
