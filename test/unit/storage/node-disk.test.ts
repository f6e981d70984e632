import { type ChildProcess, spawn } from "node:child_process";
import {
  constants as fileConstants,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { DiskError } from "../../../src/base/ports.ts";
import { holderOf, lockDirectory } from "../../../src/storage/directory/directory-lock.ts";
import { TxnLog } from "../../../src/storage/log/txn-log.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { diskError } from "../../../src/storage/node-errors.ts";
import { createNodeLockSystem } from "../../../src/storage/node-lock-system.ts";
import { SnapshotStore } from "../../../src/storage/snapshot/snapshot-store.ts";
import { openDirectory, payloadOf, range, recoverZxids, TURNS, zx } from "../../support/data/storage.ts";
import { lacks } from "../../support/machine.ts";
import { RecordedLog } from "../../support/servers/test-server.ts";

const clock = { now: () => ({ elapsedMs: performance.now(), wallMs: Date.now() }) };

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "menagerie-disk-"));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

const disk = createNodeDisk();

describe("files", () => {
  it.each(["create", "createDurable"] as const)(
    "%s: written, read, truncated and removed",
    async (create) => {
      const path = join(dir, "a");
      writeFileSync(path, "old content");
      const file = await disk[create](path);
      await file.write(Buffer.from("hello world"), 0);
      await file.write(Buffer.from("W"), 6);
      await file.truncate(20);
      await file.sync();
      await file.close();
      expect(await disk.size(path)).toBe(20);
      expect(Buffer.from(await disk.readFile(path)).toString("latin1")).toBe(`hello World${"\0".repeat(9)}`);
      const reader = await disk.openRead(path);
      expect(reader.size).toBe(20);
      const into = Buffer.alloc(30);
      expect(await reader.read(into, 6)).toBe(14);
      expect(into.toString("latin1", 0, 5)).toBe("World");
      expect(await reader.read(into, 20)).toBe(0);
      await reader.close();
      const again = await disk.openWrite(path);
      await again.write(Buffer.from("J"), 0);
      await again.close();
      await disk.rename(path, join(dir, "b"));
      await disk.syncDirectory(dir);
      expect(readFileSync(join(dir, "b"), "latin1").slice(0, 5)).toBe("Jello");
      await disk.remove(join(dir, "b"));
      expect(await disk.list(dir)).toEqual([]);
      expect(await disk.size(join(dir, "b"))).toBeUndefined();
    },
  );

  it("writes large buffers completely", async () => {
    const path = join(dir, "large");
    const bytes = Buffer.alloc(9_000_000, 7);
    const file = await disk.create(path);
    await file.write(bytes, 5);
    await file.close();
    expect(readFileSync(path).subarray(5).equals(bytes)).toBe(true);
  });

  it("creates directories with their parents", async () => {
    await disk.makeDirectory(join(dir, "x/y/version-2"));
    await disk.makeDirectory(join(dir, "x/y/version-2"));
    expect(readdirSync(join(dir, "x/y"))).toEqual(["version-2"]);
  });

  it("recognises EDQUOT, which Node reports as an unknown error", () => {
    const error = Object.assign(new Error("Unknown system error -122: Unknown system error -122, write"), {
      errno: -constants.errno.EDQUOT,
      code: "Unknown system error -122",
    });
    expect(diskError("write", "/f", error)).toMatchObject({
      code: "EDQUOT",
      message: "cannot write /f: EDQUOT: disk quota exceeded",
    });
  });

  it("reports the failed operation, its path and the cause", async () => {
    const missing = join(dir, "no/such");
    const attempts: [string, () => Promise<unknown>, string][] = [
      ["ENOENT", () => disk.list(missing), "list"],
      ["ENOENT", () => disk.openRead(missing), "open"],
      ["ENOENT", () => disk.create(missing), "open"],
      ["ENOENT", () => disk.createDurable(missing), "open"],
      ["ENOENT", () => disk.openWrite(missing), "open"],
      ["ENOENT", () => disk.readFile(missing), "read"],
      ["ENOENT", () => disk.remove(missing), "remove"],
      ["ENOENT", () => disk.rename(missing, join(dir, "b")), "rename"],
      ["ENOENT", () => disk.syncDirectory(missing), "open"],
      ["EEXIST", () => disk.makeDirectory(import.meta.filename), "create directory"],
    ];
    for (const [code, attempt, operation] of attempts) {
      const error = await attempt().catch((reason: unknown) => reason);
      expect(error).toBeInstanceOf(DiskError);
      expect(error).toMatchObject({ code, operation });
      expect((error as Error).message).toMatch(new RegExp(`^cannot ${operation} .*: ${code}`));
    }
  });

  it.skipIf(lacks("/dev/full"))("reports a full device", async () => {
    const file = await disk.openWrite("/dev/full");
    await expect(file.write(Buffer.alloc(10), 0)).rejects.toMatchObject({
      code: "ENOSPC",
      operation: "write",
    });
    await file.close();
  });
});

describe.skipIf(lacks("/proc"))("a directory that cannot be synced", () => {
  // Like some network file systems, /proc does not support fsync.
  const REFUSING = "/proc/self";

  it("is reported once, and nothing fails", async () => {
    const log = new RecordedLog();
    const disk = createNodeDisk(log);
    await disk.syncDirectory(dir);
    expect(log.messages("warn")).toEqual([]);
    for (let i = 0; i < 3; i++) await disk.syncDirectory(REFUSING);
    expect(log.messages("warn")).toEqual([
      "/proc/self is on a file system that cannot sync directories (EINVAL): the server goes on, but files that were " +
        "created or renamed just before a power failure may be missing afterwards",
    ]);
    await expect(disk.syncDirectory(join(dir, "none"))).rejects.toMatchObject({ code: "ENOENT" });
  });
});

