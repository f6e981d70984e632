import { describe, expect, test, vi } from "vitest";
import { AbortedError, ConnectionError } from "../../../../src/client/errors.ts";
import { CollisionBackoff } from "../../../../src/recipes/shared/collision-backoff.ts";
import { inTurn } from "../../../../src/recipes/shared/conflicts.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { deleteSubtree, deleteZnode, releaseOwned } from "../../../../src/recipes/shared/deletion.ts";
import { pendingCleanups } from "../../../../src/recipes/shared/pending-cleanups.ts";
import { RivalCount } from "../../../../src/recipes/shared/rival-count.ts";
import { isSameWrite } from "../../../../src/recipes/shared/same-write.ts";
import { sendWrite } from "../../../../src/recipes/shared/writes.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import { hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";
import { advance, instantServer, valueOrError } from "../../../support/recipes/instant-server.ts";

const until = (signal?: AbortSignal) => new Deadline("the test", { signal });

async function start() {
  const world = await instantServer();
  await world.zk.create("/a", { mode: "ephemeral" });
  return { ...world, znode: { path: "/a", name: "a", stat: (await world.zk.get("/a")).stat } };
}

test("a write that begins in an outage spares the znode's successor", async () => {
  const { zk, other, link, znode } = await start();
  link.cut();
  const result = deleteZnode(zk, znode, { isCurrent: true }, until());
  await other.delete("/a");
  await other.create("/a");
  await link.heal();
  expect(await result).toBe("gone");
});

test("a write is not sent in another session", async () => {
  const { other, znode } = await start();
  expect(
    await deleteZnode(other, znode, { isCurrent: true, session: znode.stat.ephemeralOwner }, until()),
  ).toBe("gone");
});

test("the deletion of a subtree turns off the client's retries, which would not notice a successor", async () => {
  const { zk, znode } = await start();
  const deleteAll = vi.spyOn(zk, "deleteAll");
  await deleteSubtree(zk, znode, until());
  expect(deleteAll.mock.calls).toMatchObject([["/a", { retry: false }]]);
});

test.each([
  [new ConnectionError("lost", "broke", { outcome: "unknown" }), { name: "AbortError", outcome: "unknown" }],
  [new AbortedError("unsent", "not-applied"), { name: "AbortError", outcome: "not-applied" }],
  [keeperError("NONODE"), { code: "NONODE" }],
  [undefined, { version: 1 }],
])("an aborted write tells what its late reply shows (%#)", async (error, expected) => {
  const { zk } = await start();
  const stop = new AbortController();
  const send = async () => {
    stop.abort();
    const stat = await zk.set("/a", "");
    return error ? Promise.reject(error) : stat;
  };
  expect(await valueOrError(sendWrite(zk, until(stop.signal), send))).toMatchObject(expected);
});

test("a denied release rejects, and is repeated without delaying other calls", async () => {
  const { zk, znode } = await start();
  vi.spyOn(process, "emitWarning").mockReturnValue();
  const denied = vi.spyOn(zk, "delete").mockRejectedValue(keeperError("NOAUTH"));
  await expect(releaseOwned(zk, znode)).rejects.toMatchObject({ code: "NOAUTH" });
  await advance();
  expect([
    await hasSettled(pendingCleanups(zk, "/")!),
    await hasSettled(pendingCleanups(zk, "/", "ended")!),
  ]).toEqual([true, false]);
  denied.mockRestore();
  await advance(50);
  expect(await zk.exists("/a")).toBeNull();
});

test("a zxid that a restored ensemble uses again is another write", async () => {
  const { stat } = (await start()).znode;
  expect([stat, { ...stat, mtime: 1 }, undefined].map((other) => isSameWrite(stat, other))).toEqual([
    true,
    false,
    false,
  ]);
});

describe("conflicting updates", () => {
  test("hurry only while a call with a limit waits for its turn", async () => {
    const client = idleClient();
    const limits = [until(), until(new AbortController().signal), until()];
    expect(
      await Promise.all(
        limits.map((limit) => inTurn(client, "/a", limit, (isUrgent) => nextTurn().then(isUrgent))),
      ),
    ).toEqual([true, false, false]);
  });

  test("end a long delay when they have to hurry", async () => {
    const [backoff, deadline] = [new CollisionBackoff(), until()];
    const pauses = vi.spyOn(deadline, "until").mockResolvedValue(undefined);
    backoff.collided(1000);
    await backoff.wait(deadline, () => true);
    expect(pauses.mock.calls.length).toBeLessThan(2);
  });

  test.each([
    [4, 4, true],
    [5, 5, false],
    [500, 60, false],
    [2 ** 32, 0, true],
  ])("estimate from %i zxids that there are %i rivals", (zxids, count, areFew) => {
    const client = idleClient({ lastZxid: 10 });
    const rivals = new RivalCount(client);
    for (const updates of [0, 1]) rivals.onRead(updates);
    override(client, { lastZxid: 10 + zxids });
    expect([rivals.afterConflict(), rivals.areFew]).toEqual([count, areFew]);
  });
});
