import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { firstLine } from "../../base/decode-text.ts";
import { ConfigError } from "../../config/config-error.ts";
import { readFileOnDisk } from "../../config/load.ts";
import { NO_DATA_DIR } from "../../config/resolve/resolve-config.ts";
import { makeDirectory } from "../../storage/node-directory.ts";
import { namesOtherConfiguration } from "./other-configuration.ts";
import type { ScriptEnvironment } from "./script-environment.ts";
import { dataDirectoriesOf } from "./static-config.ts";

/** The arguments that only a server has. The name of a library, as in Kafka's class path, is not among them. */
const SERVER_ARGUMENTS = [
  /(^|[ .])(QuorumPeerMain|ZooKeeperServerMain)( |$)/,
  // Apache's script passes this to a main class of any name.
  / -Dzookeeper\.log\.file=zookeeper-((?!-cli-)\S)*-server-/,
  /zookeeper\S*-fatjar\.jar server /,
  /(^|[ /\\])(zk-server\.js|zkServer(\.sh)?)( --config .+)? start-foreground( |$)/,
  /(^|[ /\\])menagerie(\.js)? server(?! (start|stop|restart|status|version|print-cmd)( |$))( |$)/,
];
/** `PF_KTHREAD` among the flags in `/proc/PID/stat`. */
const KERNEL_THREAD = 0x20_0000;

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
 * Whether the process is the server of this configuration. The pid in a stale pid file may have been reused by another
 * program or another server, which must neither block a start nor be stopped.
 * @param pidFile `ZOOPIDFILE`. A server that was started with the same value counts whatever its configuration is.
 */
export function isServerOf(configFile: string, pid: number, pidFile: string | null = null): boolean {
  if (!isZooKeeper(pid)) return false;
  if (pidFile?.startsWith("/") && procFile(pid, "environ")?.split("\0").includes(`ZOOPIDFILE=${pidFile}`))
    return true;
  const args =
    procFile(pid, "cmdline")?.split("\0").filter(Boolean) ?? commandLineByPs(pid)?.trim().split(" ");
  return !namesOtherConfiguration(args ?? [], `/proc/${pid}/cwd`, configFile);
}

/**
 * Whether the process is a Menagerie or Apache ZooKeeper server. If the command line cannot be read, the process is
 * assumed to be one.
 */
export function isZooKeeper(pid: number): boolean {
  if (!isAlive(pid) || isThread(pid)) return false;
  const commandLine = commandLineOf(pid);
  if (commandLine) return SERVER_ARGUMENTS.some((pattern) => pattern.test(commandLine));
  // A server has no command line while it starts or exits, and a thread of the kernel never has one.
  const flags = procFile(pid, "stat")
    ?.replace(/^.*\) /s, "")
    .split(" ")[6];
  return (Number(flags) & KERNEL_THREAD) === 0;
}

/** A shell with a server's arguments, as with ZOO_NOEXEC, is that server's parent. A signal would end only the shell. */
export function isShell(pid: number): boolean {
  return /^(\S*\/)?(ba|da)?sh /.test(commandLineOf(pid) ?? "");
}

/** On Linux, threads take their ids from the same range as processes, and a signal to one ends its whole process. */
function isThread(pid: number): boolean {
  const group = /^Tgid:\s*(\d+)/m.exec(procFile(pid, "status") ?? "")?.[1];
  return group !== undefined && Number(group) !== pid;
}

function commandLineOf(pid: number): string | undefined {
  return (procFile(pid, "cmdline") ?? commandLineByPs(pid))?.replaceAll("\0", " ").trim();
}

function commandLineByPs(pid: number): string | undefined {
  if (process.platform === "win32") return undefined;
  try {
    return execFileSync("ps", ["-ww", "-o", "command=", "-p", String(pid)], {
      encoding: "utf8",
      stdio: "pipe",
    });
  } catch {
    return undefined;
  }
}

function procFile(pid: number, name: "stat" | "status" | "cmdline" | "environ"): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "utf8");
  } catch {
    // There is no /proc (macOS), or we may not read it.
    return undefined;
  }
}
