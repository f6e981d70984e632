import { expect, it } from "vitest";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import { OperatedEnsemble } from "../../sim/operator/operated-ensemble.ts";
import { untilServing } from "./script.ts";

const FLUSH_MS = 1500;

it.each([
  { need: "has missed an epoch", isAhead: false, more: [], flushes: 3 },
  { need: "must truncate its log", isAhead: true, more: [], flushes: 5 },
  { need: "gets a snapshot", isAhead: false, more: ["forceSnapshotSync=true"], flushes: 8 },
  {
    need: "gets a snapshot of 4 MB",
    isAhead: false,
    more: ["forceSnapshotSync=true"],
    megabytes: 4,
    flushes: 8,
  },
])(
  "a leader whose only follower $need serves after $flushes flushes",
  ({ isAhead, more, megabytes = 0, flushes }) => {
    const settings = [
      "tickTime=2000",
      "initLimit=10",
      "maxSessionTimeout=60000",
      "minSessionTimeout=60000",
      ...more,
    ];
    return ScriptedCluster.run(
      { seed: 1, checkers: [], restartsMembers: false, settings },
      async (cluster) => {
        const site = new OperatedEnsemble(cluster, 3);
        for (const member of site.members) member.start();
        await site.settle();
        await site.write();
        const old = site.leader;
        const others = site.members.filter((each) => each !== old);
        const { client } = cluster.client([old.sid]);
        await cluster.clock.runUntil(client.exists("/"));
        for (let count = 0; count < megabytes; count++)
          await cluster.clock.runUntil(client.create(`/large${count}`, { data: Buffer.alloc(1_000_000, 1) }));
        await cluster.clock.advance(100);
        for (const member of others) member.pause();
        if (isAhead) client.create("/uncommitted").catch(() => undefined);
        await cluster.clock.advance(100);
        for (const member of site.members) member.kill();
        void client.close().catch(() => undefined);
        for (const member of others) member.start();
        await site.settle();
        for (const member of others) member.kill();
        const quorum = [old, others[0]!];
        for (const member of quorum) member.start();
        await cluster.clock.advance(100);
        for (const member of quorum)
          member.diskLatencyMs = (operation) => (/^sync/.test(operation) ? FLUSH_MS : 0);
        const beganMs = cluster.world.nowMs;
        await untilServing(cluster, ...quorum.map(({ sid }) => sid));
        expect(Math.round((cluster.world.nowMs - beganMs) / FLUSH_MS)).toBe(flushes);
      },
    );
  },
);
