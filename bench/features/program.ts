// Runs one scenario. It prints "ready" after the preparation, starts at a line of input, and prints "done" at the end.

import { once } from "node:events";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Library, Setting } from "./scenario.ts";
import { SCENARIOS, type ScenarioName } from "./scenarios/index.ts";

const setting: Setting = JSON.parse(process.argv[3]!);
const load = (file: string) => import(pathToFileURL(join(setting.checkout, "dist", file)).href);
const library: Library = { ...(await load("client.js")), ...(await load("recipes.js")) };
const connect = (address: string) => library.connect(address, { sessionTimeoutMs: 60_000 });
const work = await SCENARIOS[process.argv[2] as ScenarioName]({
  ...setting,
  library,
  open: () => connect(setting.far),
  openNear: () => connect(setting.client ?? setting.near),
});
console.log("ready");
await once(process.stdin, "data");
await work();
console.log("done");
