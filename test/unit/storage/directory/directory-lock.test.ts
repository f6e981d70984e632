import { describe, expect, it, vi } from "vitest";
import { DiskError } from "../../../../src/base/ports.ts";
import {
  holderOf,
  type LockHolder,
  type LockSystem,
  lockDirectory,
  respondingHolderOf,
} from "../../../../src/storage/directory/directory-lock.ts";
import { RecordedLog } from "../../../support/servers/test-server.ts";

type Holder = Partial<LockHolder> & {
  pid: number;
  /** The mounted file system through which it sees the directory. */
  device?: string;
  /** As in the version before sockets, or on a file system without them. */
  hasSockets?: boolean;
};

/** Several machines that share one volume, with a clock that advances only during sleeps. */
class World {
  readonly files = new Map<string, { text: string; modifiedAt: number }>();
  readonly alive = new Set<string>();
  readonly log = new RecordedLog();
  nowMs = 0;
  #suffix = 0;
  readonly #heartbeats = new Map<string, string>();
  /** The listening sockets, and from where each can be reached. */
  readonly #sockets = new Map<string, { owner: string; reach: string }>();

  acquire(system: LockSystem) {
    return lockDirectory(system, "/data", this.log);
  }

  boot({ device = "8:1", hasSockets = true, ...holder }: Holder): LockSystem {
    const self = { startTicks: "100", scope: "boot-1 pid:[1]", host: "alpha", kernel: "boot-1", ...holder };
    const key = (pid: number, ticks: string) => `${self.scope} ${pid} ${ticks}`;
    const reach = `${self.kernel} ${device}`;
    this.alive.add(key(self.pid, self.startTicks));
    return {
      self,
      deviceOf: async () => device,
      listen: async (directory, name) => {
        if (!hasSockets) return undefined;
        const path = `${directory}/${name}`;
        this.files.set(path, { text: "", modifiedAt: this.nowMs });
        this.#sockets.set(path, { owner: key(self.pid, self.startTicks), reach });
        return async () => void this.files.delete(path);
      },
      isListening: async (directory, name) => {
        const path = `${directory}/${name}`;
        const socket = this.#sockets.get(path);
        if (!this.files.has(path) || socket === undefined) return undefined;
        return socket.reach === reach && this.alive.has(socket.owner);
      },
      uniqueSuffix: () => `${this.#suffix++}`,
      list: async () => [...this.files.keys()].map((path) => path.slice("/data/".length)),
      read: async (path) => this.files.get(path)?.text,
      publish: async (path, text) => void this.files.set(path, { text, modifiedAt: this.nowMs }),
      remove: async (path) => void this.files.delete(path),
      startTicksOf: async (pid) => {
        const found = [...this.alive].find((entry) => entry.startsWith(`${self.scope} ${pid} `));
        return found?.split(" ").at(-1);
      },
      heartbeat: (path) => {
        this.#heartbeats.set(path, key(self.pid, self.startTicks));
        return () => this.#heartbeats.delete(path);
      },
      modifiedAt: async (path) => this.files.get(path)?.modifiedAt,
      sleep: async (ms) => {
        this.nowMs += ms;
        for (const [path, owner] of this.#heartbeats) {
          const file = this.files.get(path);
          if (file !== undefined && this.alive.has(owner))
            file.modifiedAt = Math.floor(this.nowMs / 2000) * 2000;
        }
        await new Promise((resolve) => setImmediate(resolve));
      },
    };
  }

  kill(system: LockSystem): void {
    this.alive.delete(`${system.self.scope} ${system.self.pid} ${system.self.startTicks}`);
  }
}

const namesIn = (world: World) => [...world.files.keys()].map((path) => path.slice("/data/".length)).sort();
const ofLockFile = (id: string) => [`menagerie.alive.${id}`, `menagerie.lock.${id}`];

