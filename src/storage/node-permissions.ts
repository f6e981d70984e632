import { fchmodSync, fchownSync, fstatSync, type Stats } from "node:fs";

/** Gives an open file the mode of the file that it replaces, and as much of its ownership as this user may. */
export function copyPermissions(descriptor: number, { uid, gid, mode }: Stats): void {
  const own = fstatSync(descriptor);
  if (own.uid === uid && own.gid === gid && own.mode === mode) return;
  const steps = [
    () => fchownSync(descriptor, -1, gid),
    () => fchmodSync(descriptor, mode & 0o777),
    () => fchownSync(descriptor, uid, -1),
  ];
  for (const step of steps) {
    try {
      step();
    } catch {
      // Only root can give a file away, and some file systems have no permissions.
    }
  }
}
