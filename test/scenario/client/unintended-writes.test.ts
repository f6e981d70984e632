// Calls and recipes that must not touch, or leave behind, a znode that the program did not mean.
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { type Client, ConnectionError, op, parseAcl } from "../../../src/client/index.ts";
import { LockingQueue, WorkerQueue } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";

let server: TestServer;
let zk: Client;

beforeAll(async () => {
  server = await startTestServer();
  zk = await server.connect();
});
afterAll(() => server.close());

it("a recursive delete checks the version of the znode itself, before it deletes anything", async () => {
  await zk.createAll("/versioned/child");
  const { version } = await zk.set("/versioned", "changed");
  const stale = zk.delete("/versioned", { recursive: true, version: version - 1 });
  await expect(stale).rejects.toMatchObject({ code: "BADVERSION" });
  expect(await zk.exists("/versioned/child")).not.toBeNull();
  await zk.delete("/versioned", { recursive: true, version });
  expect(await zk.exists("/versioned")).toBeNull();
});

it("a recursive delete of a leaf keeps its place among the calls, and needs no READ permission", async () => {
  await zk.create("/leaf", { acl: parseAcl("world:anyone:w") });
  await Promise.all([zk.delete("/leaf", { recursive: true }), zk.create("/leaf", { data: "new" })]);
  expect((await zk.getText("/leaf")).value).toBe("new");
});

it("a view creates a sequential / below its prefix", async () => {
  const view = zk.namespace("/tenants/acme");
  await view.ensurePath("/");
  const mode = "persistent-sequential";
  const paths = [
    (await view.create("/", { mode })).path,
    (await view.multi([op.create("/", { mode })]))[0].path,
  ];
  expect(paths).toEqual(["/0000000000", "/0000000001"]);
  expect((await zk.children("/tenants")).children).toEqual(["acme"]);
});

it("a view lists no ephemerals of a sibling whose name starts like its own", async () => {
  for (const path of ["/teams/a/own", "/teams/ab/other"]) await zk.createAll(path, { mode: "ephemeral" });
  const view = zk.namespace("/teams/a");
  const lists = await Promise.all(["", "/", "/o", "b"].map((prefix) => view.ephemerals(prefix)));
  expect(lists).toEqual([["/own"], ["/own"], ["/own"], []]);
});

it("a worker does not complete a new job that has the name of the one that it is running", async () => {
  const queue = new WorkerQueue<string>(zk, "/reused");
  const handled: string[] = [];
  const ids = [await queue.put("old")];
  const { promise: isReplaced, resolve: replaced } = resolvers();
  await using _ = queue.work(async (job) => {
    handled.push(job);
    if (job !== "old") return;
    await zk.deleteAll("/reused/entries");
    ids.push(await queue.put("new"));
    replaced();
  });
  await isReplaced;
  await queue.drained();
  expect([ids[1], handled]).toEqual([ids[0], ["old", "new"]]);
});

it("a take that is aborted after a lost reply does not leave its item locked", async () => {
  const view = zk.namespace("/");
  const queue = new LockingQueue(view, "/aborted");
  await queue.put("job");
  await zk.ensurePath("/aborted/taken");
  const stop = new AbortController();
  const { promise: isUnlocked, resolve: unlocked } = resolvers();
  vi.spyOn(view, "create").mockImplementationOnce(async (path, options) => {
    await zk.create(path, options);
    await zk.exists(path, { watch: unlocked });
    stop.abort();
    throw new ConnectionError("lost", "the reply was lost", { outcome: "unknown" });
  });
  await expect(queue.take({ signal: stop.signal })).rejects.toMatchObject({ name: "AbortError" });
  await isUnlocked;
  expect((await zk.children("/aborted/taken")).children).toEqual([]);
});

function resolvers() {
  let resolve!: () => void;
  const promise = new Promise<void>((done) => (resolve = () => done()));
  return { promise, resolve };
}
