// What clients notice when a leader fails, a member stops or lags, or the machines are merely slow.
import { createHash } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { availableParallelism, setPriority } from "node:os";
import { type Client, connect, op as operation } from "../../../src/client/index.ts";
import { spawnChild } from "../../../test/support/processes/spawn-child.ts";
import type { Drill } from "../drill.ts";
import type { SessionGroup } from "../load/session-group.ts";
import type { Operator } from "../operator.ts";
import { expectConnected } from "../procedures.ts";

/** The shortest session that the sample timing allows. */
const SHORTEST_MS = 4000;
/** Beside a busy loop, a thread with this priority gets about 4 % of a processor. */
const STARVED_NICENESS = 14;

/** Opens 30 sessions of 4 to 6 s on these servers, and waits until their clients are idle. */
async function shortSessions(op: Operator, ...ids: number[]): Promise<SessionGroup[]> {
  const groups: SessionGroup[] = [];
  for (const timeoutMs of [SHORTEST_MS, 5000, 6000])
    groups.push(await op.openSessions(10, timeoutMs, ...ids));
  await op.wait(2000);
  return groups;
}

/** The leader's epoch, which every election raises. */
async function epochOf(op: Operator): Promise<number> {
  const status = await op.server(await op.leader()).poll("srvr");
  return Number(BigInt(/Zxid: (0x\w+)/.exec(status)![1]!) >> 32n);
}

function silentLeader(
  name: string,
  summary: string,
  fault: (op: Operator, leader: number) => Promise<void>,
): Drill {
  return {
    name,
    summary,
    observers: 1,
    writeIntervalMs: 50,
    async run(op) {
      const leader = await op.leader();
      const groups = await shortSessions(op, ...op.ids.filter((id) => id !== leader));
      await fault(op, leader);
      expectConnected(op, groups);
      op.expect(op.load.longestOutageMs < 2500, "writes resume within 2.5 s");
    },
  };
}

function withoutElection(name: string, summary: string, trouble: (op: Operator) => Promise<void>): Drill {
  return {
    name,
    summary,
    async run(op) {
      const before = await epochOf(op);
      await trouble(op);
      op.measure("elections", (await epochOf(op)) - before);
    },
  };
}

/** Sets a znode at this rate through one server until `signal` aborts. Failed writes are not repeated. */
async function writeAtRate(
  op: Operator,
  client: Client,
  perSecond: number,
  bytes: number,
  signal: AbortSignal,
): Promise<void> {
  const data = Buffer.alloc(bytes);
  const beganMs = performance.now();
  let inFlight = 0;
  for (let sent = 0; !signal.aborted; await op.wait(10)) {
    for (; sent < ((performance.now() - beganMs) * perSecond) / 1000; sent++) {
      if (inFlight >= 1000 || client.state !== "connected") continue;
      inFlight++;
      const done = (): number => inFlight--;
      client.set("/", data).then(done, done);
    }
  }
}

/** Lowers the priority of all threads of a process. */
function starve(pid: number): void {
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      setPriority(Number(thread), STARVED_NICENESS);
    } catch (error) {
      // The thread may have ended since it was listed.
      if (existsSync(`/proc/${pid}/task/${thread}`)) throw error;
    }
  }
}

/** Writes through one server for 20 s, while this many busy loops run for each processor. */
async function writeBesideBusyLoops(op: Operator, loopsPerProcessor: number, id: number): Promise<void> {
  const loops = Array.from({ length: loopsPerProcessor * availableParallelism() }, () =>
    spawnChild(["sh", "-c", "while :; do :; done"]),
  );
  const stop = new AbortController();
  const writer = op.withClient(id, (client) => writeAtRate(op, client, 2000, 100, stop.signal));
  await op.wait(20_000);
  for (const loop of loops) loop.kill("SIGKILL");
  stop.abort();
  await writer;
}

async function busyFailovers(op: Operator, rounds: number): Promise<void> {
  const stop = new AbortController();
  const writers = op.ids.map((id) =>
    op.withClient(id, (client) => writeAtRate(op, client, 5000 / op.ids.length, 100, stop.signal)),
  );
  let dropped = 0;
  for (let round = 0; round < rounds; round++) {
    const leader = await op.leader();
    const group = await op.openSessions(1, 40_000, 4);
    await op.wait(1000);
    await op.kill(leader);
    await op.settle();
    await op.start(leader);
    dropped += group.disconnected;
  }
  stop.abort();
  await Promise.all(writers);
  op.measure("failovers in which the observer dropped its clients", dropped);
  op.expect(dropped === 0, "the observer keeps its clients");
}

