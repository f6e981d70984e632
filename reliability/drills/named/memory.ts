// Servers whose memory is short. Apache has no limit, so it ignores these settings and accepts everything.
import type { Client } from "../../../src/client/index.ts";
import { Lock } from "../../../src/recipes/index.ts";
import type { Drill } from "../drill.ts";
import { StuckReaders } from "../load/stuck-readers.ts";
import { Container } from "../site/container.ts";

const MIB = 1024 * 1024;
const DATA = Buffer.alloc(50_000);
const STUCK_READERS = 200;
/** The wait that docs/compatibility.md admits while clients that do not read fill the memory. */
const STUCK_WAIT_MS = 10_000;

const lock = (client: Client, path: string) => new Lock(client, path).run(async () => {});

export const DRILLS: readonly Drill[] = [
  {
    name: "small-server-is-never-added",
    summary:
      "A server that is too small for the tree follows the leader, is never added, and is stopped again.",
    reconfig: true,
    async run(op) {
      await op.write(20, DATA);
      (await op.addServer(4, "observer")).configure({ treeMemoryLimit: MIB / 2 });
      await op.start(4);
      await op.wait(1000);
      op.expect(await op.write(5, DATA), "writes succeed while it runs");
      await op.stop(4);
      op.expect(await op.write(5, DATA), "writes succeed after it has stopped");
    },
  },
  {
    name: "small-observer",
    summary: "An observer is restarted with less memory than the tree needs.",
    needsIdleMachine: true,
    observers: 1,
    async run(op) {
      await op.write(20, DATA);
      await op.restart(4, (server) => server.configure({ treeMemoryLimit: MIB / 2 }));
      await op.wait(1000);
      op.expect(await op.write(5, DATA), "the voters accept writes");
      op.expect(op.isApache || op.server(4).log().includes("short of memory"), "the observer warns");
    },
  },
  {
    name: "small-voter",
    summary:
      "A follower is restarted with less memory than the tree needs, while clients take locks, and is then stopped.",
    async run(op) {
      await op.write(20, DATA);
      await op.pauseLoad();
      const [follower] = (await op.followers()) as [number];
      await op.restart(follower, (server) => server.configure({ treeMemoryLimit: MIB / 2 }));
      await op.wait(1000);
      await op.withClient(await op.leader(), async (client) => {
        const code = await client.create("/bulk", { data: DATA }).catch((error) => error.code);
        op.expect(op.isApache || code === "APIERROR", "bulk data is rejected");
        for (let n = 0; n < 20; n++) await lock(client, `/locks/new/l${n}`);
      });
      await op.stop(follower);
      op.expect(await op.write(5, DATA), "writes succeed after it has stopped");
      op.server(follower).configure({ treeMemoryLimit: undefined });
      op.resumeLoad();
    },
  },
  {
    name: "watches-fill-the-heap",
    summary: "One client watches 100 MB of paths on a follower whose JavaScript heap has 64 MiB.",
    async run(op) {
      const [follower] = (await op.followers()) as [number];
      await op.restart(follower, (server) => {
        server.environment = { NODE_OPTIONS: "--max-old-space-size=64" };
      });
      const server = op.server(follower);
      const { pid } = server;
      const isShed = () => server.log().includes("closing a connection that watches");
      await op.withClient(follower, async (client) => {
        const watch = (n: number) =>
          client.exists(`/${"w".repeat(4000)}${n}`, { watch() {} }).catch(() => {});
        for (let done = 0; done < 25_000 && server.isRunning && !isShed(); done += 250)
          await Promise.all(Array.from({ length: 250 }, (_, n) => watch(done + n)));
      });
      op.expect(op.isApache || isShed(), "the server closes that client's connection");
      op.expect(server.isRunning && server.pid === pid, "the server survives");
    },
  },
  {
    name: "stuck-readers-fill-the-memory",
    summary:
      "Clients that ping but never read fill the socket buffers of a follower with 256 MiB, while another reads a large value.",
    async run(op) {
      const [follower] = (await op.followers()) as [number];
      const server = op.server(follower);
      using container = op.isApache ? undefined : new Container(server, 256 * MIB);
      // The kernel then takes all their replies, so no limit on the server's own backlogs closes these clients.
      op.site.namespaces.setSendBuffers(follower, 4 * MIB);
      await op.restart(follower);
      const { pid } = server;
      const hasShed = (): boolean => server.log().includes("its client takes no replies");
      await op.withClient(follower, async (client) => {
        await client.create("/large", { data: DATA });
        await client.create("/stuck");
        using stuck = new StuckReaders();
        const paths = Array.from({ length: STUCK_READERS }, (_, n) => `/stuck/${n}`);
        await Promise.all(paths.map((path) => stuck.add(server.host, server.ports.client, path)));
        // A newer Linux grows the receive buffer of a client that does not read, and that takes over 1 MB of these.
        stuck.request("/large", 80);
        let longestMs = 0;
        // The memory fills in steps, and their number depends on how much the clients' kernel takes.
        const durationMs = (): number => (op.isApache || hasShed() ? 15_000 : 60_000);
        const startMs = performance.now();
        for (; performance.now() - startMs < durationMs(); await op.wait(100)) {
          const beganMs = performance.now();
          await client.get("/large");
          longestMs = Math.max(longestMs, performance.now() - beganMs);
        }
        op.measure("longest large read ms", longestMs, STUCK_WAIT_MS);
        const { children } = await client.children("/stuck");
        op.expect(children.length === STUCK_READERS, "the stuck clients keep their sessions");
      });
      op.note(`socket buffers reached ${Math.round((container?.peakBytes ?? 0) / MIB)} MiB`);
      op.expect(hasShed(), "the server closes stuck clients");
      op.expect(server.isRunning && server.pid === pid, "the server survives");
    },
  },
];
