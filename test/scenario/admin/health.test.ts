import { mkdirSync, promises, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { pauseTimer } from "../../../src/base/real-time.ts";
import { type Client, connect, op } from "../../../src/client/index.ts";
import { RESOURCE_CHECKS } from "../../../src/monitor/health/resource-checks.ts";
import { processMemory } from "../../../src/server/memory/process-budget.ts";
import { nodeTimer } from "../../../src/server/node-ports.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { dataDirWithCounters } from "../../support/data/sequence-counters.ts";
import { range } from "../../support/data/storage.ts";
import { TestCa, validDays } from "../../support/security/test-ca.ts";
import {
  startInProcessServer,
  stopInProcessServers,
  temporaryDirectory,
} from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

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
const ca = new TestCa();
const FILES = { key: ca.issue("server"), trust: ca.pem, crl: ca.revocationList([]) };

afterEach(async () => {
  vi.restoreAllMocks();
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
    key: ca.issue("soon", validDays(-1, 29)),
    trust: ca.pem + new TestCa("Old", 29).pem,
    crl: ca.revocationList([], validDays(-1, 29)),
  }),
  "certificate-expired revocation-list-expired": replaced("CN=past expired on", {
    key: ca.issue("past", validDays(-3, -1)),
    crl: ca.revocationList([], validDays(-3, -1)),
  }),
  "client-certificate-expiring": {
    text: "the client at 127.0.0.1 expires",
    logged: "the client CN=billing at 127.0.0.1 expires",
    settings: withTls,
    async provoke({ securePort }) {
      const pem = ca.issue("billing", validDays(-1, 29));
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
      const space = { bsize: 4096, blocks: 1e6, bavail: 1e5 };
      vi.spyOn(promises, "statfs").mockImplementation(async () => ({ ...space }) as never);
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
      await zk.create("/app", { data: "x".repeat(95) });
      await zk.createAll("/zookeeper/quota/app/zookeeper_limits", { data: "count=-1,bytes=100" });
      await zk.create("/zookeeper/quota/app/zookeeper_stats", { data: "count=0,bytes=0" });
      return () => zk.set("/app", "");
    },
  },
  "process-memory-low": {
    text: "short of memory",
    async provoke() {
      const { arbiter } = processMemory();
      const check = vi
        .spyOn(arbiter, "check")
        .mockImplementation(() => void Object.assign(arbiter, { isShort: true }));
      return () => check.mockRestore();
    },
  },
};

async function start(settings: Settings) {
  // The server's periodic checks and the tools' pauses are shortened.
  const timer = {
    ...nodeTimer,
    after: (ms: number, run: () => void) => nodeTimer.after(ms === 5000 ? 50 : ms, run),
  };
  vi.spyOn(pauseTimer, "start").mockImplementation((resume) => resume());
  const admin = { "admin.enableServer": "true", "admin.serverPort": "0", "admin.serverAddress": "127.0.0.1" };
  const { server, port, log } = await startInProcessServer({ ...admin, ...settings }, { timer });
  await server.ready();
  return { server, log, address: `127.0.0.1:${port}`, dashboard: new DashboardCaller(server.adminPort!) };
}

test.each(Object.entries(FAULTS))(
  "the log and every tool report %s until the cause is removed",
  async (title, fault) => {
    const directory = temporaryDirectory("health");
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const at = (name: string): string => join(directory, name);
    writeAll(at, FILES);
    const { server, log, address, dashboard } = await start((await fault.settings?.(at)) ?? {});
    await using zk = await connect(address);
    const command = (line: string) => async () =>
      JSON.parse((await runMenagerie(`${line} --json --server ${address}`.split(" "))).out);
    const tools = {
      dashboard: () => dashboard.call("overview"),
      status: command("status"),
      "status without the AdminServer": command("status --admin none"),
      top: command("top"),
      doctor: command("doctor"),
    };
    const expectAll = async (holds: (findings: string) => boolean): Promise<void> => {
      for (const [name, read] of Object.entries(tools))
        await until(name, async () => holds(JSON.stringify((await read()).findings)), DEADLINE_MS, 200);
    };
    const ids = title.split(" ");

    const recover = await fault.provoke({ zk, at, securePort: server.secureClientPort! });
    await until(
      "the log",
      () => log.lines.some(({ message }) => message.includes(fault.logged ?? fault.text)),
      DEADLINE_MS,
    );
    await expectAll((findings) => [...ids, fault.text].every((part) => findings.includes(part)));
    expect(await tools.status()).toMatchObject({
      healthy: true,
      verdict: expect.stringMatching(/warning|error/),
      gaps: [],
    });

    await recover();
    await expectAll((findings) => !ids.some((id) => findings.includes(id)));
  },
);

test("every resource has a fault here, except the descriptors, which need a process of their own", () => {
  const provoked = Object.keys(FAULTS).join(" ").split(" ");
  expect(RESOURCE_CHECKS.map(({ id }) => id).filter((id) => !provoked.includes(id))).toEqual([
    "descriptors-nearly-used",
  ]);
});

test("the probes of the dashboard and the commands are not failing requests", async () => {
  const { address, dashboard } = await start({});
  for (const name of ["stats", "read"] as const) await dashboard.call(name, { paths: ["/hbaseid"] });
  await dashboard.call("quota", { path: "/zookeeper" });
  await expect(dashboard.pieces("children", { path: "/brokers" })).rejects.toThrow("NONODE");
  for (const line of ["status --cluster", "top --once", "doctor", "sessions", "du", "find /"])
    await runMenagerie(`${line} --server ${address}`.split(" "));
  expect((await dashboard.call("traffic")).error_paths).toEqual([]);
});
