import { describe, expect, it } from "vitest";
import { scanLog } from "../support/data/storage.ts";
import { leaderOf, member, script, start, untilEqual, untilServing } from "./script.ts";

/** Fault scenarios of logs that are torn or damaged (quorum-protocol 8.3), with all checkers of the simulator. */

const ALL = [1, 2, 3];

describe("F57: power fails while records are being written", () => {
  it.each([1, 2, 3])("F57: on %i of three servers: acknowledged writes survive", (k) =>
    script(async (cluster) => {
      start(cluster, ...ALL);
      await untilServing(cluster, ...ALL);
      const leader = leaderOf(cluster)!;
      const client = cluster.client([leader]).client;
      const acknowledged: string[] = [];
      const write = async (path: string): Promise<void> => {
        await cluster.clock.runUntil(client.create(path));
        acknowledged.push(path);
      };
      for (let at = 0; at < 8; at++) await write(`/n${at}`);
      // From here on writes are slow, and the power fails in the middle of one. The leader is among the affected
      // servers.
      const victims = [leader, ...ALL.filter((sid) => sid !== leader)].slice(0, k);
      for (const sid of ALL) member(cluster, sid).diskSlowerByMs = 40;
      const unanswered = Array.from({ length: 5 }, (_, at) =>
        client.create(`/late${at}`).catch(() => undefined),
      );
      await cluster.clock.advance(60);
      for (const sid of victims) member(cluster, sid).powerFailed("torn");
      for (const sid of ALL) {
        member(cluster, sid).kill();
        member(cluster, sid).diskSlowerByMs = 0;
      }
      start(cluster, ...ALL);
      await untilServing(cluster, ...ALL);
      await untilEqual(cluster, ...ALL);
      for (const sid of ALL) {
        const { tree } = member(cluster, sid).database!;
        for (const path of acknowledged) expect(tree.lookup(path), `${path} on ${sid}`).toBeGreaterThan(0);
      }
      const next = cluster.client([leaderOf(cluster)!]).client;
      await cluster.clock.runUntil(next.create("/after"));
      await untilEqual(cluster, ...ALL);
      void unanswered;
    }),
  );
});

it("F58: a server repairs a damaged record in the middle of its log without truncating it, while the others keep serving", () =>
  script(async (cluster) => {
    start(cluster, ...ALL);
    await untilServing(cluster, ...ALL);
    const victim = member(cluster, ALL.find((sid) => sid !== leaderOf(cluster))!);
    const client = cluster.client([leaderOf(cluster)!]).client;
    for (let at = 0; at < 10; at++) await cluster.clock.runUntil(client.create(`/n${at}`));
    await untilEqual(cluster, ...ALL);
    await cluster.clock.advance(500);
    victim.kill();
    const path = victim.disk.paths().findLast((name) => name.includes("/log."))!;
    const bytes = Buffer.from(victim.disk.get(path)!);
    const original = Buffer.from(bytes);
    const { records } = scanLog(bytes);
    bytes[records[4]!.offset + 30]! ^= 1;
    victim.disk.put(path, bytes);
    cluster.world.damaged(victim.sid);
    start(cluster, victim.sid);
    await untilServing(cluster, ...ALL);
    expect(Buffer.from(victim.disk.get(path)!).equals(original)).toBe(true);
    await cluster.clock.runUntil(client.create("/goes-on"));
    await cluster.clock.advance(2_000);
    expect(leaderOf(cluster)).toBeDefined();
  }));
