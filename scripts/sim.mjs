// npm run sim: bundles sim/ and runs the simulator of an ensemble. `npm run sim -- --help` lists options.
import { spawn } from "node:child_process";
import { dirname, join } from "node:path";
import { build } from "rolldown";
import { compiler, LINKER } from "./build/compile.mjs";

const repository = join(import.meta.dirname, "..");
const program = join(repository, ".cache/sim/sim.mjs");

await build({
  cwd: repository,
  input: "sim/main.ts",
  ...LINKER,
  plugins: [compiler],
  external: (id) => !id.startsWith(".") && !id.endsWith(".ts"),
  output: { dir: dirname(program), entryFileNames: "sim.mjs", chunkFileNames: "[name].mjs", sourcemap: true },
});
const options = process.argv.slice(2);
// Source maps slow every error down, and only the replay of one run needs them.
const isReplay = options.some((option) => /^--(seed|case)(=|$)/.test(option));
const flags = isReplay ? ["--enable-source-maps"] : [];
const child = spawn(process.execPath, [...flags, program, ...options], {
  stdio: "inherit",
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => child.kill(signal));
child.once("exit", (code) => {
  process.exitCode = code ?? 1;
});
