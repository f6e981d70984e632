import { DiskError, type DiskLock, type Log } from "../../base/ports.ts";
import { isOutOfSpace } from "../disk-errors.ts";

/**
 * A lock that keeps two servers from using the same directory. Apache has no such lock, so ours must not get in its way
 * if it opens the directory later. The lock must also not survive a `kill -9`.
 *
 * Each process writes its own lock file into the directory and then examines the other lock files. It deletes those
 * whose process is dead. Their names are unique to a process, so this can never remove a live one. If two processes
 * start at the same time, at least one sees the other, and the one with the smaller file name has priority.
 *
 * To show that it is alive, a process listens on a socket next to its lock file. No other process can take that socket
 * over, and the kernel closes it when the process dies. Decision 42 explains this choice and its limits.
 */

/** What a lock file records about the process that created it. */
export interface LockHolder {
  readonly pid: number;
  /** The process's start time in kernel ticks since boot, used to detect a reused pid. "" if unknown. */
  readonly startTicks: string;
  /** The boot id and pid namespace. A pid can be looked up only from within the same scope. "" if unknown. */
  readonly scope: string;
  readonly host: string;
  /** Identifies the running kernel. Containers on one host share it, and a reboot changes it. "" if unknown. */
  readonly kernel: string;
}

/** The operating system services that directory locking needs. */
export interface LockSystem {
  readonly self: LockHolder;
  /** Returns a suffix that makes a lock file's name unique. */
  uniqueSuffix(): string;
  list(directory: string): Promise<string[]>;
  /** Reads a file. Resolves with undefined if it no longer exists. */
  read(path: string): Promise<string | undefined>;
  /** Writes a file atomically, so that readers see either all of its content or none. */
  publish(path: string, content: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Returns an id of the directory's file system that is unique among the current mounts. */
  deviceOf(directory: string): Promise<string>;
  /** Listens on a new socket until the returned function is called. Undefined if sockets are not supported there. */
  listen(directory: string, name: string): Promise<(() => Promise<void>) | undefined>;
  /** Whether a process on this kernel is listening on the socket, or undefined if that cannot be determined. */
  isListening(directory: string, name: string): Promise<boolean | undefined>;
  /** Returns the start time of process `pid` in our own scope: "" if unknown, undefined if there is no such process. */
  startTicksOf(pid: number): Promise<string | undefined>;
  /** Starts a heartbeat that updates the file's mtime every {@link HEARTBEAT_MS}. The returned function stops it. */
  heartbeat(path: string): () => void;
  modifiedAt(path: string): Promise<number | undefined>;
  sleep(ms: number): Promise<void>;
}

const PREFIX = "menagerie.lock.";
/**
 * Sockets need their own prefix, because versions without socket support treat any {@link PREFIX} file as a lock file.
 */
const SOCKET_PREFIX = "menagerie.alive.";
/**
 * The heartbeat interval. Processes that can check neither our socket nor our pid watch the lock file's mtime instead.
 */
export const HEARTBEAT_MS = 2_000;
/** A lock file is considered dead after we have watched it for this long without seeing a heartbeat. */
const SILENCE_MS = 3 * HEARTBEAT_MS + 500;
/** When two processes start together, the one with priority waits this long for the other to remove its lock file. */
const STEP_BACK_MS = 1_000;
const POLL_MS = 50;

/** A lock file found in the directory. */
interface LockFile {
  readonly name: string;
  /** The file's contents, or undefined if they cannot be parsed. */
  readonly holder: (LockHolder & LockState) | undefined;
}

interface LockState {
  /** The file system of the lock file's socket (see {@link LockSystem.deviceOf}), or "" if it has no socket. */
  readonly device: string;
  /** Whether the process has acquired the lock, and so will not withdraw in favour of another. */
  readonly isHeld: boolean;
}

/**
 * Locks `directory`, logging any wait. If it is in use, rejects with a DiskError EBUSY that names the holder, even on a
 * full disk.
 */
export async function lockDirectory(
  system: LockSystem,
  directory: string,
  log: Pick<Log, "info">,
): Promise<DiskLock> {
  const name = `${PREFIX}${system.self.pid}.${system.uniqueSuffix()}`;
  const path = `${directory}/${name}`;
  // Listen before publishing the lock file, or another process could see the file and consider it dead.
  const stopListening = await system.listen(directory, socketOf(name));
  const device = stopListening === undefined ? "" : await system.deviceOf(directory);
  let stopHeartbeat = (): void => {};
  const release = async (): Promise<void> => {
    stopHeartbeat();
    await system.remove(path);
    await stopListening?.();
  };
  try {
    const publish = (isHeld: boolean): Promise<void> =>
      system.publish(path, JSON.stringify({ ...system.self, device, isHeld, since: name }));
    const contenders = new Contenders(system, directory, name, log);
    await publish(false).catch(async (error: unknown) => {
      if (!isOutOfSpace(error)) throw error;
      // A full disk must not hide a running server. Deleting the lock files of dead ones may also make room.
      await contenders.resolveContention();
      await publish(false);
    });
    stopHeartbeat = system.heartbeat(path);
    await contenders.resolveContention();
    await publish(true);
  } catch (error) {
    await release();
    throw error;
  }
  return { release };
}

/**
 * Returns what the lock file of a live process says about it, or undefined if `directory` is free. It changes nothing.
 * It judges a lock file as {@link lockDirectory} does, so it may wait for a heartbeat: a socket that cannot be reached
 * does not prove that its server has stopped.
 */
export function holderOf(
  system: LockSystem,
  directory: string,
  log: Pick<Log, "info"> = { info: () => {} },
): Promise<Partial<LockHolder> | undefined> {
  return new Contenders(system, directory, "", log).findHolder();
}

/** Like {@link holderOf} without waiting, so it can miss a holder. It suits only callers that go on to take the lock. */
export async function respondingHolderOf(
  system: LockSystem,
  directory: string,
): Promise<LockHolder | undefined> {
  for (const name of (await system.list(directory)).filter(isLockFile)) {
    if ((await system.isListening(directory, socketOf(name))) !== true) continue;
    const holder = holderIn((await system.read(`${directory}/${name}`)) ?? "");
    if (holder !== undefined) return holder;
  }
  return undefined;
}

/** Examines the lock files that compete with ours for a directory. */
class Contenders {
  readonly #system: LockSystem;
  readonly #directory: string;
  readonly #own: string;
  readonly #log: Pick<Log, "info">;
  /** Lock files already found to be alive. Checking again could take seconds, and a released lock's file disappears. */
  readonly #alive = new Map<string, LockFile>();

