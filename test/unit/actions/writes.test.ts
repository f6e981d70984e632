import { describe, expect, onTestFinished, test, vi } from "vitest";
import { deleteSubtree } from "../../../src/actions/delete.ts";
import { asOneOperation, trackWrites } from "../../../src/actions/operation.ts";
import { createOrReplace } from "../../../src/actions/put.ts";
import {
  createQuota,
  limitsPath,
  quotaAbove,
  quotaBelow,
  removeQuota,
  statsPath,
} from "../../../src/actions/quota.ts";
import { planAclChange, writeAcls } from "../../../src/actions/set-acl.ts";
import { connect, READ_ACL } from "../../../src/client/index.ts";
import { LIST_MANY } from "../../../src/protocol/children-scan.ts";
import { MARKER_INTERVAL_MS } from "../../../src/protocol/operation-marker.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import {
  ABORTED,
  actionWorld,
  intercept,
  LOST,
  lose,
  NEVER_ABORTED,
  once,
  withoutInspections,
} from "../../support/clients/action-world.ts";

const world = actionWorld();
const signal = NEVER_ABORTED;

describe("a recursive delete", () => {
  test.each([false, true])("counts the znodes and reports its progress (dry run: %s)", async (dryRun) => {
    const root = await world.plant("/a", "/b");
    const onProgress = vi.fn();
    expect(await deleteSubtree(world.zk, root, { signal, dryRun, onProgress })).toBe(3);
    expect([onProgress.mock.lastCall![1], await world.size(root)]).toEqual([3, dryRun ? 3 : 0]);
  });

  test("deletes nothing once it is interrupted", async () => {
    const root = await world.plant("/a");
    await expect(deleteSubtree(world.zk, root, { signal: ABORTED })).rejects.toThrow();
    expect(await world.size(root)).toBe(2);
  });
});

describe("create or replace", () => {
  test("creates parents only on request", async () => {
    const path = `${await world.plant()}/a/b`;
    await expect(createOrReplace(world.zk, path, "x", { parents: false })).rejects.toMatchObject({
      code: "NONODE",
    });
    expect(await createOrReplace(world.zk, path, "x", { parents: true })).toMatchObject({
      isCreated: true,
      stat: { dataLength: 1 },
    });
  });

  test("replaces a znode that another client has just created", async () => {
    const path = `${await world.plant()}/a`;
    const client = intercept(world.zk, "create", () => world.ann.create(path));
    expect(await createOrReplace(client, path, "x", { parents: false })).toMatchObject({
      isCreated: false,
      stat: { dataLength: 1 },
    });
  });

  test("creates nothing after a failure whose outcome is unknown", async () => {
    const path = `${await world.plant()}/a`;
    await expect(
      createOrReplace(intercept(world.zk, "set", lose), path, "x", { parents: false }),
    ).rejects.toBe(LOST);
  });
});

describe("a recursive ACL change", () => {
  test("probes each ACL once on a server without inspections, and changes nothing by that", async () => {
    const root = await world.plant("/a", "/b", "/open");
    for (const name of ["/a", "/b"]) await world.protect(root + name, "r");
    const probe = vi.fn();
    const onProgress = vi.fn();
    const ann = withoutInspections(world.ann);
    const targets = await planAclChange(intercept(ann, "setAcl", probe), root, { signal, onProgress });
    expect(targets.map(({ aversion }) => aversion).sort()).toEqual([0, 0, 1, 1]);
    expect([probe.mock.calls.length, onProgress.mock.lastCall]).toEqual([1, [0, 4]]);
    expect(await world.zk.exists(`${root}/a`)).toMatchObject({ aversion: 1 });
    await expect(planAclChange(intercept(ann, "setAcl", lose), root, { signal })).rejects.toBe(LOST);
  });

  test.each([
    ["r", "You may not change the ACL of"],
    ["c", "You may not read"],
  ])("is rejected for a znode that grants %s", async (perms, reason) => {
    const root = await world.plant("/a");
    await world.protect(`${root}/a`, perms);
    const message = `${reason} ${root}/a. Nothing was changed.`;
    await expect(planAclChange(world.zk, root, { signal })).rejects.toMatchObject({
      code: "NOAUTH",
      message,
    });
  });

  test("leaves an ACL that has changed since the plan, and ignores a znode that is gone", async () => {
    const root = await world.plant("/changed", "/gone");
    const targets = await planAclChange(world.zk, root, { signal });
    await world.protect(`${root}/changed`, "ra");
    await world.zk.delete(`${root}/gone`);
    const onProgress = vi.fn();
    expect(await writeAcls(world.zk, targets, READ_ACL, { signal, onProgress })).toEqual({
      changed: 1,
      rejected: [{ path: `${root}/changed`, code: "BADVERSION" }],
      since: expect.stringMatching(/^0x/),
      undo: { path: root, zxid: expect.stringMatching(/^0x/) },
    });
    expect(onProgress.mock.calls).toEqual([
      [0, 3],
      [1, 3],
    ]);
  });

  test("changes the anchor of its markers last, because the new ACL may hide it", async () => {
    const client = await connect(world.server.connectString + (await world.plant("/a")));
    onTestFinished(() => client.close());
    const writes = vi.fn();
    const targets = await planAclChange(client, "/", { signal });
    await writeAcls(intercept(client, "setAcl", writes), targets, READ_ACL, { signal });
    expect(writes.mock.calls.map(([path]) => path)).toEqual(["/a", "/"]);
  });

  test("of one znode is one txn", async () => {
    const path = await world.plant();
    const { lastZxid } = world.zk;
    await writeAcls(world.zk, [{ path, aversion: 0 }], READ_ACL, { signal });
    expect(world.zk.lastZxid).toBe(lastZxid + 1);
  });

  test("stops when it is interrupted, and says how far it came when a write fails", async () => {
    const root = await world.plant("/a");
    const targets = await planAclChange(world.zk, root, { signal });
    await expect(planAclChange(world.zk, root, { signal: ABORTED })).rejects.toBe(ABORTED.reason);
    await expect(writeAcls(world.zk, targets, READ_ACL, { signal: ABORTED })).rejects.toBe(ABORTED.reason);
    const failing = intercept(
      world.zk,
      "setAcl",
      (path) =>
        path !== root &&
        world.zk
          .sync("/")
          .then(() => world.zk.sync("/"))
          .then(lose),
    );
    await expect(writeAcls(failing, targets, READ_ACL, { signal })).rejects.toThrow(
      `At least 1 of 2 znodes of ${root} were given the new ACL.`,
    );
  });
});

