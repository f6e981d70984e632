// Node.js has no calls for POSIX ACLs, so this uses GNU ls and cp. With an ACL, the group bits of a mode are its mask.
// Copying only the mode would grant them to the owning group, or to the users in the folder's default ACL.
import { spawnSync } from "node:child_process";
import { statSync } from "node:fs";
import { dirname } from "node:path";
import type { Permissions } from "../base/replace-file.ts";

/** Keeps a command line of the longest paths below Linux's usual limit. */
const PATHS_PER_CALL = 400;

/** Whether one of the files or of their folders has an ACL. Missing files are ignored. */
export function involvesAcl(files: readonly string[]): boolean {
  if (process.platform !== "linux") return false;
  const paths = [...new Set(files.flatMap((file) => [file, dirname(file)]))];
  while (paths.length > 0) {
    const args = ["-dnqL", "--", ...paths.splice(0, PATHS_PER_CALL)];
    const { stdout } = spawnSync("ls", args, { encoding: "utf8", maxBuffer: Infinity });
    if (/^\S{10}\+/m.test(stdout ?? "")) return true;
  }
  return false;
}

/** Gives an open file the ACL of `source`, or none if that has none. */
export function copyAcl(source: string, descriptor: number): void {
  const args = ["--attributes-only", "--preserve=mode", "--", source, "/proc/self/fd/3"];
  const { status, stderr, error } = spawnSync("cp", args, {
    stdio: ["ignore", "ignore", "pipe", descriptor],
    encoding: "utf8",
  });
  if (status === 0) return;
  const message = `Cannot keep the ACL of ${source}: ${error?.message ?? stderr.trim()}`;
  throw Object.assign(new Error(message), { code: "ENOTSUP", syscall: "setxattr", path: source });
}

/** What the replacement of a file has to keep. Undefined if the file is missing. */
export function permissionsOf(file: string): Permissions | undefined {
  const stats = statSync(file, { throwIfNoEntry: false });
  // With an empty mask, an ACL grants nothing, so a private file needs no process to look for one.
  if (stats === undefined || (stats.mode & 0o070) === 0) return stats;
  return involvesAcl([file]) ? { ...stats, copyAcl: copyAcl.bind(undefined, file) } : stats;
}