describe("the lock", () => {
  it("is exclusive, also within one process", async () => {
    const lock = await disk.lock(dir);
    await expect(disk.lock(dir)).rejects.toMatchObject({ code: "EBUSY" });
    await expect(disk.lock(dir)).rejects.toThrow(`${dir} is in use by process ${process.pid} on host`);
    await lock.release();
    await (await disk.lock(dir)).release();
    expect(readdirSync(dir)).toEqual([]);
  });

  it.skipIf(lacks("/proc"))("is free after its process was killed, and held while it lives", async () => {
    const child = spawn(process.execPath, ["-e", "process.stdin.resume()"], {
      stdio: ["pipe", "ignore", "ignore"],
    });
    try {
      writeFileSync(join(dir, `menagerie.lock.${child.pid}.x`), lockFileOf(child));
      await expect(disk.lock(dir)).rejects.toThrow(`in use by process ${child.pid}`);
      const exited = new Promise((resolve) => child.once("exit", resolve));
      child.kill("SIGKILL");
      await exited;
      await (await disk.lock(dir)).release();
      expect(readdirSync(dir)).toEqual([]);
    } finally {
      child.kill("SIGKILL");
    }
  });
});

/** The lock that this child would create. */
function lockFileOf(child: ChildProcess): string {
  const stat = readFileSync(`/proc/${child.pid}/stat`, "latin1");
  const startTicks = stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
  const boot = readFileSync("/proc/sys/kernel/random/boot_id", "latin1").trim();
  return JSON.stringify({ pid: child.pid, startTicks, scope: `${boot} ${pidNamespace()}`, host: "here" });
}

function pidNamespace(): string {
  return readlinkSync("/proc/self/ns/pid");
}

it("a full cycle on a real disk: log, snapshot and recovery", async () => {
  const first = await recoverZxids(disk, { directory: await openDirectory(disk, dir) });
  expect(first.origin).toBe("new");
  const log = new TxnLog({
    disk,
    clock,
    directory: first.directory.logDir,
    after: first.logTail,
    preAllocBytes: 65536,
  });
  const snapshots = new SnapshotStore({ disk, timer: TURNS, directory: first.directory.snapDir });
  for (const zxid of range(1, 500)) {
    log.append(zx(zxid), payloadOf(zxid));
    first.target.replay(payloadOf(zxid));
    if (zxid % 100 === 0) expect(await log.commit()).toBe(zxid);
    if (zxid === 300) {
      log.roll();
      await snapshots.write(first.target.snapshotSource());
    }
  }
  await log.close();
  await first.directory.release();
  expect(readdirSync(join(dir, "version-2")).sort()).toEqual([
    "log.1",
    "log.12d",
    "snapshot.0",
    "snapshot.12c",
  ]);
  const second = await recoverZxids(disk, { directory: await openDirectory(disk, dir) });
  expect(second).toMatchObject({ lastZxid: 500, snapshotZxid: 300, recordsReplayed: 200, notices: [] });
  expect(second.target.txns).toEqual(first.target.txns);
  await second.directory.release();
});

it.skipIf(lacks("/proc")).each([
  ["createDurable", true],
  ["create", false],
] as const)("after %s, the kernel syncs each write: %s", async (create, isSynced) => {
  const path = join(realpathSync(dir), "log.1");
  const file = await disk[create](path);
  onTestFinished(() => file.close());
  const fd = readdirSync("/proc/self/fd").find((each) => targetOf(each) === path);
  const [, flags] = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, "latin1"))!;
  expect((Number.parseInt(flags!, 8) & fileConstants.O_DSYNC) !== 0).toBe(isSynced);
});

/** The file of a descriptor, or undefined if it has been closed since it was listed. */
function targetOf(fd: string): string | undefined {
  try {
    return readlinkSync(`/proc/self/fd/${fd}`);
  } catch {
    return undefined;
  }
}

it("the holder of a directory is the process that responds, and not the one that left a lock file", async () => {
  const system = createNodeLockSystem();
  const lock = await lockDirectory(system, dir, new RecordedLog());
  const holder = await holderOf(system, dir);
  const silent = await holderOf({ ...system, isListening: async () => false }, dir);
  await lock.release();
  expect([holder?.pid, silent]).toEqual([process.pid, undefined]);
});

it.each([true, false])(
  "a holder without a socket is judged by its heartbeat (beating: %s)",
  async (isBeating) => {
    writeFileSync(join(dir, "menagerie.lock.17.x"), JSON.stringify({ pid: 17, host: "elsewhere" }));
    let beats = 0;
    const system = {
      ...createNodeLockSystem(),
      sleep: async () => {},
      modifiedAt: async () => (isBeating ? beats++ : 0),
    };
    expect((await holderOf(system, dir))?.pid).toBe(isBeating ? 17 : undefined);
    expect(readdirSync(dir)).toEqual(["menagerie.lock.17.x"]);
  },
);

it("a directory with a long path gets a socket", async () => {
  const long = mkdtempSync(join(dir, "x".repeat(120)));
  const system = createNodeLockSystem();
  const stop = await system.listen(long, "socket");
  expect(await system.isListening(long, "socket")).toBe(true);
  await stop!();
  expect(readdirSync(long)).toEqual([]);
});

it.skipIf(lacks("Linux's socket errors"))(
  "a socket that refuses connections proves that its process is gone, and a missing one proves nothing",
  async () => {
    const system = createNodeLockSystem();
    writeFileSync(join(dir, "left"), "");
    expect(await system.isListening(dir, "left")).toBe(false);
    expect(await system.isListening(dir, "missing")).toBeUndefined();
  },
);
