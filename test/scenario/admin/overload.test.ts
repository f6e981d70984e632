import { expect, onTestFinished, test, vi } from "vitest";
import { CREATOR_ACL, op } from "../../../src/client/index.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import { createSampler } from "../../../src/tools/top/sampler.ts";
import { screenOf } from "../../../src/tools/top/screen.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { EXPORTER, scrape } from "../../support/clients/scrape.ts";
import { AS_SUPER, startWithAdmin } from "../../support/servers/admin-server.ts";
import { RecordedLog } from "../../support/servers/test-server.ts";

test("the admin command, top and Prometheus name the client and the path that cause the load", async () => {
  const { server, client, command, http } = await startWithAdmin(EXPORTER);
  const zk = await client();
  await zk.addAuth("digest", "ann:s3cr3t");
  await zk.create("/app");
  await zk.create("/app/large", { data: new Uint8Array(500_000) });
  await Promise.all(Array.from({ length: 10 }, () => zk.get("/app/large")));

  const traffic = await command("top_traffic");
  expect(traffic.clients[0]).toMatchObject({ address: "127.0.0.1", identity: "digest:ann", requests: 12 });
  expect(traffic.paths[0]).toMatchObject({ path: "/app/large", requests: 11 });
  expect(traffic.paths[0].bytes).toBeGreaterThan(5_500_000);
  expect((await http("/commands/top?limit=51")).status).toBe(400);

  const adminUrl = `http://127.0.0.1:${server.adminPort}/commands`;
  const sample = await createSampler(async () => [
    memberAt({ host: "127.0.0.1", port: server.clientPort!, adminUrl }, {}),
  ])();
  const screen = screenOf(sample, { order: "rate", skipped: 0, rows: 23, columns: 80 });
  expect(screen.map(({ text }) => text).join("\n")).toMatch(
    /TOP CLIENTS.*\n127.0.0.1 digest:ann +\d.*\n\nTOP PATHS.*\n\/app\/large +\d/,
  );

  const { values } = await scrape(server.metricsPort);
  expect(values.get('menagerie_top_client_bytes_per_second{address="127.0.0.1"}')).toBeGreaterThan(0);
  expect(values.get('menagerie_top_path_busy_ratio{path="/app"}')).toBeGreaterThan(0);
});

