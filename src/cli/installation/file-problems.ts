import { DiskError } from "../../base/ports.ts";
import { ConfigError } from "../../config/config-error.ts";
import { lockFileAdvice } from "../../storage/disk-errors.ts";
import type { Output } from "../print/output.ts";

/**
 * Runs a command and resolves with its exit code. A configuration or file system error is printed, and the exit code is
 * 1. Any other error is a bug and is rethrown with its stack trace.
 */
export async function reportFileProblems(output: Output, command: () => Promise<number>): Promise<number> {
  try {
    return await command();
  } catch (error) {
    const problem = fileProblem(error);
    if (problem === undefined) throw error;
    output.err(`${problem}\n`);
    return 1;
  }
}

/** Returns a message with advice for a configuration or file system error, or undefined for any other error. */
export function fileProblem(error: unknown): string | undefined {
  if (error instanceof ConfigError) return error.message;
  const { code, syscall, message } = error as NodeJS.ErrnoException;
  const isAboutFile = error instanceof DiskError || (error instanceof Error && syscall !== undefined);
  const advice = [ADVICE[code ?? ""] ?? "Check the path, and its disk", lockFileAdvice(error) ?? []].flat();
  return isAboutFile ? [message, ...advice].join(". ") : undefined;
}

const NO_RIGHT = "Run this as the user of the server, or give the current user write access";
const ADVICE: Readonly<Record<string, string>> = {
  EACCES: NO_RIGHT,
  EPERM: NO_RIGHT,
  EROFS: "The file system is read-only: name a directory elsewhere, or mount it for writing",
  ENOSPC: "Its disk is full or has no inodes left: make room there",
  ENOTDIR: "Correct the path: a part of it is a file",
  EEXIST: "Correct the path: a part of it is a file",
};
