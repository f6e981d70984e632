import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { addRule } from "../../../src/actions/rules.ts";
import { backup } from "../../../src/admin/http/commands/backup.ts";
import { CREATOR_ACL, connect, OPEN_ACL } from "../../../src/client/index.ts";
import { sendFourLetterWord } from "../../../src/transport/dialling/four-letter-client.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { named } from "../../support/core/rule-fixture.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const AUTH = { MENAGERIE_AUTH: "root:s3cr3t" };

function initAdmin(server: string) {
  return runMenagerie(["init-admin", "root", "--server", server], {
    readInput: async () => Buffer.from("s3cr3t\n"),
  });
}

async function clientOf(server: string, user?: string) {
  const client = await connect(server, user ? { auth: [{ scheme: "digest", auth: `${user}:s3cr3t` }] } : {});
  onTestFinished(() => client.close({ session: "keep" }));
  return client;
}

test("a suggested rule is tried, enforced on every member, kept through a restart and removed", async () => {
  const ensemble = await InProcessEnsemble.create(3);
  onTestFinished(() => ensemble.end());
  await ensemble.start(1, 2, 3);
  await ensemble.untilServing();
  const addresses = ensemble.ids.map((id) => `127.0.0.1:${ensemble.member(id).clientPort}`);
  const rule = (line: string, variables: Record<string, string> = AUTH) =>
    runMenagerie(["rule", ...line.split(" "), "--server", addresses[0]!], { variables });
  const writes = () =>
    Promise.all(
      addresses.map(async (address) =>
        (await clientOf(address)).set("/kafka", "x").then(
          () => "OK",
          ({ code }) => code,
        ),
      ),
    );

  expect(await rule("add address * block")).toMatchObject({
    code: 1,
    err: expect.stringContaining("init-admin"),
  });
  await initAdmin(addresses[0]!);
  await (await clientOf(addresses[2]!, "kafka")).create("/kafka");
  const proposal = await rule("suggest");
  expect(proposal).toMatchObject({ err: "", out: expect.stringContaining("write=digest:kafka:") });
  const suggested =
    /^menagerie rule (add --report-only subtree \/kafka write=digest:kafka:\S+) --server \S+/m.exec(
      proposal.out,
    )![1]!;
  expect(await rule(suggested)).toMatchObject({
    code: 0,
    err: "",
    out: expect.stringContaining("on 3 servers"),
  });
  expect(await writes()).toEqual(["OK", "OK", "OK"]);
  expect(JSON.parse((await rule("list --json")).out)).toMatchObject({
    rules: [
      { id: "0", by: "digest:root", count: 3, clients: [{ address: "127.0.0.1", request: "write /kafka" }] },
    ],
  });

  expect((await rule("enforce 0")).out).toContain("Rule 1 is enforced on 3 servers");
  expect(await writes()).toEqual(["NOAUTH", "NOAUTH", "NOAUTH"]);
  await (await clientOf(addresses[1]!, "kafka")).set("/kafka", "own");
  for (const id of ensemble.ids) await ensemble.stop(id);
  await ensemble.start(1, 2, 3);
  await ensemble.untilServing();
  expect(await writes()).toEqual(["NOAUTH", "NOAUTH", "NOAUTH"]);
  expect((await rule("list")).out).toMatch(
    /^1 +enforced +3 +digest:root .* subtree \/kafka write=digest:kafka:x$/m,
  );

  expect((await rule("remove 1", {})).code).toBe(1);
  expect((await rule("remove 1 7")).err).toContain("no rule 7");
  expect((await rule("remove 1")).code).toBe(0);
  expect(await writes()).toEqual(["OK", "OK", "OK"]);

  await clientOf(addresses[2]!, "batch-1");
  expect(await rule("add identity digest:batch-1 block")).toMatchObject({ code: 0, err: "" });
  expect(await rule("add subtree /kafka/* write=nobody")).toMatchObject({
    code: 1,
    err: expect.stringContaining("no wildcards"),
  });
  for (const selector of ["subtree /kafak", "identity digest:batch-*", "address 192.0.2.1", "session 0x1"])
    expect(await rule(`add ${selector} block`)).toMatchObject({
      code: 0,
      err: expect.stringContaining("matches no"),
    });
  expect(await rule("add subtree /kafka write=sasl:kafak")).toMatchObject({
    code: 0,
    err: expect.stringContaining("admits sasl:kafak, which no server knows"),
  });
});

