// Calls of several requests that meet another client or a fault between two of them.

import { expect } from "vitest";
import { op, parseAcl } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { beforeCall } from "../../support/clients/before-call.ts";
import { CREATE, faultAt, resultOf, scenario } from "../../support/recipes/scenario.ts";

for (const method of ["create", "createIfAbsent"] as const)
  scenario(`${method} repeats a lost request with the original data`, async (a) => {
    await a.zk.create("/p");
    faultAt(a, CREATE, "loseRequest", 100);
    const data = Buffer.from("value");
    const created = a.zk[method]("/p/n", {
      data,
      ...(method === "create" ? { protection: "guid" } : { retry: true }),
    });
    data.write("later");
    await created;
    const { children } = await a.zk.childrenWithData("/p");
    expect(children.map((child) => `${Buffer.from(child.data!)}`)).toEqual(["value"]);
  });

scenario(
  "a protected create syncs before it looks for its znode, and reports the zxid of the creation",
  async (a, b) => {
    await a.zk.create("/p");
    faultAt(a, CREATE, "loseReply", 100);
    beforeCall(a.zk, "sync", "/p", async () => b.zk.set(`/p/${(await b.zk.children("/p")).children[0]}`, ""));
    const { zxid, stat } = await a.zk.create("/p/n", { protection: "guid" });
    expect(stat).toMatchObject({ czxid: zxid, version: 1 });
  },
);

for (const [mode, left] of [
  ["persistent", 1],
  ["persistent-sequential", 1],
  ["ephemeral", 0],
  ["ephemeral-sequential", 0],
] as const)
  scenario(`a protected create of mode ${mode} that times out leaves ${left} znodes`, async (a) => {
    await a.zk.create("/p");
    faultAt(a, CREATE, "loseReply", 1000);
    const created = a.zk.create("/p/n", { protection: "guid", mode, deadlineMs: 100 });
    expect(await resultOf(created)).toBe("DeadlineError unknown");
    await a.sleep(10_000);
    expect(await a.zk.countDescendants("/p")).toBe(left);
  });

scenario("put looks at the mode again if the znode is replaced before its write", async (a, b) => {
  await a.zk.create("/n");
  beforeCall(a.zk, "set", "/n", () => b.zk.put("/n", "b", { mode: "ephemeral" }));
  expect((await a.zk.put("/n", "a", { mode: "persistent" })).ephemeralOwner.isZero()).toBe(true);
});

scenario("put keeps a znode that another client has given the right mode meanwhile", async (a, b) => {
  await a.zk.create("/n", { mode: "ephemeral" });
  beforeCall(a.zk, "multi", "/n", () => b.zk.put("/n", "b", { mode: "persistent" }));
  expect((await a.zk.put("/n", "a", { mode: "persistent" })).version).toBe(2);
});

scenario("a watch that is repeated after a lost connection keeps its deadline", async (a) => {
  await a.zk.sync();
  faultAt(a, [OpCode.addWatch], "loseReply", 1000);
  const beganMs = a.nowMs;
  await expect(a.zk.watch("/", { mode: "persistent", deadlineMs: 100 })).rejects.toThrow(/deadline/);
  expect(a.nowMs - beganMs).toBe(100);
});

scenario("deleteAll gives up if every round meets a new child", async (a, b) => {
  await a.zk.createAll("/p/first");
  const remove = a.zk.delete.bind(a.zk);
  a.zk.delete = async (path, options) => {
    if (path === "/p") await b.zk.create("/p/n", { mode: "persistent-sequential" });
    return remove(path, options);
  };
  await expect(a.zk.deleteAll("/p", { batchSize: 1 })).rejects.toMatchObject({
    code: "NOTEMPTY",
    path: "/p",
  });
});

scenario(
  "getMany lets the caller reuse its array between two batches",
  async (a) => {
    const paths = ["a", "b", "c", "d"].map((letter) => `/${letter.repeat(200)}`);
    await a.zk.multi([op.create(paths[3]!)]);
    const results = a.zk.getMany(paths);
    paths.length = 0;
    expect((await results).map(({ isOk }) => isOk)).toEqual([false, false, false, true]);
  },
  { requestBytesMax: 1024 },
);

scenario("deleteAll does not take a trial on a vanished znode for a permission", async (a, b) => {
  await b.zk.multi(["/p", "/p/a", "/p/a/x", "/p/b", "/p/b/c", "/p/b/c/y"].map((path) => op.create(path)));
  for (const path of ["/p/a", "/p/b/c"]) await b.zk.setAcl(path, parseAcl("world:anyone:ra"));
  beforeCall(a.zk, "multi", "/p/a/x", async () => {
    await b.zk.setAcl("/p/a", parseAcl("world:anyone:rd"));
    await b.zk.delete("/p/a/x");
  });
  await expect(a.zk.deleteAll("/p", { dryRun: true })).rejects.toMatchObject({
    code: "NOAUTH",
    path: "/p/b/c/y",
  });
});

scenario("getMany rejects if a single read is lost", async (a) => {
  await a.zk.sync();
  faultAt(a, [OpCode.getData], "loseReply", 100);
  expect(await resultOf(a.zk.getMany(["/"]))).toMatch(/^ConnectionError/);
});

scenario("the total of deleteAll grows with znodes that appear after its check", async (a, b) => {
  await b.zk.createAll("/p/a/x");
  beforeCall(a.zk, "delete", "/p/a/x", () => b.zk.create("/p/b"));
  const progress: string[] = [];
  await a.zk.deleteAll("/p", {
    batchSize: 1,
    onProgress: (done, total) => progress.push(`${done}/${total}`),
  });
  // The new znode keeps the root from being deleted, so a second round finds it.
  expect(progress).toEqual(["1/3", "2/3", "3/4", "4/4"]);
});
