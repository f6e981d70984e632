import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { firstLine } from "../../base/decode-text.ts";
import { ConfigError } from "../../config/config-error.ts";
import { readFileOnDisk } from "../../config/load.ts";
import { NO_DATA_DIR } from "../../config/resolve/resolve-config.ts";
import { makeDirectory } from "../../storage/node-directory.ts";
import type { ScriptEnvironment } from "./script-environment.ts";
import { dataDirectoriesOf } from "./static-config.ts";

/**
 * `ZOOPIDFILE`, or `zookeeper_server.pid` in the data directory. Throws `ConfigError` when there is no data directory.
 */
export function pidFileOf({ pidFile, configFile }: ScriptEnvironment): string {
  if (pidFile !== null) return pidFile;
  const { dataDir } = dataDirectoriesOf(configFile);
  if (dataDir === null)
    throw new ConfigError([{ ...NO_DATA_DIR, origin: { kind: "file", file: configFile } }]);
  return `${dataDir}/zookeeper_server.pid`;
}

/**
 * Returns the pid in a pid file, or undefined if the file is missing or contains no number.
 * @throws ConfigError if the file cannot be read
 */
export function readPid(path: string): number | undefined {
  const bytes = readFileOnDisk(path);
  const text = bytes === undefined ? "" : firstLine(bytes);
  return /^[1-9]\d*$/.test(text) ? Number(text) : undefined;
}

/** Writes the pid without a trailing newline, as Apache's script does. */
export function writePid(path: string, pid: number): void {
  makeDirectory(dirname(path));
  writeFileSync(path, String(pid));
}

export function removePidFile(path: string): void {
  rmSync(path, { force: true });
}

/** Whether the process exists, even if we may not signal it. A zombie process counts as dead. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
  return !/^\d+ \(.*\) Z/s.test(procFile(pid, "stat") ?? "");
}

/**
 * Whether the process is a Menagerie or Apache ZooKeeper server. The pid in a stale pid file may have been reused by an
 * unrelated program, which must neither block a start nor be stopped. If the command line cannot be read, the process
 * is assumed to be a server.
 */
export function isZooKeeper(pid: number): boolean {
  if (!isAlive(pid)) return false;
  const commandLine = procFile(pid, "cmdline");
  return (
    commandLine === undefined || commandLine === "" || /zookeeper|zk-server|menagerie/i.test(commandLine)
  );
}

function procFile(pid: number, name: "stat" | "cmdline"): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "utf8");
  } catch {
    // There is no /proc (macOS), or we may not read it.
    return undefined;
  }
}
