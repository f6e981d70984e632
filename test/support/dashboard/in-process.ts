import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { type Client, type ConnectOptions, connect } from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { type ServerPorts, SILENT_LOG, startServer } from "../../../src/server/start-server.ts";

/** A server in this process with its dashboard's back end. Closing it fails if the server has logged an error. */
export async function startWithDashboard(entries: Record<string, string> = {}, ports: ServerPorts = {}) {
  const errors: object[] = [];
  const config = configFromEntries({
    dataDir: "/data",
    preAllocSize: "16",
    clientPort: "0",
    clientPortAddress: "127.0.0.1",
    "admin.enableServer": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": "0",
    "admin.trustLocalCallers": "true",
    "history.admitAllClients": "true",
    ...entries,
  });
  const log = { ...SILENT_LOG, error: (fields: object) => void errors.push(fields) };
  const server = await startServer(config, { disk: new VirtualDisk({ rng: createPrng(1) }), log, ...ports });
  await server.ready();
  const clients: Client[] = [];
  return {
    port: server.adminPort!,
    address: `127.0.0.1:${server.clientPort}`,
    async client(options?: ConnectOptions): Promise<Client> {
      clients.push(await connect(`127.0.0.1:${server.clientPort}`, options));
      return clients.at(-1)!;
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await Promise.all(clients.map((client) => client.close()));
      await server.close();
      if (errors.length > 0) throw new Error("the server logged an error", { cause: errors[0] });
    },
  };
}
