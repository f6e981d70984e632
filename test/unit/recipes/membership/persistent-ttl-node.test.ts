import { expect, test, vi } from "vitest";
import { op } from "../../../../src/client/index.ts";
import { PersistentTtlNode } from "../../../../src/recipes/membership/persistent-ttl-node.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { advance } from "../../../support/recipes/instant-server.ts";
import { delayNext, observedServer } from "../../../support/recipes/instant-steps.ts";

async function start() {
  const world = await observedServer();
  // The simulated server has no TTL znodes, and none has to expire here.
  const create = world.zk.create.bind(world.zk);
  vi.spyOn(world.zk, "create").mockImplementation((path, options) =>
    path === "/n/touch" ? create(path) : create(path, options),
  );
  return {
    ...world,
    node: new PersistentTtlNode(world.zk, "/n", { ttlMs: 1000, data: "own", ...world.reports }),
  };
}

test("the data is written at each start and after a deletion, but not at each refresh", async () => {
  const { node, other, text } = await start();
  await node.start();
  await other.set("/n", "edited");
  await advance(1000);
  expect(await text("/n")).toBe("edited");
  await node.close("byTtl");
  await node.start();
  expect(await text("/n")).toBe("own");
  await other.multi([op.delete("/n/touch"), op.delete("/n")]);
  await advance();
  expect(await text("/n")).toBe("own");
  await node[Symbol.asyncDispose]();
  expect(await other.exists("/n")).toBeNull();
});

test.each([
  ["start", true],
  ["start start", true],
  ["byTtl start", true],
  ["start now", false],
  ["start now start", true],
])("after the calls %j during a slow close, the node runs: %s", async (calls, isRunning) => {
  const { zk, node, other } = await start();
  await node.start();
  const proceed = delayNext(zk, "exists");
  const pending: Promise<unknown>[] = [node.close()];
  await advance();
  for (const call of calls.split(" "))
    pending.push(call === "start" ? node.start() : node.close(call as "now"));
  expect(await hasSettled(Promise.all(pending.slice(1)))).toBe(false);
  await proceed();
  await Promise.all(pending);
  expect((await other.exists("/n")) !== null).toBe(isRunning);
  await node.close();
  await advance(1000);
  expect(await other.exists("/n")).toBeNull();
});

test("a twin is reported once, and a lost reply is none", async () => {
  const { node, other, link, reports } = await start();
  await node.start();
  link.loseReplyOf("set");
  await advance(500);
  await link.heal();
  expect(reports.onWarning).not.toHaveBeenCalled();
  for (const _ of [1, 2]) {
    await other.set("/n/touch", "");
    await advance(500);
  }
  expect(reports.onWarning).toHaveBeenCalledOnce();
});

test("the watch is set again after a failed read", async () => {
  const { zk, node, other, text } = await start();
  await node.start();
  vi.spyOn(zk, "get").mockRejectedValueOnce(keeperError("NOAUTH"));
  await other.set("/n", "edited");
  await advance(500);
  await other.multi([op.delete("/n/touch"), op.delete("/n")]);
  await advance();
  expect(await text("/n")).toBe("own");
});

test("a second close leaves a successor's znode", async () => {
  const { node, other, text } = await start();
  await node.start();
  await node.close();
  await other.create("/n", { data: "successor" });
  await node.close();
  expect(await text("/n")).toBe("successor");
});

test.each([false, true])(
  "a failed start leaves its container only if another process uses it (%s)",
  async (isUsed) => {
    const { zk, node, other } = await start();
    vi.mocked(zk.create).mockImplementation(async (path, options) => {
      if (path === "/n") return other.create(path, options);
      if (isUsed) await other.set("/n", "twin");
      throw keeperError("UNIMPLEMENTED");
    });
    await expect(node.start()).rejects.toMatchObject({ code: "UNIMPLEMENTED" });
    await advance();
    expect((await other.exists("/n")) !== null).toBe(isUsed);
  },
);
