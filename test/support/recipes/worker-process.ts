import { join, resolve } from "node:path";
import { compileFunction } from "node:vm";
import { build, type Plugin } from "esbuild";
import type { Rng } from "../../../src/base/ports.ts";
import type { ClientLink, ClientLinkHandler } from "../../../src/client/client-ports.ts";
import type { Client } from "../../../src/client/index.ts";
import type { WorkerQueue } from "../../../src/recipes/index.ts";
import type { SimulatedServer } from "../core/simulated-server.ts";
import { REPOSITORY } from "../repository/root.ts";

export const SESSION_TIMEOUT_MS = 4000;

/** Compiles the queue into a function that evaluates it anew, so that each process has its own module state and timers. */
async function compileQueue(root: string): Promise<(globals: object) => typeof WorkerQueue> {
  const shared = new Map<string, unknown>();
  const shareOtherLayers: Plugin = {
    name: "share-other-layers",
    setup: (bundler) =>
      bundler.onResolve({ filter: /\.\.\/(base|client|protocol)\// }, async (imported) => {
        if (imported.path.endsWith("real-time.ts")) return undefined;
        const path = join(REPOSITORY, resolve(imported.resolveDir, imported.path).slice(root.length));
        shared.set(path, await import(path));
        return { path, external: true };
      }),
  };
  const { outputFiles } = await build({
    entryPoints: [join(root, "src/recipes/worker-queue.ts")],
    bundle: true,
    write: false,
    format: "cjs",
    platform: "node",
    plugins: [shareOtherLayers],
  });
  const evaluate = compileFunction(
    `const { setTimeout, clearTimeout, performance, Date, Math } = globalThis;
    return (() => { ${outputFiles[0]!.text}; return module.exports.WorkerQueue; })();`,
    ["globalThis", "module", "require"],
  );
  return (globals) => evaluate(globals, {}, (path: string) => shared.get(path));
}

const loadQueue = await compileQueue(resolve(process.env.QUEUE_CHECKOUT ?? REPOSITORY));

/** A process on virtual time, with a production client and its own copy of the queue's code. */
export class WorkerProcess {
  readonly client: Client;
  readonly WorkerQueue: typeof WorkerQueue;
  isAlive = true;
  readonly #server: SimulatedServer;
  #offlineUntilMs = 0;
  #connection: { readonly link: ClientLink; readonly handler: ClientLinkHandler } | undefined;

  constructor(server: SimulatedServer, rng: Rng) {
    const { clock } = server;
    this.#server = server;
    this.WorkerQueue = loadQueue({
      setTimeout: (callback: (value: unknown) => void, ms: number, value: unknown) =>
        this.after(Math.max(1, ms), () => callback(value)),
      clearTimeout: (cancel?: () => void) => cancel?.(),
      performance: { now: () => clock.now().elapsedMs },
      Date: { now: () => clock.now().wallMs },
      Math: Object.create(Math, { random: { value: () => rng.below(1000) / 1000 } }),
      ...{ setInterval, clearInterval, setImmediate, queueMicrotask },
    });
    const options = {
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      backoff: { maxMs: 200 },
      failover: "reconnect",
    } as const;
    this.client = server.client(options, (ports) => ({
      ...ports,
      timer: {
        after: (ms, callback) => this.after(ms, callback),
        soon: (callback) => void this.after(0, callback),
      },
      dial: (address, handler) => {
        const link = ports.dial(address, handler);
        this.#connection = { link, handler };
        if (clock.now().elapsedMs < this.#offlineUntilMs) this.#cut();
        return link;
      },
    }));
  }

  after(ms: number, callback: () => void): () => void {
    return this.#server.clock.after(ms, () => this.isAlive && callback());
  }

  disconnect(forMs: number): void {
    this.#offlineUntilMs = this.#server.clock.now().elapsedMs + forMs;
    this.#cut();
  }

  crash(): void {
    this.isAlive = false;
    this.#cut();
  }

  #cut(): void {
    const connection = this.#connection;
    this.#connection = undefined;
    connection?.link.close();
    this.after(0, () => connection?.handler.closed({ kind: "lost", message: "broke" }));
  }
}
