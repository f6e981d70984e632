import { type ChildProcess, spawn } from "node:child_process";
import { clearTimeout, setTimeout } from "../../base/real-time.ts";
import {
  isForegroundStep,
  listProcesses,
  sendSignal,
  sharesOutput,
  withDescendants,
} from "../process-tree.ts";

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
    let survivors = "";
    const timer = setTimeout(() => {
      survivors = killCommand(child).join(", ");
    }, timeoutMs);
    child.once("close", () => clearTimeout(timer));
    child.once("error", (error) => resolve(`could not be run: ${error.message}`));
    child.once("exit", (code, signal) => {
      if (child.killed)
        resolve(
          `did not return within ${timeoutMs / 1000} s. What it has started may still run${survivors && ` (process ids: ${survivors})`}`,
        );
      else resolve(code === 0 ? undefined : `ended with ${signal ?? `exit code ${code}`}`);
    });
  });
}

/**
 * Kills a command with its descendants, which could otherwise restart a server after the ensemble's lock has passed on.
 * A server that the command has started must keep serving. It has its own session or redirected output, and is no
 * foreground step. Returns the ids of the descendants that are spared.
 */
export function killCommand(child: ChildProcess): number[] {
  const tree = withDescendants(listProcesses() ?? [], ({ pid }) => pid === child.pid);
  const steps = tree.filter(
    ({ pid, session }) =>
      session === tree[0]!.session && (pid === child.pid || sharesOutput(pid) || isForegroundStep(pid)),
  );
  child.kill("SIGKILL");
  for (const { pid } of steps) sendSignal(pid, "SIGKILL");
  return tree.filter((each) => !steps.includes(each)).map(({ pid }) => pid);
}
