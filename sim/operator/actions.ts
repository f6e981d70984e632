import type { Rng } from "../../src/base/ports.ts";
import { dataOf, type Files } from "../recovery/timeline.ts";
import { CONFIG_FILE } from "../virtual/virtual-config.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import { Deviation, type OperatedEnsemble } from "./operated-ensemble.ts";

/** What an action works with. */
export interface Scene {
  readonly site: OperatedEnsemble;
  readonly rng: Rng;
  /** Copies of members' directories from earlier in the run. */
  readonly backups: Files[];
  readonly foreign: readonly Files[];
  /** Whether every lineage still reaches back to the first epoch. Without it, Apache's files cannot be told apart. */
  hasOrigin: boolean;
}

/** Each action begins and ends with an ensemble in which all members but the outsiders serve. */
export const ACTIONS = {
  write: ({ site }) => site.write(),
  "restart the leader": ({ site }) => restart(site, [site.leader]),
  "restart all": ({ site, rng }) => restart(site, shuffled(site.members, rng)),
  async "rolling restart"({ site, rng }) {
    for (const member of shuffled(site.members, rng)) await restart(site, [member]);
  },
  async "emptied directory"(scene) {
    const { voters, outsiders } = scene.site;
    // The others would wait, because the emptied voter and those that stay out could have been a quorum.
    if (2 * (voters.filter((each) => outsiders.has(each)).length + 1) > voters.length) return;
    // An empty member cannot tell foreign files without a lineage from the real ones.
    if ([...outsiders.values()].every((files) => files.has("safety.lineage")))
      await tamper(scene, () => new Map());
  },
  "old directory": (scene) => tamper(scene, () => pick(scene.backups, scene.rng)),
  "deleted epoch files": (scene) => tamper(scene, (files) => without(files, /Epoch$/)),
  async "deleted safety files"(scene) {
    if (scene.site.outsiders.size > 0) return;
    scene.hasOrigin = false;
    await tamper(scene, (files) => without(files, /^safety\./));
  },
  /** A swapped `myid` has the same effect. */
  async "swapped directories"({ site, rng }) {
    const [a, b] = shuffled(insiders(site), rng) as [VirtualMember, VirtualMember];
    for (const member of [a, b]) member.kill();
    const ofA = site.files(a);
    const ofB = site.files(b);
    await site.replace(a, ofB);
    await site.replace(b, ofA);
    await restart(site, [a, b]);
  },
  async "foreign directory"(scene) {
    const { site, rng } = scene;
    const member = pick(insiders(site), rng);
    const outVoters = site.voters.filter((each) => each === member || site.outsiders.has(each));
    if (2 * outVoters.length >= site.voters.length || !scene.hasOrigin) return;
    const files = without(pick(scene.foreign, rng), rng.below(2) === 0 ? /^safety\./ : /^$/);
    await site.replace(member, files);
    site.outsiders.set(member, files);
    await restart(site, rng.below(2) === 0 ? [member] : shuffled(site.members, rng));
  },
  async "corrected directory"({ site, rng, backups }) {
    for (const member of [...site.outsiders.keys()]) {
      await site.replace(member, pick(backups, rng));
      await restart(site, [member]);
    }
  },
  "old directories on all voters": voterRollback,
  "standalone interlude": standaloneInterlude,
  "wrong dataDir on all": wrongDirectories,
  "elections without writes, and an old directory": reusedEpoch,
  "power failure during a write, and a new disk": unacknowledgedWrite,
} satisfies Record<string, (scene: Scene) => Promise<void>>;

export type ActionName = keyof typeof ACTIONS;

async function restart(
  site: OperatedEnsemble,
  members: readonly VirtualMember[],
  serving?: VirtualMember[],
): Promise<void> {
  for (const member of members) member.kill();
  for (const member of members) {
    member.start();
    await site.cluster.clock.advance(20);
  }
  await site.settle(serving);
}

/** Changes the directory of one member, and starts it again, alone or with all others. */
async function tamper({ site, rng }: Scene, change: (files: Files) => Files): Promise<void> {
  const member = pick(insiders(site), rng);
  member.kill();
  await site.replace(member, change(site.files(member)));
  await restart(site, rng.below(2) === 0 ? [member] : shuffled(site.members, rng));
}

/** An observer then holds committed txns that the voters lack. It must keep them, and must not stop the voters. */
async function voterRollback({ site, rng }: Scene): Promise<void> {
  if (site.outsiders.size > 0) return;
  const old = site.files(site.leader);
  await site.write();
  site.writes.pop();
  for (const member of site.members) member.kill();
  const observers = site.members.slice(site.voters.length);
  for (const member of site.voters) await site.replace(member, old);
  for (const member of observers) site.outsiders.set(member, site.files(member));
  await restart(site, shuffled(site.members, rng));
  for (const member of observers) await site.replace(member, new Map());
  await restart(site, observers);
}