  constructor(system: LockSystem, directory: string, own: string, log: Pick<Log, "info">) {
    this.#system = system;
    this.#directory = directory;
    this.#own = own;
    this.#log = log;
  }

  /** Removes dead lock files and resolves once ours is the only one. Throws if a live process keeps its lock. */
  async resolveContention(): Promise<void> {
    for (let waitedMs = 0; ; waitedMs += POLL_MS) {
      const alive = await this.#removeDead();
      if (alive === undefined) return;
      // If the other process is also just starting, it will see our lock file and withdraw. Only the process with the
      // smaller file name waits for that.
      const mayStepBack = this.#own < alive.name && alive.holder?.isHeld !== true;
      if (!mayStepBack || waitedMs >= STEP_BACK_MS) throw this.#inUse(alive);
      if (waitedMs === 0)
        this.#report(alive, `waiting up to ${STEP_BACK_MS / 1000} s for it to release its lock`);
      await this.#system.sleep(POLL_MS);
    }
  }

  async findHolder(): Promise<Partial<LockHolder> | undefined> {
    for (const name of (await this.#system.list(this.#directory)).filter(isLockFile)) {
      const holder = holderIn((await this.#system.read(this.#path(name))) ?? "");
      if (await this.#isAlive({ name, holder })) return holder ?? {};
    }
    return undefined;
  }

  /** Deletes all dead lock files. Resolves with one live one, if there is any. */
  async #removeDead(): Promise<LockFile | undefined> {
    const names = await this.#system.list(this.#directory);
    const others = names.filter((name) => isLockFile(name) && name !== this.#own);
    const found = await Promise.all(others.map((name) => this.#classify(name)));
    const alive = found.find((lockFile) => lockFile !== undefined);
    if (alive === undefined) await this.#removeStraySockets(names);
    return alive;
  }

  /** Returns the lock file if its process is alive. Otherwise deletes it, if it still exists, and returns undefined. */
  async #classify(name: string): Promise<LockFile | undefined> {
    const known = this.#alive.get(name);
    if (known !== undefined) return known;
    const text = await this.#system.read(this.#path(name));
    if (text === undefined) return undefined;
    const lockFile = { name, holder: holderIn(text) };
    if (await this.#isAlive(lockFile)) {
      this.#alive.set(name, lockFile);
      return lockFile;
    }
    await this.#system.remove(this.#path(name));
    await this.#system.remove(this.#path(socketOf(name)));
    return undefined;
  }

  async #isAlive(lockFile: LockFile): Promise<boolean> {
    const { holder } = lockFile;
    const { self } = this.#system;
    const isListening = await this.#system.isListening(this.#directory, socketOf(lockFile.name));
    if (isListening === true) return true;
    if (isListening === false && holder !== undefined && (await this.#isWithinReach(holder))) return false;
    if (holder !== undefined && holder.scope !== "" && holder.scope === self.scope) {
      const startTicks = await this.#system.startTicksOf(holder.pid);
      // A hidden process counts as the holder even without a heartbeat, or a paused server could lose its data.
      return startTicks === "" || startTicks === holder.startTicks;
    }
    return await this.#hasHeartbeat(lockFile);
  }

  /**
   * Whether we could have reached the holder's socket if it were alive. A socket of another kernel is visible but
   * refuses connections. So does one on a network file system that this kernel has mounted twice, because the kernel
   * treats the two paths as different files.
   */
  async #isWithinReach({ kernel, device }: NonNullable<LockFile["holder"]>): Promise<boolean> {
    if (kernel === "" || kernel !== this.#system.self.kernel) return false;
    return device !== "" && device === (await this.#system.deviceOf(this.#directory));
  }

  /** Watches for a lock file's heartbeat. This is the fallback for locks from another host, boot or version. */
  async #hasHeartbeat(lockFile: LockFile): Promise<boolean> {
    const path = this.#path(lockFile.name);
    const before = await this.#system.modifiedAt(path);
    if (before === undefined) return false;
    this.#report(
      lockFile,
      `which cannot be checked from here: waiting up to ${SILENCE_MS / 1000} s for its heartbeat`,
    );
    for (let waited = 0; waited < SILENCE_MS; waited += POLL_MS) {
      await this.#system.sleep(POLL_MS);
      const now = await this.#system.modifiedAt(path);
      if (now === undefined) return false;
      if (now !== before) return true;
    }
    return false;
  }

  /** Removes dead sockets whose lock file was deleted manually or by a version without socket support. */
  async #removeStraySockets(names: readonly string[]): Promise<void> {
    const locked = new Set(names.filter(isLockFile).map(socketOf));
    for (const name of names) {
      if (!name.startsWith(SOCKET_PREFIX) || locked.has(name)) continue;
      // Keep a socket that accepts connections, because its process is about to publish its lock file.
      if ((await this.#system.isListening(this.#directory, name)) === false) {
        await this.#system.remove(this.#path(name));
      }
    }
  }

  #path(name: string): string {
    return `${this.#directory}/${name}`;
  }

  #report(lockFile: LockFile, what: string): void {
    this.#log.info(
      { file: this.#path(lockFile.name) },
      `${this.#directory} was locked by ${describeHolder(lockFile)}, ${what}`,
    );
  }

  #inUse(lockFile: LockFile): DiskError {
    return new DiskError(
      "EBUSY",
      "lock",
      this.#directory,
      `${this.#directory} is in use by ${describeHolder(lockFile)} (its lock file is ${lockFile.name})`,
    );
  }
}

/** Whether a file of a data directory is a lock file. */
export function isLockFile(name: string): boolean {
  return name.startsWith(PREFIX) && !name.endsWith(".tmp");
}

/** The file name of the socket that belongs to a lock file. */
function socketOf(lockFile: string): string {
  return `${SOCKET_PREFIX}${lockFile.slice(PREFIX.length)}`;
}

function describeHolder({ holder }: LockFile): string {
  return holder === undefined ? "another process" : `process ${holder.pid} on host ${holder.host}`;
}

/** Parses a lock file. Returns undefined if it is malformed. */
function holderIn(text: string): LockFile["holder"] {
  try {
    const value = JSON.parse(text) as Partial<NonNullable<LockFile["holder"]>>;
    if (typeof value.pid !== "number") return undefined;
    return {
      pid: value.pid,
      startTicks: String(value.startTicks ?? ""),
      scope: String(value.scope ?? ""),
      host: String(value.host ?? ""),
      kernel: String(value.kernel ?? ""),
      device: String(value.device ?? ""),
      isHeld: value.isHeld === true,
    };
  } catch {
    return undefined;
  }
}
