import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

function findRoot(directory: string): string {
  if (existsSync(join(directory, "package.json"))) return directory;
  if (dirname(directory) === directory)
    throw new Error(`${import.meta.dirname} is not inside the repository`);
  return findRoot(dirname(directory));
}

/** The checkout's directory. It is searched for, because bundles in .cache/ run this code from other depths. */
export const REPOSITORY: string = findRoot(import.meta.dirname);