/** The standalone server and the ensemble both write, under the same zxids. The ensemble's writes must win. */
async function standaloneInterlude({ site, rng }: Scene): Promise<void> {
  if (site.outsiders.size > 0) return;
  await site.write();
  const member = pick(site.voters, rng);
  const config = Buffer.from(member.disk.get(CONFIG_FILE)!).toString();
  member.kill();
  await site.settle();
  await site.write();
  member.configure(config.replace(/^(server\.|standaloneEnabled).*$/gm, "").concat("\nclientPort=2181"));
  await site.confirmStandalone(member);
  member.start();
  for (let count = 1 + rng.below(3); count > 0; count--) await site.create([member]);
  member.kill();
  member.configure(config);
  await restart(site, rng.below(2) === 0 ? [member] : shuffled(site.members, rng));
  if (!site.hasDoubt(member)) throw new Deviation(`server ${member.sid} does not report its standalone txns`);
}

/** All members come up empty, and the operator corrects them one by one. */
async function wrongDirectories(scene: Scene): Promise<void> {
  const { site, rng } = scene;
  if (site.outsiders.size > 0) return;
  await site.write();
  const hasSafetyFiles = rng.below(2) === 0;
  for (const member of site.members) member.kill();
  const real = new Map(
    site.members.map((each) => [each, without(site.files(each), hasSafetyFiles ? /^$/ : /^safety\./)]),
  );
  const { writes } = site;
  site.writes = [];
  for (const member of site.members) await site.replace(member, new Map());
  // The members' clocks differ by up to 20 s.
  await site.cluster.clock.advance(30_000);
  for (let count = 1 + rng.below(3); count > 0; count--) await restart(site, site.members);
  await site.write();
  site.writes = writes;
  const corrected: VirtualMember[] = [];
  for (const member of shuffled(site.members, rng)) {
    await site.replace(member, real.get(member)!);
    member.start();
    corrected.push(member);
    const hasQuorum = 2 * corrected.filter((each) => site.voters.includes(each)).length > site.voters.length;
    if (hasQuorum) await site.settle(corrected);
    else await site.cluster.clock.advance(2_000);
  }
  scene.hasOrigin &&= hasSafetyFiles;
}

/** The absent members have epochs without txns, whose numbers the others use again for new writes. */
async function reusedEpoch({ site, rng }: Scene): Promise<void> {
  if (site.outsiders.size > 0) return;
  const [replaced, ...others] = shuffled(site.voters, rng) as [VirtualMember, ...VirtualMember[]];
  const absent = others.slice(0, others.length / 2);
  const intact = others.slice(others.length / 2);
  for (const member of site.members) member.kill();
  const old = site.files(replaced);
  for (let count = 1 + rng.below(2); count > 0; count--) await restart(site, [replaced, ...absent]);
  for (const member of absent) member.kill();
  await site.replace(replaced, old);
  await restart(site, [replaced, ...intact]);
  await site.write();
  if (rng.below(2) === 0) replaced.kill();
  await restart(site, absent);
  await restart(
    site,
    site.members.filter(({ isOn }) => !isOn),
  );
}

/** Only the leader logs a write, and a bare majority waits. With five voters, the three intact ones prove that no quorum had it. */
async function unacknowledgedWrite({ site, rng }: Scene): Promise<void> {
  if (site.outsiders.size > 0) return;
  const { cluster, leader } = site;
  const { client } = cluster.client([leader.sid]);
  await cluster.clock.runUntil(client.exists("/"));
  await cluster.clock.advance(100);
  for (const member of site.members) if (member !== leader) member.pause();
  const path = site.nextPath();
  client.create(path, { data: dataOf(path) }).catch(() => undefined);
  await cluster.clock.advance(100);
  for (const member of site.members) member.kill();
  void client.close().catch(() => undefined);
  const [replaced, ...intact] = shuffled(
    site.voters.filter((each) => each !== leader),
    rng,
  ) as [VirtualMember];
  await site.replace(replaced, new Map());
  await site.replace(leader, without(site.files(leader), /^dropped\./));
  const majority = [replaced, ...intact.slice(0, (site.voters.length - 1) / 2)];
  for (const member of majority) member.start();
  await site.awaitWaiting();
  // With three voters the write may have been acknowledged, so it must survive.
  const isKept = site.voters.length === 3;
  if (isKept) site.writes.push(path);
  await restart(
    site,
    site.members.filter((each) => !each.isOn && (isKept || each !== leader)),
  );
  await site.write();
  await restart(site, [leader]);
  if (site.hasDoubt(leader)) throw new Deviation(`server ${leader.sid} reports ${path} as doubtful`);
}

function insiders(site: OperatedEnsemble): VirtualMember[] {
  return site.members.filter((each) => !site.outsiders.has(each));
}

function without(files: Files, names: RegExp): Files {
  return new Map([...files].filter(([name]) => !names.test(name)));
}

export function pick<T>(items: readonly T[], rng: Rng): T {
  return items[rng.below(items.length)]!;
}

function shuffled<T>(items: readonly T[], rng: Rng): T[] {
  const left = [...items];
  return items.map(() => left.splice(rng.below(left.length), 1)[0]!);
}
