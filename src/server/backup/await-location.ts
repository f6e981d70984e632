import { spawn } from "node:child_process";
import { resolve } from "node:path";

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
