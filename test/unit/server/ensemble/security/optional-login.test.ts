import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { configFromEntries } from "../../../../../src/config/load.ts";
import { QuorumSecurity } from "../../../../../src/server/ensemble/security/quorum-security.ts";
import { SILENT_LOG } from "../../../../../src/server/start-server.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";
import { newPorts } from "../../../../support/servers/server-parts.ts";

const JAAS =
  'QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_peer="s3cr3t"; };';

test("the wait for a peer's optional login grows with tickTime", async () => {
  const dataDir = directoryWith({ myid: "1", jaas: JAAS });
  const config = configFromEntries({
    dataDir,
    clientPort: "0",
    tickTime: "6000",
    initLimit: "10",
    syncLimit: "5",
    "server.1": "127.0.0.1:1:2",
    "server.2": "127.0.0.1:3:4",
    "quorum.auth.enableSasl": "true",
    "java.security.auth.login.config": join(dataDir, "jaas"),
  });
  const listen = vi.fn();
  const after = vi.fn((_delayMs: number) => () => {});
  const ports = newPorts({ network: { listen }, timer: { after }, log: SILENT_LOG });
  const security = await QuorumSecurity.open(config, ports, {
    committed: config.ensemble.membership!,
    lastSeen: null,
  });
  onTestFinished(() => security.close());
  await security.learnerNetwork().listen({ host: "127.0.0.1", port: 1 }, () => expect.unreachable());
  listen.mock.calls[0]![1]({}).received(Buffer.alloc(8));
  await new Promise(setImmediate);
  expect(after.mock.calls.map(([delayMs]) => delayMs)).toEqual([60_000, 3000]);
});
