import { readFile } from "node:fs/promises";
import { join } from "node:path";

/** Returns the directory and manifest of each package that has a file among `files` (paths below `root`). */
export async function bundledPackages(root, files) {
  const paths = new Set(files.map((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)[0]));
  const packages = new Map();
  for (const path of paths) {
    const directory = join(root, path);
    const manifest = JSON.parse(await readFile(join(directory, "package.json"), "utf8"));
    packages.set(`${manifest.name} ${manifest.version}`, { directory, manifest });
  }
  return [...packages.keys()].sort().map((key) => packages.get(key));
}
