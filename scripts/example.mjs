// Runs an example: npm run example -- NAME [--servers HOST:PORT[,…]] [arguments]
//
// By default it gets its own in-process, in-memory server. With --servers it works in /examples/NAME on those servers.
// Examples import the package by its name, which resolves to dist/.

import { readdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { Command } from "commander";
import { bundleTool } from "./build/compile.mjs";

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));
const EXAMPLES = join(ROOT, "examples");

/** These examples run together, so they share the root path instead of getting a chroot each. */
const TOGETHER = ["group-membership-client", "group-membership-server"];

async function names() {
  const files = await readdir(EXAMPLES);
  return files
    .filter((file) => file.endsWith(".ts") && file !== "example-context.ts")
    .map((file) => file.slice(0, -3));
}

async function load(name) {
  const outfile = join(ROOT, `.cache/examples/${name}-${process.pid}.mjs`);
  const contents = `export { default as run } from "./${name}.ts"; export * from "./example-context.ts";`;
  await bundleTool({ stdin: { contents, resolveDir: EXAMPLES }, external: ["menagerie"], outfile });
  return import(pathToFileURL(outfile).href).finally(() => rm(outfile));
}

// Every other option, `--help` included, belongs to the example.
const command = new Command("example")
  .option("--servers <addresses>")
  .argument("[name]")
  .argument("[arguments...]")
  .allowUnknownOption()
  .helpOption(false)
  .parse();
const [name, args] = command.processedArgs;
const { servers } = command.opts();
if (name === undefined || !(await names()).includes(name)) {
  const known = (await names()).map((known) => `  ${known}`).join("\n");
  console.error(
    `usage: npm run example -- NAME [--servers HOST:PORT] [arguments]\n${name === undefined ? "" : `there is no example "${name}"\n`}examples:\n${known}`,
  );
  process.exit(2);
}
const { run, emptyPlace } = await load(name);
const own = servers === undefined ? await (await import("menagerie/testing")).startTestServer() : undefined;
const end = new AbortController();
process.once("SIGINT", () => end.abort());
try {
  const place = servers ?? own.connectString;
  const ownPlace = TOGETHER.includes(name) ? place : await emptyPlace(place, name);
  await run({ servers: ownPlace, print: console.log, args, signal: end.signal });
} finally {
  await own?.close();
}
