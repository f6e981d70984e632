// Run by scripts/site.mjs, once the dependencies are installed.

import { Command } from "commander";
import { build } from "vitepress";
import { writeApiPages } from "./api-pages.mjs";
import { deadLinks } from "./dead-links.mjs";
import { copyManual } from "./manual-pages.mjs";
import { OUTPUT } from "./paths.mjs";
import { serve } from "./serve.mjs";

const flags = new Command("npm run docs:site --")
  .option("--base <path>", "the path below which the site is published", "/")
  .option("--serve", "serve the site after building it")
  .option("--port <port>", "the port of --serve", "4173")
  .parse()
  .opts();
const base = `/${flags.base}/`.replace(/\/+/g, "/");

copyManual();
await writeApiPages();
await build(import.meta.dirname, { base });

const dead = deadLinks(OUTPUT, base);
if (dead.length > 0) {
  console.error(`The site has dead links:\n${dead.join("\n")}`);
  process.exitCode = 1;
} else if (flags.serve) {
  const server = await serve(Number(flags.port), base);
  console.log(`The site is at http://127.0.0.1:${server.address().port}${base}. Press Ctrl-C to stop.`);
} else {
  console.log(`The site is in ${OUTPUT}. To read it, run \`npm run docs:site -- --serve\`.`);
}
