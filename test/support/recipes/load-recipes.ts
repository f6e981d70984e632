// RECIPES_CHECKOUT names another checkout, whose recipes then run on today's client and server.
import { readdirSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { compileFunction } from "node:vm";
import { build, type Plugin } from "esbuild";
import type { Clock, Rng, Timer } from "../../../src/base/ports.ts";
import { randomGuid } from "../../../src/client/calls/protected-create.ts";
import type * as recipes from "../../../src/recipes/index.ts";
import { REPOSITORY } from "../repository/root.ts";

export type Recipes = typeof recipes;

const root = resolve(process.env.RECIPES_CHECKOUT ?? REPOSITORY);
const requireBuiltin = createRequire(import.meta.url);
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
async function compile(plugins: Plugin[]) {
  const { outputFiles } = await build({
    entryPoints: [join(root, "src/recipes/index.ts")],
    bundle: true,
    write: false,
    format: "cjs",
    platform: "node",
    logLevel: "error",
    plugins,
  });
  return compileFunction(
    `const { setTimeout, clearTimeout, performance, Date, Math, crypto } = globalThis;
    return (() => { ${outputFiles[0]!.text}; return module.exports; })();`,
    ["globalThis", "module", "require"],
  );
}
let evaluate = await compile([shareOtherLayers]);

/** From now on, the recipes of this test file share no module with the client, as if they came from another bundle. */
export async function useSeparateCopy(): Promise<void> {
  evaluate = await compile([]);
}

/** Evaluates the recipes anew, so that they have their own module state, timers and randomness, as in a process. */
export function loadRecipes(time: Clock & Pick<Timer, "after">, rng: Rng, ids = rng): Recipes {
  const globals = {
    setTimeout: (callback: (value: unknown) => void, ms: number, value: unknown) =>
      // Node.js treats a delay that overflows as 1 ms.
      time.after(ms < 2 ** 31 ? Math.max(1, ms) : 1, () => callback(value)),
    clearTimeout: (cancel?: () => void) => cancel?.(),
    performance: { now: () => time.now().elapsedMs },
    Date: Object.assign(class extends Date {}, { now: () => time.now().wallMs }),
    Math: Object.create(Math, { random: { value: () => rng.below(1000) / 1000 } }),
    crypto: { randomUUID: () => randomGuid(ids) },
    ...{ setInterval, clearInterval, setImmediate, queueMicrotask },
  };
  return evaluate(globals, {}, (path: string) => shared.get(path) ?? requireBuiltin(path));
}

/** Merges the tables that the files of a folder below this one export as `name`. */
export async function tablesIn<T>(folder: string, name: string): Promise<Record<string, T>> {
  const directory = join(REPOSITORY, "test/support/recipes", folder);
  const modules = await Promise.all(
    readdirSync(directory)
      .sort()
      .map((file) => import(join(directory, file))),
  );
  return Object.assign({}, ...modules.map((module) => module[name]));
}
