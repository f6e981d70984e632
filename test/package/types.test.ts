import { rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { REPOSITORY } from "../support/repository/root.ts";
import { manualPrograms } from "./support/manual-programs.ts";
import { Project } from "./support/project.ts";
import { extractReleasedManual, MANUAL_FILES } from "./support/released-manual.ts";
import { run } from "./support/run.ts";

const { tarball, tools } = inject("place");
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
  const programs = [...(await manualPrograms(root, "js")), ...(await manualPrograms(root, "ts"))];
  expect(programs).not.toEqual([]);
  for (const [name, text] of programs) await project.write(`${folder}/${name.replace(/js$/, "ts")}`, text);
  return errorsIn(folder);
}

test("the programs of the manual compile as strict TypeScript", async () => {
  for (const path of MANUAL_FILES) await project.copy(join(REPOSITORY, path), `current/${path}`);
  expect(await errorsInManual("current")).toEqual([]);
});

test("the programs of the last release's manual compile as strict TypeScript", async () => {
  extractReleasedManual(join(project.directory, "released"));
  await rm(join(project.directory, "released/test/docs/commands"), { recursive: true });
  expect(await errorsInManual("released")).toEqual([]);
});

test.each([
  ["the current TypeScript", REPOSITORY],
  ["TypeScript 5", tools],
])("uses of the recipes' types compile with %s", async (_, home) => {
  await project.copy(join(import.meta.dirname, "programs/recipe-types.ts"), "recipes/main.ts");
  expect(await errorsIn("recipes", home)).toEqual([]);
});
