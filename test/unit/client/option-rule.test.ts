// One rule for all public calls: an unknown name, an invalid value or a surplus argument is a MisuseError.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type Client, connect, connectLazily, op, READ_ACL } from "../../../src/client/index.ts";
import * as recipes from "../../../src/recipes/index.ts";
import { configFromEntries, startServer } from "../../../src/server/index.ts";
import {
  startFaultProxy,
  startTestEnsemble,
  startTestServer,
  type TestServer,
} from "../../../src/testing/index.ts";

let server: TestServer;
let zk: Client;
let path: string;
beforeAll(async () => {
  server = await startTestServer();
  zk = await server.connect();
});
beforeEach(async () => {
  ({ path } = await zk.create("/n", { mode: "persistent-sequential", data: "old" }));
});
afterAll(() => server.close());

/** Calls a method as a JavaScript program can, with any arguments. */
const call = async (target: object, method: string, ...args: unknown[]): Promise<unknown> =>
  Reflect.apply(Reflect.get(target, method), target, args);
const construct = async (name: string, ...args: unknown[]): Promise<unknown> =>
  Reflect.construct(Reflect.get(recipes, name), [zk, ...args]);
const misuse = (text: string) => ({ name: "MisuseError", message: expect.stringContaining(text) });
const textAt = async (at: string): Promise<string> => (await zk.getText(at)).value;
const BAD_VERSION = { code: "BADVERSION" };
const FUNCTIONS = {
  connect,
  connectLazily,
  startServer,
  startFaultProxy,
  startTestEnsemble,
  startTestServer,
};
const work = (): void => {};

/** Expects both mistakes to be rejected. `attempt` passes its arguments from the place of the options on. */
async function expectRule(attempt: (...rest: unknown[]) => Promise<unknown>): Promise<void> {
  await expect(attempt({ colour: 1 })).rejects.toMatchObject(misuse('no option "colour"'));
  await expect(attempt(undefined, null, 1)).rejects.toMatchObject(misuse("no arguments after its options"));
}

describe("unknown names and surplus arguments are rejected", () => {
  it.each<[string, unknown[]]>([
    ["create createAll createIfAbsent ensurePath delete deleteAll exists get getText getJson", ["/a"]],
    ["children childrenPage childrenPages childrenWithData countDescendants getAcl sync", ["/a"]],
    ["ephemerals watch changes", ["/a"]],
    ["createJson put putJson set setJson addAuth", ["/a", "data"]],
    ["updateText updateJson", ["/a", work]],
    ["setAcl", ["/a", READ_ACL]],
    ["removeWatches checkWatches", ["/a", "any"]],
    ["multi multiRead getMany batches", [[]]],
    ["when", ["connected"]],
    ["whoAmI config reconfig close", []],
  ])("by the client's %s", async (methods, args) => {
    for (const method of methods.split(" "))
      await expectRule((...rest) => call(zk, method, ...args, ...rest));
  });

  it("by operations, although map may pass an index to a read", async () => {
    for (const method of ["create", "delete", "check"])
      await expectRule((...rest) => call(op, method, "/a", ...rest));
    await expectRule((...rest) => call(op, "set", "/a", "data", ...rest));
    await expect(call(op, "get", "/a", { watch: work })).rejects.toMatchObject(misuse('no option "watch"'));
    await expect(call(zk, "multi", [{ type: "delete", path, versoin: 7 }])).rejects.toMatchObject(
      misuse("versoin"),
    );
    expect(await zk.multiRead([path, path].map(op.get))).toHaveLength(2);
  });

  it.each<[recipe: string, args: unknown[], methods: Record<string, unknown[]>]>([
    ["Lock", ["/a"], { acquire: [], tryAcquire: [], contenders: [], run: [work] }],
    ["MultiLock", [["/a"]], { acquire: [], tryAcquire: [] }],
    ["ReadWriteLock", ["/a"], { acquireRead: [], acquireWrite: [] }],
    ["Barrier", ["/a"], { close: [], open: [], wait: [] }],
    ["LeaderLatch", ["/a"], { lead: [] }],
    ["LeaderSelector", ["/a"], { run: [work] }],
    ["NodeCache", ["/a"], { start: [] }],
    ["ChildrenCache", ["/a"], { start: [] }],
    ["TreeCache", ["/a"], { start: [] }],
    ["ServiceDiscovery", ["/a"], { start: [], pick: ["a"], register: [{ name: "a", address: "a" }] }],
    ["GroupMember", ["/a", "id"], { start: [], setPayload: ["a"] }],
    ["Party", ["/a"], { join: [], members: [] }],
    ["PersistentNode", ["/a"], { start: [], created: [], setData: ["a"] }],
    ["Queue", ["/a"], { put: ["a"], take: [], poll: [], size: [] }],
    ["PriorityQueue", ["/a"], { put: ["a", 1], take: [], poll: [], size: [] }],
    ["LockingQueue", ["/a"], { put: ["a"], take: [], size: [], drained: [] }],
    ["WorkerQueue", ["/a"], { put: ["a"], work: [work], size: [], drained: [], deadLetters: [] }],
    ["ScheduledJob", ["/a"], { run: [0, work], lastRun: [] }],
    ["TwoPhaseCommit", ["/a"], { proposal: [], decide: [], outcome: [], forget: [] }],
    ["Counter", ["/a"], { get: [], add: [1], set: [1] }],
    ["AtomicLong", ["/a"], { get: [], add: [1n], compareAndSet: [1n, 2n] }],
    ["UniqueIds", ["/a"], { next: [] }],
    ["WorkerIds", ["/a"], { claim: [] }],
  ])("by %s", async (name, args, methods) => {
    await expectRule((...rest) => construct(name, ...args, ...rest));
    for (const [method, given] of Object.entries(methods))
      await expectRule(async (...rest) =>
        call(Object(await construct(name, ...args)), method, ...given, ...rest),
      );
  });

  it("by the functions that connect and that start servers", async () => {
    for (const name of ["connect", "connectLazily"])
      await expectRule((...rest) => call(FUNCTIONS, name, server.connectString, ...rest));
    for (const name of ["startFaultProxy", "startTestEnsemble", "startTestServer"])
      await expectRule((...rest) => call(FUNCTIONS, name, ...rest));
    await expectRule((...rest) => call(server, "connect", ...rest));
    const config = configFromEntries({ dataDir: "/dev/null/unused", clientPort: "0" });
    await expectRule((...rest) => call(FUNCTIONS, "startServer", config, ...rest));
  });

  it("by a test server's settings", async () => {
    await expect(startTestServer({ settings: { colour: 1 } })).rejects.toMatchObject(misuse("colour"));
    await expect(startTestServer({ settings: { dataDir: "/a" } })).rejects.toMatchObject(misuse("dataDir"));
  });
});

