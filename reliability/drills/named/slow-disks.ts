// Leader changes and pauses while flushes are slow, where a timeout that Apache lacks could cause the outage.
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";

/** Long enough for a session that the fault has cost to expire. */
const AFTERMATH_MS = 6000;

async function slowAllDisks(op: Operator, flushMs: number): Promise<void> {
  for (const id of op.ids) op.hazards.slowDisk(id, flushMs);
  await op.wait(2 * flushMs);
}

/** Keeps the faults in place until a write succeeds, because the end of a drill heals them. */
async function awaitRecovery(op: Operator): Promise<void> {
  await op.write(1);
  await op.wait(AFTERMATH_MS);
}

/** Returns the time from the leader's fault until a write succeeds. */
async function failBesideHungDisk(
  op: Operator,
  fault: (leader: number) => Promise<unknown>,
): Promise<number> {
  const leader = await op.leader();
  const hung = (await op.followers()).at(-1)!;
  // A pending write would keep that follower out of the election anyway.
  op.site.hasHealthChecks = false;
  await op.pauseLoad();
  await op.wait(1000);
  op.hazards.slowDisk(hung, 60_000);
  const failedMs = performance.now();
  await fault(leader);
  await op.write(1);
  const outageMs = performance.now() - failedMs;
  op.measure("first write ms", outageMs);
  return outageMs;
}

export const DRILLS: readonly Drill[] = [
  {
    name: "leader-stops-during-disk-stall",
    summary: "The leader is stopped while the disks of both followers stall for 3 s.",
    isQuick: true,
    async run(op) {
      const leader = await op.leader();
      // Only followers that are up to date take part in a transfer.
      op.site.hasHealthChecks = false;
      await op.pauseLoad();
      await op.wait(1000);
      for (const id of await op.followers()) op.hazards.slowDisk(id, 60_000);
      const stopped = op.stop(leader);
      await op.wait(300);
      op.site.hasHealthChecks = true;
      op.resumeLoad();
      await op.wait(2700);
      op.hazards.heal();
      await stopped;
      await awaitRecovery(op);
    },
  },
  {
    name: "leader-stops-on-slow-disks",
    summary: "The leader is stopped while every flush takes 0.8 s.",
    async run(op) {
      await slowAllDisks(op, 800);
      await op.stop(await op.leader());
      await awaitRecovery(op);
    },
  },
  {
    name: "leader-pauses-on-slow-disks",
    summary: "The leader pauses for 2 s while every flush takes 1 s.",
    async run(op) {
      await slowAllDisks(op, 1000);
      await op.freezeFor(2000, await op.leader());
      await awaitRecovery(op);
      // Whether a pause of 2 s disconnects a session of 4 s depends on the moment of its last ping.
      const groups = op.groups.filter(({ timeoutMs }) => timeoutMs > 4000);
      op.measure(
        "clients disconnected",
        groups.reduce((sum, group) => sum + group.disconnected, 0),
      );
    },
  },
  {
    name: "leader-dies-on-slow-disks",
    summary: "The leader is killed while every flush takes 2.6 s, and initLimit is 10 s.",
    config: { initLimit: 5 },
    async run(op) {
      await slowAllDisks(op, 2600);
      await op.kill(await op.leader());
      await awaitRecovery(op);
    },
  },
  {
    name: "leader-pauses-beside-hung-disk",
    summary: "The disk of the highest follower hangs in an idle ensemble, and the leader pauses for 4 s.",
    voters: 5,
    async run(op) {
      await failBesideHungDisk(op, (leader) => op.freezeFor(4000, leader));
    },
  },
  {
    name: "leader-dies-beside-hung-disk",
    summary: "The disk of the highest follower hangs in an idle ensemble, and the leader is killed.",
    voters: 5,
    async run(op) {
      const outageMs = await failBesideHungDisk(op, (leader) => op.kill(leader));
      op.expect(outageMs < 10_000, "writes resume within half of initLimit");
    },
  },
  {
    name: "many-clients-on-slow-disks",
    summary:
      "With 700 sessions of 4 s and flushes of 1 s, their member is stopped, and then their next one is killed.",
    voters: 5,
    config: { maxClientCnxns: 0 },
    async run(op) {
      const [stopped, killed, ...others] = (await op.followers()) as [number, number, ...number[]];
      // A member drains only the connections beyond 500. A group's first client prefers the first server.
      for (let batch = 0; batch < 14; batch++)
        await Promise.all(
          Array.from({ length: 50 }, () => op.openSessions(1, 4000, stopped, killed, ...others)),
        );
      await slowAllDisks(op, 1000);
      await op.stop(stopped);
      await op.awaitSessions();
      await awaitRecovery(op);
      op.expect(
        op.server(stopped).log().includes("releasing clients gradually"),
        "the member drains its clients",
      );
      await op.kill(killed);
      await awaitRecovery(op);
    },
  },
  {
    name: "last-follower-pauses",
    summary: "One member is down, and the other follower pauses for 8 s.",
    async run(op) {
      const [down, paused] = (await op.followers()) as [number, number];
      await op.stop(down);
      await op.wait(2000);
      await op.freezeFor(8000, paused);
      await awaitRecovery(op);
    },
  },
];
