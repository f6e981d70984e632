// Bundles and runs bench/history. It measures the program in dist/, so build that first (docs/guides/history.md).
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";

process.chdir(join(import.meta.dirname, ".."));
const outdir = ".cache/bench/history";
await build({
  entryPoints: ["bench/history/main.ts", "bench/history/gated-server.ts"],
  outdir,
  outExtension: { ".js": ".mjs" },
  bundle: true,
  platform: "node",
  format: "esm",
  packages: "external",
});
await import(pathToFileURL(join(outdir, "main.mjs")).href);
