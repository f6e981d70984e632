// What a caller without a login gets from an AdminServer and from `menagerie dashboard`, with their default settings.
import { expect, test } from "vitest";
import { ADMIN_COMMANDS } from "../../../src/admin/http/command-table.ts";
import { CREATOR_ACL } from "../../../src/client/index.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import { readEffectiveSettings } from "../../../src/tools/migrate/effective-settings.ts";
import { sendFourLetterWord } from "../../../src/transport/dialling/four-letter-client.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";

const UNTRUSTING = { "admin.trustLocalCallers": "false", "4lw.commands.whitelist": "*" };
const AS_ANN = { auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] };

type Server = Awaited<ReturnType<typeof startWithDashboard>>;

function initAdmin({ address }: Server) {
  return runMenagerie(["init-admin", "root", "--server", address], {
    readInput: async () => Buffer.from("s3cr3t\n"),
  });
}

function call({ port }: Server, name: string, user?: string, init: RequestInit = {}): Promise<Response> {
  const headers = user === undefined ? {} : { authorization: `Basic ${btoa(`${user}:s3cr3t`)}` };
  return fetch(`http://127.0.0.1:${port}/commands/${name}`, { headers, ...init });
}

/** Ann owns and watches three ephemerals. Only she may list the parent of one, and the grandparent of another. */
async function startWithVault(settings: Record<string, string> = {}) {
  const server = await startWithDashboard({ ...UNTRUSTING, ...settings });
  await initAdmin(server);
  const ann = await server.client(AS_ANN);
  await ann.create("/vault", { acl: CREATOR_ACL });
  await ann.create("/vault/open");
  for (const path of ["/n-public", "/vault/n-child", "/vault/open/n-grandchild"]) {
    await ann.create(path, { mode: "ephemeral" });
    await ann.get(path, { watch() {} });
  }
  return server;
}

test("the listings show a path only to an administrator, or to a caller who may list its ancestors", async () => {
  await using server = await startWithVault();
  const namesIn = (text: string) => text.match(/\bn-\w+/g)?.sort();
  for (const name of ["dump", "wchc", "wchp"]) {
    const shownTo = async (user?: string) => namesIn(await (await call(server, name, user)).text());
    const word = await sendFourLetterWord("127.0.0.1", Number(server.address.split(":")[1]), name, 20_000);
    expect([namesIn(word), await shownTo(), await shownTo("eve")], name).toEqual(Array(3).fill(["n-public"]));
    expect([await shownTo("ann"), await shownTo("root")], name).toEqual(
      Array(2).fill(["n-child", "n-grandchild", "n-public"]),
    );
  }
  const watchersFor = async (user?: string) =>
    Object.keys(JSON.parse(await (await call(server, "wchs?path=/vault/n-child", user)).text()).watchers);
  expect([await watchersFor(), await watchersFor("ann")]).toEqual([[], [expect.any(String)]]);
});

test("a server's own dashboard shows a session's paths only to a visitor who may list their ancestors", async () => {
  await using server = await startWithVault({ "admin.httpApi": "readOnly" });
  const id = String((await (await server.client()).exists("/n-public"))!.ephemeralOwner);
  const api = new DashboardCaller(server.port);
  expect(await api.call("session", { id })).toMatchObject({
    ephemerals: ["/n-public"],
    watches: ["/n-public"],
  });
  await api.signIn({ user: "ann", password: "s3cr3t", path: "/vault" });
  const all = ["/n-public", "/vault/n-child", "/vault/open/n-grandchild"];
  expect(await api.call("session", { id })).toMatchObject({ ephemerals: all, watches: all });
});

test("`sessions` says so if paths are hidden from its login", async () => {
  await using server = await startWithVault();
  const outputFor = async (variables: Record<string, string>) => {
    const { out, err } = await runMenagerie(["sessions", "--server", server.address], { variables });
    return out + err;
  };
  expect(await outputFor({})).toContain("hide some ephemerals");
  for (const user of ["ann", "root"])
    expect(await outputFor({ MENAGERIE_AUTH: `${user}:s3cr3t` })).not.toContain("hide some ephemerals");
});

test("a server reports to `migrate` the protections that Apache would ignore", async () => {
  const entries = { "ssl.metricsOnlySubject": "CN=prometheus", clientLimits: "address * requests=1000" };
  for (const settings of [{}, entries]) {
    await using server = await startWithDashboard(settings);
    const adminUrl = `http://127.0.0.1:${server.port}/commands`;
    const member = memberAt({ host: "127.0.0.1", port: Number(server.address.split(":")[1]), adminUrl }, {});
    const { ownProtections } = await readEffectiveSettings(member);
    expect(ownProtections?.toSorted()).toEqual(Object.keys(settings).sort());
  }
});

test("no privileged command accepts an arbitrary password while / is open", async () => {
  await using server = await startWithDashboard(UNTRUSTING);
  const privileged = Object.entries(ADMIN_COMMANDS).filter(([, { requires }]) => requires !== undefined);
  const statuses: Record<string, number> = {};
  for (const [name, { method }] of privileged) {
    const body = method === "POST" ? '{"percentage": 0}' : null;
    statuses[name] = (await call(server, name, "eve", { method, body })).status;
  }
  expect(statuses).toEqual(Object.fromEntries(privileged.map(([name]) => [name, 403])));
  await initAdmin(server);
  const shed = await call(server, "shed", "root", { method: "POST", body: '{"percentage": 0}' });
  expect(shed.status).toBe(200);
});

test("`menagerie dashboard` lets nobody edit without a confirmed password, even from its own machine", async () => {
  await using server = await startWithDashboard(UNTRUSTING);
  const line = [process.execPath, "dist/bin/menagerie.js", "dashboard", server.address, "--port", "0"];
  const api = new DashboardCaller(Number((await new RunningProgram(line).prints(/:(\d+)\/$/m, "stdout"))[1]));
  await expect(api.signIn({ scheme: "none" })).rejects.toThrow("UNPROVEN");
  await expect(api.signIn({ user: "eve", password: "s3cr3t" })).rejects.toThrow("init-admin");
  await initAdmin(server);
  await api.signIn({ user: "root", password: "s3cr3t" });
  await api.call("create", { path: "/new", data: "", acl: ["world:anyone:cdrwa"] });
});

test("the advice for an unconfirmed password also works if there is an administrator already", async () => {
  await using server = await startWithDashboard(UNTRUSTING);
  await initAdmin(server);
  const api = new DashboardCaller(server.port);
  const ann = { user: "ann", password: "s3cr3t" };
  await expect(api.signIn(ann)).rejects.toThrow(`create /operators "" auth::cdrwa`);
  await (await server.client(AS_ANN)).create("/operators", { acl: CREATOR_ACL });
  await api.signIn(ann);
});