describe("lockDirectory", () => {
  it("creates a file and a socket, which are removed on release", async () => {
    const world = new World();
    const lock = await world.acquire(world.boot({ pid: 10 }));
    expect(namesIn(world)).toEqual(ofLockFile("10.0"));
    await lock.release();
    expect(namesIn(world)).toEqual([]);
  });

  it("names the live holder", async () => {
    const world = new World();
    await world.acquire(world.boot({ pid: 10 }));
    await expect(world.acquire(world.boot({ pid: 20 }))).rejects.toMatchObject({
      code: "EBUSY",
      message: "/data is in use by process 10 on host alpha (its lock file is menagerie.lock.10.0)",
    });
    await expect(world.acquire(world.boot({ pid: 0 }))).rejects.toThrow("in use by process 10");
    expect(world.nowMs).toBe(0);
    expect(namesIn(world)).toEqual(ofLockFile("10.0"));
  });

  it("names the live holder on a full disk too, and takes the room of a dead one", async () => {
    const world = new World();
    const holder = world.boot({ pid: 10 });
    await world.acquire(holder);
    const system = world.boot({ pid: 20 });
    const publish: LockSystem["publish"] = async (path, text) => {
      if (world.files.has("/data/menagerie.lock.10.0")) throw new DiskError("ENOSPC", "create", path);
      await system.publish(path, text);
    };
    await expect(world.acquire({ ...system, publish })).rejects.toMatchObject({ code: "EBUSY" });
    world.kill(holder);
    await world.acquire({ ...system, publish });
    expect(namesIn(world)).toEqual(ofLockFile("20.2"));
  });

  it("cannot be held twice by one process either", async () => {
    const world = new World();
    const system = world.boot({ pid: 10 });
    await world.acquire(system);
    await expect(world.acquire(system)).rejects.toMatchObject({ code: "EBUSY" });
  });

  it("is not confused with the lock of another process with the same pid", async () => {
    const world = new World();
    const dead = world.boot({ pid: 10, startTicks: "100", hasSockets: false });
    await world.acquire(dead);
    world.kill(dead);
    world.boot({ pid: 10, startTicks: "999" });
    await world.acquire(world.boot({ pid: 20 }));
    expect(world.nowMs).toBe(0);
  });

  it("leaves other files alone", async () => {
    const world = new World();
    world.files.set("/data/myid", { text: "1", modifiedAt: 0 });
    await (await world.acquire(world.boot({ pid: 10 }))).release();
    expect(namesIn(world)).toEqual(["myid"]);
  });

  it("is acquired by at most one of several processes that start together", async () => {
    for (let round = 0; round < 20; round++) {
      const world = new World();
      const starts = [30, 10, 20, 40].map((pid) => world.acquire(world.boot({ pid })));
      const results = await Promise.allSettled(starts);
      const winners = results.filter((result) => result.status === "fulfilled");
      expect(winners.length).toBe(1);
      expect(namesIn(world)).toHaveLength(2);
    }
  });
});

const CONTAINER = { pid: 1, scope: "boot-1 pid:[2]", host: "beta" };

describe.each([
  ["the same container", { pid: 10 }],
  ["another container of this machine", CONTAINER],
])("a lock of %s", (_, where) => {
  it("is free as soon as its process is killed", async () => {
    const world = new World();
    const dead = world.boot(where);
    await world.acquire(dead);
    world.kill(dead);
    await world.acquire(world.boot({ pid: 20 }));
    expect(world.nowMs).toBe(0);
    expect(namesIn(world)).toEqual(ofLockFile("20.1"));
  });

  it("is respected as long as its process lives, even if that is paused", async () => {
    const world = new World();
    const other = world.boot(where);
    await world.acquire({ ...other, heartbeat: () => () => undefined });
    await expect(world.acquire(world.boot({ pid: 20 }))).rejects.toThrow("in use by process");
    expect(world.log.messages("info").join()).not.toContain("watching");
  });
});

describe.each<[string, Holder]>([
  ["another machine", { pid: 1, scope: "boot-2 pid:[1]", kernel: "boot-2", host: "beta" }],
  ["another mount of the same network file system", { ...CONTAINER, device: "0:44" }],
  ["a container with a version that knows no sockets", { ...CONTAINER, kernel: "", hasSockets: false }],
])("a lock of %s", (_, where) => {
  it("is watched for heartbeats, with a log message, because its holder cannot be queried", async () => {
    const world = new World();
    const other = world.boot(where);
    await world.acquire(other);
    for (const pid of [9, 0]) {
      await expect(world.acquire(world.boot({ pid }))).rejects.toThrow("process 1 on host beta");
    }
    // One heartbeat each, plus the one second for which the first of two contenders waits.
    expect(world.nowMs).toBeLessThan(6000);
    expect(namesIn(world)).toContain("menagerie.lock.1.0");
    world.kill(other);
    const before = world.nowMs;
    world.log.lines.length = 0;
    await world.acquire(world.boot({ pid: 9 }));
    expect(world.nowMs - before).toBe(6500);
    expect(world.log.messages("info")).toEqual([
      "/data was locked by process 1 on host beta, which cannot be checked from here: waiting up to 6.5 s for its heartbeat",
    ]);
    expect(namesIn(world)).toEqual(ofLockFile("9.3"));
  });
});

it("a lock in an unreadable format is judged by its heartbeat", async () => {
  const world = new World();
  world.files.set("/data/menagerie.lock.77.x", { text: "not json", modifiedAt: 0 });
  await world.acquire(world.boot({ pid: 10 }));
  expect(namesIn(world)).toEqual(ofLockFile("10.0"));
});

it("a socket whose lock file was deleted is removed at the next start", async () => {
  const world = new World();
  const dead = world.boot({ pid: 10 });
  await world.acquire(dead);
  world.kill(dead);
  world.files.delete("/data/menagerie.lock.10.0");
  await world.acquire(world.boot({ pid: 20 }));
  expect(namesIn(world)).toEqual(ofLockFile("20.1"));
});

