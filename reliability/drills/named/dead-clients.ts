// When a dead client's ephemeral is deleted, which is the failover time of its application.
import { releaseBoundMs } from "../../../sim/availability/release-bound.ts";
import { connect } from "../../../src/client/index.ts";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { within } from "../site/service.ts";

/**
 * Lets a lock's owner on the leader die, and repeats `fault` until the lock is released. The first `allowanceMs` of a
 * delay are the documented price of a needless election or an interruption. The rest is compared with Apache.
 */
async function measureRelease(
  op: Operator,
  timeoutMs: number,
  allowanceMs: number,
  fault: () => Promise<void>,
): Promise<void> {
  const { address } = op.server(await op.leader());
  await using watcher = await connect(op.members.map((each) => each.address).join(), {
    sessionTimeoutMs: 40_000,
  });
  const owner = await connect(address, { sessionTimeoutMs: timeoutMs });
  await owner.create("/lock", { mode: "ephemeral" });
  await watcher.sync();
  await owner.close({ session: "keep" });
  const diedMs = performance.now();
  const boundMs = releaseBoundMs(timeoutMs);
  let releaseMs: number | undefined;
  const isGone = (): Promise<boolean> =>
    watcher.exists("/lock").then(
      (stat) => stat === null,
      () => false,
    );
  const released = within(boundMs, isGone).finally(() => {
    releaseMs = performance.now() - diedMs;
  });
  while (releaseMs === undefined) await fault();
  op.expect((await released) === true, `the lock is released within ${boundMs} ms`);
  op.measure("release of the lock ms", releaseMs, allowanceMs);
}

export const DRILLS: readonly Drill[] = [
  {
    name: "owner-dies",
    summary: "The owner of a lock dies, with a session of 6 s.",
    run: (op) => measureRelease(op, 6000, 0, () => op.wait(500)),
  },
  {
    name: "owner-dies-and-leaders-pause",
    summary:
      "The owner of a lock dies, with a session of 18 s, and whichever member leads pauses for 2 s every 12 s.",
    run: (op) =>
      measureRelease(op, 18_000, 12_000, async () => {
        await op.wait(10_000);
        await op.freezeFor(2000, await op.leader());
      }),
  },
  {
    name: "owner-dies-and-last-follower-stalls",
    summary:
      "The owner of a lock dies, with a session of 6 s. One member is down, and another pauses for 3 s in every 5 s.",
    async run(op) {
      const [down, stalling] = (await op.followers()) as [number, number];
      await op.stop(down);
      await measureRelease(op, 6000, 8000, async () => {
        await op.freezeFor(3000, stalling);
        await op.wait(2000);
      });
    },
  },
];
