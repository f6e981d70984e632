import { constants } from "node:os";
import { knownVariables } from "../../config/environment/assignments.ts";
import type { HostEnvironment } from "../../config/environment/environment-files.ts";
import { nodeFlags } from "../../config/node-flags.ts";
import type { Output } from "../print/output.ts";
import { PARENT_VARIABLE } from "../process/parent-watch.ts";
import { scriptEnvironment } from "./script-environment.ts";

/** Set for a server whose launcher forwards signals. A signal to the whole process group then arrives twice. */
export const RELAUNCHED_VARIABLE = "MENAGERIE_RELAUNCHED";

/** The variables that take effect only when a process starts. */
const READ_AT_START = /^(NODE|LD|MALLOC|OPENSSL)_/;

/** Gives this process, and so its children, the environment in which `bin/zkServer.sh` runs a server. */
export function enterEnvironment(
  { variables, gaps, failures, umask }: HostEnvironment,
  output: Output,
): void {
  for (const gap of gaps) output.err(`Warning: without bash, the server cannot evaluate ${gap}\n`);
  for (const failure of failures) output.err(`Warning: ${failure}\n`);
  for (const name of Object.keys(process.env))
    if (/^\w+$/.test(name) && !(name in variables)) delete process.env[name];
  Object.assign(process.env, knownVariables(variables));
  // Half of these threads may look up names, and other optional work has its shares (`base/pool-share.ts`).
  process.env.UV_THREADPOOL_SIZE ||= "20";
  if (umask !== undefined) process.umask(umask);
}

/**
 * Runs `serve` in that environment, and resolves with the exit code. If the environment changes Node.js itself, as
 * `ZK_SERVER_HEAP` does, the program is launched again instead.
 */
export function serveIn(
  environment: HostEnvironment,
  output: Output,
  serve: () => Promise<number>,
): Promise<number> {
  const before = { ...process.env };
  enterEnvironment(environment, output);
  const { heapMiB } = scriptEnvironment({}, process.env);
  const heapFlag = `--max-old-space-size=${heapMiB}`;
  if (heapMiB !== null && !nodeFlags().split(" ").includes(heapFlag))
    process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ""} ${heapFlag}`;
  const isStale = Object.entries(process.env).some(
    ([name, value]) => READ_AT_START.test(name) && value !== before[name],
  );
  return isStale ? relaunch() : serve();
}

async function relaunch(): Promise<number> {
  const args = [...process.execArgv, ...process.argv.slice(1)];
  const isWindows = process.platform === "win32";
  if (!isWindows) process.execve?.(process.execPath, [process.execPath, ...args], { ...process.env });
  const { spawn } = await import("node:child_process");
  const env = { ...process.env, [PARENT_VARIABLE]: String(process.pid), [RELAUNCHED_VARIABLE]: "true" };
  const server = spawn(process.execPath, args, { stdio: "inherit", env });
  // On Windows the console signals both processes, and `kill` would end the server at once.
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT"] as const)
    process.on(signal, () => isWindows || server.kill(signal));
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.once("exit", (code, signal) => resolve(code ?? 128 + constants.signals[signal!]));
  });
}
