// Bundles and runs bench/history. It measures the program in dist/, so build that first (docs/guides/history.md).
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { bundleTool } from "./build/compile.mjs";

process.chdir(join(import.meta.dirname, ".."));
const outdir = ".cache/bench/history";
await bundleTool({
  entryPoints: ["bench/history/main.ts", "bench/history/gated-server.ts"],
  outdir,
});
await import(pathToFileURL(join(outdir, "main.mjs")).href);
