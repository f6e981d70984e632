import {
  accessSync,
  appendFileSync,
  closeSync,
  constants,
  existsSync,
  fstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  realpathSync,
  renameSync,
  statSync,
  truncateSync,
} from "node:fs";
import { copyFile, rm } from "node:fs/promises";
import { makeDirectory } from "../../storage/node-directory.ts";
import type { ScriptEnvironment, Variables } from "../installation/script-environment.ts";

/** Through this variable, `start` tells the server which file its output goes to. */
export const OUT_FILE_VARIABLE = "MENAGERIE_OUT_FILE";

const OUT_BYTES_MAX = 32 * 1024 * 1024;
const OLD_FILES_MAX = 9;

/**
 * Opens the file for a server's output. The previous run's file is renamed to `.1`, because it may explain why that run
 * ended. Servers on one machine share the file name, so a file that another server is still writing is appended to.
 */
export function openOutFile({ logDir, outFile }: ScriptEnvironment): number {
  makeDirectory(logDir);
  accessSync(logDir, constants.W_OK);
  try {
    if (!isWrittenTo(realpathSync(outFile))) keepAsNewest(outFile, outFile);
  } catch (error) {
    // The file may not exist, and Windows cannot rename a file that is open for writing.
    if (!["ENOENT", "EPERM", "EBUSY"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
  return openSync(outFile, "a");
}

/** Renames `file` to `<outFile>.1`, and the older files to the next number. The oldest is replaced. */
function keepAsNewest(file: string, outFile: string): void {
  let free = 1;
  while (free < OLD_FILES_MAX && existsSync(`${outFile}.${free}`)) free++;
  for (; free > 1; free--) renameSync(`${outFile}.${free - 1}`, `${outFile}.${free}`);
  renameSync(file, `${outFile}.1`);
}

/** The rotation for a server that `start` has launched, or undefined for any other. */
export function outFileRotation(
  variables: Variables,
  failed: (error: unknown) => void,
): OutFileRotation | undefined {
  const path = variables[OUT_FILE_VARIABLE];
  return path ? new OutFileRotation(path, failed) : undefined;
}

/**
 * Bounds the output file. It is copied and truncated rather than renamed, because Node.js cannot redirect its standard
 * streams, and the report of a crash must reach the current file.
 */
export class OutFileRotation {
  readonly #path: string;
  readonly #failed: (error: unknown) => void;
  readonly #bytesMax: number;
  #uncheckedBytes = 0;
  #isRotating = false;

  constructor(path: string, failed: (error: unknown) => void, bytesMax: number = OUT_BYTES_MAX) {
    this.#path = path;
    this.#failed = failed;
    this.#bytesMax = bytesMax;
  }

  /** Counts output. Returns the rotation if one begins, which never rejects. */
  written(bytes: number): Promise<void> | undefined {
    this.#uncheckedBytes += bytes;
    if (this.#isRotating || this.#uncheckedBytes < this.#bytesMax / 32) return undefined;
    this.#uncheckedBytes = 0;
    this.#isRotating = true;
    return this.#rotate()
      .catch(this.#failed)
      .finally(() => {
        this.#isRotating = false;
      });
  }

  async #rotate(): Promise<void> {
    const [path, copy] = [this.#path, `${this.#path}.${process.pid}.tmp`];
    if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) < this.#bytesMax) return;
    try {
      await copyFile(path, copy);
      // The rest is synchronous, so that this process writes no line in between.
      const rest = bytesAfter(path, statSync(copy).size);
      if (rest === undefined) return;
      appendFileSync(copy, rest);
      keepAsNewest(copy, path);
      truncateSync(path);
    } finally {
      await rm(copy, { force: true });
    }
  }
}

/** Undefined if the file has shrunk, because another server that shares it has rotated it. */
function bytesAfter(path: string, position: number): Buffer | undefined {
  const descriptor = openSync(path, "r");
  try {
    const length = fstatSync(descriptor).size - position;
    if (length < 0) return undefined;
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, readSync(descriptor, bytes, 0, length, position));
  } finally {
    closeSync(descriptor);
  }
}

/** Whether any process has the file as its standard output. Always false on systems without /proc. */
function isWrittenTo(path: string): boolean {
  try {
    return readdirSync("/proc").some((name) => /^\d+$/.test(name) && standardOutputOf(name) === path);
  } catch {
    return false;
  }
}

function standardOutputOf(pid: string): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/fd/1`);
  } catch {
    // The process has exited or belongs to another user.
    return undefined;
  }
}
