import { mkdirSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";

/** Moves the logs of a data directory into a dataLogDir of their own, and returns that. */
export function withSeparateLogs(dataDir: string): string {
  const from = join(dataDir, "version-2");
  const to = `${dataDir}-logs/version-2`;
  mkdirSync(to, { recursive: true });
  for (const name of readdirSync(from))
    if (name.startsWith("log.")) renameSync(join(from, name), join(to, name));
  return `${dataDir}-logs`;
}

/** Creates a directory, and returns its path. */
export function newDirectory(...parts: string[]): string {
  mkdirSync(join(...parts));
  return join(...parts);
}
