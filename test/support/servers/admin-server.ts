import { readFileSync } from "node:fs";
import { onTestFinished } from "vitest";
import type { DashboardHost, HttpCaller } from "../../../src/admin/dashboard-host.ts";
import type { DashboardPlugin } from "../../../src/admin/dashboard-plugin.ts";
import { Client } from "../../../src/client/client.ts";
import { connect } from "../../../src/client/connect.ts";
import { type ConnectOptions, resolveOptions } from "../../../src/client/options.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { nodeClock, nodeRng, nodeTimer } from "../../../src/server/node-ports.ts";
import { type ServerPorts, SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";

/** The header of the user `root`. */
export const AS_ROOT = { Authorization: "digest root:root-s3cr3t" };
/** The header of the super user. */
export const AS_SUPER = { Authorization: "digest super:super-s3cr3t" };

const ENTRIES = {
  "DigestAuthenticationProvider.superDigest": "super:Ps11f8d5LQmpkXdHJn/KkZ+qgqY=",
  dataDir: "/data",
  preAllocSize: "16",
  "admin.enableServer": "true",
  "history.admitAllClients": "true",
  "admin.serverAddress": "127.0.0.1",
  "admin.serverPort": "0",
  "admin.rateLimiterIntervalInMS": "0",
};

/** A server from {@link startWithAdmin}. */
export type AdminFixture = Awaited<ReturnType<typeof startWithAdmin>>;

/** Starts a server with an AdminServer for the current test. In place of the dashboard it has a plugin for `visit`. */
export async function startWithAdmin(
  entries: Record<string, string> = {},
  ports: ServerPorts = {},
  sid?: number,
  flags: readonly string[] = [],
) {
  const visits: { host: DashboardHost; caller: HttpCaller }[] = [];
  const plugin: DashboardPlugin = async (app, { host }) => {
    app.get("/", async (request) => visits.push({ host, caller: host.callerOf(request.raw) }));
    app.post("/echo", async (request) => request.body);
  };
  const plain = "secureClientPort" in entries ? {} : { clientPort: "0", clientPortAddress: "127.0.0.1" };
  const myid = (path: string) =>
    sid !== undefined && path.endsWith("myid") ? Buffer.from(`${sid}`) : undefined;
  const config = configFromEntries({ ...ENTRIES, ...plain, ...entries }, flags, (path) =>
    path === entries["java.security.auth.login.config"] ? readFileSync(path) : myid(path),
  );
  const server = await startServer(config, {
    disk: new MemoryDisk(),
    dashboard: async () => plugin,
    ...ports,
  });
  onTestFinished(() => server.close());
  await server.ready();
  const http = (path: string, init?: RequestInit) =>
    fetch(`http://127.0.0.1:${server.adminPort}${path}`, init);
  return {
    server,
    http,
    visits,
    command: async (name: string) => JSON.parse(await (await http(`/commands/${name}`)).text()),
    client: async (options?: ConnectOptions) =>
      closedLater(await connect(`127.0.0.1:${server.clientPort}`, options)),
    async snapshot() {
      const response = await http("/commands/snapshot", { headers: AS_SUPER });
      if (!response.ok) throw new Error(await response.text());
      return Buffer.from(await response.arrayBuffer());
    },
    async restore(bytes: Uint8Array, query = "") {
      const response = await http(`/commands/restore${query}`, {
        method: "POST",
        headers: AS_SUPER,
        body: Uint8Array.from(bytes),
      });
      return { status: response.status, ...JSON.parse(await response.text()) };
    },
    /** Sends a request to the plugin, and returns what the plugin received. */
    async visit(headers: Record<string, string> = {}) {
      await (await http("/", { headers })).text();
      return visits.at(-1)!;
    },
  };
}

/** A client on the in-process connections of the dashboard. */
export async function localClient({
  host,
  caller,
}: {
  host: DashboardHost;
  caller: HttpCaller;
}): Promise<Client> {
  const client = new Client({ servers: [{ host: "local", port: 1 }], chroot: "" }, resolveOptions({}), {
    clock: nodeClock,
    timer: nodeTimer,
    rng: nodeRng,
    log: SILENT_LOG,
    md5: (bytes) => bytes,
    dial(_server, handler) {
      const pipe = host.connect(caller);
      const received = (bytes: Buffer) => handler.received(bytes);
      const lost = () => handler.closed({ kind: "lost", message: "was closed" });
      pipe.on("data", received).on("close", lost);
      queueMicrotask(() => handler.opened());
      return {
        write: (bytes) => pipe.write(bytes),
        close: () => pipe.off("data", received).off("close", lost).end(),
      };
    },
  });
  await client.when("connected");
  return closedLater(client);
}

function closedLater(client: Client): Client {
  onTestFinished(() => client.close({ session: "keep" }));
  return client;
}