describe("a mistake changes nothing", () => {
  it.each<[object, string]>([
    [{ chroot: "/staging" }, "append the path to the connect string"],
    [{ secure: true }, '"secure": use tls'],
    [{ name: 42 }, "name must be a string"],
    [{ tls: { rejectUnauthorized: false } }, "use the TLS option server"],
    [{ tls: { crlFiel: "crl.pem" } }, 'did you mean "crlFile"'],
    [{ tls: { crlFile: new URL("file:///crl.pem") } }, "tls.crlFile must be a string"],
    [{ tls: { caFile: "" } }, "tls.caFile is empty: leave it out"],
    [{ tls: { crlFile: "" } }, "tls.crlFile is empty: leave it out"],
    ...["", [], Buffer.alloc(0)].map((ca): [object, string] => [
      { tls: { ca } },
      "tls.ca is empty: leave it out",
    ]),
    [{ tls: { crl: "" } }, "tls.crl is empty"],
    [{ tls: { ca: "text", caFile: "ca.pem" } }, "tls has both ca and caFile"],
    [{ tls: { trustStore: Buffer.of(1), caFile: "ca.pem" } }, "tls has both trustStore and caFile"],
  ])("connect rejects %j", async (options, message) => {
    await expect(call(FUNCTIONS, "connect", server.connectString, options)).rejects.toMatchObject(
      misuse(message),
    );
  });

  it("a write is not sent", async () => {
    const { stat } = await zk.get(path);
    for (const options of [stat, { version: 0 }])
      await expect(call(zk, "put", path, "new", options)).rejects.toMatchObject(
        misuse('"version": call set'),
      );
    await expect(call(zk, "set", path, "new", { version: "0" })).rejects.toMatchObject(
      misuse("version must be"),
    );
    await expect(call(zk, "setAcl", path, READ_ACL, { version: 9 })).rejects.toMatchObject(
      misuse("use aversion"),
    );
    await expect(call(zk, "create", `${path}/a`, null, 1)).rejects.toMatchObject(misuse("in one object"));
    await expect(call(zk, "createJson", `${path}/a`, 1, { data: "2" })).rejects.toMatchObject(
      misuse('"data"'),
    );
    await expect(call(zk, "delete", path, undefined, work)).rejects.toMatchObject(misuse("no callback"));
    await expect(call(zk, "set", path, undefined)).rejects.toMatchObject(misuse("data must be"));
    await expect(call(zk, "multi", [{ type: "set", path }])).rejects.toMatchObject(misuse("data must be"));
    const queue = new recipes.WorkerQueue(zk, path);
    for (const options of [{ delayMs: "3600000" }, { dealyMs: 1 }, { delayMs: Date.now() }])
      await expect(call(queue, "put", "job", options)).rejects.toMatchObject(misuse("delayMs"));
    expect(await zk.exists(path)).toEqual(stat);
  });

  it("numbers outside their range are rejected", async () => {
    await expect(construct("TreeCache", path, { depth: -1 })).rejects.toMatchObject(misuse("depth must be"));
    await expect(construct("WorkerIds", path, { count: 1.5 })).rejects.toMatchObject(misuse("count must be"));
    await expect(new recipes.LeaderSelector(zk, path).run(work, { terms: 0 })).rejects.toMatchObject(
      misuse("terms"),
    );
  });
});

