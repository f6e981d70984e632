import { readdir, readFile, stat, symlink } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { startTestServer } from "../../src/testing/index.ts";
import { deadLinks, pagesBelow } from "../support/repository/markdown-links.ts";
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

test("the client's package installs alone, with the licence of what it bundles", async () => {
  expect(output.trim()).toMatch(/^added 1 package in .*$/);
  const files = await Promise.all(
    (await readdir(installed, { recursive: true })).map((file) => stat(join(installed, file))),
  );
  expect(files.reduce((sum, file) => sum + (file.isFile() ? file.size : 0), 0)).toBeLessThan(3_000_000);
  expect(await readFile(join(installed, "dist/THIRD-PARTY-LICENCES.txt"), "utf8")).toContain("node-forge");
});

test("its pages have no dead link", () => {
  expect(deadLinks(installed, pagesBelow(installed))).toEqual([]);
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
  await compile("--noEmit", "typed.mts", "typed.cts");
});

test("its recipes, errors and types mix with those of the main package", async () => {
  await symlink(clone, join(project.directory, "node_modules/menagerie"), "junction");
  const program = `import * as main from "menagerie";
    import * as mainRecipes from "menagerie/recipes";
    import { startTestServer } from "menagerie/testing";
    import * as small from "menagerie-client";
    import * as smallRecipes from "menagerie-client/recipes";
    const server = await startTestServer();
    const pairs: [typeof main & typeof small, typeof mainRecipes & typeof smallRecipes, small.Client][] = [
      [small, smallRecipes, await server.connect()],
      [main, mainRecipes, await small.connect(server.connectString)],
    ];
    for (const [{ Client, KeeperError, ClosedError }, { Queue }, zk] of pairs) {
      const error = await zk.get("/missing").catch((error) => error);
      server.pause();
      const taken = new Queue(zk, "/queue").take();
      const suspended = zk.when("suspended");
      await server.dropConnections();
      await suspended;
      server.resume();
      await server.expireSession(zk.session!.id);
      await new Queue(zk, "/queue").put("item", { onLoss: "again" });
      console.log((await taken).length, zk instanceof Client, error instanceof KeeperError, error instanceof ClosedError);
      await zk.close();
    }
    await server.close();`;
  await project.write("mixed.mts", program);
  await compile("mixed.mts");
  const printed = await run(nodes.oldest, ["mixed.mjs"], { cwd: project.directory });
  expect(printed).toBe("4 true true false\n".repeat(2));
});

function compile(...args: string[]): Promise<string> {
  const types = ["--types", "node", "--typeRoots", join(ROOT, "node_modules/@types")];
  const options = ["--strict", "--skipLibCheck", "--module", "nodenext", ...types];
  const tsc = join(ROOT, "node_modules/typescript/bin/tsc");
  return run(process.execPath, [tsc, ...options, ...args], { cwd: project.directory });
}
