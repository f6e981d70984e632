import { holderIn, isLockFile, type LockHolder, type LockSystem, socketOf } from "./directory-lock.ts";

/**
 * Returns the server that has locked `directory`, or undefined if no lock file's socket accepts a connection. It
 * neither waits for heartbeats nor changes anything, so commands can use it to detect and report a running server.
 */
export async function holderOf(
  system: Pick<LockSystem, "list" | "read" | "isAnswered">,
  directory: string,
): Promise<LockHolder | undefined> {
  for (const name of (await system.list(directory)).filter(isLockFile)) {
    if ((await system.isAnswered(directory, socketOf(name))) !== true) continue;
    const holder = holderIn((await system.read(`${directory}/${name}`)) ?? "");
    if (holder !== undefined) return holder;
  }
  return undefined;
}