describe("other objects as options", () => {
  it("a Stat makes a write conditional", async () => {
    const { stat } = await zk.get(path);
    const second = await zk.set(path, "1", stat);
    await expect(zk.set(path, "lost", stat)).rejects.toMatchObject(BAD_VERSION);
    await expect(zk.setJson(path, "lost", { ...stat, deadlineMs: 60_000 })).rejects.toMatchObject(
      BAD_VERSION,
    );
    await expect(zk.delete(path, stat)).rejects.toMatchObject(BAD_VERSION);
    await expect(zk.deleteAll(path, stat)).rejects.toMatchObject(BAD_VERSION);
    await expect(zk.multi([op.check(path, stat)])).rejects.toMatchObject(BAD_VERSION);
    await expect(call(zk, "set", path, "lost", { ...second, colour: 1 })).rejects.toMatchObject(
      misuse("colour"),
    );
    await expect(call(zk, "updateText", path, work, stat)).rejects.toMatchObject(misuse('"version"'));
    await zk.multi([op.set(path, "2", second)]);
    const last = await zk.setAcl(path, [{ ...READ_ACL[0]!, perms: 31 }], stat);
    await expect(zk.setAcl(path, READ_ACL, stat)).rejects.toMatchObject(BAD_VERSION);
    await zk.delete(path, last);
  });

  it.each([{}, { dryRun: true }, { requireReadable: true }])(
    "deleteAll with %j compares a Stat with the root alone, before it deletes anything",
    async (options) => {
      await zk.createAll(`${path}/a/leaf`);
      const { stat: stale } = await zk.get(path);
      const stat = await zk.set(path, "newer");
      await expect(zk.deleteAll(path, { ...stale, ...options })).rejects.toMatchObject(BAD_VERSION);
      expect(await zk.countDescendants(path)).toBe(2);
      await zk.deleteAll(path, { ...stat, ...options });
      expect((await zk.exists(path)) !== null).toBe("dryRun" in options);
    },
  );

  it("a hold supplies its signal", async () => {
    const holder = await server.connect();
    const holds = [
      await new recipes.Lock(holder, `${path}/a`).acquire(),
      await new recipes.MultiLock(holder, [`${path}/b`]).acquire(),
    ];
    for (const hold of holds) expect((await zk.getText(path, hold)).value).toBe("old");
    expect(await new recipes.Counter(zk, `${path}/counter`).get(holds[0])).toBe(0);
    await expect(call(op, "delete", path, holds[0])).rejects.toMatchObject(misuse('no option "signal"'));
    await holder.close();
    for (const hold of holds) await expect(zk.get(path, hold)).rejects.toMatchObject({ name: "AbortError" });
  });

  it("a job supplies its signal", async () => {
    const queue = new recipes.WorkerQueue(zk, `${path}/queue`);
    await queue.put("new");
    const worker = queue.work(async (_, job) => void (await zk.set(path, "new", job)), { attemptsMax: 1 });
    await queue.drained();
    await worker.stop();
    expect(await textAt(path)).toBe("new");
  });

  it("an AbortController supplies its signal", async () => {
    const controller = new AbortController();
    await zk.get(path, controller);
    controller.abort();
    await expect(zk.get(path, controller)).rejects.toMatchObject({ name: "AbortError" });
    await expect(new recipes.Lock(zk, path).acquire(controller)).rejects.toMatchObject({
      name: "AbortError",
    });
  });

  it("null options and false count as omitted", async () => {
    await call(zk, "set", path, "a", { version: null, deadlineMs: null, signal: null });
    await call(zk, "create", `${path}/a`, { acl: null, data: null }, null);
    expect(await call(zk, "get", `${path}/a`, false)).toMatchObject({ data: null });
  });
});

describe("valid values", () => {
  it("a service may have the values that Curator writes", async () => {
    await using discovery = new recipes.ServiceDiscovery(zk, path);
    const service = { name: "a/b", id: "1", address: null, sslPort: -1 };
    const registration = await call(discovery, "register", service);
    await call(Object(registration), "update", { ...Object(registration).instance, enabled: false });
    expect(JSON.parse(await textAt(`${path}/a/b/1`))).toMatchObject({ ...service, enabled: false });
  });

  it("a codec may return text", async () => {
    const codec = {
      encode: JSON.stringify,
      decode: (data: Uint8Array) => JSON.parse(String(Buffer.from(data))),
    };
    await call(Object(await construct("SharedValue", `${path}/a`, 0, codec)), "set", 5);
    expect(await textAt(`${path}/a`)).toBe("5");
  });

  it("a test server's logger may lack a level, as console does", async () => {
    const lines: string[] = [];
    const log = { info: (_: object, line: string) => lines.push(line) };
    await Object(await call(FUNCTIONS, "startTestServer", { log })).close();
    expect(lines).toContain("serving clients");
  });
});
