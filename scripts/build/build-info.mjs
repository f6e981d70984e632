import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "../..");

/**
 * Returns the version, commit and build time that the programs report.
 * @returns {{ version: string, revision: string, builtAt: string }}
 */
export function buildInfo() {
  const { version } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  const head =
    git("log", "-1", "--no-show-signature", "--format=%H %cI") ??
    readFileSync(join(import.meta.dirname, "archived-commit.txt"), "utf8");
  const [, revision = "unknown", committedAt] = /^([\da-f]{12})[\da-f]* (\S+)/.exec(head) ?? [];
  // An archive or a clean checkout uses the commit's time as its build time, which makes the build reproducible.
  const isCommitted = committedAt !== undefined && !git("status", "--porcelain");
  const time = isCommitted ? new Date(committedAt) : new Date();
  return { version, revision, builtAt: time.toISOString().slice(0, 16).replace("T", " ") };
}

/** Returns git's output, or undefined if there is no repository or git is not installed. */
function git(...args) {
  // Git would otherwise describe the repository of any parent directory.
  if (!existsSync(join(ROOT, ".git"))) return undefined;
  try {
    return execFileSync("git", args, {
      cwd: ROOT,
      encoding: "utf8",
      stdio: ["ignore", "pipe", "ignore"],
    }).trim();
  } catch {
    return undefined;
  }
}
