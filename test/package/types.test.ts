import { mkdir, symlink } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { extract } from "../releases/support/released-tests.ts";
import { RELEASES, recordedLines } from "../support/release/releases.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { manualPrograms } from "./support/manual-programs.ts";
import { Project } from "./support/project.ts";
import { run } from "./support/run.ts";

const { tarball, tools } = inject("place");
/** The manual, and the files that its generated sections show. */
const MANUAL = ["README.md", "docs", "examples", "test/docs/testing-guide"];
const compilerOptions = {
  strict: true,
  noEmit: true,
  skipLibCheck: true,
  module: "nodenext",
  target: "esnext",
  types: ["node"],
  allowImportingTsExtensions: true,
};

let project: Project;

beforeAll(async () => {
  project = await Project.create();
  await project.install(tarball);
  for (const name of ["@types", "fastify", "node-cron", "vitest", "zod"])
    await symlink(join(REPOSITORY, "node_modules", name), join(project.directory, "node_modules", name));
});
afterAll(() => project.remove());

/** Compiles a folder of the project with the TypeScript that is installed in `home`. Returns a line for each error. */
async function errorsIn(folder: string, home = REPOSITORY): Promise<string[]> {
  await project.write(`${folder}/package.json`, '{ "type": "module" }');
  await project.write(`${folder}/tsconfig.json`, JSON.stringify({ compilerOptions }));
  const tsc = join(home, "node_modules/typescript/bin/tsc");
  return run(process.execPath, [tsc], { cwd: join(project.directory, folder) }).then(
    () => [],
    ({ message }: Error) => message.match(/^.*error TS\d+.*$/gm) ?? [message],
  );
}

/** Compiles the manual in a folder of the project. Its JavaScript counts too, because users paste it into TypeScript. */
async function errorsInManual(folder: string): Promise<string[]> {
  const root = join(project.directory, folder);
  const blocks = [...(await manualPrograms(root, "js")), ...(await manualPrograms(root, "ts"))];
  // The first release also has fragments without imports.
  const programs = blocks.filter(([, text]) => /^import /m.test(text));
  expect(programs).not.toEqual([]);
  for (const [name, text] of programs) await project.write(`${folder}/${name.replace(/js$/, "ts")}`, text);
  return errorsIn(folder);
}

test("the programs of the manual compile as strict TypeScript", async () => {
  for (const path of MANUAL) await project.copy(join(REPOSITORY, path), `current/${path}`);
  expect(await errorsInManual("current")).toEqual([]);
});

test.each(RELEASES)("the programs of $commit's manual have no new type error", async (release) => {
  const directory = join(project.directory, release.commit);
  await mkdir(directory);
  extract(release.commit, MANUAL, directory);
  const original = recordedLines(release, "type-errors.txt");
  const errors = await errorsInManual(release.commit);
  expect(errors.filter((error) => !original.some((start) => error.startsWith(`${start}:`)))).toEqual([]);
});

test.each([
  ["the current TypeScript", REPOSITORY],
  ["TypeScript 5", tools],
])("released uses of the recipes' types compile with %s", async (_, home) => {
  await project.copy(join(import.meta.dirname, "programs/recipe-types.ts"), "recipes/main.ts");
  expect(await errorsIn("recipes", home)).toEqual([]);
});
