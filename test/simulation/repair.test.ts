import { describe, expect, it } from "vitest";
import { recordsOf } from "../../sim/damage/record-damage.ts";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import { DATA_DIRECTORY } from "../../sim/observe/durable-view.ts";
import type { VirtualMember } from "../../sim/virtual/virtual-member.ts";

const LOG = `${DATA_DIRECTORY}log.100000001`;
const SNAPSHOT = `${DATA_DIRECTORY}snapshot.0`;
const WAIT_MS = 10_000;
/** The power is cut at every fourth write. REPAIR_CUT_STEP=1 cuts it at each one. */
const CUT_STEP = Number(process.env.REPAIR_CUT_STEP ?? 4);

type Damage = (bytes: Buffer) => void;
const flipIn =
  (record: number): Damage =>
  (log) => {
    recordsOf(log).at(record)![50]! ^= 1;
  };
const zeroSector: Damage = (log) => void log.fill(0, 512, 1024);
const scramble: Damage = (snapshot) => void snapshot.fill(0x55, 40, 60);

/** Runs a script on three serving members, and returns the trace. No checker may fail. */
async function scenario(
  script: (cluster: ScriptedCluster, ...members: VirtualMember[]) => Promise<void>,
): Promise<string> {
  const lines: string[] = [];
  await ScriptedCluster.run({ seed: 1, write: (line) => lines.push(line) }, async (cluster) => {
    for (const member of cluster.members) member.start();
    await cluster.settle(WAIT_MS);
    await script(cluster, ...cluster.members).finally(() => expect(cluster.world.violation).toBeUndefined());
  });
  return lines.join("\n");
}

async function write(cluster: ScriptedCluster, sizes = [400, 400, 400, 400]): Promise<void> {
  const { client } = cluster.client();
  for (const size of sizes) {
    await cluster.clock.runUntil(
      client.create("/n", { data: "x".repeat(size), mode: "persistent-sequential" }),
    );
  }
  await cluster.clock.advance(200);
}

/** Stops a member and damages one of its files. Returns the damaged bytes. */
function damage({ world }: ScriptedCluster, member: VirtualMember, path: string, corrupt: Damage): Buffer {
  member.kill();
  const bytes = Buffer.from(member.disk.get(path)!);
  corrupt(bytes);
  world.damaged(member.sid);
  member.disk.put(path, bytes);
  return bytes;
}

function keeps({ disk }: VirtualMember, bytes: Buffer): boolean {
  return disk.paths().some((path) => /\/damaged\.(?!.*tmp$)/.test(path) && bytes.equals(disk.get(path)!));
}

