import { expect, test } from "vitest";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";

const SAMPLE_TIMING = ["tickTime=2000", "leaderChange.detectionTime=1200"];
const QUORUM_PORT = 2888;

interface Scenario {
  readonly seed: number;
  readonly voters: number;
  /** The delay in each direction between server 1 and the others. */
  readonly delayMs: number;
  readonly action: "drop" | "reject";
  /** How long the lagging voters run before the port opens. */
  readonly closedMs: number;
}

/**
 * Server 1 is the only running voter with a write. It is distant, and its quorum port is closed for a while. The old
 * leader returns with an empty disk, and the voters with even ids have missed the write.
 */
function run({ seed, voters, delayMs, action, closedMs }: Scenario) {
  const options = { seed, voters, settings: SAMPLE_TIMING, restartsMembers: false, giveUpMs: 120_000 };
  return ScriptedCluster.run(options, async (cluster) => {
    const { clock, members, network, world } = cluster;
    const holder = members[0]!;
    const lagging = members.filter(({ sid }) => sid % 2 === 0);
    const write = async (path: string): Promise<void> => {
      let isDone = false;
      const { client } = cluster.client([holder.sid], { sessionTimeoutMs: 30_000 });
      void client.put(path, "x").then(() => client.close().then(() => (isDone = true)));
      expect(await cluster.advanceUntil(5000, () => isDone)).toBe(true);
    };
    for (const member of members) member.start();
    await cluster.advanceUntil(30_000, () => members.every(({ peer }) => peer?.isServing));
    await write("/early");
    for (const member of lagging) member.kill();
    await write("/acknowledged");

    for (const { host } of members.slice(1))
      network.path(host, holder.host).slowerByMs = network.path(holder.host, host).slowerByMs = delayMs;
    network.machine(holder.host).filter = { port: QUORUM_PORT, action };
    for (const member of members.slice(1)) if (member.isOn) member.kill();
    members.at(-1)!.emptyDisk();
    members.at(-1)!.start();
    await clock.advance(10_000);
    for (const member of lagging) member.start();
    await cluster.advanceUntil(closedMs, () => false);
    network.machine(holder.host).filter = undefined;
    const serves = await cluster.advanceUntil(45_000, () => holder.peer?.isServing === true);
    return { serves, violation: world.violation?.message };
  });
}

test.each([1, 2, 3])(
  "an emptied member remembers the holder of a write through a long dial (seed %i)",
  { timeout: 60_000 },
  async (seed) => {
    const result = await run({ seed, voters: 3, delayMs: 300, action: "drop", closedMs: 120_000 });
    expect(result).toEqual({ serves: true, violation: undefined });
  },
);

test.each([1, 2])(
  "an emptied member's late vote does not restart the holder's election each time (seed %i)",
  { timeout: 60_000 },
  async (seed) => {
    const result = await run({ seed, voters: 5, delayMs: 600, action: "reject", closedMs: 5000 });
    expect(result).toEqual({ serves: true, violation: undefined });
  },
);
