// Troubles of machines and networks.
import type { Drill } from "../drill.ts";

export const DRILLS: readonly Drill[] = [
  {
    name: "one-hazard-after-another",
    summary:
      "One server at a time is isolated, gets a slow link, a slow reader, a wrong clock and a full disk.",
    byName: true,
    async run(op) {
      op.hazards.isolate(await op.leader());
      await op.wait(12_000);
      op.heal();
      await op.settle();

      const leader = await op.leader();
      const [follower] = (await op.followers()) as [number];
      op.hazards.slowLink(leader, follower, 50_000);
      const beganMs = performance.now();
      await op.write(2, Buffer.alloc(50_000));
      await op.withClient(follower, (client) => client.sync());
      op.expect(performance.now() - beganMs > 1500, "the slow link delays the follower");
      op.heal();

      await op.slowReader(follower);
      op.hazards.stepClock(leader, 86_400);
      op.hazards.fillDisk(follower);
      await op.write(10, Buffer.alloc(50_000));
      await op.wait(1000);
    },
  },
];
