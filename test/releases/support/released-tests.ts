import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { RELEASES, type Release } from "../../support/release/releases.ts";
import { EXCEPTIONS, type ReleaseException } from "./exceptions.ts";

export const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/**
 * The tests of a release that use the client, the recipes and `menagerie/testing` through their public exports. The other
 * unit tests import internal modules, except `arguments.test.ts`, which only asserts what is rejected or not exported.
 */
const INCLUDED = [
  "test/scenario/{client,recipes,testing}-*.test.ts",
  "test/scenario/{client,recipes,testing}/*.test.ts",
  "test/docs/testing-guide/*.test.ts",
  "test/unit/client/texts.test.ts",
  "test/unit/testing/{closing,fake-timers,fault-proxy,test-ensemble,test-server}.test.ts",
];

/** This trial runs the servers of its own checkout for minutes. Today's trial covers its steps. */
const EXCLUDED = ["test/scenario/recipes/service-deployment.test.ts"];

/** The source modules through which those tests reach the public API, and the built entry points that replace them. */
const REPLACED: Readonly<Record<string, readonly string[]>> = {
  client: ["client/index", "client/acl", "client/connect-string", "client/ensemble-config", "client/errors"],
  protocol: ["protocol/index"],
  recipes: ["recipes/index"],
  server: ["server/index", "server/start-server", "config/load"],
  testing: ["testing/index"],
};

/** A test that has cases or programs in other files than `src/` and `test/support/` may differ with the same text. */
const USES_OTHER_FILES = /from "\.(?![./]*(src|support)\/)|examples/;

/**
 * The tests of a release that neither today's suites nor the next release have unchanged. So a release adds to the
 * suite only what would otherwise be lost.
 */
export function ownTests(release: Release): string[] {
  const next = RELEASES[RELEASES.indexOf(release) + 1];
  const changed = changedTests(release.commit);
  if (next === undefined) return changed;
  const changedByNext = changedTests(release.commit, next.commit);
  return changed.filter(
    (file) => changedByNext.includes(file) || USES_OTHER_FILES.test(git("show", `${release.commit}:${file}`)),
  );
}

function git(...args: string[]): string {
  return execFileSync("git", args, { cwd: ROOT, encoding: "utf8" });
}

/** The tests of the first commit that the second one, or else the working tree, has changed or removed. */
function changedTests(...commits: string[]): string[] {
  const patterns = INCLUDED.flatMap((pattern) => {
    const [, before, choices = "", after] = /^(.*)\{(.*)\}(.*)$/.exec(pattern) ?? [];
    return before === undefined ? [pattern] : choices.split(",").map((choice) => before + choice + after);
  });
  const args = ["diff", "--name-only", "--no-renames", "--diff-filter=MD", ...commits, "--", ...patterns];
  return git(...args)
    .split("\n")
    .filter((file) => file !== "" && !EXCLUDED.includes(file));
}

/** They share one listener, because Node.js warns of more than ten. */
const extracted: string[] = [];

/**
 * Extracts a release from the git history and points its tests at today's build. Returns the directory. The other
 * sources stay, because the tests build their fake servers from them.
 */
export function extractTests({ commit }: Release): string {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), `menagerie-release-${commit}-`)));
  if (extracted.push(directory) === 1)
    process.once("exit", () => {
      for (const each of extracted) rmSync(each, { recursive: true, force: true });
    });
  extract(commit, ["src", "sim", "test", "examples", "scripts", "package.json", "tsconfig.json"], directory);
  symlinkSync(join(ROOT, "node_modules"), join(directory, "node_modules"));
  for (const [entry, modules] of Object.entries(REPLACED)) {
    for (const module of modules) {
      const file = join(directory, "src", `${module}.ts`);
      if (!existsSync(file)) throw new Error(`commit ${commit} has no src/${module}.ts`);
      writeFileSync(file, `export * from ${JSON.stringify(join(ROOT, "dist", `${entry}.js`))};\n`);
    }
  }
  markExceptions(commit, directory);
  return directory;
}

/** Writes these paths of a commit into `directory`. */
export function extract(commit: string, paths: readonly string[], directory: string): void {
  execFileSync("tar", ["-x", "-C", directory], { input: archive(commit, paths) });
}

function archive(commit: string, paths: readonly string[]): Buffer {
  try {
    return execFileSync("git", ["archive", commit, ...paths], {
      cwd: ROOT,
      maxBuffer: 2 ** 30,
      stdio: "pipe",
    });
  } catch (cause) {
    const advice = "These tests need the project's history; in a shallow clone, run `git fetch --unshallow`";
    throw new Error(`git cannot read the released commit ${commit}. ${advice}`, { cause });
  }
}

function markExceptions(commit: string, directory: string): void {
  for (const [index, exception] of EXCEPTIONS.entries()) {
    if (exception.commit !== commit) continue;
    const path = join(directory, "test", exception.file);
    const source = readFileSync(path, "utf8").split("\n");
    for (const line of exception.lines) {
      const [from, to] = editOf(exception, `${index}, ${line}`);
      const text = source[line - 1];
      if (!text?.includes(from))
        throw new Error(`test/${exception.file}:${line} of ${commit} has no ${from}`);
      source[line - 1] = text.replace(from, to);
    }
    writeFileSync(path, source.join("\n"));
  }
}

/** The text to replace in an excepted line, and its replacement. excepted.ts provides `expectExcepted`. */
function editOf(exception: ReleaseException, id: string): readonly [string, string] {
  if (exception.kind === "assertion") return ["expect(", `expectExcepted(${id})(`];
  return exception.kind === "test" ? ["it(", "it.fails("] : [exception.from, exception.to];
}
