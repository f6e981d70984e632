import type { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import type { Clock, Rng, Timer } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { Client } from "../../../src/client/client.ts";
import type { ClientPorts } from "../../../src/client/client-ports.ts";
import type { ServerAddress } from "../../../src/client/index.ts";
import { type ConnectOptions, resolveOptions } from "../../../src/client/options.ts";
import { loadRecipes, type Recipes } from "./load-recipes.ts";

export interface ActorOptions {
  readonly id: string;
  readonly seed: number;
  readonly time: Clock & Timer;
  readonly dial: ClientPorts["dial"];
  readonly servers: readonly ServerAddress[];
  readonly connect: ConnectOptions;
}

/** A process on virtual time, with a production client and its own copy of the recipes. */
export class Actor {
  /** The name that it gives to recipes. A twin has the same. */
  readonly id: string;
  readonly zk: Client;
  readonly rng: Rng;
  /** What the recipes have reported, through `onError` or the client's log. */
  readonly reports: unknown[] = [];
  readonly onError = (error: unknown): void => void this.reports.push(error);
  /** The pending timers of its recipes. */
  readonly timers = new Set<object>();
  readonly #time: Clock & Timer;
  #recipes: Recipes | undefined;

  constructor({ id, seed, time, dial, servers, connect }: ActorOptions) {
    this.id = id;
    this.rng = createPrng(seed);
    this.#time = time;
    const log = {
      debug() {},
      info() {},
      warn: (fields: object) => "err" in fields && this.onError(fields.err),
    };
    const options = resolveOptions({ backoff: { initialMs: 200, maxMs: 1000 }, log, ...connect });
    const ports = { clock: time, timer: time, rng: this.rng, log, dial, md5: (bytes: Uint8Array) => bytes };
    this.zk = new Client({ servers: [...servers], chroot: "" }, options, ports);
  }

  get recipes(): Recipes {
    const after = (ms: number, callback: () => void) => {
      const cancel = this.#time.after(ms, () => this.timers.delete(cancel) && callback());
      this.timers.add(cancel);
      return () => void (this.timers.delete(cancel) && cancel());
    };
    this.#recipes ??= loadRecipes({ now: () => this.#time.now(), after }, this.rng);
    return this.#recipes;
  }

  get nowMs(): number {
    return this.#time.now().elapsedMs;
  }

  /** Waits on the virtual clock, which takes no real time and gives the same order of events in every run. */
  readonly sleep = (ms: number): Promise<void> => new Promise((resolve) => this.#time.after(ms, resolve));
}

/** Advances the clock until `script` settles. Rejects if it has not after `limitMs`. */
export async function runScript<T>(clock: VirtualClock, limitMs: number, script: Promise<T>): Promise<T> {
  let hasSettled = false;
  void Promise.allSettled([script]).then(() => (hasSettled = true));
  for (let ms = 0; !hasSettled && ms < limitMs; ms += 2000) await clock.advance(2000);
  if (!hasSettled) throw new Error("a promise never settles");
  return script;
}

export function abortOf(signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve) =>
    signal.aborted ? resolve(undefined) : signal.addEventListener("abort", resolve),
  );
}

/** The data of a subtree as text, by path. */
export async function treeOf(zk: Client, root: string): Promise<Record<string, string>> {
  const tree: Record<string, string> = {};
  const paths = (await zk.exists(root, { linearizable: true })) === null ? [] : [root];
  for (const path of paths) {
    tree[path] = Buffer.from((await zk.get(path)).data ?? []).toString();
    paths.push(...(await zk.children(path)).children.map((name) => `${path}/${name}`));
  }
  return tree;
}

/** The same for the znodes of a cache. */
export function contentsOf(
  nodes: Iterable<{ path: string; data: Uint8Array | null }>,
): Record<string, string> {
  return Object.fromEntries([...nodes].map(({ path, data }) => [path, Buffer.from(data ?? []).toString()]));
}
