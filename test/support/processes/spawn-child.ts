import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { NO_EXTRA_CAS } from "../environment.ts";

/** Kills the child if its parent is killed, on systems that support this. */
const WITH_ITS_PARENT = existsSync("/usr/bin/setpriv") ? ["/usr/bin/setpriv", "--pdeathsig", "KILL"] : [];

const running = new Set<ChildProcess>();
process.once("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});

/** Starts a process that does not outlive this one. `options.env` is added to the environment. */
export function spawnChild(command: readonly string[], options: SpawnOptions = {}): ChildProcess {
  const [program, ...args] = [...WITH_ITS_PARENT, ...command];
  const child = spawn(program!, args, {
    ...options,
    env: { ...process.env, ...NO_EXTRA_CAS, ...options.env },
  });
  running.add(child);
  return child.once("exit", () => running.delete(child));
}
