import { spawn } from "node:child_process";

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
      timeout: timeoutMs,
      killSignal: "SIGKILL",
    });
    child.once("error", (error) => resolve(`could not be run: ${error.message}`));
    child.once("exit", (code, signal) => {
      if (child.killed)
        resolve(`did not return within ${timeoutMs / 1000} s. What it has started may still run`);
      else resolve(code === 0 ? undefined : `ended with ${signal ?? `exit code ${code}`}`);
    });
  });
}
