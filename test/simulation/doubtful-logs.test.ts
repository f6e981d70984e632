import { describe, expect, it } from "vitest";
import { recordsOf } from "../../sim/damage/record-damage.ts";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import { DATA_DIRECTORY } from "../../sim/observe/durable-view.ts";
import type { VirtualMember } from "../../sim/virtual/virtual-member.ts";

const LOG = `${DATA_DIRECTORY}log.100000001`;
const WAIT_MS = 10_000;
const SECTOR_BYTES = 512;

/** Runs a script on three serving members. No checker may fail. */
function scenario(
  script: (cluster: ScriptedCluster, ...members: VirtualMember[]) => Promise<void>,
): Promise<void> {
  return ScriptedCluster.run({ seed: 1 }, async (cluster) => {
    await restart(cluster, cluster.members);
    await script(cluster, ...cluster.members).finally(() => expect(cluster.world.violation).toBeUndefined());
  });
}

async function restart(cluster: ScriptedCluster, members: readonly VirtualMember[]): Promise<void> {
  for (const member of members) member.kill();
  for (const member of members) member.start();
  expect(await cluster.settle(WAIT_MS, members)).toBe(true);
}

async function write(cluster: ScriptedCluster, bytes = 400): Promise<void> {
  const { client } = cluster.client();
  for (let count = 0; count < 4; count++)
    await cluster.clock.runUntil(
      client.create("/n", { data: "x".repeat(bytes), mode: "persistent-sequential" }),
    );
  await cluster.clock.advance(200);
}

function changeLog(member: VirtualMember, change: (log: Buffer) => Buffer): void {
  member.disk.put(LOG, change(Buffer.from(member.disk.get(LOG)!)));
}

/** Adds a write whose first sectors are missing, although a later record of it has reached the disk. */
function tear(log: Buffer): Buffer {
  const records = recordsOf(log);
  const end = records.at(-1)!.byteOffset - log.byteOffset + records.at(-1)!.length;
  const at = (Math.ceil(end / SECTOR_BYTES) + 2) * SECTOR_BYTES;
  const torn = Buffer.concat([log], at + records[1]!.length + SECTOR_BYTES);
  torn.set(records[1]!, at);
  return torn;
}

describe("members with a zeroed log range that no server can repair", { timeout: 60_000 }, () => {
  it("keep the txns that one of them can still read", async () => {
    await scenario(async (cluster, lagging, holder, damaged) => {
      lagging.kill();
      // More data follows the zeros than a write cache can lose, so they cannot be a torn write.
      await write(cluster, 20_000);
      for (const member of [holder, damaged]) member.kill();
      changeLog(holder, tear);
      cluster.world.damaged(damaged.sid);
      changeLog(damaged, (log) => tear(log).fill(0, SECTOR_BYTES, 8 * SECTOR_BYTES));
      for (const member of cluster.members) member.start();
      await cluster.clock.advance(700);
      holder.kill();
      await cluster.clock.advance(WAIT_MS);
      holder.start();
      expect(await cluster.settle(WAIT_MS)).toBe(true);
    });
  });

  it("serve after a torn write although the undamaged voter has left again", async () => {
    await scenario(async (cluster, undamaged, ...others) => {
      await write(cluster);
      for (const member of cluster.members) member.kill();
      for (const member of others) changeLog(member, tear);
      for (const member of cluster.members) member.start();
      await cluster.clock.advance(700);
      undamaged.kill();
      expect(await cluster.settle(WAIT_MS, others)).toBe(true);
      undamaged.start();
      expect(await cluster.settle(WAIT_MS)).toBe(true);
    });
  });
});

describe("a member that has lost the end of an earlier epoch", { timeout: 60_000 }, () => {
  it.each<[string, (log: Buffer) => Buffer]>([
    ["left with only its header", (log) => log.subarray(0, 16)],
    ["cut between records", (log) => log.subarray(0, recordsOf(log)[2]!.byteOffset - log.byteOffset)],
  ])("recovers the txns if the file was %s", async (_, corrupt) => {
    await scenario(async (cluster, ...members) => {
      await write(cluster);
      await restart(cluster, members);
      await write(cluster);
      for (const member of members) member.kill();
      // The highest id wins an election among equal logs.
      const damaged = members.at(-1)!;
      cluster.world.damaged(damaged.sid);
      changeLog(damaged, corrupt);
      await restart(cluster, members);
    });
  });
});

it("an ensemble keeps serving if the digest is wrong on every member", { timeout: 60_000 }, async () => {
  const lines: string[] = [];
  // The checkers correctly fail on this run, so check only the servers' state.
  await ScriptedCluster.run({ seed: 1, write: (line) => lines.push(line) }, async (cluster) => {
    const { members } = cluster;
    for (let epoch = 1; epoch <= 2; epoch++) {
      await restart(cluster, members);
      await write(cluster);
    }
    for (const member of members) member.kill();
    for (const member of members) changeLog(member, (log) => log.subarray(0, 16));
    for (const member of members) member.start();
    await cluster.clock.advance(WAIT_MS);
    expect(members.map(({ database }) => database !== undefined)).toEqual([true, true, true]);
  });
  expect(lines.join("\n")).toContain("goes on with the data that it has");
});
