// The map between the sources and their unit and property tests; see test/README.md.

import { posix } from "node:path";

const { basename, dirname } = posix;

export const MIRRORS = ["test/unit", "test/property"];
/** The top folders besides `src` whose tests mirror them. They keep their names, while `src` is left out. */
const OTHER_FOLDERS = [
  "bench",
  "dashboard-ui",
  "deploy",
  "examples",
  "reliability",
  "scripts",
  "sim",
  "site",
];

/**
 * The folder that a test mirrors: `src/core/tree` for `test/unit/core/tree/arena.test.ts`.
 * @param {string} test
 */
export function sourceFolderOf(test) {
  const parts = dirname(test).split("/").slice(2);
  return (OTHER_FOLDERS.includes(parts[0]) ? parts : ["src", ...parts]).join("/");
}

/**
 * The tests of a changed file's folder. The parent folder's tests are added if none is named after the file, because
 * such a module is usually tested through its caller. A folder without tests is skipped for its parent.
 * @param {string} file
 * @param {string[]} tests all unit and property tests
 */
export function testsOf(file, tests) {
  if (tests.includes(file)) return [file];
  const levels = [];
  for (let folder = dirname(file); folder !== "."; folder = dirname(folder))
    levels.push(tests.filter((test) => sourceFolderOf(test) === folder));
  const [own = [], parents = []] = levels.filter((level) => level.length > 0);
  const name = basename(file).replace(/\.\w+$/, ".test.ts");
  return own.some((test) => basename(test).replace(/\.(ci|full)(?=\.test)/, "") === name)
    ? own
    : [...own, ...parents];
}
