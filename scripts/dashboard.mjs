// Starts an ensemble of three and drives the built dashboard in Chromium. Run `npm run build` first.
//
//   node scripts/dashboard.mjs pictures            regenerates the screenshots in docs/images; needs an idle machine
//   node scripts/dashboard.mjs gallery [FILTER]    saves every page and state in .cache/dashboard/gallery, for review
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Argument, Command } from "commander";
import { bundleTool } from "./build/compile.mjs";
import "./dev-tools.mjs";

const root = join(import.meta.dirname, "..");
const [task, argument] = new Command("dashboard")
  .addArgument(new Argument("<task>").choices(["pictures", "gallery"]))
  .argument("[argument]", "the filter of `gallery`")
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse().args;
process.chdir(root);
// The test support finds the repository two folders above its own file.
const outfile = join(root, `.cache/dashboard/${task}.mjs`);
const entryPoints = [join(root, `bench/dashboard/${task}.ts`)];
await bundleTool({
  entryPoints,
  outfile,
});
await (await import(pathToFileURL(outfile).href)).run(argument);