test("the dashboard lets only an administrator see and change the rules", async () => {
  await using server = await startWithDashboard();
  const { address } = server;
  await initAdmin(address);
  const admin = new DashboardCaller(server.port);
  const other = new DashboardCaller(server.port);
  await admin.signIn({ user: "root", password: "s3cr3t" });
  await other.signIn({ scheme: "none" });
  const rule = "address 127.0.0.1 block";
  await expect(other.call("addRule", { rule })).rejects.toThrow("NOAUTH");
  await expect(admin.call("addRule", { rule: "address 127.0.0.1" })).rejects.toThrow("has no limit");
  const { id } = await admin.call("addRule", { rule, expiresInMs: 3_600_000 });
  await expect((await server.client()).get("/")).rejects.toMatchObject({ code: "NOAUTH" });
  for (const name of ["rules", "removeRule", "enforceRule"] as const)
    await expect(other.call(name, name === "rules" ? {} : { id })).rejects.toThrow("NOAUTH");
  expect(await admin.call("rules")).toMatchObject({ rules: [{ id, rule, by: "digest:root" }], warnings: [] });
  await admin.call("removeRule", { id });
  await (await server.client()).get("/");
});

test("the dashboard asks before a rule locks out the clients of another, and warns of a misspelt one", async () => {
  await using server = await startWithDashboard();
  await initAdmin(server.address);
  const admin = new DashboardCaller(server.port);
  await admin.signIn({ user: "root", password: "s3cr3t" });
  const { warnings } = await admin.call("addRule", { rule: "subtree /team read=sasl:taem" });
  expect(warnings.join()).toContain("admits sasl:taem, which no server knows");
  const rule = "subtree /team read=sasl:team";
  await expect(admin.call("addRule", { rule })).rejects.toThrow("would lock out of /team");
  expect((await admin.call("rules")).rules).toHaveLength(1);
  const { id } = await admin.call("addRule", { rule, mode: "report-only" });
  await expect(admin.call("enforceRule", { id })).rejects.toThrow("LOCKOUT");
  await admin.call("enforceRule", { id, force: true });
  await admin.call("addRule", { rule, force: true });
});

test("the sessions of a restricted subtree's readers are listed only to those who may read it", async () => {
  await using server = await startWithDashboard();
  const { address } = server;
  await initAdmin(address);
  const root = await clientOf(address, "root");
  const ids: Record<string, string> = {};
  for (const team of ["ann", "bob"]) {
    await addRule(root, { rule: `subtree /${team} read=${named(team)}` });
    const client = await clientOf(address, team);
    await client.create(`/${team}`, { mode: "ephemeral" });
    ids[team] = String(client.session!.id);
  }
  const teamsIn = (listing: unknown) =>
    Object.keys(ids).filter((team) => JSON.stringify(listing).includes(ids[team]!));
  const api = new DashboardCaller(server.port);
  await until("the server is read", async () => (await api.call("overview")).members[0]!.zxid, 30_000);
  for (const [user, visible] of Object.entries({ ann: ["ann"], root: ["ann", "bob"] })) {
    const listed = await runMenagerie(["sessions", "--server", address, "--auth", `${user}:s3cr3t`]);
    expect([teamsIn(listed.out), listed.err.includes("Rules hide")], user).toEqual([visible, user === "ann"]);
    const headers = { authorization: `Basic ${btoa(`${user}:s3cr3t`)}` };
    const stats = await (await fetch(`http://127.0.0.1:${server.port}/commands/stats`, { headers })).text();
    expect(stats.includes("hidden_connections"), user).toBe(user === "ann");
    await api.signIn({ user, password: "s3cr3t" });
    expect(teamsIn(await api.call("sessions")), user).toEqual(visible);
    expect(teamsIn(await api.call("addresses", { ids: Object.values(ids) })), user).toEqual(visible);
    expect(teamsIn(await api.call("session", { id: ids.bob })), user).toEqual(visible.slice(1));
  }
});

