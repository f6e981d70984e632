import fastify from "fastify";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { connectionFlagsOf } from "../../../dashboard-ui/values/commands.ts";
import type { DashboardHost } from "../../../src/admin/dashboard-host.ts";
import { valuePreviewOf } from "../../../src/admin/value-preview.ts";
import { Client } from "../../../src/client/client.ts";
import { dashboardPlugin } from "../../../src/dashboard/embedded.ts";
import { type Visit, Visitors } from "../../../src/dashboard/login/visitors.ts";
import { type DashboardUser, TOKEN_HEADER, type ZnodeChange } from "../../../src/dashboard/shared/api.ts";
import { startDashboard } from "../../../src/dashboard/standalone.ts";
import { WatchedChanges } from "../../../src/dashboard/tree/watched-changes.ts";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import type { Overview } from "../../../src/monitor/types.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { dashboardHost } from "../../support/admin/http-parts.ts";
import { actionWorld, lose } from "../../support/clients/action-world.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { scriptedMember, serving } from "../../support/monitor/scripted-member.ts";
import type { Overrides } from "../../support/override.ts";
import { CALLER } from "../../support/servers/server-parts.ts";

const world = actionWorld();

function restored<Spy extends { mockRestore(): void }>(spy: Spy): Spy {
  onTestFinished(() => spy.mockRestore());
  return spy;
}

function visitOf(operator: DashboardUser | null): Visit {
  const idleTimer = setTimeout(() => {});
  clearTimeout(idleTimer);
  return { client: world.zk, callerKey: "", operator, startedMs: 0, idleTimer };
}

async function embedded(fields: Overrides<DashboardHost> = {}) {
  const app = fastify();
  onTestFinished(() => app.close());
  const anonymous = restored(vi.spyOn(Visitors.prototype, "anonymous")).mockReturnValue(visitOf(null));
  await app.register(dashboardPlugin, { host: dashboardHost({ trustsLocalCallers: true, ...fields }) });
  const post = (name: string, body = {}) =>
    app.inject({ method: "POST", url: `/api/${name}`, body, headers: { [TOKEN_HEADER]: "-" } });
  return { app, post, anonymous };
}

test("callers with another address, encryption or certificate get separate sessions", async () => {
  const callerOf = vi.fn();
  const { post, anonymous } = await embedded({ callerOf });
  for (const caller of [
    {},
    { address: "192.0.2.1" },
    { encryption: {} },
    { encryption: { certificate: {} } },
    {},
  ]) {
    callerOf.mockReturnValue({ ...CALLER, ...caller });
    await post("count", { path: "/" });
  }
  expect(new Set(anonymous.mock.calls.map(([{ key }]) => key)).size).toBe(4);
});

test.each(["signIn", "count", "children"])(
  "%s is closed to a caller that the server does not admit",
  async (name) => {
    const { post } = await embedded({ rejection: () => "TLS only" });
    expect((await post(name)).json()).toEqual({ error: { code: "NOTADMITTED", message: "TLS only" } });
  },
);

test("each piece of a stream keeps its session in use, and closing stops the sampling", async () => {
  const { app, post, anonymous } = await embedded();
  const stop = restored(vi.spyOn(EnsembleMonitor.prototype, "stopSampling"));
  await post("children", { path: "/" });
  expect(anonymous).toHaveBeenCalledTimes(2);
  await app.close();
  expect(stop).toHaveBeenCalledOnce();
});

