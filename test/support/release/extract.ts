import { execFileSync } from "node:child_process";
import { REPOSITORY } from "../repository/root.ts";

/** Writes these paths of a commit into `directory`. */
export function extract(commit: string, paths: readonly string[], directory: string): void {
  execFileSync("tar", ["-x", "-C", directory], { input: archive(commit, paths) });
}

function archive(commit: string, paths: readonly string[]): Buffer {
  try {
    return execFileSync("git", ["archive", commit, ...paths], {
      cwd: REPOSITORY,
      maxBuffer: 2 ** 30,
      stdio: "pipe",
    });
  } catch (cause) {
    const advice = "These tests need the project's history; in a shallow clone, run `git fetch --unshallow`";
    throw new Error(`git cannot read the released commit ${commit}. ${advice}`, { cause });
  }
}
