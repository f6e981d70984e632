import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { Project } from "./support/project.ts";
import { run } from "./support/run.ts";

const { clone, tarball } = inject("place");

let project: Project;

beforeAll(async () => {
  project = await Project.create();
});
afterAll(() => project.remove());

function buildInfoIn(cwd: string): Promise<string> {
  const program = 'import("./scripts/build/build-info.mjs").then((build) => console.log(build.buildInfo()))';
  return run(process.execPath, ["-e", program], { cwd });
}

test("the installed command prints the package's version and commit", async () => {
  await project.install(tarball);
  const cwd = project.directory;
  const { version } = JSON.parse(await readFile(join(clone, "package.json"), "utf8"));
  const commit = await run("git", ["rev-parse", "HEAD"], { cwd: clone });
  const printed = await run(join(cwd, "node_modules/.bin/menagerie"), ["--version"], { cwd });
  expect(printed).toContain(`menagerie ${version} `);
  expect(printed).toContain(`commit ${commit.slice(0, 12)}\n`);
});

test("a source archive has the commit and build time of its clone, even inside another repository", async () => {
  const cwd = project.directory;
  const archive = join(cwd, "source.tar");
  await run("git", ["archive", "--prefix=source/", `--output=${archive}`, "HEAD"], { cwd: clone });
  await run("tar", ["-xf", archive, "source/package.json", "source/scripts"], { cwd });
  const expected = await buildInfoIn(clone);
  expect(await buildInfoIn(join(cwd, "source"))).toBe(expected);

  const author = ["-c", "user.name=test", "-c", "user.email=test@localhost"];
  await run("git", ["init", "--quiet"], { cwd });
  await run("git", [...author, "commit", "--quiet", "--allow-empty", "--message", "other"], { cwd });
  expect(await buildInfoIn(join(cwd, "source"))).toBe(expected);
});
