// A healthy majority exists, but the election meets a second fault.
import { inParallel } from "../../../src/base/concurrency.ts";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { must } from "../procedures.ts";
import { within } from "../site/service.ts";

/** Far above `initLimit`, so that the end of the drill does not shorten Apache's pause. */
const PAUSE_MS_MAX = 180_000;
/** Apache has elected a winner by then, which is still storing its epoch. */
const ELECTED_MS = 1000;

/** Waits until the majority accepts writes, while the faults remain. */
async function awaitWrites(op: Operator): Promise<void> {
  op.expect((await within(PAUSE_MS_MAX, () => op.write(1))) === true, "the majority accepts writes");
}

export const DRILLS: readonly Drill[] = [
  {
    name: "restart-beside-frozen-follower",
    summary: "One follower freezes while the other restarts.",
    async run(op) {
      const [frozen, restarted] = (await op.followers()) as [number, number];
      await op.kill(restarted);
      op.freeze(frozen);
      await op.start(restarted);
      await awaitWrites(op);
    },
  },
  {
    name: "leader-dies-beside-slow-follower",
    summary:
      "A follower at 8 Mbit/s is behind after 2,400 writes of 50 kB to one znode, and the leader is killed.",
    sessionTimeoutsMs: [30_000],
    async run(op) {
      const [slow] = (await op.followers()) as [number];
      const leader = await op.leader();
      for (const id of op.ids) if (id !== slow) op.hazards.slowLink(id, slow, 1_000_000);
      await op.withClient(leader, async (client) => {
        const values = Array<Buffer>(2400).fill(Buffer.alloc(50_000, "x"));
        await client.create("/state");
        await inParallel(values, async (value) => void (await client.set("/state", value)), 8);
      });
      await op.wait(5000);
      await op.kill(leader);
      await awaitWrites(op);
    },
  },
  {
    name: "winner-freezes",
    summary: "The leader of five is killed, and the winner of the election freezes before it serves.",
    voters: 5,
    async run(op) {
      // With equal logs the highest id wins. Its slow disk keeps it from serving until it is frozen.
      await op.pauseLoad();
      await op.withClient(5, (client) => op.awaitLogged(client));
      op.hazards.slowDisk(4, 2 * ELECTED_MS);
      await op.kill(5);
      op.resumeLoad();
      await op.wait(ELECTED_MS);
      must((await op.findLeader()) === undefined, "catching the winner before it serves");
      op.freeze(4);
      await awaitWrites(op);
    },
  },
];
