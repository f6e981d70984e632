import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync } from "node:fs";
import { join, resolve } from "node:path";
import { REPOSITORY } from "../../test/support/repository/root.ts";
import type { ServerKind } from "../../test/support/servers/server-process.ts";

/** The product that every drill is compared with. */
export const BASELINE = "apache-3.9";

const BUILDS = join(REPOSITORY, ".cache/reliability/releases");

export interface DrilledProduct {
  readonly kind: ServerKind;
  /** The built checkout, if it is Menagerie. */
  readonly checkout?: string;
}

const isApache = (name: string): name is "apache-3.8" | "apache-3.9" => /^apache-3\.[89]$/.test(name);
const isCommit = (name: string): boolean => /^[0-9a-f]{7,40}$/.test(name);

export const isRelease = (name: string): boolean => isApache(name) || isCommit(name);

/** `name` is a version of Apache, a commit of this repository, or the directory of a built checkout. */
export function productOf(name: string): DrilledProduct {
  if (isApache(name)) return { kind: name };
  const checkout = isCommit(name) ? join(BUILDS, name) : resolve(name);
  if (!existsSync(join(checkout, "dist/bin/zk-server.js"))) {
    const remedy = isCommit(name) ? "List it in the drill's `releases`" : "Run `npm run build` there";
    throw new Error(`${name} is not built. ${remedy}.`);
  }
  return { kind: "menagerie", checkout };
}

/** Builds a commit from the git history with its own packages, once. Other products need no build. */
export function buildProduct(name: string): void {
  if (!isCommit(name) || existsSync(join(BUILDS, name))) return;
  mkdirSync(BUILDS, { recursive: true });
  const directory = mkdtempSync(join(BUILDS, "building-"));
  const archive = execFileSync("git", ["archive", name], { cwd: REPOSITORY, maxBuffer: 2 ** 30 });
  execFileSync("tar", ["-x", "-C", directory], { input: archive });
  // `npm ci` rejects the first release, whose lock file omits the packages of other platforms.
  execFileSync("npm", ["install", "--ignore-scripts"], { cwd: directory });
  execFileSync(process.execPath, ["scripts/build.mjs", "--no-types"], { cwd: directory });
  renameSync(directory, join(BUILDS, name));
}