test("a quota is found from above and below, and its removal keeps the other quotas", async () => {
  const root = await world.plant("/a", "/a/x", "/b");
  const limits = { count: 5, bytes: -1, countHardLimit: -1, byteHardLimit: 9 };
  expect([await quotaBelow(world.zk, root), await quotaAbove(world.zk, `${root}/a/x`)]).toEqual([
    undefined,
    undefined,
  ]);
  const racing = intercept(
    world.zk,
    "create",
    once(() => world.ann.create(`/zookeeper/quota${root}`)),
  );
  for (const name of ["/a", "/b"]) await createQuota(racing, root + name, limits);
  expect((await world.zk.getText(limitsPath(`${root}/a`))).value).toBe(
    "count=5,bytes=-1=;byteHardLimit=9;countHardLimit=-1",
  );
  expect((await world.zk.getText(statsPath(`${root}/a`))).value).toContain("count=2");
  expect([
    await quotaBelow(world.zk, root),
    await quotaBelow(world.zk, `${root}/a`),
    await quotaAbove(world.zk, `${root}/a/x`),
    await quotaAbove(world.zk, `${root}/a`),
  ]).toEqual([`${root}/a`, undefined, `${root}/a`, undefined]);
  await expect(quotaBelow(intercept(world.zk, LIST_MANY, lose), root)).rejects.toBe(LOST);
  await expect(createQuota(intercept(world.zk, "create", once(lose)), `${root}/c`, limits)).rejects.toBe(
    LOST,
  );
  await removeQuota(world.zk, `${root}/a`);
  expect(await world.size("/zookeeper/quota")).toBe(5);
  await removeQuota(world.zk, `${root}/b`);
  expect(await world.size("/zookeeper/quota")).toBe(1);
});

describe("an operation", () => {
  test("that fails names a zxid that is after the writes of other clients", async () => {
    const { mzxid } = await world.ann.set(await world.plant(), "theirs");
    const failing = trackWrites(world.zk, { path: "/a", verb: "written", isBegun: true }, lose);
    await expect(failing).rejects.toMatchObject({ since: zxidText(mzxid) });
  });

  test("sends markers while it runs, and none afterwards", async () => {
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
    onTestFinished(() => void vi.useRealTimers());
    const markers = vi.fn();
    await asOneOperation(
      intercept(world.zk, "multi", markers),
      "/a",
      async () => void vi.advanceTimersByTime(MARKER_INTERVAL_MS),
    );
    expect([markers.mock.calls.length, vi.getTimerCount()]).toEqual([3, 0]);
  });

  test("runs without markers below a root that may not be read, and not at all without a connection", async () => {
    await world.protect("/", "c");
    onTestFinished(() => world.protect("/", "cdrwa").then(() => {}));
    const markers = vi.fn();
    const reads = vi.fn();
    const client = intercept(intercept(world.zk, "multi", markers), "get", reads);
    expect(await asOneOperation(client, "/missing/a", async () => "done")).toBe("done");
    expect([markers.mock.calls, reads.mock.calls]).toEqual([[], [["/"], ["/missing"]]]);
    await expect(asOneOperation(intercept(world.zk, "get", lose), "/a", async () => {})).rejects.toBe(LOST);
  });
});

test("a quota is created although another client creates its parents at the same time", async () => {
  const path = `${await world.plant("/a")}/a`;
  const client = intercept(world.zk, "create", (at) => !at.includes("zookeeper_") && world.zk.create(at));
  await createQuota(client, path, { count: 9, bytes: -1, countHardLimit: -1, byteHardLimit: -1 });
  expect(await quotaAbove(world.zk, `${path}/b/c`)).toBe(path);
});
