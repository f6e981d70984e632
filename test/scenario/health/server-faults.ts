import { mkdirSync, promises, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, vi } from "vitest";
import { pauseTimer } from "../../../src/base/real-time.ts";
import { type Client, connect, op } from "../../../src/client/index.ts";
import { processMemory } from "../../../src/server/memory/process-budget.ts";
import { nodeTimer } from "../../../src/server/node-ports.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { WireClient } from "../../support/clients/wire-client.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { dataDirWithCounters } from "../../support/data/sequence-counters.ts";
import { range } from "../../support/data/storage.ts";
import { freePort } from "../../support/free-port.ts";
import { TestCa, validDays } from "../../support/security/test-ca.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import {
  startInProcessServer,
  stopInProcessServers,
  temporaryDirectory,
} from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";
import type { Incident, Row } from "./incident.ts";

type Settings = Record<string, string>;

interface World {
  readonly zk: Client;
  readonly securePort: number;
  /** The path of a file in the test's directory. */
  readonly at: (name: string) => string;
}

interface Fault {
  readonly settings?: (at: World["at"]) => Settings | Promise<Settings>;
  /** What the tools and the log must say. */
  readonly text: string;
  readonly logged?: string;
  /** Resolves with the function that removes the cause. */
  provoke(world: World): Promise<() => unknown>;
}

const DEADLINE_MS = 60_000;
const ADMIN = {
  "admin.enableServer": "true",
  "admin.serverPort": "0",
  "admin.serverAddress": "127.0.0.1",
  "admin.httpApi": "readOnly",
};
const clients: Client[] = [];
const ca = new TestCa();
const FILES = { key: ca.issue("server"), trust: ca.pem, crl: ca.revocationList([]) };

afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all(clients.splice(0).map((client) => client.close()));
  await stopInProcessServers();
});

const withTls = (at: World["at"]): Settings => ({
  secureClientPort: "0",
  secureClientPortAddress: "127.0.0.1",
  "client.certReload": "true",
  "ssl.keyStore.location": at("key"),
  "ssl.trustStore.location": at("trust"),
  "ssl.crl.location": at("crl"),
});

function replaced(text: string, files: Partial<typeof FILES>): Fault {
  return {
    text,
    settings: withTls,
    async provoke({ at }) {
      writeAll(at, files);
      return () => writeAll(at, FILES);
    },
  };
}

function writeAll(at: World["at"], files: Partial<typeof FILES>): void {
  for (const [name, content] of Object.entries(files)) writeFileSync(at(name), content);
}

const creating =
  (...operations: Parameters<Client["multi"]>[0]): Fault["provoke"] =>
  async ({ zk }) => {
    await zk.ensurePath("/app");
    await zk.multi(operations);
    return () => zk.deleteAll("/app");
  };

