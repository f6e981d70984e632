import { type ChildProcess, spawn } from "node:child_process";
import { clearTimeout, setTimeout } from "../../base/real-time.ts";
import { listProcesses, sendSignal, sharesOutput, withDescendants } from "../process-tree.ts";

/**
 * Runs an operator's command. Resolves with the reason if it fails or takes too long.
 *
 * @param command a line for the system's shell, or a program and its arguments, which no shell reads
 * @param stdout the file descriptor that gets the command's standard output
 */
export function runCommand(
  command: string | readonly string[],
  timeoutMs: number,
  stdout = 1,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const [program, ...args] = [command].flat();
    const child = spawn(program!, args, {
      shell: typeof command === "string",
      stdio: ["inherit", stdout, "inherit"],
    });
    const timer = setTimeout(() => killCommand(child), timeoutMs);
    child.once("close", () => clearTimeout(timer));
    child.once("error", (error) => resolve(`could not be run: ${error.message}`));
    child.once("exit", (code, signal) => {
      if (child.killed)
        resolve(`did not return within ${timeoutMs / 1000} s. What it has started may still run`);
      else resolve(code === 0 ? undefined : `ended with ${signal ?? `exit code ${code}`}`);
    });
  });
}

/**
 * Kills a command with its descendants, which could otherwise restart a server after the ensemble's lock has passed on.
 * A server that the command has started must keep serving. It is recognised by its own session or its redirected output.
 */
export function killCommand(child: ChildProcess): void {
  const tree = withDescendants(listProcesses() ?? [], ({ pid }) => pid === child.pid);
  const steps = tree.filter(({ pid, session }) => session === tree[0]!.session && sharesOutput(pid));
  child.kill("SIGKILL");
  for (const { pid } of steps) sendSignal(pid, "SIGKILL");
}
