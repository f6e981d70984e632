import assert from "node:assert/strict";
import { statfsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { Rng } from "../../src/base/ports.ts";
import { type Client, connect } from "../../src/client/index.ts";
import type { ServerKind, ServerProcess } from "../../test/support/servers/server-process.ts";
import { until } from "../../test/support/until.ts";
import type { Testbed } from "./testbed.ts";

/** The roles when a fault begins. */
export interface FaultContext {
  readonly testbed: Testbed;
  readonly leader: ServerProcess;
  readonly follower: ServerProcess;
}

/** Finds the leader and picks one of its followers. */
export async function faultContextOf(testbed: Testbed, rng: Rng): Promise<FaultContext> {
  const leader = await testbed.ensemble.leader();
  const followers = testbed.ensemble.members.filter((member) => member !== leader);
  return { testbed, leader, follower: followers[rng.below(followers.length)]! };
}

/** The kinds of faults, as `--only` names them. */
export const KINDS = ["kill", "pause", "partition", "full-disk", "slow-disk", "clock", "upgrade"] as const;

/** A fault lasts until the testbed is healed. `inject` throws if the fault does not have its expected effect. */
export interface InjectableFault {
  readonly kind: (typeof KINDS)[number];
  readonly name: string;
  /** The server that stays down during the fault. Any other server that exits has crashed. */
  readonly ends?: "leader" | "follower";
  inject(faultContext: FaultContext): unknown;
}

const DEADLINE_MS = 60_000;
const DAY_SECONDS = 86_400;

async function withClient<T>({ ensemble }: Testbed, use: (client: Client) => Promise<T>): Promise<T> {
  const client = await connect(ensemble.connectString, { sessionTimeoutMs: 6_000 });
  return use(client).finally(() => client.close());
}

async function isolate(
  testbed: Testbed,
  member: ServerProcess,
  ways: "both" | "outgoing" = "both",
): Promise<void> {
  for (const other of testbed.ensemble.members.filter((each) => each !== member)) {
    testbed.drop(member, other);
    if (ways === "both") testbed.drop(other, member);
  }
  const hasGivenUp = async (): Promise<boolean> =>
    (await sleep(250).then(() => member.serverMode())) === "none";
  await until(`the isolated server ${member.sid} stops serving`, hasGivenUp, DEADLINE_MS);
}

/** Shrinks the file system to its current contents. The server must exit and log the reason. */
async function fillDisk(testbed: Testbed, member: ServerProcess): Promise<void> {
  const { dataDir, sid } = member;
  const logLength = member.log().length;
  const before = statfsSync(dataDir);
  const shrink = (): boolean => {
    const { blocks, bfree, bsize } = statfsSync(dataDir);
    testbed.namespaces!.resizeDisk(dataDir, (blocks - bfree) * bsize);
    return true;
  };
  try {
    await until("the disk shrinks", shrink, DEADLINE_MS);
    const hasEnded = async (): Promise<boolean> => {
      // A large write uses up the space that the log has preallocated.
      if (member.isRunning) await withClient(testbed, (client) => client.set("/probe", Buffer.alloc(50_000)));
      return !member.isRunning;
    };
    await until(`server ${sid} ends on a full disk`, hasEnded, DEADLINE_MS);
    assert(
      /ENOSPC|no space/i.test(member.log().slice(logLength)),
      `server ${sid} did not report the full disk`,
    );
  } finally {
    testbed.namespaces!.resizeDisk(dataDir, before.blocks * before.bsize);
  }
}

async function slowDisks(
  testbed: Testbed,
  members: readonly ServerProcess[],
  diskDelayMs: number,
): Promise<void> {
  const machines = members.map((member) => testbed.machine(member));
  for (const machine of machines) machine.set({ diskDelayMs });
  await until("writes are delayed", () => machines.every((each) => each.delayedWrites > 0), DEADLINE_MS);
}

/** The leader stamps each write, so the time of a write shows that the jump has reached the process. */
async function jumpClock(
  { testbed, leader, follower }: FaultContext,
  clockOffsetSeconds: number,
): Promise<void> {
  testbed.machine(leader).set({ clockOffsetSeconds });
  testbed.machine(follower).set({ clockOffsetSeconds: -clockOffsetSeconds });
  const { mtime } = await withClient(testbed, (client) => client.set("/probe", ""));
  const errorMs = Math.abs(mtime - Date.now() - clockOffsetSeconds * 1000);
  assert(errorMs < DEADLINE_MS, "a write after the clock jump does not have the leader's time");
}

async function rollTo(testbed: Testbed, kind: ServerKind): Promise<void> {
  for (const member of testbed.ensemble.members) {
    await member.stop();
    member.become(kind);
    await testbed.heal();
    await sleep(2_000);
    // The next step would silently restart a crashed server.
    for (const { sid, isRunning } of testbed.ensemble.members) assert(isRunning, `server ${sid} has crashed`);
  }
}

const fault = (
  kind: InjectableFault["kind"],
  name: string,
  inject: InjectableFault["inject"],
): InjectableFault => ({ kind, name, inject });

/** Every fault of a run. */
export const FAULTS: readonly InjectableFault[] = [
  ...(["leader", "follower"] as const).flatMap((role) => [
    { ...fault("kill", `${role} killed`, (faultContext) => faultContext[role].kill()), ends: role },
    fault("pause", `${role} paused`, (faultContext) => faultContext[role].pause()),
    fault("partition", `${role} isolated`, (faultContext) =>
      isolate(faultContext.testbed, faultContext[role]),
    ),
    {
      ...fault("full-disk", `${role}'s disk full`, (faultContext) =>
        fillDisk(faultContext.testbed, faultContext[role]),
      ),
      ends: role,
    },
    fault("slow-disk", `${role}'s disk takes 4 s`, (faultContext) =>
      slowDisks(faultContext.testbed, [faultContext[role]], 4_000),
    ),
  ]),
  fault("kill", "all killed and restarted", async ({ testbed }) => {
    await testbed.ensemble.kill(1, 2, 3);
    await testbed.heal();
  }),
  fault("partition", "leader's outgoing packets lost", ({ testbed, leader }) =>
    isolate(testbed, leader, "outgoing"),
  ),
  fault("partition", "one link of the leader lost", ({ testbed, leader, follower }) => {
    testbed.drop(leader, follower);
    testbed.drop(follower, leader);
  }),
  fault("slow-disk", "all disks take 200 ms", ({ testbed }) =>
    slowDisks(testbed, testbed.ensemble.members, 200),
  ),
  fault("clock", "leader's clock a day ahead", (faultContext) => jumpClock(faultContext, DAY_SECONDS)),
  fault("clock", "leader's clock a day behind", (faultContext) => jumpClock(faultContext, -DAY_SECONDS)),
  fault("upgrade", "rolling upgrade to Apache 3.9 and back", async ({ testbed }) => {
    await rollTo(testbed, "apache-3.9");
    await rollTo(testbed, "menagerie");
  }),
];
