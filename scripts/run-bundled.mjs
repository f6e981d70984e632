import { spawn } from "node:child_process";
import { join } from "node:path";
import { build } from "esbuild";

/** The root of the checkout. */
export const REPOSITORY = join(import.meta.dirname, "..");

/** Bundles the TypeScript program `source` into `outfile`, runs it with `words`, and ends with its exit code. */
export async function runBundled(source, outfile, words) {
  const program = join(REPOSITORY, outfile);
  await build({
    absWorkingDir: REPOSITORY,
    entryPoints: [source],
    outfile: program,
    bundle: true,
    platform: "node",
    target: "node20",
    format: "esm",
    packages: "external",
    sourcemap: true,
    logLevel: "warning",
  });
  const child = spawn(process.execPath, ["--enable-source-maps", program, ...words], { stdio: "inherit" });
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => child.kill(signal));
  child.once("exit", (code) => {
    process.exitCode = code ?? 1;
  });
}
