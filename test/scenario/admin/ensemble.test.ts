import { expect, test } from "vitest";
import { nodeTimer } from "../../../src/server/node-ports.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { MemoryNetwork } from "../../../src/testing/memory-network.ts";
import { type AdminFixture, startWithAdmin } from "../../support/servers/admin-server.ts";
import { until } from "../../support/until.ts";

const ENTRIES = {
  initLimit: "20",
  syncLimit: "20",
  ...Object.fromEntries([1, 2, 3].map((sid) => [`server.${sid}`, `zk${sid}:2888:3888`])),
};

const ready = ({ http }: AdminFixture) =>
  until("it is ready", async () => (await http("/health/ready")).ok, 30_000);

test("an ensemble reports its health and its elections, and restores through its leader", async () => {
  const network = new MemoryNetwork(nodeTimer);
  const disks = [1, 2, 3].map(() => new MemoryDisk());
  const start = (sid: number) =>
    startWithAdmin(ENTRIES, { disk: disks[sid - 1]!, network: network.at(`zk${sid}`) }, sid);

  const leader = await start(3);
  const alone = await leader.http("/health/ready");
  expect([alone.status, await alone.json()]).toEqual([
    503,
    { ready: false, reason: expect.stringContaining("no quorum") },
  ]);
  expect((await leader.http("/health/live")).status).toBe(200);
  const otherMethods = () =>
    Promise.all(
      ["OPTIONS", "HEAD"].map(async (method) => (await leader.http("/health/ready", { method })).status),
    );
  expect(await otherMethods()).toEqual([503, 503]);
  expect((await leader.command("members")).members).toMatchObject([
    { host: "zk1" },
    { host: "zk2" },
    { is_self: true },
  ]);
  const follower = await start(2);
  await ready(follower);
  const absent = await start(1);
  await ready(absent);
  expect(await otherMethods()).toEqual([200, 200]);

  const zk = await follower.client();
  await zk.create("/kept");
  const backup = await follower.snapshot();
  await zk.create("/dropped");
  await zk.close();
  await absent.server.close();
  expect(await follower.restore(backup)).toMatchObject({
    status: 409,
    error: expect.stringContaining("server 3"),
  });
  expect(await leader.restore(backup)).toMatchObject({ status: 200, error: null });
  await (await leader.client()).create("/later");

  for (const member of [leader, follower, await start(1)]) {
    await ready(member);
    const { children } = await (await member.client()).children("/");
    expect([...children].sort()).toEqual(["kept", "later", "zookeeper"]);
    expect(await member.command("monitor")).toMatchObject({ digest_mismatches_count: 0 });
  }
  expect((await leader.command("timeline")).events).toContainEqual(
    expect.objectContaining({
      kind: "election",
      text: expect.stringContaining("an operator restored a snapshot"),
    }),
  );
});

test("a read-only server rejects a snapshot request, because its tree can hold uncommitted txns", async () => {
  const network = new MemoryNetwork(nodeTimer).at("zk1");
  const alone = await startWithAdmin(ENTRIES, { network }, 1, ["-Dreadonlymode.enabled=true"]);
  await until("it is read-only", async () => (await alone.command("is_read_only")).read_only, 30_000);
  await expect(alone.snapshot()).rejects.toThrow("This server has no quorum");
});
