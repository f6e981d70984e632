// Bundles and runs bench/rules: node --no-concurrent-recompilation scripts/rules-bench.mjs [ROUNDS]
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { NODE_BUNDLE } from "./bundle-options.mjs";

process.chdir(join(import.meta.dirname, ".."));
const outfile = ".cache/bench/rules/main.mjs";
await build({ ...NODE_BUNDLE, entryPoints: ["bench/rules/main.ts"], outfile, packages: "external" });
await import(pathToFileURL(outfile).href);
