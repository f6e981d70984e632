// Recognises the failures of a disk, and says what an operator can do about them.
import { DiskError } from "../base/ports.ts";

const NO_RIGHT =
  "The user of this process may not read or write there: run it as another user, or make this user the owner of the files";
const NO_DIRECTORY = "Something in this path is a file, not a directory: correct the path";

/** Advice for operators, by system error code. */
const ADVICE: Readonly<Record<string, string>> = {
  ENOSPC: "The disk is full or has no inodes left: make room there",
  EDQUOT: "The user of this process may not store more there: make room, or raise its quota",
  EROFS:
    "The file system is mounted read-only, which systems also do when a disk fails: mount it for writing",
  EACCES: NO_RIGHT,
  EPERM: NO_RIGHT,
  ENOTDIR: NO_DIRECTORY,
  EEXIST: NO_DIRECTORY,
  EIO: "The disk is failing: check the system log and replace the disk",
  EFBIG: "The file has reached the size limit: raise the limit of the process (ulimit -f)",
  EMFILE: "Too many files are open: raise the limit of the process (ulimit -n)",
};

/** Returns advice for a disk error, as a sentence without its full stop. Undefined if there is none for the code. */
export function diskAdvice(code: string): string | undefined {
  return ADVICE[code];
}

/** Advice if an error is about another user's lock file, which remains when a server of that user has crashed. */
export function lockFileAdvice(error: unknown): string | undefined {
  const isDenied =
    error instanceof DiskError && error.operation === "read" && /^(EACCES|EPERM)$/.test(error.code);
  return isDenied && /[\\/]menagerie\.lock\.[^\\/]+$/.test(error.path)
    ? "A server of another user has written this lock file. If that server has stopped, delete the file"
    : undefined;
}

/** Whether an error, or one of its causes, says that a disk is full or a quota is used up. */
export function isOutOfSpace(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code } = error as NodeJS.ErrnoException;
  return code === "ENOSPC" || code === "EDQUOT" || isOutOfSpace(error.cause);
}

/** Whether an error says that a file or directory does not exist. */
export function isMissing(error: unknown): boolean {
  return error instanceof DiskError && error.code === "ENOENT";
}

/** Handles a rejection: a missing file gives undefined, and every other error is thrown again. */
export function unlessMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error;
}
