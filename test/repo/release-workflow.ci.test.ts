// Runs the shell steps of the job that publishes. Its PATH has stand-ins for the tools that upload, and no real ones.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { directoryWith } from "../support/cli/directories.ts";
import { REPOSITORY } from "../support/repository/root.ts";

const { jobs } = parse(readFileSync(join(REPOSITORY, ".github/workflows/release.yml"), "utf8"));
const STEPS: string[] = jobs.publish.steps.flatMap(({ run }: { run?: string }) => run ?? []);
const ALL = ["image", "chart", "zoo", "zoo-client", "release"];

/**
 * Records each upload in the file `published`, and rejects a second one, or the one that `REJECTED` names. The lookup
 * that `UNAVAILABLE` names fails, and with `SCANNING` npm shows no version.
 */
const TOOL = `#!/bin/sh
has() { grep -qx "$1" published; }
fail() { echo "$1" >&2; exit 1; }
upload() {
  ! has "$1" || fail "409 Conflict - Cannot publish over previously staged version"
  [ "$1" != "$REJECTED" ] || fail "403 Forbidden"
  echo "$1" >> published
}
lookup() {
  [ "$1" != "$UNAVAILABLE" ] || fail "503 Service Unavailable"
  has "$1" || fail "$2"
}
case "\${0##*/} $*" in
  "skopeo login"* | "helm registry login"* | "buildah manifest create"*) ;;
  "buildah manifest add"*) echo "$4" >> architectures ;;
  "buildah manifest push --all"*) upload image ;;
  "skopeo inspect"*) lookup image "reading manifest 1.2.3: manifest unknown" && echo first ;;
  "helm show"*) lookup chart "menagerie:1.2.3: not found" ;;
  "helm push"*) upload chart ;;
  "npm view"*) [ -z "$SCANNING" ] && has "\${2%@1.2.3}" && echo 1.2.3 ;;
  "npm publish"*) file=\${2#./}; upload "\${file%-1.2.3.tgz}" ;;
  "gh release view"*) has release && echo false ;;
  "gh release create"*) upload release ;;
  *) exit 2 ;;
esac
`;

const pathOf = (name: string) =>
  execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim();

function jobWith(...published: string[]) {
  const cwd = directoryWith({ published: published.map((name) => `${name}\n`).join(""), package: null });
  const PATH = join(cwd, "bin");
  mkdirSync(PATH);
  for (const tool of ["skopeo", "buildah", "helm", "npm", "gh"])
    writeFileSync(join(PATH, tool), TOOL, { mode: 0o755 });
  for (const tool of ["bash", "cat", "grep", "gzip", "node", "tar"])
    symlinkSync(pathOf(tool), join(PATH, tool));
  for (const name of ["zoo", "zoo-client"]) {
    writeFileSync(join(cwd, "package/package.json"), JSON.stringify({ name }));
    execFileSync("tar", ["-czf", `${name}-1.2.3.tgz`, "package"], { cwd });
  }
  return {
    linesOf: (file: string) => readFileSync(join(cwd, file), "utf8").trimEnd().split("\n"),
    succeeds(variables: Record<string, string> = {}): boolean {
      const env = { PATH, GITHUB_REF_NAME: "v1.2.3", GITHUB_SHA: "first", ...variables };
      return STEPS.every((step) => spawnSync("bash", ["-ec", step], { cwd, env }).status === 0);
    },
  };
}

test.each(ALL)("after the upload of %s has failed, a second attempt publishes the rest", (REJECTED) => {
  const job = jobWith();
  expect(job.succeeds({ REJECTED })).toBe(false);
  expect(job.linesOf("published")).not.toContain("release");
  expect(job.succeeds()).toBe(true);
  expect(job.linesOf("published")).toEqual(ALL);
});

test("packages that were published by hand end in a release, which can be repeated", () => {
  const job = jobWith("zoo", "zoo-client");
  expect([job.succeeds(), job.succeeds()]).toEqual([true, true]);
  expect(job.linesOf("published").toSorted()).toEqual(ALL.toSorted());
  expect(job.linesOf("architectures")).toEqual(
    jobs.image.strategy.matrix.include.map(({ arch }: { arch: string }) => `oci-archive:image-${arch}.tar`),
  );
});

test("a moved tag is not released with the image of its former commit", () => {
  const job = jobWith("image");
  expect(job.succeeds({ GITHUB_SHA: "second" })).toBe(false);
  expect(job.linesOf("published")).toEqual(["image"]);
});

test("packages that npm does not show yet count as published", () => {
  const job = jobWith("zoo", "zoo-client");
  expect(job.succeeds({ SCANNING: "true" })).toBe(true);
  expect(job.linesOf("published").toSorted()).toEqual(ALL.toSorted());
});

test.each(["image", "chart"])("a failed lookup of the %s stops the job before its upload", (UNAVAILABLE) => {
  const job = jobWith();
  expect(job.succeeds({ UNAVAILABLE })).toBe(false);
  expect(job.linesOf("published")).not.toContain(UNAVAILABLE);
});
