import { once } from "node:events";
import { readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { get as httpsGet } from "node:https";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { fetchCommand } from "../../../src/admin/http/admin-client.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { connect, OPEN_ACL } from "../../../src/client/index.ts";
import { loadConfig } from "../../../src/config/load.ts";
import { startDashboard } from "../../../src/dashboard/standalone.ts";
import type { RunningServer } from "../../../src/server/running-server.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { rejectedClients } from "../../../src/tools/migrate/rejected-clients.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { ProductionSetup } from "../../support/ensemble/production-setup.ts";
import { OF_THE_MACHINE } from "../../support/servers/machine-checks.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const DEADLINE_MS = 60_000;

async function started(hosts: readonly string[]) {
  const directory = temporaryDirectory("init");
  const servers: RunningServer[] = [];
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.close()));
    rmSync(directory, { recursive: true });
  });
  const written = await ProductionSetup.write(directory, hosts);
  const asAdmin = (...args: string[]) => runMenagerie(args, { variables: written.variables });
  const start = async (host: string) =>
    servers.push(await startServer(loadConfig(join(directory, host, "zoo.cfg")), { log: SILENT_LOG }));
  const succeeds = (...args: string[]) =>
    until(
      args.join(" "),
      async () => {
        const { code, out, err } = await asAdmin(...args);
        if (code !== 0) throw new Error(out + err);
        return out;
      },
      DEADLINE_MS,
      250,
    );
  await Promise.all(hosts.map(start));
  await succeeds("status", "--cluster");
  expect(await succeeds("acl", "get", "/")).toContain("CN=admin");
  return { ...written, pemOf: (name: string) => written.pemOf(name), asAdmin, start, succeeds };
}

test("three servers run exactly as written, with every promised feature", { timeout: 180_000 }, async () => {
  const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
  const { directory, port, adminPort, metricsPort, pemOf, succeeds, asAdmin } = await started(hosts);
  await runMenagerie(["certs", "client", "billing", "--dir", join(directory, "certs")]);
  const tls = pemOf("billing");
  await using zk = await connect(`127.0.0.2:${port}`, { tls });
  await zk.create("/billing");
  await expect(zk.setAcl("/", OPEN_ACL)).rejects.toMatchObject({ code: "NOAUTH" });

  const get = (url: string, identity: object = tls) =>
    fetchCommand(new URL(url), { timeoutMs: DEADLINE_MS, identity });
  const admin = `https://127.0.0.3:${adminPort}`;
  const metrics = `https://127.0.0.3:${metricsPort}/metrics`;
  expect((await get(`${admin}/commands/ruok`)).status).toBe(200);
  expect((await get(metrics)).text).toContain("menagerie_request_errors_total");
  expect((await get(`${admin}/commands/backup`, { ...tls, authorization: "x509" })).status).toBe(403);
  for (const url of [`${admin}/commands/ruok`, metrics])
    await expect(get(url, { ca: tls.ca })).rejects.toThrow();

  expect(await rejectedClients(`127.0.0.1:${port}`, { tls })).toEqual([
    "without TLS",
    "without a certificate",
  ]);

  // The client wrote through server 2, and only that one has recorded its name.
  await using other = await connect(`127.0.0.3:${port}`, { tls: pemOf("admin") });
  await other.sync("/");
  const authors = async () => {
    for await (const line of sendHistoryQuery(other, { queryType: "changes", path: "/billing" }))
      if (line.type === "change") return line.users;
    return undefined;
  };
  expect(await until("the author is known", authors, DEADLINE_MS, 250)).toEqual(["CN=billing"]);

  await until("a backup exists", () => readdirSync(join(directory, "backups")).length > 0, DEADLINE_MS);
  const doctor = ["doctor", "--advice", "--json", "--ignore", OF_THE_MACHINE];
  const clean = { findings: [], gaps: [] };
  expect(
    JSON.parse(await succeeds(...doctor, "--server", `127.0.0.2:${port}`, "--cluster", "--seconds", "1")),
  ).toMatchObject(clean);
  for (const host of hosts)
    expect(JSON.parse(await succeeds(...doctor, join(directory, host, "zoo.cfg")))).toMatchObject(clean);
  for (const name of ["zoo.cfg", "zoo.cfg.bak"])
    expect(statSync(join(directory, hosts[0]!, name)).mode & 0o777).toBe(0o600);

  const browser = {
    ca: tls.ca,
    pfx: readFileSync(join(directory, "certs/admin/keystore.p12")),
    passphrase: readFileSync(join(directory, "certs/admin/password"), "utf8").trim(),
  };
  const [page] = await once(httpsGet(`${admin}/v1/znodes/billing`, { ...browser, agent: false }), "response");
  expect(page.resume().statusCode).toBe(200);

  await using held = await connect(`127.0.0.1:${port}`, { tls, failover: "reconnect" });
  expect((await asAdmin("certs", "renew", ...hosts, "--dir", directory)).code).toBe(0);
  expect((await asAdmin("certs", "revoke", "billing", "--dir", directory)).code).toBe(0);
  await until("the open connection is closed", () => held.state !== "connected", DEADLINE_MS);
  for (const url of [`${admin}/commands/ruok`, metrics]) {
    await until(
      `${url} rejects the certificate`,
      () =>
        get(url).then(
          () => false,
          () => true,
        ),
      DEADLINE_MS,
      250,
    );
    expect((await get(url, pemOf("admin"))).status).toBe(200);
  }
  await succeeds("status", "--cluster");
});

test("a single server runs as written, and grows by --add", { timeout: 180_000 }, async () => {
  const { directory, port, pemOf, start, succeeds, asAdmin } = await started(["127.0.0.1"]);
  const doctor = await succeeds(
    "doctor",
    join(directory, "127.0.0.1/zoo.cfg"),
    "--advice",
    "--json",
    "--ignore",
    OF_THE_MACHINE,
  );
  expect(JSON.parse(doctor).findings).toEqual([]);
  await succeeds("create", "/early");

  // As `menagerie dashboard` after `. admin.env`. Its certificate must not confirm a visitor's password.
  const dashboard = await startDashboard({
    servers: [{ host: "127.0.0.1", port, adminUrl: undefined }],
    client: { tls: pemOf("admin") },
    address: "127.0.0.1",
    port: 0,
    allowedHosts: [],
    isReadOnly: false,
    log: SILENT_LOG,
  });
  const visitor = new DashboardCaller(dashboard.port, { via: "1.1 proxy" });
  const signIn = visitor.signIn({ user: "super", password: "guess" }).finally(() => dashboard.close());
  await expect(signIn).rejects.toThrow("UNPROVEN");

  // `init` prints `apply`, which apply.full.test.ts runs. The folders must also serve those who start them by hand.
  await asAdmin("init", "--add", "127.0.0.2", "127.0.0.3", "--dir", directory);
  await Promise.all(["127.0.0.2", "127.0.0.3"].map(start));
  for (const id of ["2", "3"]) {
    const line = `127.0.0.${id}:${port + 1}:${port + 2};;127.0.0.${id}:${port}`;
    expect(await asAdmin("member", "add", id, line)).toMatchObject({ code: 0 });
    expect(await asAdmin("member", "promote", id, "--wait", "10m")).toMatchObject({ code: 0 });
  }
  await succeeds("status", "--cluster");
  expect(await succeeds("member", "list")).toContain("Voters: 3");
  await using zk = await connect(`127.0.0.3:${port}`, { tls: pemOf("admin") });
  expect(await zk.exists("/early")).not.toBeNull();
});
