import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, it } from "vitest";
import { NODE_VERSIONS } from "../../scripts/install-cached.mjs";

const ROOT = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const { version, engines } = JSON.parse(read("package.json"));

it("the lock file has the package's version", () => {
  const lock = JSON.parse(read("package-lock.json"));
  expect([lock.version, lock.packages[""].version]).toEqual([version, version]);
});

it("every package file and image tag in the manual and the deployment files has the package's version", () => {
  const inFolder = (folder: string): string[] =>
    readdirSync(join(ROOT, folder), { withFileTypes: true, recursive: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => relative(ROOT, join(parentPath, name)));
  const mentions = ["README.md", ...inFolder("docs"), ...inFolder("deploy")].flatMap((path) =>
    [...read(path).matchAll(/(?:menagerie|\$IMAGE)(?:-([\d.]+)\.tgz|:(\d+\.\d+\.\d+))/g)].map(
      ([, file, tag]) => ({
        path,
        named: file ?? tag,
      }),
    ),
  );
  expect(mentions.map(({ path }) => path)).toContain(join("docs", "guides", "install.md"));
  expect(mentions.filter(({ named }) => named !== version)).toEqual([]);
});

it("the engines field, the workflow and the image agree with the tested versions of Node.js", () => {
  const majors = NODE_VERSIONS.map((tested) => tested.split(".")[0]);
  expect(engines.node).toBe(`>=${NODE_VERSIONS[0]!.replace(/(\.0)+$/, "")}`);
  expect(/^ +image: node:(\d+)/m.exec(read(".github/workflows/ci.yml"))?.[1]).toBe(majors.at(-1));
  // The tests of the image and the chart substitute this version for the base image, and I/O threads need it.
  expect(/^FROM node:(\d+)/m.exec(read("deploy/Dockerfile"))?.[1]).toBe(majors.at(-1));
});
