import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { listed } from "../../actions/action-error.ts";
import type { Variables } from "../installation/script-environment.ts";
import type { DirectoryListing } from "./read-directory.ts";

/** A repository's `core.fsmonitor` names a program, which an import must not run. */
const LIST_IGNORED = [
  "-c",
  "core.fsmonitor=",
  "ls-files",
  "-z",
  "--others",
  "--ignored",
  "--exclude-standard",
];
const LIMITS = { timeout: 30_000, maxBuffer: 64 * 1024 * 1024 };

/** Warns of imported files that Git ignores, which often hold secrets. Only Git knows all its rules and tracked files. */
export async function ignoredFileWarnings(
  { directory, files, repositories }: DirectoryListing,
  env: Variables,
): Promise<string[]> {
  const ignored = new Set<string>();
  const warnings = [] as string[];
  for (const path of new Set(["", ...repositories])) {
    const cwd = join(directory, path);
    try {
      const { stdout } = await promisify(execFile)("git", ["-C", cwd, ...LIST_IGNORED], { env, ...LIMITS });
      for (const name of stdout.split("\0")) ignored.add(`${path}/${name}`);
    } catch {
      if (repositories.includes(path) && existsSync(join(cwd, ".gitignore")))
        warnings.push(
          `Git could not list the ignored files of ${cwd}. If there are any, they are imported too`,
        );
    }
  }
  const imported = files.flatMap(({ path }) => (ignored.has(path) ? join(directory, path) : []));
  if (imported.length > 0) warnings.push(`The import includes files that Git ignores: ${listed(imported)}`);
  return warnings;
}