test("a blocked caller of the HTTP API keeps its lease, and can revoke it", async () => {
  await using server = await startWithDashboard();
  await initAdmin(server.address);
  const api = (method: string, path: string) =>
    fetch(`http://127.0.0.1:${server.port}/v1/${path}`, {
      method,
      ...(method === "POST" && { headers: { "content-type": "application/json" }, body: "{}" }),
    });
  const { lease } = JSON.parse(await (await api("POST", "leases")).text());
  await runMenagerie(["rule", "add", "address * block", "--server", server.address], { variables: AUTH });
  expect(await (await api("GET", "znodes/app")).text()).toContain("/app is protected by an ACL or a rule");
  expect((await api("PUT", `leases/${lease}`)).status).toBe(200);
  expect((await api("DELETE", `leases/${lease}`)).status).toBe(204);
});

test("a restore keeps the present rules, and adds those of another ensemble's backup", async () => {
  await using first = await startWithDashboard({ "admin.rateLimiterIntervalInMS": "0" });
  await using second = await startWithDashboard();
  let server = first;
  const run = async (line: string) => {
    const result = await runMenagerie([...line.split(" "), "--server", server.address], { variables: AUTH });
    expect(result, line).toMatchObject({ code: 0 });
    return result.out;
  };
  const rules = async () => (await run("rule list")).match(/subtree \S+/g);
  const backups = join(temporaryDirectory("rules"), "backups");
  await initAdmin(server.address);
  await run(`backup ${backups}-empty`);
  expect(await run("rule add subtree /old block")).toContain(
    "Exempt from all rules: digest:root; super users.",
  );
  await run(`backup ${backups}`);
  expect((await runMenagerie(["doctor", server.address, "--advice", "--seconds", "1"])).out).toContain(
    "Exempt from all rules: digest:root",
  );
  await run("rule remove 0");
  await run("rule add subtree /new block");
  expect(await run(`restore ${backups} --yes`)).toMatch(
    /keep the rule: subtree \/new.*removed rule: subtree \/old/s,
  );
  expect(await rules()).toEqual(["subtree /new"]);
  await run(`restore ${backups}-empty --yes`);
  await expect((await server.client()).create("/new")).rejects.toMatchObject({ code: "NOAUTH" });
  expect(await run("rule add subtree /next block")).toContain("Rule 2 ");

  server = second;
  await initAdmin(server.address);
  await run("rule add subtree /own block");
  expect(await run(`restore ${backups} --yes`)).toContain("add the backup's rule: subtree /old block");
  expect(await rules()).toEqual(["subtree /own", "subtree /old"]);
});

test("a removed read= rule returns with its subtree, and a leader that would drop it gets no restore", async () => {
  await using server = await startWithDashboard();
  const run = (line: string) =>
    runMenagerie([...line.split(" "), "--server", server.address], { variables: AUTH });
  const backups = join(temporaryDirectory("rules"), "backups");
  await initAdmin(server.address);
  for (const line of [
    "create /app",
    "rule add subtree /app read=sasl:app",
    `backup ${backups}`,
    "delete /app",
    "rule remove 0",
  ])
    expect(await run(line), line).toMatchObject({ code: 0 });

  const { run: current } = backup;
  const asOlderRelease = vi.spyOn(backup, "run").mockImplementation(async (request) => {
    const response = await current(request);
    const { "Restore-Returns-Rules": _, ...headers } = response.headers!;
    return { ...response, headers };
  });
  expect((await run(`restore ${backups} --yes`)).err).toContain("would restore /app without its rule");
  asOlderRelease.mockRestore();

  expect((await run(`restore ${backups} --yes`)).out).toContain("bring back with its subtree");
  await expect((await server.client()).get("/app")).rejects.toMatchObject({ code: "NOAUTH" });
});

