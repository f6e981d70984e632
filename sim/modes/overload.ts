import type { WorkloadAction } from "../run/ensemble-workload.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";

/** A time slice that two reads or one write exhaust, and limits that the clients' bursts exceed. */
export const OVERLOAD_SETTINGS = [
  "fairness.sliceMicros=2",
  "clientLimits=address * requests=150 bytes=40000; subtree /shared requests=20 watches=2; subtree /e ephemerals=8",
];

/** Pipelines reads, lists and watches between writes, so that some wait for their turn while writes commit. */
export const pipelinedMix: WorkloadAction = async (self) => {
  const { client } = self;
  const calls = [
    self.getShared(),
    client.children("/q"),
    self.setShared(),
    self.getShared(),
    self.getShared(),
    client.children("/e"),
    self.setShared(),
    self.getShared(),
  ];
  for (const result of await Promise.allSettled(calls)) if (result.status === "rejected") throw result.reason;
};

/** Counts the fair-scheduling and limit-enforcement events of the running members. */
export function countOverload(members: readonly VirtualMember[], counts: Map<string, number>): void {
  for (const { peer } of members) {
    if (peer === undefined) continue;
    const { fair_share_waits, client_limit_delays, client_limit_rejections } = peer.stats.counters;
    const own = {
      "waits for a turn": fair_share_waits,
      "requests delayed by a limit": client_limit_delays,
      "requests rejected by a limit": client_limit_rejections,
    };
    for (const [what, count] of Object.entries(own)) counts.set(what, (counts.get(what) ?? 0) + count);
  }
}
