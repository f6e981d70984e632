import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../repository/root.ts";

/** Returns the machine's Go. If there is none, it installs Go from conda-forge. */
function findGo(): string {
  if (spawnSync("go", ["version"]).status === 0) return "go";
  const prefix = join(REPOSITORY, ".cache/go");
  const install = ["create", "--quiet", "--yes", "--prefix", prefix, "-c", "conda-forge", "go-nocgo"];
  if (!existsSync(`${prefix}/bin/go`)) spawnSync("micromamba", install, { stdio: "inherit" });
  return `${prefix}/bin/go`;
}

const built = new Set<string>();

/** Compiles the Go module in this folder of the repository to the file `program`, once in each process. */
export function buildGoProgram(folder: string, program: string): void {
  if (built.has(program)) return;
  const args = ["build", "-buildvcs=false", "-o", program];
  if (spawnSync(findGo(), args, { cwd: join(REPOSITORY, folder), stdio: "inherit" }).status !== 0)
    throw new Error(`cannot build ${folder}: it needs Go 1.27 or later, or micromamba`);
  built.add(program);
}
