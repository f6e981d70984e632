import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { connect, createServer } from "node:net";
import { hostname, uptime } from "node:os";
import { clearInterval, setInterval, sleep, wallMs } from "../base/real-time.ts";
import { HEARTBEAT_MS, type LockSystem } from "./directory/directory-lock.ts";
import { unlessMissing } from "./disk-errors.ts";
import { attempt, codeOf } from "./node-errors.ts";

const IS_WINDOWS = process.platform === "win32";

/** Implements {@link LockSystem} with Node's APIs. */
export function createNodeLockSystem(): LockSystem {
  const boot = procText("/proc/sys/kernel/random/boot_id", readText);
  const namespace = procText("/proc/self/ns/pid", (path) => fs.readlinkSync(path));
  const ownTicks = processStat(procText("/proc/self/stat", readText)).startTicks;
  return {
    self: {
      pid: process.pid,
      startTicks: ownTicks,
      scope: boot === "" || namespace === "" || ownTicks === "" ? "" : `${boot} ${namespace}`,
      host: hostname(),
      kernel: boot === "" ? kernelName() : boot,
    },
    // The suffix is random because two containers that start together can have the same pid and the same time.
    uniqueSuffix: () => randomBytes(8).toString("hex"),
    list: (directory) => attempt("list", directory, () => fs.promises.readdir(directory)),
    read: (path) => attempt("read", path, () => fs.promises.readFile(path, "utf8")).catch(unlessMissing),
    publish: async (path, content) => {
      try {
        await attempt("create", path, () => fs.promises.writeFile(`${path}.tmp`, content));
        await attempt("rename", path, () => fs.promises.rename(`${path}.tmp`, path));
      } catch (error) {
        // A server that restarts in a loop on a full disk would leave an empty file each time.
        await fs.promises.unlink(`${path}.tmp`).catch(() => {});
        throw error;
      }
    },
    remove,
    deviceOf: async (directory) =>
      String((await attempt("stat", directory, () => fs.promises.stat(directory))).dev),
    listen,
    isListening,
    startTicksOf: async (pid) => {
      const stat = procText(`/proc/${pid}/stat`, readText);
      if (stat === "") return processExists(pid) ? "" : undefined;
      const { isDead, startTicks } = processStat(stat);
      return isDead ? undefined : startTicks;
    },
    heartbeat: (path) => {
      let isBeating = false;
      const timer = setInterval(() => {
        // Each call on a hung disk would keep a thread, until none is left for a log on another disk.
        if (isBeating) return;
        isBeating = true;
        const now = wallMs() / 1000;
        // Ignore errors, so that deleting the lock file by hand does not crash the server.
        fs.utimes(path, now, now, () => (isBeating = false));
      }, HEARTBEAT_MS);
      timer.unref();
      return () => clearInterval(timer);
    },
    modifiedAt: async (path) =>
      (await attempt("stat", path, () => fs.promises.stat(path)).catch(unlessMissing))?.mtimeMs,
    sleep,
  };
}

function remove(path: string): Promise<void> {
  return attempt("remove", path, () => fs.promises.unlink(path)).catch(unlessMissing);
}

async function listen(directory: string, name: string): Promise<(() => Promise<void>) | undefined> {
  // A successful connect is all the proof of life that is needed, so no data is exchanged.
  const server = createServer((socket) => socket.destroy());
  // Accepting can fail when file descriptors run out, but the kernel still connects.
  server.on("error", () => undefined);
  try {
    // Without `exclusive`, a node:cluster worker would listen through its primary, which can outlive it.
    await withSocketPath(directory, name, (path) =>
      once(server.listen({ path, exclusive: true }), "listening"),
    );
  } catch {
    // Some file systems do not support sockets. If the directory is not writable, publishing the lock file reports it.
    return undefined;
  }
  server.unref();
  return async () => {
    await new Promise((resolve) => server.close(resolve));
    await remove(`${directory}/${name}`);
  };
}

async function isListening(directory: string, name: string): Promise<boolean | undefined> {
  try {
    await withSocketPath(directory, name, connecting);
    return true;
  } catch (error) {
    // EAGAIN means that the listen backlog is full, so the process is stalled but alive.
    if (codeOf(error) === "EAGAIN") return true;
    // A dead process leaves its Unix socket file behind, whereas a Windows named pipe disappears.
    return codeOf(error) === (IS_WINDOWS ? "ENOENT" : "ECONNREFUSED") ? false : undefined;
  }
}

async function connecting(path: string): Promise<void> {
  const socket = connect(path).on("error", () => undefined);
  await once(socket, "connect");
  socket.destroy();
}

/** A socket path length, in bytes, that every system supports. Node silently truncates paths that are too long. */
const SOCKET_PATH_MAX = 100;

/**
 * Calls `use` with the socket's address. On Linux it goes through /proc/self/fd, which keeps the path short for any
 * directory. On Windows it is a named pipe, which is not in the directory at all.
 */
async function withSocketPath(
  directory: string,
  name: string,
  use: (path: string) => Promise<unknown>,
): Promise<void> {
  if (IS_WINDOWS) {
    await use(`\\\\.\\pipe\\${name}`);
    return;
  }
  if (process.platform !== "linux") {
    const path = `${directory}/${name}`;
    await (Buffer.byteLength(path) > SOCKET_PATH_MAX ? withShortLink(directory, name, use) : use(path));
    return;
  }
  await using handle = await fs.promises.open(directory, "r");
  await use(`/proc/self/fd/${handle.fd}/${name}`);
}

/** Reaches a socket through a temporary link to its directory. The link is in /tmp, because macOS's TMPDIR is long. */
async function withShortLink(
  directory: string,
  name: string,
  use: (path: string) => Promise<unknown>,
): Promise<void> {
  const link = `/tmp/menagerie-${randomBytes(8).toString("hex")}`;
  await fs.promises.symlink(await fs.promises.realpath(directory), link);
  try {
    await use(`${link}/${name}`);
  } finally {
    await remove(link);
  }
}

/**
 * Identifies the running kernel on systems without /proc. On Windows the host name is enough, because it is unique and
 * pipes do not survive a reboot. Elsewhere the boot time in seconds is added. If a clock change shifts that time, lock
 * files are judged by their heartbeat instead.
 */
function kernelName(): string {
  const machine = `${process.platform} ${hostname()}`;
  return IS_WINDOWS ? machine : `${machine} ${Math.floor(wallMs() / 1000) - Math.floor(uptime())}`;
}

/** Uses a signal, because /proc hides other users' processes under `hidepid` or systemd's `ProtectProc`. */
function processExists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return codeOf(error) !== "ESRCH";
  }
}

function readText(path: string): string {
  return fs.readFileSync(path, "latin1");
}

/** Reads a value from /proc. Returns "" if it is unavailable. */
function procText(path: string, read: (path: string) => string): string {
  try {
    return read(path).trim();
  } catch {
    return "";
  }
}

/** Parses the state and start time, fields 3 and 22 of /proc/<pid>/stat. Field 2 may contain spaces and parentheses. */
function processStat(stat: string): { readonly isDead: boolean; readonly startTicks: string } {
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return { isDead: fields[0] === "Z" || fields[0] === "X", startTicks: fields[19] ?? "" };
}
