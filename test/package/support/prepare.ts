import { existsSync } from "node:fs";
import { cp, mkdir, mkdtemp, realpath, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { TestProject } from "vitest/node";
import { installCached, installNode, NODE_VERSIONS } from "../../../scripts/install-cached.mjs";
import { run } from "./run.ts";

const ROOT = join(import.meta.dirname, "../../..");

/** The tools that users have, in addition to those in this checkout. */
const TOOLS = {
  "@arethetypeswrong/cli": "0.18.6",
  // The last version that supports "node10" resolution.
  typescript: "5.9.3",
  "@types/node": "26.6.13",
  jest: "30.5.2",
  publint: "0.3.25",
  webpack: "5.114.6",
};

declare module "vitest" {
  export interface ProvidedContext {
    /** Paths. */
    place: {
      readonly nodes: { readonly oldest: string; readonly newest: string };
      readonly tools: string;
      /** A clean clone of the working tree, after `npm install`. Files share it, so none may change it. */
      readonly clone: string;
      readonly tarball: string;
    };
    /** The output of `npm install` in the clone. */
    installation: string;
  }
}

/** A copy of our repository with one more commit, which has the working tree's unignored files. */
async function cloneWorkTree(directory: string): Promise<void> {
  await run("git", ["clone", "--quiet", "--no-checkout", ROOT, directory], { cwd: ROOT });
  const listed = await run("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], {
    cwd: ROOT,
  });
  for (const file of new Set(
    listed.split("\0").filter((name) => name !== "" && existsSync(join(ROOT, name))),
  )) {
    await mkdir(dirname(join(directory, file)), { recursive: true });
    await cp(join(ROOT, file), join(directory, file));
  }
  const author = ["-c", "user.name=test", "-c", "user.email=test@localhost"];
  await run("git", ["add", "--all"], { cwd: directory });
  await run("git", [...author, "commit", "--quiet", "--allow-empty", "--message", "work tree"], {
    cwd: directory,
  });
}

export default async function prepare(project: TestProject): Promise<() => Promise<void>> {
  const nodes = { oldest: installNode(NODE_VERSIONS.at(0)!), newest: installNode(NODE_VERSIONS.at(-1)!) };
  const tools = installCached("tools", TOOLS);
  const directory = await realpath(await mkdtemp(join(tmpdir(), "menagerie-package-")));
  const clone = join(directory, "clone");
  await cloneWorkTree(clone);
  project.provide("installation", await run("npm", ["install"], { cwd: clone, node: nodes.oldest }));
  const packed = await run("npm", ["pack", "--silent", "--pack-destination", directory], { cwd: clone });
  const tarball = join(directory, packed.trim().split("\n").at(-1)!);
  project.provide("place", { nodes, tools, clone, tarball });
  return () => rm(directory, { recursive: true, force: true });
}