it("the first of two that start together waits for the other to back off, and logs that", async () => {
  const world = new World();
  const first = world.boot({ pid: 20 });
  const second = world.boot({ pid: 30 });
  const acquire = world.acquire(first);
  await expect(world.acquire(second)).rejects.toThrow("in use by process 20");
  await acquire;
  expect(world.log.messages("info")).toEqual([
    "/data was locked by process 30 on host alpha, waiting up to 1 s for it to release its lock",
  ]);
});

it.each(["before", "after"])("a dead lock file %s a live one does not hide it", async (order) => {
  const world = new World();
  const dead = world.boot({ pid: 10 });
  await world.acquire(dead);
  const remains = [...world.files];
  world.kill(dead);
  await world.acquire(world.boot({ pid: 20 }));
  const files = order === "before" ? [...remains, ...world.files] : [...world.files, ...remains];
  world.files.clear();
  for (const [path, file] of files) world.files.set(path, file);

  const system = world.boot({ pid: 30 });
  for (const find of [holderOf, respondingHolderOf])
    expect(await find(system, "/data")).toMatchObject({ pid: 20 });
  expect(world.files.size).toBe(4);
  await expect(world.acquire(system)).rejects.toThrow("in use by process 20");
});

it("a holder whose lock file cannot be parsed is still found", async () => {
  const world = new World();
  await world.acquire(world.boot({ pid: 10 }));
  world.files.get("/data/menagerie.lock.10.0")!.text = "a newer format";
  expect(await holderOf(world.boot({ pid: 20 }), "/data")).toEqual({});
});

it("the socket of a process that has not yet published its lock file stays", async () => {
  const world = new World();
  await world.boot({ pid: 10 }).listen("/data", "menagerie.alive.10.x");
  await world.acquire(world.boot({ pid: 20 }));
  expect(namesIn(world)).toContain("menagerie.alive.10.x");
});

it.each(["read", "modifiedAt", "sleep"] as const)(
  "a lock that is released before the step %s is free",
  async (step) => {
    const world = new World();
    const lock = await world.acquire(world.boot({ ...CONTAINER, kernel: "boot-2" }));
    const system = world.boot({ pid: 20 });
    await world.acquire({
      ...system,
      [step]: (argument: never) => lock.release().then<unknown>(() => system[step](argument)),
    });
    expect(namesIn(world)).toEqual(ofLockFile("20.1"));
    expect(world.nowMs).toBeLessThan(1000);
  },
);

it.each([1, 2])(
  "a failure of write %i of the lock file leaves no file, socket or heartbeat",
  async (failing) => {
    const world = new World();
    const system = world.boot({ pid: 10 });
    let writes = 0;
    let heartbeats = 0;
    const locked = world.acquire({
      ...system,
      publish: (path, text) =>
        ++writes === failing
          ? Promise.reject(new DiskError("EIO", "create", path))
          : system.publish(path, text),
      heartbeat() {
        heartbeats++;
        return () => heartbeats--;
      },
    });
    await expect(locked).rejects.toMatchObject({ code: "EIO" });
    expect(namesIn(world)).toEqual([]);
    expect(heartbeats).toBe(0);
  },
);

const OTHER = "menagerie.lock.9.x";

/** A directory with one file of another process, about which the system knows only `evidence`. */
function systemWith(evidence: Partial<LockSystem>, name = OTHER) {
  const self = { pid: 1, startTicks: "", scope: "", host: "a", kernel: "" };
  return {
    self,
    uniqueSuffix: () => "x",
    list: async () => [name],
    read: async () => JSON.stringify({ ...self, pid: 9, device: "1" }),
    publish: async () => {},
    deviceOf: async () => "1",
    listen: async () => undefined,
    isListening: async () => undefined,
    startTicksOf: async () => undefined,
    heartbeat: () => () => {},
    modifiedAt: async () => 0,
    sleep: async () => {},
    ...evidence,
    remove: vi.fn(async () => {}),
  };
}

it.each([1, -1])("without ids of the kernel, an mtime that moves by %i proves life, once", async (step) => {
  let reads = 0;
  const system = systemWith({ isListening: async () => false, modifiedAt: async () => step * reads++ });
  await expect(lockDirectory(system, "/d", new RecordedLog())).rejects.toMatchObject({ code: "EBUSY" });
  expect(reads).toBe(2);
});

it.each<[string, Partial<LockSystem>]>([
  ["menagerie.alive.9.x", {}],
  [`${OTHER}.tmp`, {}],
  [OTHER, { read: async () => undefined, isListening: async () => true }],
])("%s of a process that starts or stops neither blocks nor is removed", async (name, evidence) => {
  const system = systemWith(evidence, name);
  await lockDirectory(system, "/d", new RecordedLog());
  expect(system.remove).not.toHaveBeenCalled();
});

it.each([
  [true, 9],
  [false, undefined],
  [undefined, undefined],
])("if listening is %s, the responding holder is %s", async (answer, pid) => {
  expect((await respondingHolderOf(systemWith({ isListening: async () => answer }), "/d"))?.pid).toBe(pid);
});
