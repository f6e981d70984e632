// npm run bench: bundles bench/ and runs it. `npm run bench -- --help` lists the suites, workloads and options.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { bundleTool } from "./build/compile.mjs";

const repository = join(import.meta.dirname, "..");
const outdir = join(repository, ".cache/bench/dist");

async function bundle() {
  await bundleTool({
    absWorkingDir: repository,
    entryPoints: {
      main: "bench/main.ts",
      load: "bench/load/main.ts",
      "bare-server": "bench/member/bare-server.ts",
      "feature-program": "bench/features/program.ts",
      "usage-probe": "bench/features/usage-probe.ts",
      "garbage-probe": "bench/servers/garbage-probe.ts",
      "stall-probe": "bench/servers/stall-probe.ts",
    },
    outdir,
  });
}

function run(command, args) {
  return new Promise((resolve) => {
    const child = spawn(command, args, { cwd: repository, stdio: "inherit" });
    for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => child.kill(signal));
    child.once("exit", (code) => resolve(code ?? 1));
  });
}

// Rebuild first, so that the benchmark measures the current sources and not a stale dist/.
const args = process.argv.slice(2);
if (!args.some((arg) => ["--help", "-h", "--no-build", "--render"].includes(arg))) {
  const code = await run(process.execPath, [join(repository, "scripts/build.mjs"), "--no-types"]);
  if (code !== 0) process.exit(code);
}
await bundle();
process.exitCode = await run(process.execPath, [join(outdir, "main.mjs"), ...args]);
