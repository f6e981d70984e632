import { expect, test, vi } from "vitest";
import { DeadlineError } from "../../../../src/client/index.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { Hold } from "../../../../src/recipes/holds/hold.ts";
import { createOwned, tryCreateOwned } from "../../../../src/recipes/holds/owned-znode.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { advance, valueOrError } from "../../../support/recipes/instant-server.ts";
import { observedServer } from "../../../support/recipes/instant-steps.ts";

test.each([
  ["own", ["/lock"]],
  ["other", []],
])("a claim with an unknown outcome finds the id %j and deletes %j", async (found, deleted) => {
  const id = new Int64(1, 1);
  const client = {
    state: "connected" as const,
    session: { id, timeoutMs: 4000 },
    create: () => Promise.reject(new DeadlineError("late", "unknown")),
    sync: async () => {},
    get: async () => ({ data: Buffer.from(found), stat: { ephemeralOwner: id } }),
    delete: vi.fn(),
  };
  await expect(tryCreateOwned(idleClient(client), "/lock", "own", new Deadline("take"))).rejects.toThrow(
    "late",
  );
  await new Promise(setImmediate);
  expect(client.delete.mock.calls.map(([path]) => path)).toEqual(deleted);
});

test("a create finds its own znode after a sync, and gives it its ACL", async () => {
  const { zk, other } = await observedServer();
  const acl = [{ perms: 1, id: { scheme: "world", id: "anyone" } }];
  const create = () =>
    createOwned(zk, "/p", { prefix: "guid", mode: "ephemeral", data: "", acl }, new Deadline("the test"));
  const first = await create();
  const syncs = new HeldCalls();
  vi.spyOn(zk, "sync").mockImplementation(syncs.call);
  const second = create();
  expect(await hasSettled(second)).toBe(false);
  await syncs.resolve(0);
  expect([await second, (await other.getAcl(first.path)).acl]).toEqual([first, acl]);
});

test("an abandoned claim is found on a server that has to catch up", async () => {
  const { zk, other } = await observedServer();
  vi.spyOn(zk, "create").mockRejectedValueOnce(new DeadlineError("late", "unknown"));
  const sync = vi
    .spyOn(zk, "sync")
    .mockImplementationOnce(async () => void (await zk.create("/l", { data: "id", mode: "ephemeral" })));
  await valueOrError(tryCreateOwned(zk, "/l", "id", new Deadline("the test")));
  await advance();
  expect([sync.mock.calls.length, await other.exists("/l")]).toEqual([1, null]);
});

test.each(["stop", "keep"] as const)(
  "the release of a recovered claim spares a successor from an outage (%s)",
  async (onSuspended) => {
    const { zk, other, link, text } = await observedServer();
    link.loseReplyOf("create");
    const claimed = tryCreateOwned(zk, "/l", "id", new Deadline("the test"));
    await advance();
    await link.heal();
    const hold = new Hold(zk, (await claimed)!, { onSuspended });
    await advance(10);
    link.cut();
    await other.delete("/l");
    await other.create("/l", { data: "successor" });
    await Promise.all([zk.when("connected").then(() => hold.release()), link.heal()]);
    expect(await text("/l")).toBe("successor");
  },
);

test("the release of an aborted claim spares a successor", async () => {
  const { zk, other, text } = await observedServer();
  const hold = new Hold(zk, (await tryCreateOwned(zk, "/l", "id", new Deadline("the test")))!);
  await advance(10);
  hold.abort("closed");
  await other.delete("/l");
  await other.create("/l", { data: "successor" });
  await hold.release();
  expect(await text("/l")).toBe("successor");
});