test("only the dashboards of other members are linked", async () => {
  const members = [0, 1].map((id) => ({
    server_id: id,
    host: `s${id}`,
    client_port: null,
    is_self: id === 1,
    admin_url: `http://s${id}:1/commands`,
  }));
  const { post } = await embedded({ command: async () => JSON.stringify({ members, error: "down" }) });
  expect((await post("overview")).body.match(/http:\/\/s[^"]*/g)).toEqual(["http://s0:1/"]);
});

test("a member without a known port is not examined, and one whose AdminServer fails is unreachable", async () => {
  const members = [1, 2, 3].map((id) => ({
    server_id: id,
    host: "zk",
    client_port: null,
    is_self: id === 1,
    admin_url: id === 2 ? null : `http://zk:${id}/commands`,
  }));
  const own = scriptedMember({ ...serving(), members: { members } });
  const { post } = await embedded({
    command: (name, serverId) => (serverId === undefined ? own.command(name) : lose()),
  });
  const overview = async (): Promise<Overview> => (await post("overview")).json().value;
  await expect.poll(overview).toMatchObject({ findings: [{ title: "Server 3 is unreachable" }] });
  const { gaps, roles } = await overview();
  expect(gaps).toContainEqual(expect.stringMatching(/^Server 2, which may or may not serve.*memberUrls/));
  expect(roles.map(({ member }) => member)).toEqual(["Server 1", "Server 3"]);
});

test.each([
  [{ port: 2182, isSecure: false }, "--server zk1.example:2182"],
  [{ host: "::1", port: 2281, isSecure: true }, "--server '[::1]:2281' --tls"],
])("a command reaches the client port %j with %s", async (port, flags) => {
  const members = [{ server_id: 1, host: "zk1.example", client_port: null, is_self: true }];
  const command = async () => JSON.stringify({ members, error: "down" });
  const { post } = await embedded({ command, clientPort: () => port });
  expect(connectionFlagsOf((await post("overview")).json().value.members)).toBe(flags);
});

test("a visitor of the Rules page is told that it needs an administrator", async () => {
  const { post } = await embedded({ trustsLocalCallers: false, admitsAnonymousReads: false });
  expect((await post("rules")).json().error.message).toMatch(/^Only an administrator/);
});

describe("a standalone dashboard", () => {
  async function standalone() {
    const [host, port] = world.server.connectString.split(":");
    const servers = [{ host: host!, port: Number(port), adminUrl: undefined }];
    const client = { auth: [{ scheme: "digest", auth: "dashboard:s3cr3t" }] };
    const running = await startDashboard({
      servers,
      address: "127.0.0.1",
      port: 0,
      allowedHosts: [],
      isReadOnly: false,
      log: SILENT_LOG,
      client,
    });
    onTestFinished(() => running.close());
    const { when } = Client.prototype;
    // Without its deadline, connecting cannot fail on a busy machine.
    restored(vi.spyOn(Client.prototype, "when")).mockImplementation(function (this: Client, states) {
      return when.call(this, states);
    });
    return new DashboardCaller(running.port);
  }

  test("names its own servers in the commands that it suggests", async () => {
    const { members } = await (await standalone()).call("overview");
    expect(connectionFlagsOf(members)).toBe(`--server ${world.server.connectString}`);
  });

  test("uses an operator's credentials instead of its own", async () => {
    const path = await world.plant();
    await world.protect(path, "c");
    expect(await (await standalone()).signIn({ user: "ann", password: "s3cr3t", path })).toMatchObject({
      isVerified: true,
    });
  });

  test("adds the values of the newest 50 changes, if they are still current", async () => {
    const names = Array.from({ length: 52 }, (_, at) => `/n${at}`);
    const root = await world.plant(...names);
    const zxid = zxidText((await world.zk.get(root)).stat.mzxid);
    await world.zk.set(`${root}/n2`, "newer");
    await world.zk.delete(`${root}/n3`);
    const changes = names.map(
      (name): ZnodeChange => ({
        time: 0,
        session: null,
        kind: "created",
        path: root + name,
        zxid: name === "/n4" ? null : zxid,
      }),
    );
    restored(vi.spyOn(WatchedChanges.prototype, "since")).mockResolvedValue({
      cursor: 0,
      hasGap: false,
      changes,
    });
    const page = await (await standalone()).call("changes", { values: "include" });
    expect(page.changes.map(({ value }) => value)).toEqual(
      names.map((name, at) => (at < 4 ? undefined : valuePreviewOf(Buffer.from(name)))),
    );
  });
});

test("a write whose sign-in ends while its body is read does not run anonymously", async () => {
  const { post } = await embedded();
  restored(vi.spyOn(Visitors.prototype, "signedIn")).mockReturnValueOnce(
    visitOf({ user: "ann", isVerified: true }),
  );
  expect((await post("importBegin", { path: "/" })).json().error).toMatchObject({ code: "SIGNEDOUT" });
});

test("an unexpected error has status 500, and closing ends the sessions", async () => {
  const { app, post } = await embedded({ changes: () => JSON.parse("") });
  const close = restored(vi.spyOn(Visitors.prototype, "close"));
  expect((await post("changes")).statusCode).toBe(500);
  await app.close();
  expect(close).toHaveBeenCalledOnce();
});

test.each([
  ["zk1.example", 200],
  ["other.example", 403],
])("the host name %s gets status %i", async (host, status) => {
  const { app } = await embedded({
    command: async () => JSON.stringify({ members: [{ host: "zk1.example" }] }),
  });
  expect(
    (await app.inject({ method: "POST", url: "/api/about", headers: { host, [TOKEN_HEADER]: "-" } }))
      .statusCode,
  ).toBe(status);
});
