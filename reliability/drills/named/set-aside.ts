// Ordinary truncations and snapshots must cost no more than Apache's, although the old history is kept.
import { readFileSync } from "node:fs";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { eventually, monitored, must, newestLog } from "../procedures.ts";

const MIB = 2 ** 20;

async function expectNoAlarm(op: Operator): Promise<void> {
  for (const id of op.isApache ? [] : [1, 2, 3]) {
    const mntr = await op.server(id).poll("mntr");
    op.expect(mntr.includes("zk_set_aside_doubtful\t0"), `server ${id} serves and reports no doubtful txns`);
  }
}

export const DRILLS: readonly Drill[] = [
  {
    name: "truncations-raise-no-alarm",
    summary: "Three leaders in turn are isolated with uncommitted writes, and rejoin.",
    async run(op) {
      for (let round = 0; round < 3; round++) {
        op.hazards.isolate(await op.leader());
        await op.wait(3000);
        op.heal();
        // A deposed leader still reports its role until the first packets arrive.
        await eventually(
          op,
          async () => [...(await op.site.roles()).values()].sort().join() === "follower,follower,leader",
        );
      }
      const isSetAside = [1, 2, 3].some((id) => op.server(id).log().includes("is set aside in version-2"));
      op.expect(isSetAside, "a former leader has set its uncommitted txns aside");
      await expectNoAlarm(op);
    },
  },
  {
    name: "doubtful-txns-on-a-full-disk",
    summary: "A former leader returns with 3 MiB of doubtful txns and 1 MiB of free space.",
    async run(op) {
      await op.pauseLoad();
      await op.withClient(3, async (client) => {
        await op.awaitLogged(client);
        op.freeze(1);
        op.hazards.drop(3, 2);
        for (let count = 0; count < 24; count++)
          client.create(`/doubtful-${count}`, { data: Buffer.alloc(MIB / 8, 1) }).catch(() => {});
        const isLogged = (): boolean => readFileSync(newestLog(op.server(3))).includes("/doubtful-23");
        must(await eventually(op, isLogged), "logging the writes");
        await op.kill(1, 3);
      });
      op.server(1).empty();
      // Server 2 has just served, so it does not wait for server 3.
      await op.start(1);
      op.hazards.heal();
      op.resumeLoad();
      op.hazards.fillDisk(3, MIB);
      await op.start(3);
      op.measure("exits for lack of space", Number(!op.server(3).isRunning));
      if (!op.isApache)
        op.expect((await monitored(op.server(3), "set_aside_doubtful")) === 1, "the txns are reported");
    },
  },
  {
    name: "snapshots-on-a-small-disk",
    summary: "A follower with room for six snapshots needs the leader's snapshot eight times.",
    properties: { "zookeeper.commitLogCount": "500", "zookeeper.snapshotSizeFactor": "-1" },
    async run(op) {
      const [follower] = (await op.followers()) as [number];
      await op.write(16, Buffer.alloc(MIB / 2));
      op.hazards.fillDisk(follower, 6 * 8 * MIB);
      for (let round = 0; round < 8; round++) {
        await op.stop(follower);
        await op.write(600);
        await op.start(follower);
        await op.settle();
      }
      const log = op.server(follower).log();
      op.measure("exits for lack of space", Number(/ENOSPC|No space left/.test(log)));
      op.expect(log.split("sends SNAP").length > 8, "the follower has installed eight snapshots");
      await expectNoAlarm(op);
    },
  },
];
