import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type Client, connect, parseAcl } from "../../../src/client/index.ts";
import { startFaultProxy } from "../../../src/testing/index.ts";
import { testCa, tlsAs } from "../../support/security/secure-server.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { inProcessProxy } from "../../support/servers/in-process-proxy.ts";
import { until } from "../../support/until.ts";

const DEADLINE_MS = 60_000;
const SESSION = { sessionTimeoutMs: 600_000, serverOrder: "asListed" } as const;

test("sessions move over TLS with their certificate, directly and through the proxy", async () => {
  const ensemble = await InProcessEnsemble.create(3, { maxSessionTimeout: "600000", forceSync: "no" });
  onTestFinished(() => ensemble.end());
  const write = (name: string, contents: string): string => {
    const file = join(ensemble.member(1).dataDir, "..", `${name}.pem`);
    writeFileSync(file, contents);
    return file;
  };
  const [ca, certificate] = [write("ca", testCa.pem), testCa.issue("app")];
  const secure = {
    secureClientPort: "0",
    secureClientPortAddress: "127.0.0.1",
    "ssl.keyStore.location": write("server", testCa.issue("server")),
    "ssl.trustStore.location": ca,
  };
  await Promise.all(ensemble.ids.map((id) => ensemble.startWith(id, {}, secure)));
  await ensemble.untilServing();
  const paths = await Promise.all(
    ensemble.ids.map(async (id) => {
      const path = await startFaultProxy({ target: `127.0.0.1:${ensemble.server(id).secureClientPort}` });
      onTestFinished(() => path.close());
      return path;
    }),
  );
  const servers = paths.map(({ connectString }) => connectString).join();
  const proxy = await inProcessProxy(servers, { ca, cert: write("app", certificate), fixedServers: true });
  await using direct = await connect(servers, { ...SESSION, tls: tlsAs(certificate) });
  await using proxied = await connect(proxy.address, { ...SESSION, failover: "reconnect" });
  await using plain = await connect(
    ensemble.ids.map((id) => `127.0.0.1:${ensemble.member(id).clientPort}`).join(),
    SESSION,
  );
  const pathOf = (zk: Client) => {
    const used = proxy.proxy.status().servers.find(({ sessions }) => sessions.size > 0);
    return paths.find(({ connectString }) => connectString === (zk === direct ? zk.server : used?.name))!;
  };

  const noticed: string[] = [];
  for (const zk of [direct, proxied]) zk.on("state", (state) => noticed.push(state));
  /** Writes while `fault` runs. Only the certificate may write the znode. */
  async function writeThrough(zk: Client, top: string, fault: (version: number) => Promise<unknown>) {
    let hasFired = false;
    const { version } = (await zk.get(top, { watch: () => void (hasFired = true) })).stat;
    const faulted = fault(version + 1);
    const stat = await zk.set(top, "x");
    await faulted;
    expect([stat.version, hasFired, (await zk.get(top)).stat.version]).toEqual([
      version + 1,
      true,
      version + 1,
    ]);
  }

  for (const [top, zk] of Object.entries({ "/direct": direct, "/proxied": proxied })) {
    await zk.create(top, { acl: parseAcl("x509:CN=app:cdrwa,world:anyone:r") });
    await writeThrough(zk, top, async (version) => {
      const path = pathOf(zk);
      path.hold("toClient");
      while ((await plain.get(top)).stat.version < version);
      path.cut();
      path.heal();
    });
  }

  const silent = pathOf(proxied);
  await writeThrough(proxied, "/proxied", async () => silent.hold("both"));
  expect(pathOf(proxied)).not.toBe(silent);
  silent.heal();

  const stopped = pathOf(direct);
  await writeThrough(direct, "/direct", () => ensemble.stop(paths.indexOf(stopped) + 1));
  await until("it has left", () => pathOf(direct) !== stopped, DEADLINE_MS);
  await writeThrough(proxied, "/proxied", async () => {});
  expect(noticed).toEqual([]);
}, 240_000);
