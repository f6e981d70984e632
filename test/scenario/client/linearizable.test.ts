import { expect, test } from "vitest";
import { DeadlineError, op } from "../../../src/client/index.ts";
import { startTestEnsemble } from "../../../src/testing/index.ts";

const SETTINGS = { tickTime: 2000, syncLimit: 30 };

test.each(["leader", "follower"])(
  "an isolated %s serves plain reads, but no linearizable one",
  async (role) => {
    await using zk = await startTestEnsemble({ settings: SETTINGS });
    const leader = await zk.leader();
    const sid = role === "leader" ? leader : zk.sids.find((each) => each !== leader)!;
    const client = await zk.server(sid).connect({ sessionTimeoutMs: 40_000 });
    await client.create("/a", { data: "1" });
    expect((await client.get("/a", { linearizable: true })).stat.dataLength).toBe(1);

    zk.partition(zk.sids.filter((each) => each !== sid));
    expect(await client.exists("/a")).not.toBeNull();
    const options = { linearizable: true, deadlineMs: 100 };
    const reads = [
      () => client.get("/a", options),
      () => client.exists("/a", options),
      () => client.children("/a", options),
      () => client.getAcl("/a", options),
      () => client.multiRead([op.get("/a")], options),
    ];
    for (const read of reads) await expect(read()).rejects.toBeInstanceOf(DeadlineError);
    await client.close({ session: "keep" });
  },
);

test("a linearizable read stays in order with other calls", async () => {
  await using zk = await startTestEnsemble({ settings: SETTINGS });
  const client = await zk.connect();
  await client.create("/a");
  const [, read] = await Promise.all([
    client.set("/a", "before"),
    client.get("/a", { linearizable: true }),
    client.set("/a", "after"),
  ]);
  expect(read.stat.version).toBe(1);
});

test("a read-only server rejects a linearizable read", async () => {
  const settings = { "readonlymode.enabled": true, localSessionsEnabled: true };
  await using zk = await startTestEnsemble({ settings });
  await zk.kill(2);
  await zk.kill(3);
  await zk.advanceClock("5s");
  const client = await zk.server(1).connect({ readOnly: "allowed" });
  expect(await client.exists("/")).not.toBeNull();
  await expect(client.exists("/", { linearizable: true })).rejects.toMatchObject({ code: "NOTREADONLY" });
});
