import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { installNode } from "../../scripts/install-cached.mjs";
import { inFullTier } from "../support/suites/tiers.ts";
import { Project } from "./support/project.ts";

const { clone, tarball } = inject("place");

let project: Project;

beforeAll(async () => {
  project = await Project.create();
  await project.install(tarball);
});
afterAll(() => project.remove());

describe.each(["24.24.1", ...inFullTier("18.20.8", "22.24.0")])("on Node.js %s", (version) => {
  const message = `Menagerie needs Node.js 26 or later. This is v${version}. Install Node.js 26, and put it first in the PATH.`;
  const node = (...args: string[]) =>
    spawnSync(installNode(version), args, { cwd: project.directory, encoding: "utf8" });
  const oneLine = { status: 1, stdout: "", stderr: `${message}\n` };

  test.each(["menagerie", "zkServer", "zkCli"])("%s ends with one line", (program) => {
    expect(node(`node_modules/.bin/${program}`)).toMatchObject(oneLine);
  });

  test("the build of a checkout ends with that line", () => {
    expect(node(join(clone, "scripts/prepare.mjs"))).toMatchObject(oneLine);
  });

  test.each(["", "/recipes", "/server", "/testing"])(
    "importing menagerie%s fails with that line",
    (entry) => {
      const { status, stderr } = node("--input-type=module", "-e", `import "menagerie${entry}"`);
      expect(stderr).toContain(`\nError: ${message}\n`);
      expect(status).toBe(1);
    },
  );
});