export const DRILLS: readonly Drill[] = [
  silentLeader("frozen-leader", "The leader freezes for good.", async (op, leader) => {
    op.freeze(leader);
    await op.wait(16_000);
  }),
  silentLeader(
    "leader-without-network",
    "All packets between the leader and the other members are lost.",
    async (op, leader) => {
      op.hazards.isolate(leader);
      await op.wait(16_000);
    },
  ),
  silentLeader("leader-returns", "The leader freezes for 3 s.", async (op, leader) => {
    op.freeze(leader);
    await op.wait(3000);
    op.thaw(leader);
    await op.wait(6000);
  }),
  {
    name: "frozen-apache-leader",
    summary: "An Apache leader freezes for good, and the other voters run the product under test.",
    startsStopped: true,
    async run(op) {
      op.use("apache-3.9", 3);
      await op.start(2, 3);
      await op.start(1);
      op.resumeLoad();
      op.expect((await op.leader()) === 3, "the Apache server leads");
      const groups = await shortSessions(op, 1, 2);
      op.freeze(3);
      await op.wait(16_000);
      expectConnected(op, groups);
    },
  },
  withoutElection("slow-disks-cause-no-election", "Every disk needs 2 s for a write.", async (op) => {
    for (const id of op.ids) op.hazards.slowDisk(id, 2000);
    await op.wait(12_000);
    op.heal();
  }),
  withoutElection(
    "paused-members-cause-no-election",
    "Each follower is paused or cut off, and then all members together.",
    async (op) => {
      const [first, second] = (await op.followers()) as [number, number];
      for (const ids of [[first], [first, second], op.ids]) {
        op.freeze(...ids);
        await op.wait(3000);
        op.thaw(...ids);
        await op.wait(1000);
      }
      op.hazards.isolate(second);
      await op.wait(4000);
      op.heal();
    },
  ),
  {
    ...withoutElection(
      "busy-machine-causes-no-election",
      "Twenty busy loops for each processor compete with the servers.",
      (op) => writeBesideBusyLoops(op, 20, 1),
    ),
    isCpuBound: true,
  },
  {
    ...withoutElection(
      "busy-leader-causes-no-election",
      "Only the leader is starved: its threads yield to one busy loop for each processor.",
      async (op) => {
        starve(op.server(await op.leader()).pid);
        await writeBesideBusyLoops(op, 1, (await op.followers())[0]!);
      },
    ),
    isCpuBound: true,
  },
  withoutElection(
    "large-snapshot-causes-no-election",
    "A follower without data fetches 300,000 znodes.",
    async (op) => {
      await op.withClient(await op.leader(), async (client) => {
        for (let parent = 0; parent < 300; parent++) {
          const paths = Array.from({ length: 999 }, (_, child) => `/tree-${parent}/${child}`);
          await client.multi(
            [`/tree-${parent}`, ...paths].map((path) => operation.create(path, { data: Buffer.alloc(100) })),
          );
        }
      });
      await op.restart((await op.followers())[0]!, (server) => server.empty());
    },
  ),
  {
    name: "stop-with-slow-reader",
    summary:
      "A follower stops while one of its clients does not read. The others watch a znode that keeps changing.",
    async run(op) {
      const [follower, other] = (await op.followers()) as [number, number];
      const group = await op.openSessions(34, 6000, follower, other);
      for (const client of group.clients) await client.watch("/", { mode: "persistent" });
      const stop = new AbortController();
      const writer = op.withClient(other, (client) => writeAtRate(op, client, 2, 1, stop.signal));
      await op.slowReader(follower);
      await op.wait(1000);
      const beganMs = performance.now();
      await op.stop(follower);
      op.measure("time to stop ms", performance.now() - beganMs);
      await op.wait(9000);
      stop.abort();
      await writer;
      op.expect(group.lost === 0, "no session is lost");
    },
  },
  {
    name: "lagging-observer",
    summary: "An observer behind a link of 500 kB/s falls 8 s behind.",
    observers: 1,
    async run(op) {
      const leader = await op.leader();
      const groups = await shortSessions(op, 4);
      op.hazards.slowLink(leader, 4, 500_000);
      await op.withClient(leader, (client) =>
        writeAtRate(op, client, 30, 25_000, AbortSignal.timeout(15_000)),
      );
      await op.wait(10_000);
      expectConnected(op, groups);
    },
  },
  {
    name: "abandoned-write",
    summary: "A create is stuck at a follower. Its client moves and reads, and then the leader dies.",
    config: { "leaderChange.holdTime": 10_000 },
    async run(op) {
      const leader = await op.leader();
      const [first, second] = (await op.followers()) as [number, number];
      const before = await connect(op.server(first).address, {
        sessionTimeoutMs: 30_000,
        failover: "reconnect",
      });
      op.hazards.drop(first, leader);
      before.create("/lock", { mode: "ephemeral" }).catch(() => {});
      await op.wait(200);
      const after = await connect(op.server(second).address, {
        sessionTimeoutMs: 30_000,
        session: before.session!,
        failover: "reconnect",
      });
      await after.exists("/lock");
      await op.kill(leader);
      await op.wait(500);
      await op.settle();
      await op.write(1);
      await before.close({ session: "keep" });
      const stat = await op.withClient(await op.leader(), (client) => client.exists("/lock"));
      op.measure("znodes created by the abandoned write", stat === null ? 0 : 1);
      await after.close({ session: "keep" });
    },
  },
  {
    name: "busy-failovers",
    summary: "The leader is killed 30 times at 5,000 writes a second.",
    observers: 1,
    isCpuBound: true,
    run: (op) => busyFailovers(op, 30),
  },
  {
    name: "transfer-with-frozen-apache-follower",
    summary: "The leader is asked to hand over just after one of its two Apache followers has frozen.",
    config: { "admin.enableServer": true },
    startsStopped: true,
    properties: {
      "zookeeper.DigestAuthenticationProvider.superDigest": `super:${createHash("sha1").update("super:s3cr3t").digest("base64")}`,
    },
    async run(op) {
      op.use("apache-3.9", 1, 2);
      for (const id of [1, 2]) op.server(id).configure({ "admin.enableServer": false });
      await op.start(1, 3);
      await op.start(2);
      op.resumeLoad();
      await op.write();
      op.freeze(2);
      // Apache has no such command, so its leader simply continues.
      if (!op.isApache) {
        const request = { method: "POST", headers: { authorization: "digest super:s3cr3t" } };
        const response = await fetch(
          `http://${op.server(3).host}:${op.server(3).ports.admin}/commands/transfer_leadership`,
          request,
        );
        op.expect(
          (await response.text()).includes("server 2 failed to answer"),
          "the transfer names the frozen follower",
        );
      }
      await op.wait(3000);
      op.expect(op.load.longestOutageMs < 2500, "writes continue");
    },
  },
];
