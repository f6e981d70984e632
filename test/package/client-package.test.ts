import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { startTestServer } from "../../src/testing/index.ts";
import { Project } from "./support/project.ts";
import { run } from "./support/run.ts";

const { nodes, clone } = inject("place");
const ROOT = join(import.meta.dirname, "../..");

let project: Project;
let installed: string;
let output: string;

beforeAll(async () => {
  project = await Project.create();
  const tarball = await run(process.execPath, ["scripts/build/client-package.mjs", project.directory], {
    cwd: clone,
  });
  output = await project.install(tarball.trim(), nodes.oldest);
  installed = join(project.directory, "node_modules/menagerie-client");
});
afterAll(() => project.remove());

test("the client's package installs alone, in less than 700 kB, with the licence of what it bundles", async () => {
  expect(output.trim()).toMatch(/^added 1 package in .*$/);
  const files = await Promise.all(
    (await readdir(installed, { recursive: true })).map((file) => stat(join(installed, file))),
  );
  expect(files.reduce((sum, file) => sum + (file.isFile() ? file.size : 0), 0)).toBeLessThan(700_000);
  expect(await readFile(join(installed, "dist/THIRD-PARTY-LICENCES.txt"), "utf8")).toContain("node-forge");
});

test("its README's program runs with import, and require loads the same classes and every file", async () => {
  await using server = await startTestServer();
  const [, program] = /```js\n(.*?)```/s.exec(await readFile(join(installed, "README.md"), "utf8"))!;
  await project.write("readme.mjs", program!.replace("127.0.0.1:2181", server.connectString));
  await project.write(
    "both.cjs",
    `const { Client } = require("menagerie-client");
    const lib = ${JSON.stringify(join(installed, "dist/lib"))};
    for (const file of require("node:fs").readdirSync(lib)) require(lib + "/" + file);
    import("menagerie-client").then((module) =>
      console.log(module.Client === Client, require("menagerie-client/recipes").WorkerQueue.name));`,
  );
  const cwd = project.directory;
  expect(await run(nodes.oldest, ["readme.mjs"], { cwd })).toBe("{ pool: 10 }\n");
  expect(await run(nodes.oldest, ["--no-experimental-require-module", "both.cjs"], { cwd })).toBe(
    "true WorkerQueue\n",
  );
});

test("its types resolve for import and require", async () => {
  const program = `import type { Client } from "menagerie-client";
    import { liveConfig } from "menagerie-client/recipes";
    export const pool = async (zk: Client): Promise<number> => (await liveConfig(zk, "/a", { default: 1 })).value;
    // @ts-expect-error
    export const wrong = (zk: Client) => zk.put("/a", 1);`;
  for (const file of ["typed.mts", "typed.cts"]) await project.write(file, program);
  const options = [
    "--noEmit",
    "--strict",
    "--skipLibCheck",
    "--module",
    "nodenext",
    "--types",
    "node",
    "--typeRoots",
    join(ROOT, "node_modules/@types"),
  ];
  const tsc = join(ROOT, "node_modules/typescript/bin/tsc");
  await run(process.execPath, [tsc, ...options, "typed.mts", "typed.cts"], { cwd: project.directory });
});