test("a limited client is named in the top lists, and replaced limits in the settings", async () => {
  await using server = await startWithDashboard();
  await initAdmin(server.address);
  const command = async (name: string, body?: object) => {
    const headers = { authorization: `Basic ${btoa("root:s3cr3t")}`, "content-type": "application/json" };
    const post = body && { method: "POST", body: JSON.stringify(body) };
    return (await fetch(`http://127.0.0.1:${server.port}/commands/${name}`, { headers, ...post })).json();
  };
  const rule = "subtree /app watches=0";
  await command("set_client_limits", { rules: [rule] });
  expect(JSON.stringify(await command("settings"))).toContain(`"value":"${rule}"`);
  const client = await server.client();
  const watching = client.watch("/app", { mode: "persistent" });
  await until(
    "the delay",
    async () => JSON.stringify(await command("top_traffic")).includes(`"rule":"${rule}"`),
    20_000,
  );
  await command("set_client_limits", { rules: [] });
  await watching.catch(() => undefined);
  expect(await command("rule_reports")).toMatchObject({ error: expect.stringContaining("Only members") });
});

test("the listings of ephemerals and watches show a restricted subtree only to its readers", async () => {
  await using server = await startWithDashboard({ "4lw.commands.whitelist": "*" });
  const { address } = server;
  await initAdmin(address);
  const owner = await clientOf(address, "root");
  for (const path of ["/hidden", "/open", "/local"]) {
    await owner.create(path, { mode: "ephemeral" });
    await owner.watch(path, { mode: "persistent" });
  }
  for (const rule of ["subtree /hidden read=nobody", "subtree /local read=ip:127.0.0.1"])
    await runMenagerie(["rule", "add", rule, "--server", address], { variables: AUTH });
  const pathsIn = (text: string) => text.match(/\/(hidden|open|local)\b/g)?.sort();
  for (const name of ["dump", "wchc", "wchp"]) {
    const get = async (headers = {}) =>
      pathsIn(await (await fetch(`http://127.0.0.1:${server.port}/commands/${name}`, { headers })).text());
    const word = await sendFourLetterWord("127.0.0.1", Number(address.split(":")[1]), name, 20_000);
    expect([pathsIn(word), await get()], name).toEqual([
      ["/local", "/open"],
      ["/local", "/open"],
    ]);
    expect(await get({ authorization: `Basic ${btoa("root:s3cr3t")}` })).toEqual([
      "/hidden",
      "/local",
      "/open",
    ]);
  }
});

test("the dashboard's page of a session leaves out the top of a restricted subtree too", async () => {
  await using server = await startWithDashboard();
  await initAdmin(server.address);
  const owner = await clientOf(server.address, "root");
  for (const path of ["/hidden", "/open", "/private"]) {
    await owner.create(path, { mode: "ephemeral", acl: path === "/private" ? CREATOR_ACL : OPEN_ACL });
    await owner.get(path, { watch() {} });
  }
  await addRule(owner, { rule: "subtree /hidden read=nobody" });
  const api = new DashboardCaller(server.port);
  await until("the server is read", async () => (await api.call("overview")).members[0]!.zxid, 30_000);
  const detail = () => api.call("session", { id: String(owner.session!.id) });
  // An ACL does not hide the name of its own znode.
  const shown = ["/open", "/private"];
  expect(await detail()).toMatchObject({ ephemerals: shown, watches: shown });
  await api.signIn({ user: "root", password: "s3cr3t" });
  expect(await detail()).toMatchObject({ ephemerals: ["/hidden", ...shown], watches: ["/hidden", ...shown] });
});
