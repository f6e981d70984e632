import {
  accessSync,
  constants,
  openSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  renameSync,
} from "node:fs";
import { appendFile, copyFile, open, readdir, rename, rm, stat, truncate } from "node:fs/promises";
import { basename, dirname } from "node:path";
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
    if (!isWrittenTo(realpathSync(outFile)))
      for (const [from, to] of renamesFor(outFile, outFile, readdirSync(dirname(outFile))))
        renameSync(from, to);
  } catch (error) {
    // The file may not exist, and Windows cannot rename a file that is open for writing.
    if (!["ENOENT", "EPERM", "EBUSY"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
  return openSync(outFile, "a");
}

/**
 * The renames that make `file` `<outFile>.1`, and give the older files the next number. The oldest is replaced.
 * @param names the entries of the directory
 */
function renamesFor(file: string, outFile: string, names: readonly string[]): [from: string, to: string][] {
  const renames: [string, string][] = [[file, `${outFile}.1`]];
  for (let at = 1; at < OLD_FILES_MAX && names.includes(`${basename(outFile)}.${at}`); at++)
    renames.unshift([`${outFile}.${at}`, `${outFile}.${at + 1}`]);
  return renames;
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

  /** Counts output. Returns the rotation if one begins, which never rejects. Write no line until it ends. */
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
    const path = this.#path;
    const copy = `${this.#path}.${process.pid}.tmp`;
    if (((await stat(path).catch(() => undefined))?.size ?? 0) < this.#bytesMax) return;
    try {
      await copyFile(path, copy);
      const renames = renamesFor(copy, path, await readdir(dirname(path)));
      // Another server may have appended to the file meanwhile.
      const rest = await bytesAfter(path, (await stat(copy)).size);
      if (rest === undefined) return;
      await appendFile(copy, rest);
      for (const [from, to] of renames) await rename(from, to);
      await truncate(path);
    } finally {
      await rm(copy, { force: true });
    }
  }
}

/** Undefined if the file has shrunk, because another server that shares it has rotated it. */
async function bytesAfter(path: string, position: number): Promise<Buffer | undefined> {
  await using file = await open(path, "r");
  const length = (await file.stat()).size - position;
  if (length < 0) return undefined;
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position);
  return buffer.subarray(0, bytesRead);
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
