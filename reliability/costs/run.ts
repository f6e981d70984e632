// The process that measures one build, and prints its costs as JSON: run.ts CHECKOUT SEED FEATURE...
import { createRequire } from "node:module";
import { join } from "node:path";
import { FEATURES } from "./application/features.ts";
import { CountedEnsemble } from "./ensemble.ts";
import { runScenario } from "./scenario.ts";
import { VirtualTcp } from "./virtual/network.ts";
import { replaceTimeAndChance, runInVirtualTime } from "./virtual/time.ts";

/** Ends a scenario that waits for something that never happens. A complete one takes less than 20 minutes. */
const VIRTUAL_MS_MAX = 1_800_000;

const [checkout, seed, ...names] = process.argv.slice(2);
const clock = replaceTimeAndChance(Number(seed));
const tcp = new VirtualTcp(clock);
tcp.install();
// A recipe without `onError` reports its failures as warnings.
process.on("warning", (warning) => {
  throw warning;
});

const load = createRequire(join(checkout!, "package.json"));
const build = { server: load("menagerie/server"), DiskError: load("./dist/lib/base-ports.cjs").DiskError };
const stage = {
  connect: load("menagerie").connect,
  recipes: load("menagerie/recipes"),
  features: FEATURES.filter(({ name }) => names.includes(name)),
  ensemble: new CountedEnsemble(build, clock, tcp),
  tcp,
};
console.log(JSON.stringify(await runInVirtualTime(clock, VIRTUAL_MS_MAX, () => runScenario(stage))));
