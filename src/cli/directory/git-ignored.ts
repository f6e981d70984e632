import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { listed } from "../../actions/action-error.ts";
import { ImportError } from "../../actions/export/export-format.ts";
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

const ADVICE = "import a copy outside the repository";

/**
 * Files that Git ignores often hold secrets. Only Git knows all its rules and tracked files.
 * @throws ImportError if the listing has such a file, or if Git cannot tell
 */
export async function rejectIgnoredFiles(
  { directory, files, repositories }: DirectoryListing,
  env: Variables,
): Promise<void> {
  const ignored = new Set<string>();
  for (const path of new Set(["", ...repositories])) {
    const cwd = join(directory, path);
    try {
      const { stdout } = await promisify(execFile)("git", ["-C", cwd, ...LIST_IGNORED], { env, ...LIMITS });
      for (const name of stdout.split("\0")) ignored.add(`${path}/${name}`);
    } catch {
      if (repositories.includes(path) && existsSync(join(cwd, ".gitignore")))
        throw new ImportError(
          `Git could not list the ignored files of ${cwd}, which may hold secrets. Make git status work there, or ${ADVICE}`,
          "BADARGUMENTS",
        );
    }
  }
  const imported = files.flatMap(({ path }) => (ignored.has(path) ? join(directory, path) : []));
  if (imported.length > 0)
    throw new ImportError(
      `Git ignores ${listed(imported)}, which may hold secrets. Move such files away, or to import them on purpose, ${ADVICE}`,
      "BADARGUMENTS",
    );
}