test("failed requests are counted by code, path and client, and no view names a forbidden path or its user", async () => {
  const { server, client, command, http } = await startWithAdmin({
    ...EXPORTER,
    "pathStats.enabled": "true",
  });
  const ann = await client({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  const other = await client();
  await ann.create("/secret", { acl: CREATOR_ACL });
  await ann.create("/secret/customer-4711");
  await other.exists("/absent");
  await Promise.allSettled([
    ...Array.from({ length: 3 }, () => other.get("/shop/config")),
    other.children("/secret"),
    other.multi([op.check("/", { version: 7 })]),
    ann.create("/secret/customer-4711"),
  ]);
  const traffic = await command("top_traffic");
  const counts = (rows: Record<string, unknown>[], label: string) =>
    rows.map((row) => `${row.code} ${row[label]} ${row.requests}`).sort();
  expect(counts(traffic.error_paths, "path")).toEqual([
    "BADVERSION / 1",
    "NOAUTH /secret 1",
    "NODEEXISTS /secret 1",
    "NONODE /shop/config 3",
  ]);
  expect(counts(traffic.error_clients, "address")).toContain("NONODE 127.0.0.1 3");
  const { values } = await scrape(server.metricsPort);
  expect(values.get('menagerie_request_errors_total{code="NONODE"}')).toBe(3);
  expect(
    values.get('menagerie_top_path_errors_per_second{path="/shop/config",code="NONODE"}'),
  ).toBeGreaterThan(0);
  expect(JSON.stringify([traffic, [...values.keys()]])).not.toMatch(/customer|digest:ann/);
  const as = async (headers: Record<string, string>) =>
    (await http("/commands/top_traffic", { headers })).text();
  expect(await as({ Authorization: "digest ann:wrong" })).not.toMatch(/customer|digest:ann/);
  for (const headers of [AS_SUPER, { Authorization: "digest ann:s3cr3t" }])
    expect(await as(headers)).toMatch(/digest:ann.*customer-4711/s);
  await ann.deleteAll("/secret");
  expect(JSON.stringify((await command("top_traffic")).paths)).not.toContain("customer");
});

test("top and the doctor name a limited client and its rule", async () => {
  const { server, client } = await startWithAdmin({ clientLimits: "subtree /slow ephemerals=0" });
  await expect((await client()).create("/slow", { mode: "ephemeral" })).rejects.toThrow();
  const run = async (...args: string[]) =>
    (await runMenagerie([...args, "--server", `127.0.0.1:${server.clientPort}`])).out;
  expect(await run("top", "--once")).toMatch(/LIMITED CLIENTS.*\n127.0.0.1 +\S/);
  expect(await run("doctor", "--seconds", "1")).toMatch(/clients-limited\n.*127.0.0.1 was held back/);
});

test("a local program needs no credentials with admin.trustLocalCallers, and otherwise gets the next step", async () => {
  for (const [trusts, status] of [
    ["true", 200],
    ["false", 401],
  ] as const) {
    const { http } = await startWithAdmin({ "admin.trustLocalCallers": trusts });
    const response = await http("/commands/set_client_limits", { method: "POST", body: '{"rules":[]}' });
    expect([response.status, (await response.text()).includes("init-admin")]).toEqual([
      status,
      status === 401,
    ]);
  }
});

test("an administrator replaces the configured limits without a restart, and each attempt is audited", async () => {
  const log = new RecordedLog();
  const rule = "subtree / ephemerals=0";
  const entries = { clientLimits: rule, "audit.enable": "true", maxSessionTimeout: "6000" };
  const { client, command, http } = await startWithAdmin(entries, { log });
  const post = async (rules: unknown, headers: Record<string, string> = AS_SUPER) =>
    (await http("/commands/set_client_limits", { method: "POST", headers, body: JSON.stringify({ rules }) }))
      .status;
  const zk = await client();
  await expect(zk.create("/e", { mode: "ephemeral" })).rejects.toMatchObject({ code: "THROTTLEDOP" });

  expect([await post([], {}), await post(["address *"]), await post("text")]).toEqual([401, 400, 400]);
  expect((await command("client_limits")).rules).toEqual([rule]);
  expect(await post(["subtree / ephemerals=1"])).toBe(200);
  await zk.create("/e", { mode: "ephemeral" });

  const audited = log.lines.filter(({ message }) => message.includes("operation=setClientLimits"));
  expect(audited.map(({ message }) => message.endsWith("result=success"))).toEqual([
    false,
    false,
    false,
    true,
  ]);
  expect(log.messages("warn")).toContain("request rejected: the client is above its limit of ephemerals");
});

test("many clients that flood writes at once cannot fill a turn beyond globalOutstandingLimit", async () => {
  const { client, command } = await startWithAdmin({ globalOutstandingLimit: "100" });
  const clients = await Promise.all(Array.from({ length: 20 }, () => client()));
  await Promise.all(clients.flatMap((zk) => Array.from({ length: 100 }, () => zk.set("/", "x"))));
  expect((await clients[0]!.get("/")).stat.version).toBe(2000);
  expect((await command("monitor")).max_sync_processor_queue_size).toBeLessThanOrEqual(100 + clients.length);
});

test("a server that works without getting processor time lowers its limit of requests", async () => {
  const cpuUsage = vi.spyOn(process, "cpuUsage").mockReturnValue({ user: 0, system: 0 });
  onTestFinished(() => cpuUsage.mockRestore());
  const { client, command } = await startWithAdmin();
  const zk = await client();
  const writes = Array.from({ length: 1000 }, () => op.set("/", "x"));
  let metrics = await command("monitor");
  for (; metrics.processor_share > 0.03; metrics = await command("monitor")) await zk.multi(writes);
  expect(metrics.lowered_request_limit).toBe(64);
});

test("a stopping server replies to the writes that a limit has delayed", async () => {
  const { server, client } = await startWithAdmin({ clientLimits: "subtree /slow requests=2" });
  const zk = await client();
  const writes = [zk.create("/slow"), zk.create("/slow/a"), zk.create("/slow/b")];
  const results = Promise.allSettled(writes);
  await writes[1];
  await server.close();
  expect((await results).map(({ status }) => status)).toEqual(["fulfilled", "fulfilled", "fulfilled"]);
});

test.each([
  ["by default", {}],
  [
    "if clients must log in",
    {
      "enforce.auth.enabled": "true",
      "enforce.auth.schemes": "x509",
      "authProvider.x509": "org.apache.zookeeper.server.auth.X509AuthenticationProvider",
      "admin.admitAllCallers": "true",
    },
  ],
])("%s, an arbitrary password neither limits clients nor moves the leader", async (_, entries) => {
  const { command, http } = await startWithAdmin(entries);
  const headers = { Authorization: "digest nobody:s3cr3t" };
  const body = JSON.stringify({ rules: ["address * bytes=1"] });
  for (const name of ["set_client_limits", "transfer_leadership"])
    expect((await http(`/commands/${name}`, { method: "POST", headers, body })).status).toBe(403);
  expect((await command("client_limits")).rules).toEqual([]);
});