/** By the ids of the conditions that each one causes. */
const FAULTS: Record<string, Fault> = {
  "certificate-expiring authority-expiring revocation-list-expiring": replaced("CN=soon expires on", {
    key: ca.issue("soon", validDays(-336, 29)),
    trust: ca.pem + new TestCa("Old", 29).pem,
    crl: ca.revocationList([], validDays(-336, 29)),
  }),
  "certificate-expired revocation-list-expired": replaced("CN=past expired on", {
    key: ca.issue("past", validDays(-3, -1)),
    crl: ca.revocationList([], validDays(-3, -1)),
  }),
  "tls-reload-failing": replaced("cannot be reloaded", { key: FILES.key.slice(0, 300) }),
  "client-certificate-expiring": {
    text: "the client at 127.0.0.1 expires",
    logged: "the client CN=billing at 127.0.0.1 expires",
    settings: withTls,
    async provoke({ securePort }) {
      const pem = ca.issue("billing", validDays(-336, 29));
      const client = await connect(`127.0.0.1:${securePort}`, { tls: { ca: ca.pem, cert: pem, key: pem } });
      return () => client.close();
    },
  },
  "backup-failing backup-overdue": {
    text: "Scheduled backups fail",
    settings: (at) => ({ "backup.to": at("key/backups"), "backup.interval": "1s" }),
    provoke:
      async ({ at }) =>
      () => {
        rmSync(at("key"));
        mkdirSync(at("key"));
      },
  },
  "server-disk-nearly-full": {
    text: "disk is nearly full",
    async provoke() {
      const space = {
        type: 0xef53,
        files: 1e6,
        ffree: 5e5,
        bfree: 9e5,
        bsize: 4096,
        blocks: 1e6,
        bavail: 1e5,
      };
      vi.spyOn(promises, "statfs").mockImplementation(async () => ({ frsize: space.bsize, ...space }));
      return () => Object.assign(space, { bavail: 9e5 });
    },
  },
  "tree-memory-low": {
    text: "memory limit",
    logged: "the tree is short of memory",
    settings: () => ({ treeMemoryLimit: "100000" }),
    provoke: creating(op.create("/app/big", { data: Buffer.alloc(85_000) })),
  },
  "children-near-limit": {
    text: "The child list of /app takes 87 %",
    provoke: creating(...range(100, 999).map((at) => op.create(`/app/${at}`.padEnd(1005, "x")))),
  },
  "sequence-near-overflow": {
    text: "The sequence counter of /app is 2000000001",
    settings: async () => ({ dataDir: await dataDirWithCounters({ "/app": 2_000_000_000 }) }),
    provoke: creating(op.create("/app/child")),
  },
  "container-backlog": {
    text: "await deletion",
    settings: () => ({
      extendedTypesEnabled: "true",
      "znode.container.checkIntervalMs": "100",
      "znode.container.maxPerMinute": "60",
    }),
    provoke: creating(
      ...range(1, 300).map((at) => op.create(`/app/${at}`, { mode: "persistent-ttl", ttlMs: 1 })),
    ),
  },
  "quota-nearly-used": {
    text: "95 of 100 bytes",
    async provoke({ zk }) {
      // The sum of both quotas is less than half used.
      for (const [path, data] of Object.entries({ "/app/full": "x".repeat(95), "/app/empty": "" })) {
        await zk.createAll(path, { data });
        await zk.createAll(`/zookeeper/quota${path}/zookeeper_limits`, { data: "count=-1,bytes=100" });
        await zk.create(`/zookeeper/quota${path}/zookeeper_stats`, { data: "count=0,bytes=0" });
      }
      return () => zk.set("/app/full", "");
    },
  },
  "quota-not-enforced": {
    text: "The hard quota of /app is not enforced",
    async provoke({ zk }) {
      const limits = "/zookeeper/quota/app/zookeeper_limits";
      await zk.createAll(limits, { data: "count=-1,bytes=-1=;countHardLimit=1000" });
      return () => zk.set(limits, "count=1000,bytes=-1");
    },
  },
  "process-memory-low": {
    text: "short of memory",
    async provoke() {
      const { arbiter } = processMemory();
      const check = vi.spyOn(arbiter, "check").mockImplementation(() => {
        arbiter.isShort = true;
        return 0;
      });
      return () => check.mockRestore();
    },
  },
};

export async function start(settings: Settings) {
  // The server's periodic checks and the tools' pauses are shortened.
  const timer = {
    ...nodeTimer,
    after: (ms: number, run: () => void) => nodeTimer.after(ms === 5000 ? 50 : ms, run),
  };
  vi.spyOn(pauseTimer, "start").mockImplementation((resume) => resume());
  const { server, port, log } = await startInProcessServer({ ...ADMIN, ...settings }, { timer });
  await server.ready();
  return { server, log, address: `127.0.0.1:${port}`, dashboard: new DashboardCaller(server.adminPort!) };
}

