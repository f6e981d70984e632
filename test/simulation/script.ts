import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import type { VirtualMember } from "../../sim/virtual/virtual-member.ts";

const LIMIT_MS = 30_000;

/** Runs a script on three simulated servers. They are initially stopped, and only the script starts them. */
export function script(steps: (cluster: ScriptedCluster) => Promise<void>): Promise<void> {
  return ScriptedCluster.run({ seed: 1, restartsMembers: false }, async (cluster) => {
    await steps(cluster);
    await until(cluster, "no checker has failed", () => true);
  });
}

export function member(cluster: ScriptedCluster, sid: number): VirtualMember {
  return cluster.members[sid - 1]!;
}

export function start(cluster: ScriptedCluster, ...sids: number[]): void {
  for (const sid of sids) member(cluster, sid).start();
}

/** The id of the serving leader, if there is exactly one. */
export function leaderOf({ members }: ScriptedCluster): number | undefined {
  const leaders = members.filter(({ peer }) => peer?.state === "leading" && peer.isServing);
  return leaders.length === 1 ? leaders[0]!.sid : undefined;
}

/** Advances time until `condition` holds. Throws if it never does, or if a checker fails. */
export async function until(cluster: ScriptedCluster, what: string, condition: () => boolean): Promise<void> {
  if (await cluster.advanceUntil(LIMIT_MS, condition)) return;
  const { violation } = cluster.world;
  if (violation !== undefined) throw new Error(`${violation.checker} failed: ${violation.message}`);
  throw new Error(`not within ${LIMIT_MS} ms: ${what}`);
}

/** Waits until these servers serve under one leader. */
export function untilServing(cluster: ScriptedCluster, ...sids: number[]): Promise<void> {
  const serves = (sid: number): boolean => member(cluster, sid).peer?.isServing === true;
  return until(cluster, `servers ${sids} serve`, () => leaderOf(cluster) !== undefined && sids.every(serves));
}

/** Waits until these servers have applied the same txns. */
export function untilEqual(cluster: ScriptedCluster, ...sids: number[]): Promise<void> {
  return until(cluster, `servers ${sids} are at the same zxid`, () => {
    const zxids = new Set(sids.map((sid) => member(cluster, sid).database?.lastProcessedZxid));
    return zxids.size === 1 && !zxids.has(undefined);
  });
}
