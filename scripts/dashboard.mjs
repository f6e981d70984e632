// Starts an ensemble of three and drives the built dashboard in Chromium. Run `npm run build` first.
//
//   node scripts/dashboard.mjs pictures            regenerates the three screenshots in docs/images
//   node scripts/dashboard.mjs gallery [FILTER]    saves every page and state in .cache/dashboard/gallery, for review
//   node scripts/dashboard.mjs measure [ZNODES]    measures first views, scrolling, a search, and the delay for clients
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";

const root = join(import.meta.dirname, "..");
const [task, argument] = process.argv.slice(2);
if (!["pictures", "gallery", "measure"].includes(task)) {
  console.error("usage: node scripts/dashboard.mjs pictures | gallery [FILTER] | measure [ZNODES]");
  process.exit(2);
}
process.chdir(root);
// The test support finds the repository two folders above its own file.
const outfile = join(root, `.cache/dashboard/${task}.mjs`);
const entryPoints = [join(root, `bench/dashboard/${task}.ts`)];
await build({
  entryPoints,
  outfile,
  bundle: true,
  platform: "node",
  target: "node20",
  format: "esm",
  packages: "external",
});
await (await import(pathToFileURL(outfile).href)).run(argument);