describe("a damaged member", { timeout: 120_000 }, () => {
  it.each([
    ["a record in the middle", flipIn(1)],
    ["the last record", flipIn(-1)],
    ["a zeroed sector before more than a write cache can lose", zeroSector],
  ])("forms no quorum with a server that never had the txn: %s", async (_, corrupt) => {
    await scenario(async (cluster, lagging, damaged, holder) => {
      lagging.kill();
      await write(cluster, [400, 400, 400, 40_000]);
      holder.kill();
      const original = Buffer.from(damaged.disk.get(LOG)!);
      const bytes = damage(cluster, damaged, LOG, corrupt);
      for (const member of [lagging, damaged]) member.start();
      expect(await cluster.advanceUntil(WAIT_MS, () => lagging.database !== undefined)).toBe(false);
      holder.start();
      expect(await cluster.settle(WAIT_MS)).toBe(true);
      expect(original.equals(damaged.disk.get(LOG)!)).toBe(true);
      expect(keeps(damaged, bytes)).toBe(true);
    });
  });

  it.each([
    ["repairs its log", LOG, flipIn(2), "repaired the log"],
    ["takes a snapshot", SNAPSHOT, scramble, "has taken the leader's data"],
  ])("loses power at any write while it %s", async (_, path, corrupt, output) => {
    let cuts = 0;
    let trace = "";
    for (let wasCut = true; wasCut; cuts += CUT_STEP) {
      trace = await scenario(async (cluster, member) => {
        await write(cluster, [20, 20, 20]);
        const bytes = damage(cluster, member, path, corrupt);
        member.powerFailsAt(cuts, (cuts / CUT_STEP) % 2 === 0 ? "reordered" : "kept");
        member.start();
        expect(await cluster.settle(WAIT_MS)).toBe(true);
        expect(keeps(member, bytes)).toBe(true);
        wasCut = member.startCount > 2;
      });
    }
    expect(cuts).toBeGreaterThan(20);
    expect(trace).toContain(output);
  });

  it("fetches a record that is larger than a notification", async () => {
    await scenario(async (cluster, damaged, holder, absent) => {
      await write(cluster, [600_000, 10]);
      absent.kill();
      damage(cluster, damaged, LOG, flipIn(1));
      damaged.start();
      expect(await cluster.settle(WAIT_MS, [damaged, holder])).toBe(true);
    });
  });

  it("detects that the log of an earlier epoch was truncated inside a record", async () => {
    const trace = await scenario(async (cluster, member) => {
      await write(cluster);
      for (const each of cluster.members) each.kill();
      for (const each of cluster.members) each.start();
      await write(cluster);
      damage(cluster, member, LOG, (log) => void log.fill(0, 1024));
      member.start();
      expect(await cluster.settle(WAIT_MS)).toBe(true);
    });
    expect(trace).toContain("is damaged: txns are missing");
  });

  it("does not lead the servers that still follow its previous process", async () => {
    const trace = await scenario(async (cluster) => {
      await write(cluster);
      const leader = cluster.members.find(({ peer }) => peer?.state === "leading")!;
      leader.powerFailed("kept");
      damage(cluster, leader, SNAPSHOT, scramble);
      leader.start();
      expect(await cluster.settle(WAIT_MS)).toBe(true);
    });
    expect(trace).toContain("has taken the leader's data");
  });

  it("lets an intact and a lagging server elect a leader from different rounds", async () => {
    await scenario(async (cluster, intact, lagging, damaged) => {
      const { network, clock } = cluster;
      for (const other of [intact, damaged]) {
        network.cut(lagging.host, other.host);
        network.cut(other.host, lagging.host);
      }
      await clock.advance(2_000);
      await write(cluster);
      intact.kill();
      // This member can neither be repaired from records nor vote. The lagging server is in its second round.
      damage(cluster, damaged, LOG, flipIn(-1));
      damage(cluster, damaged, SNAPSHOT, scramble);
      for (const member of [damaged, intact]) member.start();
      await clock.advance(500);
      network.healAll();
      expect(await cluster.settle(2 * WAIT_MS)).toBe(true);
    });
  });

  it("drops a write that a power failure has torn on every server", async () => {
    const trace = await scenario(async (cluster, ...members) => {
      await write(cluster, [10]);
      for (const member of members) member.kill();
      for (const member of members) {
        // The first sector of a later write is missing, and a record after it has reached the disk.
        const log = Buffer.from(member.disk.get(LOG)!);
        log.set(Buffer.from(recordsOf(log)[1]!), 512);
        member.disk.put(LOG, log);
        member.start();
      }
      expect(await cluster.settle(WAIT_MS)).toBe(true);
    });
    expect(trace).toContain("the log is cut there");
  });

  it("logs what it waits for, and accepts the file from a backup", async () => {
    const trace = await scenario(async (cluster, member, ...others) => {
      await write(cluster);
      for (const other of others) other.kill();
      const original = member.disk.get(LOG)!;
      damage(cluster, member, LOG, flipIn(1));
      member.start();
      await cluster.clock.advance(62_000);
      expect(cluster.world.durable(member.sid).isFenced).toBe(true);
      member.kill();
      member.disk.put(LOG, original);
      cluster.world.putBack(member.sid);
      member.start();
      await cluster.clock.advance(100);
      expect(cluster.world.durable(member.sid).isFenced).toBe(false);
    });
    expect(trace).toMatch(
      /still damaged: .*log\.100000001 is damaged at offset 77.*reconnect server 2 and 3/,
    );
  });

  it("fails to start if it has lost its epochs too", async () => {
    const violation = await ScriptedCluster.run({ seed: 1 }, async (cluster) => {
      const member = cluster.members[0]!;
      member.disk.put(`${DATA_DIRECTORY}snapshot.5`, Buffer.from("no snapshot"));
      member.start();
      await cluster.clock.advance(50);
      return cluster.world.violation;
    });
    expect(violation?.message).toMatch(/does not start from its own data: .*snapshot\.5/);
  });
});
