import { execFileSync, spawnSync } from "node:child_process";
import { devNull } from "node:os";

/** Runs Git without the user's configuration, and without the variables of a hook that runs the tests. */
export function git(cwd: string, ...args: string[]): string {
  const identity = ["-c", "user.name=test", "-c", "user.email=test@example.invalid"];
  const env = { PATH: process.env.PATH, GIT_CONFIG_GLOBAL: devNull, GIT_CONFIG_NOSYSTEM: "1" };
  return execFileSync("git", [...identity, ...args], { cwd, env, encoding: "utf8", stdio: "pipe" }).trim();
}

export function commitAll(directory: string): void {
  git(directory, "add", "--all");
  git(directory, "commit", "--message", "Change the settings");
}

/** The condition for `skipIf`. CI skips nothing. */
export function lacksGit(): boolean {
  if (process.env.CI || spawnSync("git", ["--version"]).status === 0) return false;
  console.warn("Skipping a test that needs Git, which this machine lacks.");
  return true;
}
