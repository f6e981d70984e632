import { Socket } from "node:net";
import { expect, it, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { obstacleToReserving } from "../../../../src/base/thread-reservation.ts";
import { automaticThreads } from "../../../../src/server/clients/thread-plan.ts";
import { usableProcessors } from "../../../../src/server/usable-processors.ts";
import {
  ClientThreads,
  MAIN_THREAD_CLIENTS,
  START_WAIT_MS,
  STARVED_WAIT_MS,
} from "../../../../src/transport/io-threads/client-threads.ts";
import { IoThreads } from "../../../../src/transport/io-threads/io-threads.ts";
import { override } from "../../../support/override.ts";
import {
  IGNORING_OBSERVER,
  newEndpoint,
  newIoThread,
  threadOptions,
} from "../../../support/transport/transport-parts.ts";

const GIB = 2 ** 30;

it.each([
  [1, 64, 0],
  [2, 64, 0],
  [2.9, 64, 0],
  [3, 1, 2],
  [4, 64, 3],
  [8, 0.99, 0],
  [8, 1.5, 3],
  [64, 64, 4],
])("%f processors and %f GiB allow %i automatic threads", (processors, gib, threads) => {
  expect(automaticThreads(processors, gib * GIB)).toBe(threads);
});

it.each<[string, Record<string, string>, number]>([
  ["0::/pod/app", { "pod/app/cpu.max": "max 100000\n" }, 8],
  ["0::/pod/app", { "pod/app/cpu.max": "400000 100000\n", "pod/cpu.max": "150000 100000\n" }, 1.5],
  ["0::/", { "cpu.max": "1600000 100000\n" }, 8],
  ["3:cpu,cpuacct:/app", { "cpu/cpu.cfs_quota_us": "200000\n", "cpu/cpu.cfs_period_us": "100000\n" }, 2],
  ["3:cpu,cpuacct:/app", { "cpu/cpu.cfs_quota_us": "-1\n", "cpu/cpu.cfs_period_us": "100000\n" }, 8],
])("the cgroup %s with %j can use %f of 8 processors", (cgroup, files, processors) => {
  const read = (path: string) =>
    path === "/proc/self/cgroup" ? cgroup : files[path.replace("/sys/fs/cgroup/", "")];
  expect(usableProcessors(read, 8)).toBe(processors);
});

it.each([
  ["unlimited", "unlimited", 0, undefined],
  ["unlimited", "unlimited", 1, undefined],
  ["unlimited", GIB, 0, "ulimit -v"],
  [GIB, "unlimited", 0, "ulimit -d"],
  ["unlimited", "unlimited", 2, "vm.overcommit_memory=2"],
])("data size %s, address space %s, overcommit mode %i: the obstacle is %s", (data, space, mode, setting) => {
  const files: Record<string, string> = {
    "/proc/self/limits": `Max data size  ${data}  unlimited\nMax stack size  8388608  unlimited\nMax address space  ${space}  unlimited\n`,
    "/proc/sys/vm/overcommit_memory": `${mode}\n`,
  };
  expect(obstacleToReserving((path) => files[path])).toEqual(setting && expect.stringContaining(setting));
});

/** Automatic threads that take `startMs` to start. Each client records where it is served. */
function start(startMs: number, obstacle?: string, keepsClients = () => true, isStarved = () => false) {
  const clock = new VirtualClock();
  const newClient = (isTls: boolean) =>
    Object.assign(new Socket(), { isTls, place: "none", destroy: vi.fn() });
  type Client = ReturnType<typeof newClient>;
  const endpoint = newEndpoint({
    useThreads() {},
    accept(client, observer) {
      Object.assign(client, { place: "main" });
      if ("isTls" in client && client.isTls) observer.admit?.();
    },
  });
  const pool = override(new IoThreads(), {
    start() {
      pool.threads = [...pool.threads, newIoThread()];
      return new Promise<void>((resolve) => clock.after(startMs, resolve));
    },
    accept: (client) => Object.assign(client, { place: "thread" }),
    stopAccepting() {},
  });
  const log = { info() {}, warn: vi.fn() };
  const plan = { count: 2, isAutomatic: true, obstacle: () => obstacle };
  const threads = new ClientThreads(
    threadOptions({ endpoint, isStarved, keepsClients, log, plan, timer: clock, timeoutMinMs: 4000 }),
    pool,
  );
  const connect = (isTls = true, isUnified = true): Client => {
    const client = newClient(isTls);
    threads.accept(client, { ...IGNORING_OBSERVER, ...(isUnified && { plain() {} }) });
    return client;
  };
  const fill = (isTls = true): Client[] => Array.from({ length: MAIN_THREAD_CLIENTS }, () => connect(isTls));
  return { clock, connect, fill, log, threads };
}

it("threads start when the main thread has its share of TLS clients, which it keeps filled", async () => {
  const { clock, connect, fill, threads } = start(100);
  fill(false);
  const [first] = fill();
  expect(threads.threads).toEqual([]);
  const waiting = connect();
  await clock.advance(200);
  first!.emit("close");
  expect([waiting.place, connect().place, connect().place]).toEqual(["thread", "main", "thread"]);
});

it.each([false, true])(
  "a client of a TLS port counts once, from its accept (has sent a byte: %s)",
  async (hasSent) => {
    const { clock, connect } = start(100);
    const crowd = Array.from({ length: 500 }, () => connect(hasSent, false));
    await clock.advance(200);
    expect(crowd.filter(({ place }) => place !== "thread")).toHaveLength(MAIN_THREAD_CLIENTS);
    crowd[0]!.emit("close");
    expect([connect().place, connect().place]).toEqual(["main", "thread"]);
  },
);

it("threads start only while the member keeps its clients, and are used from then on", async () => {
  let keepsClients = false;
  const { clock, connect, fill, threads } = start(100, undefined, () => keepsClients);
  fill();
  expect([connect().place, threads.threads]).toEqual(["main", []]);
  keepsClients = true;
  const first = connect();
  await clock.advance(200);
  keepsClients = false;
  expect([first.place, connect().place]).toEqual(["thread", "thread"]);
});

it.each([
  ["before", "main"],
  ["after", "thread"],
])(
  "if a crowd arrives %s the election, a starved member serves the next client on: %s",
  async (time, place) => {
    const member = { keepsClients: time === "after", isStarved: true };
    const { clock, connect, fill } = start(
      100,
      undefined,
      () => member.keepsClients,
      () => member.isStarved,
    );
    fill();
    connect();
    member.keepsClients = true;
    const next = connect();
    member.isStarved = false;
    const last = connect();
    await clock.advance(200);
    expect([next.place, last.place]).toEqual([place, "thread"]);
  },
);

it.each([
  ["stays starved", 1],
  ["recovers", 1],
  ["stops", 0],
])("if a member with postponed threads %s, they start %i times", async (event, starts) => {
  const member = { keepsClients: false, isStarved: true };
  const { clock, connect, fill, threads } = start(
    100,
    undefined,
    () => member.keepsClients,
    () => member.isStarved,
  );
  fill();
  connect();
  member.keepsClients = true;
  connect();
  member.isStarved = event !== "recovers";
  connect();
  if (event === "stops") threads.stopAccepting();
  await clock.advance(STARVED_WAIT_MS + 200);
  expect(threads.threads).toHaveLength(starts);
});

it("the main thread serves the clients while the threads are late", async () => {
  const { clock, connect, fill } = start(2 * START_WAIT_MS);
  fill();
  const waiting = connect();
  await clock.advance(START_WAIT_MS + 1);
  expect([waiting.place, connect().place]).toEqual(["main", "main"]);
  await clock.advance(START_WAIT_MS + 1);
  expect(connect().place).toBe("thread");
});

it("the main thread serves all clients if the threads cannot start, and the log says so once", () => {
  const { connect, fill, log } = start(100, "no memory");
  fill();
  expect([connect().place, connect().place]).toEqual(["main", "main"]);
  expect(log.warn.mock.calls).toEqual([[{ ioThreads: 2 }, expect.stringContaining("no memory")]]);
});

it("a stop closes the connections that wait for the threads", async () => {
  const { clock, connect, fill, threads } = start(100);
  fill();
  const waiting = connect();
  threads.stopAccepting();
  await clock.advance(200);
  expect([waiting.place, waiting.destroy.mock.calls.length]).toEqual(["none", 1]);
});
