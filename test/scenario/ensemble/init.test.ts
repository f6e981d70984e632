import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { fetchCommand } from "../../../src/admin/http/admin-client.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { connect, OPEN_ACL } from "../../../src/client/index.ts";
import { loadConfig } from "../../../src/config/load.ts";
import { startDashboard } from "../../../src/dashboard/standalone.ts";
import type { RunningServer } from "../../../src/server/running-server.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { initialise, OF_THE_MACHINE } from "../../support/servers/initialised-ensemble.ts";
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
  const written = await initialise(directory, hosts);
  const start = async (host: string) =>
    servers.push(await startServer(loadConfig(join(directory, host, "zoo.cfg")), { log: SILENT_LOG }));
  const succeeds = (...args: string[]) =>
    until(
      args.join(" "),
      async () => {
        const { code, out, err } = await written.asAdmin(...args);
        if (code !== 0) throw new Error(out + err);
        return out;
      },
      DEADLINE_MS,
      250,
    );
  await Promise.all(hosts.map(start));
  await succeeds("status", "--cluster");
  expect(await succeeds("acl", "get", "/")).toContain("CN=admin");
  return { ...written, directory, start, succeeds };
}

test("three servers run exactly as written, with every promised feature", { timeout: 180_000 }, async () => {
  const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
  const { directory, port, adminPort, metricsPort, pemOf, succeeds } = await started(hosts);
  await runMenagerie(["certs", "client", "billing", "--dir", join(directory, "certs")]);
  const tls = pemOf("billing");
  await using zk = await connect(`127.0.0.2:${port}`, { tls });
  await zk.create("/billing");
  await expect(zk.setAcl("/", OPEN_ACL)).rejects.toMatchObject({ code: "NOAUTH" });

  const get = (url: string, identity: object = tls) =>
    fetchCommand(new URL(url), { timeoutMs: DEADLINE_MS, identity });
  const [admin, metrics] = [`https://127.0.0.3:${adminPort}`, `https://127.0.0.3:${metricsPort}/metrics`];
  expect((await get(`${admin}/commands/ruok`)).status).toBe(200);
  expect((await get(metrics)).text).toContain("menagerie_request_errors_total");
  expect((await get(`${admin}/commands/backup`, { ...tls, authorization: "x509" })).status).toBe(403);
  for (const url of [`${admin}/commands/ruok`, metrics])
    await expect(get(url, { ca: tls.ca })).rejects.toThrow();

  // The client wrote through server 2, and only that one has recorded its name.
  await using other = await connect(`127.0.0.3:${port}`, { tls });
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

  const { out } = await asAdmin("init", "--add", "127.0.0.2", "127.0.0.3", "--dir", directory);
  await Promise.all(["127.0.0.2", "127.0.0.3"].map(start));
  const steps = [...out.matchAll(/^ {2}menagerie (member .*|status .*)$/gm)].map(([, step]) =>
    step!.replaceAll("'", "").split(" "),
  );
  expect(steps).toHaveLength(5);
  for (const step of steps) await succeeds(...step);
  expect(await succeeds("member", "list")).toContain("Voters: 3");
  await using zk = await connect(`127.0.0.3:${port}`, { tls: pemOf("admin") });
  expect(await zk.exists("/early")).not.toBeNull();
});
