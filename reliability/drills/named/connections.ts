// Apache's Java client on connections that the server delays.
import type { Drill } from "../drill.ts";
import { JavaClient } from "../load/java-client.ts";
import type { Operator } from "../operator.ts";
import { must } from "../procedures.ts";

/** As with TLS. Apache's NIO server does not see the close behind a delayed handshake. */
const NETTY = { serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory" };
/** Longer than the client's random delays, so that both products wait for the same retransmission. */
const ISOLATION_MS = 5000;
const CLIENT_MACHINE = 100;
const LINK_BYTES_PER_SECOND = 80_000;
const VALUES = 400;
const VALUE_BYTES = 10_000;

async function abandonWrite(op: Operator, healthy: number, lagging: number): Promise<void> {
  using java = new JavaClient("abandon", [op.server(healthy).address, op.server(lagging).address]);
  await java.step();
  await op.withClient(lagging, async (client) => {
    await client.sync();
    op.hazards.isolate(lagging);
  });
  const [{ path }] = await Promise.all([java.step<{ path: string }>(), op.wait(ISOLATION_MS)]);
  op.hazards.heal();
  // The new session waits behind the delayed handshake, and its write behind the abandoned one.
  const { data } = await op.withClient(lagging, async (client) => {
    await op.ledger.write(client, "scripted");
    return client.get(path);
  });
  const isReplaced = Buffer.from(data!).toString() !== "newer";
  const { failed } = await java.step<{ failed: number }>();
  op.measure("acknowledged writes replaced", Number(isReplaced));
  op.expect(!isReplaced, "the acknowledged value stays");
  // The late handshake takes the session from the live connection, which may cost it one write and a reconnect.
  op.note(`later writes that failed: ${failed}`);
  op.expect(failed <= 2, "the client can write again");
}

export const DRILLS: readonly Drill[] = [
  {
    name: "abandoned-handshake",
    summary:
      "A Java client sends a write behind its handshake to a cut-off follower, gives up, and writes again elsewhere.",
    config: NETTY,
    run: (op) => abandonWrite(op, 2, 1),
  },
  {
    name: "abandoned-handshake-at-observer",
    summary:
      "A Java client abandons a write at one observer, and writes again at another that has the same master.",
    voters: 2,
    observers: 2,
    config: { ...NETTY, observerMasterPort: 2191 },
    run: (op) => abandonWrite(op, 4, 3),
  },
  {
    name: "cache-over-slow-link",
    summary:
      "The holder of a LeaderLatch, with a session of 10 s, loads a CuratorCache of 4 MB at 640 kbit/s.",
    config: NETTY,
    async run(op) {
      await op.withClient(await op.leader(), async (client) => {
        await client.create("/cache");
        for (let n = 0; n < VALUES; n++)
          await client.create(`/cache/${n}`, { data: new Uint8Array(VALUE_BYTES) });
      });
      const { namespaces } = op.site;
      namespaces.add(CLIENT_MACHINE);
      op.hazards.slowLink(1, CLIENT_MACHINE, LINK_BYTES_PER_SECOND);
      const servers = op.servers(1, 2).map(({ address }) => address);
      using java = new JavaClient("cache", servers, namespaces.launcher(CLIENT_MACHINE));
      const { loadMs, overlapMs, disconnects, cached } =
        await java.step<Record<"loadMs" | "overlapMs" | "disconnects" | "cached", number>>();
      must((loadMs / 1000) * LINK_BYTES_PER_SECOND > (cached - 1) * VALUE_BYTES, "limiting the link");
      op.measure("two leaders ms", overlapMs);
      op.measure("loading the cache ms", loadMs);
      op.measure("disconnects of the leader", disconnects);
      op.expect(overlapMs === 0, "the latch never has two leaders");
      op.expect(cached > VALUES, "the cache is complete");
    },
  },
];