/** Runs the real commands. While the cause lasts, a tool's report counts only if it has `text`. */
function incident(
  address: string,
  dashboard: DashboardCaller,
  text: string,
  recover: () => unknown,
): Incident {
  const command = async (line: string) =>
    JSON.parse((await runMenagerie(`${line} --json --server ${address}`.split(" "))).out);
  let wanted = text;
  const idsIn = ({ findings }: { findings: readonly { id?: string | undefined }[] }) =>
    JSON.stringify(findings).includes(wanted) ? findings.map(({ id }) => id) : [];
  return {
    reports: async () => ({
      dashboard: idsIn(await dashboard.call("overview")),
      status: idsIn(await command("status")),
      "status without the AdminServer": idsIn(await command("status --admin none")),
      top: idsIn(await command("top")),
      doctor: idsIn(await command("doctor")),
    }),
    async removeCause() {
      const verdict = expect.stringMatching(/warning|error/);
      expect(await command("status")).toMatchObject({ healthy: true, verdict, gaps: [] });
      wanted = "";
      await recover();
    },
  };
}

async function provoke(fault: Fault): Promise<Incident> {
  const directory = temporaryDirectory("health");
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const at = (name: string): string => join(directory, name);
  writeAll(at, FILES);
  const { server, log, address, dashboard } = await start((await fault.settings?.(at)) ?? {});
  const zk = await connect(address);
  clients.push(zk);
  const recover = await fault.provoke({ zk, at, securePort: server.secureClientPort! });
  const isLogged = () => log.lines.some(({ message }) => message.includes(fault.logged ?? fault.text));
  await until("the log", isLogged, DEADLINE_MS);
  return incident(address, dashboard, fault.text, recover);
}

async function useUpDescriptors(): Promise<Incident> {
  const adminPort = await freePort();
  const server = await startServerProcess("menagerie", {
    launcher: ["sh", "-c", 'ulimit -n 1024 && exec "$@"', "sh"],
    config: { ...ADMIN, "admin.serverPort": adminPort, maxClientCnxns: 0, tickTime: 30_000 },
  });
  onTestFinished(() => server.dispose());
  vi.spyOn(pauseTimer, "start").mockImplementation((resume) => resume());
  const sessions: WireClient[] = [];
  while (sessions.length < 860)
    sessions.push(...(await Promise.all(range(1, 20).map(() => WireClient.connect(server.port)))));
  const text = "of 1024 file descriptors";
  await until("the log", () => server.log().includes(text), DEADLINE_MS);
  return incident(server.address, new DashboardCaller(adminPort), text, () => {
    for (const session of sessions) session.destroy();
  });
}

const RISKY: Record<string, Settings> = {
  "force-sync-off": { forceSync: "no" },
  "digest-off": { "digest.enabled": "false" },
  "empty-snapshot-trusted": { "snapshot.trust.empty": "true" },
  "session-timeout-forced-long": { minSessionTimeout: "600000", maxSessionTimeout: "600000" },
  "snapshots-too-frequent": { snapCount: "10" },
  "purge-too-rare": { "autopurge.purgeInterval": "400" },
  "acls-skipped": { skipACL: "yes" },
};

/** Settings need the AdminServer, and change only with a new start. */
async function misconfigure(): Promise<Incident> {
  let started = await start(Object.assign({}, ...Object.values(RISKY)));
  return {
    async reports() {
      const { address, dashboard, server } = started;
      const { "status without the AdminServer": _, ...tools } = await incident(
        address,
        dashboard,
        "",
        () => {},
      ).reports();
      const page = await (await fetch(`http://127.0.0.1:${server.adminPort}/metrics`)).text();
      return { ...tools, metrics: page.match(/(?<=^menagerie_finding\{.*condition=")[\w-]+/gm) ?? [] };
    },
    async removeCause() {
      started = await start({ forceSync: "yes" });
    },
  };
}

export const SERVER_FAULTS: Row[] = [
  ["risky settings", Object.keys(RISKY), misconfigure],
  ...Object.entries(FAULTS).map(
    ([title, fault]): Row => [`${title} on a real server`, title.split(" "), () => provoke(fault)],
  ),
];
// Only Linux reports the descriptors of a process.
if (process.platform === "linux")
  SERVER_FAULTS.push([
    "a process that runs out of descriptors",
    ["descriptors-nearly-used"],
    useUpDescriptors,
  ]);
