// The servers and certificates that the cases of all flags share.
import { X509Certificate } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import { connect } from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { startServer } from "../../../src/server/start-server.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { TestCa } from "../security/test-ca.ts";
import { InProcessEnsemble } from "../servers/in-process-ensemble.ts";
import { RecordedLog, temporaryDirectory } from "../servers/test-server.ts";

export const SUPER_AUTH = "super:super-s3cr3t";

const ENTRIES = {
  "DigestAuthenticationProvider.superDigest": "super:Ps11f8d5LQmpkXdHJn/KkZ+qgqY=",
  "4lw.commands.whitelist": "*",
  "history.admitAllClients": "true",
  "admin.enableServer": "true",
  "admin.serverAddress": "127.0.0.1",
  "admin.serverPort": "0",
  "admin.admitAllCallers": "true",
  "admin.rateLimiterIntervalInMS": "0",
  extendedTypesEnabled: "true",
  preAllocSize: "16",
};

/** Starts a standalone server on a disk in memory, with a client. */
export async function startStandalone(entries: Record<string, string> = {}) {
  const own = { dataDir: "/data", clientPort: "0", clientPortAddress: "127.0.0.1" };
  const config = configFromEntries({ ...ENTRIES, ...own, ...entries });
  const server = await startServer(config, { disk: new MemoryDisk(), log: new RecordedLog() });
  await server.ready();
  const address = `127.0.0.1:${server.clientPort}`;
  const zk = await connect(address);
  const close = async () => {
    await zk.close({ session: "keep" });
    await server.close();
  };
  return { address, clientPort: server.clientPort!, adminPort: server.adminPort!, zk, close };
}

/** Starts three voters. No case changes their membership. */
async function startEnsemble(): Promise<InProcessEnsemble> {
  const ensemble = await InProcessEnsemble.create(3, {
    ...ENTRIES,
    reconfigEnabled: "true",
    syncLimit: "60",
  });
  await ensemble.start();
  await Promise.all(ensemble.ids.map((id) => ensemble.server(id).ready()));
  return ensemble;
}

export type FlagServers = Awaited<ReturnType<typeof startFlagServers>>;

export async function startFlagServers() {
  const root = temporaryDirectory("flags");
  const write = (name: string, text: string): string => {
    writeFileSync(join(root, name), text);
    return join(root, name);
  };
  const authority = new TestCa();
  const ann = authority.issue("ann", { use: "client" });
  const own = authority.issue("relay");
  const ca = write("ca.pem", authority.pem);
  const pem = {
    ca,
    cert: write("cert.pem", new X509Certificate(ann).toString()),
    keyStore: write("keystore.pem", ann),
    properties: write(
      "client.properties",
      `zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location=${ca.replaceAll("\\", "/")}\n`,
    ),
  };
  const standalone = await startStandalone();
  let ensemble: Promise<InProcessEnsemble> | undefined;
  return {
    root,
    pem,
    caPem: authority.pem,
    secureContext: createSecureContext({ key: own, cert: own }),
    standalone,
    ensemble: () => (ensemble ??= startEnsemble()),
    async close() {
      await standalone.close();
      await (await ensemble)?.end();
      rmSync(root, { recursive: true, force: true });
    },
  };
}
