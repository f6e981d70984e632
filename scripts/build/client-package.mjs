// Packs `menagerie-client`: the client and the recipes of the build in dist/, without the server and the programs.
//
//   node scripts/build/client-package.mjs DESTINATION     prints the path of the tarball

import { execFileSync } from "node:child_process";
import { copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, posix, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { bundledPackages } from "./bundled-packages.mjs";
import { writeLicences } from "./licences.mjs";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const ENTRY_FILES = ["client", "recipes"].flatMap((name) =>
  [".js", ".cjs", ".d.ts", ".d.cts"].map((extension) => `dist/${name}${extension}`),
);
/** The fields that both packages share. The release workflow sets `repository`. */
const SHARED_FIELDS = [
  "version",
  "keywords",
  "license",
  "repository",
  "bugs",
  "homepage",
  "type",
  "engines",
  "main",
  "types",
  "sideEffects",
];

/** Returns the entry files and all that they load, at once or on demand, as a map from path to text. */
async function reachableFiles() {
  const files = new Map();
  const paths = new Set(ENTRY_FILES);
  for (const path of paths) {
    const text = await readFile(join(ROOT, path), "utf8");
    files.set(path, text);
    for (const [, target] of text.matchAll(/(?:\brequire\(|\bfrom |^import )\s*"(\.[^"]+)"/gm)) {
      const file = path.includes(".d.") ? target.replace(/\.cjs$/, ".d.cts") : target;
      paths.add(posix.join(posix.dirname(path), file));
    }
  }
  return files;
}

function manifestOf(main) {
  const pick = (object, keys) => Object.fromEntries(keys.map((key) => [key, object[key]]));
  return {
    name: `${main.name}-client`,
    description: "A ZooKeeper client for Node.js, with locks, elections, queues and live configuration",
    ...pick(main, SHARED_FIELDS),
    typesVersions: { "*": pick(main.typesVersions["*"], ["recipes"]) },
    exports: pick(main.exports, [".", "./recipes", "./package.json"]),
    peerDependencies: pick(main.peerDependencies, ["kerberos"]),
    peerDependenciesMeta: pick(main.peerDependenciesMeta, ["kerberos"]),
  };
}

async function writePackage(directory) {
  const files = await reachableFiles();
  for (const [path, text] of files) {
    await mkdir(dirname(join(directory, path)), { recursive: true });
    await writeFile(join(directory, path), text);
  }
  const vendored = [...files.keys()].flatMap((path) => /^dist\/vendor\/(.+)\.cjs$/.exec(path)?.[1] ?? []);
  const packages = await bundledPackages(
    ROOT,
    vendored.map((name) => `node_modules/${name}/package.json`),
  );
  await writeLicences(packages, join(directory, "dist/THIRD-PARTY-LICENCES.txt"));
  const main = JSON.parse(await readFile(join(ROOT, "package.json"), "utf8"));
  await writeFile(join(directory, "package.json"), `${JSON.stringify(manifestOf(main), null, 2)}\n`);
  await copyFile(join(ROOT, "scripts/build/client-readme.md"), join(directory, "README.md"));
  for (const name of ["LICENSE", "NOTICE"]) await copyFile(join(ROOT, name), join(directory, name));
}

const destination = resolve(process.argv[2] ?? ".");
const directory = await mkdtemp(join(tmpdir(), "menagerie-client-"));
try {
  await writePackage(directory);
  // On Windows, npm is a batch file.
  const npm = { cwd: directory, encoding: "utf8", shell: process.platform === "win32" };
  const tarball = execFileSync("npm", ["pack", "--silent"], npm).trim();
  await copyFile(join(directory, tarball), join(destination, tarball));
  console.log(join(destination, tarball));
} finally {
  await rm(directory, { recursive: true, force: true });
}
