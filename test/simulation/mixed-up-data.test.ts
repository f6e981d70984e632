import { expect, it } from "vitest";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import { OperatedEnsemble } from "../../sim/operator/operated-ensemble.ts";
import type { VirtualMember } from "../../sim/virtual/virtual-member.ts";

/** The members' clocks differ by up to 20 s. */
const BEYOND_SKEW_MS = 30_000;

function withEnsemble(
  voters: number,
  settings: string[],
  script: (ensemble: OperatedEnsemble) => Promise<void>,
): Promise<void> {
  const options = { seed: 1, voters, settings, checkers: [], restartsMembers: false };
  return ScriptedCluster.run(options, (cluster) => script(new OperatedEnsemble(cluster, voters)));
}

async function restart(ensemble: OperatedEnsemble, members: readonly VirtualMember[]): Promise<void> {
  for (const member of members) member.kill();
  for (const member of members) member.start();
  await ensemble.settle();
}

it.each([2, 3])(
  "a wrong dataDir is corrected, although the real one ends with a snapshot, after %i elections of the empty members",
  { timeout: 120_000 },
  (elections) =>
    withEnsemble(3, ["forceSnapshotSync=true"], async (ensemble) => {
      await restart(ensemble, ensemble.members);
      for (let count = 0; count < 3; count++) await ensemble.write();
      for (let count = 0; count < 2; count++) await restart(ensemble, ensemble.members);
      const follower = ensemble.members.find((each) => each !== ensemble.leader)!;
      const real = new Map(
        [...ensemble.files(follower)].filter(([name]) => !/^(safety|dropped)\./.test(name)),
      );
      expect([...real.keys()].filter((name) => name.startsWith("log."))).toEqual([]);
      const { writes } = ensemble;
      ensemble.writes = [];
      for (const member of ensemble.members) await ensemble.replace(member, new Map());
      await ensemble.cluster.clock.advance(BEYOND_SKEW_MS);
      for (let count = 0; count < elections; count++) await restart(ensemble, ensemble.members);
      await ensemble.write();
      const [first, second] = ensemble.members.filter((each) => each !== ensemble.leader) as [
        VirtualMember,
        VirtualMember,
      ];
      await ensemble.replace(first, real);
      first.start();
      await ensemble.cluster.clock.advance(2_000);
      await ensemble.replace(second, real);
      second.start();
      ensemble.writes = writes;
      await ensemble.settle([first, second]);
      await ensemble.cluster.clock.advance(2_000);
      await ensemble.settle([first, second]);
    }),
);
