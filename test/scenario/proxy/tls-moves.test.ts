import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type Client, connect, parseAcl } from "../../../src/client/index.ts";
import { startFaultProxy } from "../../../src/testing/index.ts";
import { testCa, tlsAs } from "../../support/security/secure-server.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { inProcessProxy } from "../../support/servers/in-process-proxy.ts";

const SESSION = { sessionTimeoutMs: 600_000, serverOrder: "asListed" } as const;

test("sessions move over TLS with their certificate, directly and through the proxy", async () => {
  const entries = { maxSessionTimeout: "600000", forceSync: "no", syncLimit: "120" };
  const ensemble = await InProcessEnsemble.create(3, entries);
  onTestFinished(() => ensemble.end());
  const write = (name: string, contents: string): string => {
    const file = join(ensemble.member(1).dataDir, "..", `${name}.pem`);
    writeFileSync(file, contents);
    return file;
  };
  const ca = write("ca", testCa.pem);
  const certificate = testCa.issue("app");
  const secure = {
    secureClientPort: "0",
    secureClientPortAddress: "127.0.0.1",
    "ssl.keyStore.location": write("server", testCa.issue("server")),
    "ssl.trustStore.location": ca,
  };
  await Promise.all(ensemble.ids.map((id) => ensemble.startWith(id, {}, secure)));
  const leader = await ensemble.untilServing();
  const followers = ensemble.ids.filter((id) => id !== leader);
  await using observer = await connect(`127.0.0.1:${ensemble.member(leader).clientPort}`, SESSION);

  /** Opens a path to each follower. Only one works at a time, so the test knows which one a session uses. */
  async function openPaths() {
    const [first, second] = await Promise.all(
      followers.map((id) => startFaultProxy({ target: `127.0.0.1:${ensemble.server(id).secureClientPort}` })),
    );
    for (const path of [first!, second!]) onTestFinished(() => path.close());
    second!.refuse();
    return { first: first!, second: second!, servers: `${first!.connectString},${second!.connectString}` };
  }
  const own = await openPaths();
  const lent = await openPaths();
  const proxy = await inProcessProxy(lent.servers, {
    ca,
    cert: write("app", certificate),
    fixedServers: true,
  });
  await using direct = await connect(own.servers, { ...SESSION, tls: tlsAs(certificate) });
  await using proxied = await connect(proxy.address, { ...SESSION, failover: "reconnect" });
  const noticed: string[] = [];
  for (const zk of [direct, proxied]) zk.on("state", (state) => noticed.push(state));

  /** Writes while `fault` runs. Only the certificate may write the znode. */
  async function writeThrough(zk: Client, path: string, fault: (version: number) => Promise<unknown>) {
    let hasFired = false;
    const version = (await zk.get(path, { watch: () => void (hasFired = true) })).stat.version + 1;
    const [, stat] = await Promise.all([fault(version), zk.set(path, "x")]);
    expect([stat.version, hasFired, (await zk.get(path)).stat.version]).toEqual([version, true, version]);
  }

  for (const [path, zk, { first, second }] of [
    ["/direct", direct, own],
    ["/proxied", proxied, lent],
  ] as const) {
    await zk.create(path, { acl: parseAcl("x509:CN=app:cdrwa,world:anyone:r") });
    await writeThrough(zk, path, async (version) => {
      first.hold("toClient");
      while ((await observer.get(path)).stat.version < version);
      second.heal();
      first.refuse();
      first.cut();
    });
  }

  await writeThrough(proxied, "/proxied", async () => {
    lent.second.hold("both");
    lent.first.heal();
  });

  own.first.heal();
  await writeThrough(direct, "/direct", () => ensemble.stop(followers[1]!));
  await direct.sync("/");
  expect([direct.server, noticed]).toEqual([own.first.connectString, []]);
}, 240_000);
