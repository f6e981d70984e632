// Runs an example: npm run example -- NAME [--servers HOST:PORT[,…]] [arguments]
//
// By default it gets its own in-process, in-memory server. With --servers it works in /examples/NAME on those servers.
// The example is bundled with the sources of this checkout, so no build is needed.

import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { Command } from "commander";
import { build } from "esbuild";
import { NODE_BUNDLE } from "./bundle-options.mjs";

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

/** The example and `menagerie/testing` in one bundle, so that both have the same client. */
async function load(name) {
  const directory = await mkdtemp(join(tmpdir(), "menagerie-example-"));
  const outfile = join(directory, "example.mjs");
  try {
    await build({
      stdin: {
        contents: `export { default as run } from "./examples/${name}.ts"; export { emptyPlace } from "./examples/example-context.ts"; export { startTestServer } from "menagerie/testing";`,
        resolveDir: ROOT,
      },
      alias: {
        "menagerie/testing": join(ROOT, "src/testing/index.ts"),
        "menagerie/recipes": join(ROOT, "src/recipes/index.ts"),
        menagerie: join(ROOT, "src/client/index.ts"),
      },
      outfile,
      ...NODE_BUNDLE,
    });
    return await import(pathToFileURL(outfile).href);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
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
const { run, emptyPlace, startTestServer } = await load(name);
const own = servers === undefined ? await startTestServer() : undefined;
const end = new AbortController();
process.once("SIGINT", () => end.abort());
try {
  const place = servers ?? own.connectString;
  const ownPlace = TOGETHER.includes(name) ? place : await emptyPlace(place, name);
  await run({ servers: ownPlace, print: console.log, args, signal: end.signal });
} finally {
  await own?.close();
}
