import { type ChildProcessByStdio, spawn } from "node:child_process";
import { resolve } from "node:path";
import type { Readable, Writable } from "node:stream";

/** Whether a location is on a file system, which can hang or be unmounted. */
export function isFileLocation(location: string): boolean {
  return !/^s3:\/\//i.test(location);
}

/**
 * Resolves once the file system of a backup location has answered a child process, or `signal` aborts. A process cannot
 * end while one of its threads waits for a hung FUSE mount, not even by SIGKILL, so the server must not ask first.
 */
export async function awaitLocation(location: string, signal: AbortSignal): Promise<void> {
  if (process.platform !== "linux" || !isFileLocation(location)) return;
  await new Promise((done, fail) => {
    const options = { stdio: "ignore", env: {}, signal, killSignal: "SIGKILL" } as const;
    spawn("/bin/ls", ["-f", resolve(location)], options)
      .on("error", fail)
      .on("exit", done)
      .unref();
  }).catch(() => {
    // The backup does not depend on this check, and reports the location's errors itself.
  });
}

const LIST_ON_REQUEST = 'while read -r _; do /bin/ls -f "$1" </dev/null >/dev/null; echo; done';

/**
 * Returns {@link awaitLocation} for a caller that asks often, and never twice at once. Starting a process pauses the
 * server in proportion to its memory, so one shell starts all listings. It ends with `signal`, or with the server.
 */
export function locationWaiter(location: string, signal: AbortSignal): () => Promise<void> {
  if (process.platform !== "linux") return async () => {};
  let shell: ChildProcessByStdio<Writable, Readable, null> | undefined;
  let onAnswer = (): void => {};
  const onEnd = (): void => {
    shell = undefined;
    onAnswer();
  };
  const start = (): NonNullable<typeof shell> => {
    // Its own process group lets a listing that hangs be killed with it.
    const child = spawn("/bin/sh", ["-c", LIST_ON_REQUEST, "menagerie-backups", resolve(location)], {
      stdio: ["pipe", "pipe", "ignore"],
      env: {},
      detached: true,
    });
    child.on("error", onEnd).on("exit", onEnd);
    child.stdin.on("error", () => {});
    child.stdout.on("data", () => onAnswer());
    return child;
  };
  signal.addEventListener("abort", () => {
    try {
      if (shell?.pid !== undefined) process.kill(-shell.pid, "SIGKILL");
    } catch {
      // It has just ended.
    }
  });
  return () =>
    new Promise<void>((done) => {
      signal.throwIfAborted();
      onAnswer = done;
      (shell ??= start()).stdin.write("\n");
    }).catch(() => {
      // The listing does not depend on this check.
    });
}
