import { describe, expect, it } from "vitest";
import type { InjectedFault } from "../../sim/virtual/virtual-disk.ts";
import { makeZxid, type Zxid } from "../../src/protocol/zxid.ts";
import { leaderOf, member, script, start, until, untilEqual, untilServing } from "./script.ts";

const LOG = /\/log\.[0-9a-f]+$/;

/** Fault scenarios of disks that fail (quorum-protocol 8.3), with all checkers of the simulator. */

const FAULTS: readonly (readonly [string, InjectedFault])[] = [
  ["a write error", { operation: "write", path: LOG, code: "EIO" }],
  ["a full disk", { operation: "write", path: LOG, code: "ENOSPC" }],
];

describe("F36: a follower's log disk fails", () => {
  it.each(FAULTS)("F36: %s stops it without an ACK, and its log has no gap after a restart", (_, fault) =>
    script(async (cluster) => {
      start(cluster, 1, 2, 3);
      await untilServing(cluster, 1, 2, 3);
      const leader = leaderOf(cluster)!;
      const victim = member(cluster, [1, 2, 3].find((sid) => sid !== leader)!);
      const client = cluster.client([leader]).client;
      await cluster.clock.runUntil(client.create("/before"));
      victim.allowFailure();
      victim.disk.inject(fault);
      for (let at = 0; at < 5; at++) await cluster.clock.runUntil(client.create(`/while-${at}`));
      await until(cluster, "it ends", () => !victim.isOn);
      expect(leaderOf(cluster)).toBe(leader);
      // Its log ends just before the txn that it could not write.
      const [own, leaders] = [victim.sid, leader].map((sid) => cluster.world.durable(sid));
      expect(own!.lastRecord).toBeLessThan(leaders!.lastRecord!);
      victim.disk.clearFaults();
      victim.start();
      await untilServing(cluster, 1, 2, 3);
      await cluster.clock.runUntil(client.create("/after"));
      await untilEqual(cluster, 1, 2, 3);
      await until(cluster, "its log has all", () => own!.lastRecord === leaders!.lastRecord);
      for (let zxid = makeZxid(1, 1); zxid <= leaders!.lastRecord!; zxid = (zxid + 1) as Zxid)
        expect([own!.hasRecord(zxid), leaders!.hasRecord(zxid)]).toEqual([true, true]);
    }),
  );
});

describe("F37: the leader's log disk fails", () => {
  it.each(FAULTS)("F37: at %s it commits nothing with its own ACK, and stops", (_, fault) =>
    script(async (cluster) => {
      start(cluster, 1, 2, 3);
      await untilServing(cluster, 1, 2, 3);
      const leader = leaderOf(cluster)!;
      const [away, other] = [1, 2, 3].filter((sid) => sid !== leader) as [number, number];
      const client = cluster.client([leader]).client;
      await cluster.clock.runUntil(client.create("/before"));
      // A quorum needs both the leader and the other follower.
      member(cluster, away).kill();
      const victim = member(cluster, leader);
      victim.allowFailure();
      victim.disk.inject(fault);
      const answer = client.create("/needs-both").then(
        () => "done",
        () => "failed",
      );
      await until(cluster, "it ends", () => !victim.isOn);
      expect(await cluster.clock.runUntil(answer)).toBe("failed");
      start(cluster, away);
      await untilServing(cluster, away, other);
      victim.disk.clearFaults();
      victim.start();
      await untilServing(cluster, 1, 2, 3);
      await untilEqual(cluster, 1, 2, 3);
      const reader = cluster.client([leader]).client;
      expect(await cluster.clock.runUntil(reader.exists("/before"))).not.toBeNull();
    }),
  );
});
