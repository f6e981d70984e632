// Ensembles that span zones and regions, on links with delay and loss.
import { type Client, connect, ZooKeeperError } from "../../../src/client/index.ts";
import { ProxyProcess } from "../../../test/support/servers/proxy-process.ts";
import type { Drill } from "../drill.ts";
import { SessionGroup } from "../load/session-group.ts";
import type { Operator } from "../operator.ts";
import { damage, eventually, expectConnected, must, newestLog, restartDamaged } from "../procedures.ts";
import { BASELINE } from "../products.ts";
import { type Layout, THREE_REGIONS } from "../site/regions.ts";

const ZONES: Layout = { servers: "abc", roundTripsMs: { ab: 2, ac: 2, bc: 2 } };
const LOSS = 0.02;
/** Longer than `syncLimit`, after which Apache's members give up. */
const PARTITION_MS = 12_000;
/** A session should leave a member that is cut off after about four seconds. */
const LEAVE_MS = 5000;
/** In a blackout, leases can cost the short sessions, as docs/compatibility.md states. The long ones have no exception. */
const SHORT_SESSIONS_MS = [4000, 6000, 10_000];
const LONG_SESSIONS_MS = [12_000, 18_000, 30_000];
/** Keep-alives begin after 30 s, and close a connection after ten more seconds without a reply. */
const FIREWALL_IDLE_MS = 36_000;
const KEEP_ALIVE_GIVES_UP_MS = 45_000;
/** Without TLS a member needs fewer round trips to join, so it takes this distance to outlast `holdTime`. */
const OBSERVER_MS = 500;

const addressesOf = (op: Operator, ...ids: number[]): string[] =>
  op.servers(...ids).map(({ address }) => address);

async function startProxy(op: Operator, ...flags: string[]): Promise<ProxyProcess> {
  const proxy = await ProxyProcess.start(addressesOf(op).join(), ...flags);
  must(
    await eventually(op, async () => (await proxy.spread()).length === op.ids.length),
    "starting the proxy",
  );
  return proxy;
}

/** Returns whether the write was acknowledged. */
async function tryWrite(op: Operator, client: Client): Promise<boolean> {
  try {
    await op.ledger.write(client, "load");
    return true;
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error;
    return false;
  }
}

/** Cuts a member off, and times a write of a direct and a proxied session on it. */
async function writeThroughCutOff(op: Operator, role: string, id: number): Promise<void> {
  const listed = addressesOf(op, id, ...op.ids.filter((other) => other !== id));
  await using proxy = await startProxy(op, "--prefer", listed[0]!);
  await using direct = await connect(listed.join(), { serverOrder: "asListed" });
  await using proxied = await connect(proxy.address, { failover: "reconnect" });
  for (const client of [direct, proxied]) await op.ledger.write(client, "scripted");

  op.note(`cut off ${id}`);
  op.hazards.isolate(id);
  const cutMs = performance.now();
  const writes = Object.entries({ direct, proxied }).map(async ([route, client]) => {
    const isUnnoticed = await tryWrite(op, client);
    if (!isUnnoticed) await eventually(op, () => tryWrite(op, client));
    const waitedMs = performance.now() - cutMs;
    must(waitedMs > 1000, `placing the ${route} session`);
    op.measure(`${route} write through a cut-off ${role} ms`, waitedMs);
    op.expect(
      isUnnoticed && waitedMs < LEAVE_MS,
      `a ${route} session moves off a cut-off ${role} within 5 s`,
    );
  });
  await Promise.all([...writes, op.wait(PARTITION_MS)]);
  op.heal();
  await op.settle();
}

/** Opens sessions that move, by themselves or through the proxy. Half of them write until `signal` aborts. */
async function openMovingSessions(
  op: Operator,
  proxy: ProxyProcess,
  timeoutsMs: readonly number[],
  signal: AbortSignal,
): Promise<SessionGroup[]> {
  const keepWriting = async (client: Client): Promise<void> => {
    for (; !signal.aborted; await op.wait(1000)) await tryWrite(op, client);
  };
  const opening = timeoutsMs.map(async (timeoutMs) => {
    const [direct, proxied] = [new SessionGroup(), new SessionGroup()];
    await direct.open(addressesOf(op), 2 * op.ids.length, timeoutMs, "transparent");
    await proxied.open([proxy.address], 2, timeoutMs);
    return [direct, proxied];
  });
  const groups = (await Promise.all(opening)).flat();
  op.groups.push(...groups);
  for (const { clients } of groups)
    for (const client of clients.slice(clients.length / 2)) void keepWriting(client);
  return groups;
}

const totalOf = (groups: readonly SessionGroup[], count: "lost" | "disconnected"): number =>
  groups.reduce((sum, group) => sum + group[count], 0);

/** Ends a fault after this time. Each has a figure of its own, so that Apache's losses in another hide nothing. */
async function countLostSessions(op: Operator, fault: string, ms: number): Promise<void> {
  const before = totalOf(op.groups, "lost");
  op.note(fault);
  await op.wait(ms);
  op.heal();
  must(await op.write(1), `writing after ${fault}`);
  await op.settle();
  await op.awaitSessions();
  op.measure(`sessions lost in ${fault}`, totalOf(op.groups, "lost") - before);
}

async function underLoss(op: Operator, steps: () => Promise<void>): Promise<void> {
  op.hazards.impairLinks({ loss: LOSS });
  await steps();
  const { lost } = op.site.regions.links.dropped;
  op.note(`${lost} packets were lost`);
  must(lost > 0, "losing packets");
}

