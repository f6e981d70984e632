import { describe, expect, it } from "vitest";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import { OperatedEnsemble } from "../../sim/operator/operated-ensemble.ts";
import { CONFIG_FILE } from "../../sim/virtual/virtual-config.ts";
import type { VirtualMember } from "../../sim/virtual/virtual-member.ts";

/** The members' clocks differ by up to 20 s. */
const BEYOND_SKEW_MS = 30_000;

function withEnsemble(
  voters: number,
  settings: string[],
  script: (ensemble: OperatedEnsemble) => Promise<void>,
  hasSeveralEnsembles = false,
): Promise<void> {
  const options = { seed: 1, voters, settings, checkers: [], restartsMembers: false, hasSeveralEnsembles };
  return ScriptedCluster.run(options, (cluster) => script(new OperatedEnsemble(cluster, voters)));
}

async function restart(ensemble: OperatedEnsemble, members: readonly VirtualMember[]): Promise<void> {
  for (const member of members) member.kill();
  for (const member of members) member.start();
  await ensemble.settle();
}

/** Starts a member that must stay out, and checks that the others keep serving. */
async function startOutsider(ensemble: OperatedEnsemble, member: VirtualMember): Promise<void> {
  ensemble.outsiders.set(member, ensemble.files(member));
  member.start();
  await ensemble.cluster.clock.advance(2_000);
  expect(member.peer?.safety?.state).toBe("staying-out");
  await ensemble.write();
}

describe("a new voter does not halt the ensemble", { timeout: 120_000 }, () => {
  it("with the files of another server of a test ensemble at the same addresses", () =>
    withEnsemble(5, [], async (ensemble) => {
      const founders = ensemble.members.slice(0, 3);
      await restart(ensemble, founders);
      await ensemble.write();
      const files = ensemble.files(founders[0]!);
      for (const member of founders) await ensemble.replace(member, new Map());
      ensemble.writes = [];
      await restart(ensemble, founders);
      await ensemble.write();
      await ensemble.replace(ensemble.members[3]!, files);
      await startOutsider(ensemble, ensemble.members[3]!);
    }));

  it("with its own files from a test ensemble, if it was added to the configuration later", () =>
    withEnsemble(3, [], async (ensemble) => {
      const founders = ensemble.members.slice(0, 2);
      await restart(ensemble, ensemble.members);
      await ensemble.write();
      for (const member of ensemble.members) member.kill();
      for (const member of founders) await ensemble.replace(member, new Map());
      const configs = founders.map(({ disk }) => Buffer.from(disk.get(CONFIG_FILE)!).toString());
      for (const [at, member] of founders.entries())
        member.configure(configs[at]!.replace(/^server\.3.*$/m, ""));
      ensemble.writes = [];
      await restart(ensemble, founders);
      await ensemble.write();
      for (const [at, member] of founders.entries()) member.configure(configs[at]!);
      await restart(ensemble, founders);
      await startOutsider(ensemble, ensemble.members[2]!);
    }));

  it("after it was started as an ensemble of its own", () =>
    withEnsemble(
      3,
      [],
      async (ensemble) => {
        const added = ensemble.members[2]!;
        await restart(ensemble, ensemble.members.slice(0, 2));
        await ensemble.write();
        await ensemble.cluster.clock.advance(BEYOND_SKEW_MS);
        const config = Buffer.from(added.disk.get(CONFIG_FILE)!).toString();
        added.configure(config.replace(/^server\.[12].*$/gm, "").concat("\nstandaloneEnabled=false"));
        added.start();
        await ensemble.create([added]);
        await ensemble.cluster.clock.advance(500);
        added.kill();
        added.configure(config);
        await startOutsider(ensemble, added);
      },
      true,
    ));
});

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

it.each([
  ["a lineage", /^$/],
  ["no lineage either", /^safety\./],
])(
  "younger foreign files without a lineage are set aside and reported in an ensemble that has %s",
  { timeout: 120_000 },
  (_, removed) =>
    withEnsemble(3, [], async (ensemble) => {
      const filesOf = (member: VirtualMember, names: RegExp) =>
        new Map([...ensemble.files(member)].filter(([name]) => !names.test(name)));
      const [outsider, ...others] = ensemble.members as [VirtualMember, ...VirtualMember[]];
      await restart(ensemble, ensemble.members);
      for (let count = 0; count < 3; count++) await ensemble.write();
      const real = filesOf(outsider, removed);
      const { writes } = ensemble;
      for (const member of ensemble.members) await ensemble.replace(member, new Map());
      ensemble.writes = [];
      await ensemble.cluster.clock.advance(BEYOND_SKEW_MS);
      await restart(ensemble, ensemble.members);
      await ensemble.write();
      await ensemble.replace(outsider, filesOf(outsider, /^safety\./));
      for (const member of others) await ensemble.replace(member, real);
      ensemble.writes = writes;
      await restart(ensemble, others);
      await restart(ensemble, [outsider]);
      expect(ensemble.members.map((each) => ensemble.hasDoubt(each))).toEqual([true, false, false]);
    }),
);

it.each([
  ["one at a time", 3_000],
  ["on two of three stopped members", 1_000],
])(
  "a wrong dataDir is corrected %s, although a health check has used more zxids than the real data",
  { timeout: 60_000 },
  (order, gapMs) =>
    withEnsemble(3, [], async (ensemble) => {
      const { cluster, members } = ensemble;
      await restart(ensemble, members);
      for (let count = 0; count < 3; count++) await ensemble.write();
      const real = new Map(
        [...ensemble.files(ensemble.leader)].filter(([name]) => !/^(safety|dropped)\./.test(name)),
      );
      const { writes } = ensemble;
      ensemble.writes = [];
      for (const member of members) await ensemble.replace(member, new Map());
      await cluster.clock.advance(BEYOND_SKEW_MS);
      await restart(ensemble, members);
      const { leader } = ensemble;
      for (let count = 0; count < 5; count++) {
        const { client } = cluster.client([leader.sid]);
        await cluster.clock.runUntil(client.create("/canary"));
        await cluster.clock.runUntil(client.delete("/canary"));
        await cluster.clock.runUntil(client.close());
      }
      await cluster.clock.advance(500);

      const followers = members.filter((each) => each !== leader);
      const isRolling = order === "one at a time";
      if (!isRolling) for (const member of members) member.kill();
      for (const member of isRolling ? [...followers, leader] : [leader, ...followers]) {
        if (isRolling || member !== leader) await ensemble.replace(member, real);
        member.start();
        await cluster.clock.advance(gapMs);
      }
      await cluster.clock.advance(6_000);
      expect(followers.map((each) => ensemble.served(each))).toEqual([writes, writes]);
    }),
);
