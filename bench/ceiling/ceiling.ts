import { freePort } from "../../test/support/free-port.ts";
import type { Load, LoadResult } from "../load/jobs.ts";
import { bundled } from "../places.ts";
import { awaitHandshake } from "../servers/ready-probe.ts";
import { ServerProcess } from "../servers/server-process.ts";
import type { Stage } from "../stage.ts";
import { RATE } from "../workloads.ts";

/** The running bare server, which shows what one thread of Node.js can do at best with a load. */
export class Ceiling implements AsyncDisposable {
  readonly #stage: Stage;
  readonly #process: ServerProcess;
  /** One port for each way to write the log, the fastest first. */
  readonly #ports: number[];

  private constructor(stage: Stage, ports: number[]) {
    this.#stage = stage;
    this.#ports = ports;
    this.#process = new ServerProcess(
      [process.execPath, bundled("bare-server"), ...ports.map(String)],
      stage.scratch,
    );
    this.#process.start();
  }

  static async start(stage: Stage): Promise<Ceiling> {
    const ceiling = new Ceiling(stage, [await freePort(), await freePort()]);
    await awaitHandshake(ceiling.#ports[1]!, () => ceiling.#process.isRunning);
    return ceiling;
  }

  /** Warms the server up, and chooses the way to write the log that is faster for this load. */
  async tune(load: Load): Promise<void> {
    const rates = new Map<number, number>();
    for (const port of this.#ports)
      rates.set(port, RATE.of(await this.measure(load, this.#stage.options.warmup * 400, port)));
    this.#ports.sort((a, b) => rates.get(b)! - rates.get(a)!);
  }

  measure(load: Load, ms: number, port = this.#ports[0]!): Promise<LoadResult> {
    const bare = load.kind === "throughput" ? { ...load, hasNoTree: true } : load;
    return this.#stage.load.measure({ ports: [port], pids: [this.#process.pid] }, bare, ms);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process.kill();
  }
}