export const DRILLS: readonly Drill[] = [
  {
    name: "cut-off-member",
    summary:
      "A follower and then the leader lose the other zones, while their clients still reach every member.",
    needsIdleMachine: true,
    layout: ZONES,
    async run(op) {
      await writeThroughCutOff(op, "follower", (await op.followers())[0]!);
      await writeThroughCutOff(op, "leader", await op.leader());
    },
  },
  {
    name: "nowhere-to-move",
    summary:
      "Sessions that can move meet two blackouts of all links between the members, and then slow disks on all.",
    needsIdleMachine: true,
    layout: ZONES,
    sessionTimeoutsMs: LONG_SESSIONS_MS,
    async run(op) {
      // It runs until the drill's process exits, because its sessions count in the result.
      const proxy = await startProxy(op);
      const stop = new AbortController();
      const moving = await openMovingSessions(op, proxy, LONG_SESSIONS_MS, stop.signal);
      op.hazards.impairLinks({ loss: 1 });
      await countLostSessions(op, "a blackout of 4 s", 4000);
      op.measure("moving sessions disconnected in it", totalOf(moving, "disconnected"));
      op.hazards.impairLinks({ loss: 1 });
      await countLostSessions(op, "a blackout of 12 s", PARTITION_MS);

      await openMovingSessions(op, proxy, SHORT_SESSIONS_MS, stop.signal);
      for (const id of op.ids) op.hazards.slowDisk(id, 2000);
      await countLostSessions(op, "flushes of 2 s", 8000);
      stop.abort();
    },
  },
  {
    name: "idle-election-links",
    summary:
      "A firewall forgets idle connections, and one follower cannot reach the others for 45 s. Then the leader and another member are killed.",
    needsIdleMachine: true,
    voters: 5,
    layout: { servers: "abcaa", roundTripsMs: { ab: 30, ac: 30, bc: 30 } },
    async run(op) {
      // The next election needs the links of server 1, which keep-alives close, and the one that they keep open.
      const group = await op.openSessions(3, 30_000, 1, 2, 3);
      op.hazards.impairLinks({ idleLimitMs: FIREWALL_IDLE_MS });
      for (const other of [2, 3]) {
        op.hazards.drop(1, other);
        op.hazards.drop(other, 1);
      }
      await op.wait(KEEP_ALIVE_GIVES_UP_MS);
      for (const id of [1, 2, 3]) op.site.namespaces.heal(id);
      must((await op.leader()) === 5, "keeping the first leader");
      await op.kill(4, 5);
      await op.write(1);
      await op.settle();
      const { forgotten } = op.site.regions.links.dropped;
      op.measure("packets of forgotten connections", forgotten);
      op.expect(forgotten === 0, "the firewall forgets no connection that is still open");
      expectConnected(op, [group]);
    },
  },
  {
    name: "distant-observer",
    summary: `The leader is killed and the next one is stopped, while an observer is ${OBSERVER_MS} ms away.`,
    needsIdleMachine: true,
    voters: 5,
    observers: 1,
    layout: { servers: "aaaaab", roundTripsMs: { ab: OBSERVER_MS } },
    async run(op) {
      // A member holds a client for at most a third of its timeout, and this one needs about 3.5 s to rejoin.
      const groups = await Promise.all([18_000, 30_000].map((timeoutMs) => op.openSessions(3, timeoutMs, 6)));
      for (const end of ["kill", "stop"] as const) {
        await op[end](await op.leader());
        await op.write(1);
        await op.settle();
        await op.awaitSessions();
        const beganMs = performance.now();
        await op.withClient(6, (client) => op.ledger.write(client, "scripted"));
        must(performance.now() - beganMs > 2 * OBSERVER_MS, "delaying the link");
      }
      expectConnected(op, groups);
    },
  },
  {
    name: "lossy-repair-and-reconfig",
    summary:
      "With 2+2+1 members and 2 % loss, a damaged member is repaired from its peers, and reconfig replaces the distant leader.",
    voters: 5,
    layout: { servers: "baabcc", roundTripsMs: THREE_REGIONS },
    reconfig: true,
    run: (op) =>
      underLoss(op, async () => {
        await op.write(100, Buffer.alloc(2000));
        await restartDamaged(op, (server) => damage(newestLog(server)));
        op.expect(
          op.server(1).log().includes("is repaired: its log is intact"),
          "the member fetches its lost records",
        );
        await op.addServer(6);
        await op.start(6);
        must(await op.reconfig({ add: [6] }), "adding");
        must(await op.reconfig({ remove: [5] }), "removing");
        await op.stop(5);
        await op.settle();
        await op.write();
      }),
  },
  {
    name: "lossy-mixed-ensemble",
    summary:
      "With 2+2+1 members and 2 % loss, three members are migrated from Apache, and each product leads the other.",
    voters: 5,
    layout: { servers: "aabbc", roundTripsMs: THREE_REGIONS },
    product: BASELINE,
    run: (op) =>
      underLoss(op, async () => {
        for (const id of [1, 2, 3]) await op.restart(id, () => op.use("subject", id));
        await op.write();
        // Only migrated members remain, so one of them leads when Apache's return.
        await op.kill(4, 5);
        await op.write();
        await op.start(4, 5);
        await op.write();
        await op.awaitSessions();
        const leader = await op.leader();
        await op.kill(leader);
        await op.write();
        await op.start(leader);
      }),
  },
];
