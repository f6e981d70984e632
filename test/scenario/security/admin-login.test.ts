// The settings of the Helm chart: SASL is required, and its super user is the only administrator.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { saslHeaderOf } from "../../../src/admin/password-login.ts";
import { type ConnectOptions, connect } from "../../../src/client/index.ts";
import { AdminSession } from "../../../src/monitor/admin-session.ts";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import { SessionDirectory } from "../../../src/monitor/sessions/session-directory.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

const PASSWORD = "my s3cr3t:ü";
const directory = temporaryDirectory("admin-login");
afterAll(() => rmSync(directory, { recursive: true }));

function jaasFile(section: string, options: string): string {
  const file = join(directory, section);
  writeFileSync(
    file,
    `${section} { org.apache.zookeeper.server.auth.DigestLoginModule required ${options}; };`,
  );
  return file;
}

const start = (entries: Record<string, string> = {}) =>
  startWithAdmin({
    "java.security.auth.login.config": jaasFile("Server", `user_admin="${PASSWORD}" user_app="${PASSWORD}"`),
    "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
    sessionRequireClientSASLAuth: "true",
    superUser: "admin",
    ...entries,
  });
const OPTIONAL = { sessionRequireClientSASLAuth: "false" };
const basic = (text: string) => `Basic ${Buffer.from(text).toString("base64")}`;
const sasl = (username: string, password = PASSWORD) =>
  ({ mechanism: "DIGEST-MD5", username, password }) as const;

test.each([
  ["the super user by Basic", 200, basic(`admin:${PASSWORD}`)],
  ["the super user by sasl", 200, saslHeaderOf(sasl("admin"))],
  ["a wrong password by Basic", 403, basic("admin:wrong")],
  ["a wrong password by sasl", 401, "sasl admin:wrong"],
  ["no password", 401, "sasl admin"],
  ["an unknown user", 401, "sasl super:"],
  ["an ordinary user", 403, saslHeaderOf(sasl("app"))],
])("a backup request of %s gets status %i", async (_who, status, authorization) => {
  const { server } = await start();
  const response = await fetch(`http://127.0.0.1:${server.adminPort}/commands/backup`, {
    headers: { authorization: authorization! },
  });
  expect(response.status).toBe(status);
});

test.each([
  ["admin", {}, 0],
  ["admin", OPTIONAL, 0],
  ["app", {}, 1],
  ["app", { "admin.trustLocalCallers": "true" }, 1],
  ["app", { "admin.admitAllCallers": "true" }, 1],
  ["unknown", { ...OPTIONAL, "admin.trustLocalCallers": "true" }, 0],
])("menagerie backup with the JAAS file of %s and %j exits with %i", async (user, entries, code) => {
  const { server } = await start(entries);
  const login = jaasFile("Client", `username="${user}" password="${PASSWORD}"`);
  const args = ["backup", join(directory, crypto.randomUUID()), "--server", `127.0.0.1:${server.clientPort}`];
  const variables = { CLIENT_JVMFLAGS: `-Djava.security.auth.login.config=${login}` };
  expect(await runMenagerie(args, { variables })).toMatchObject({ code });
});

test("menagerie sessions shows paths to a SASL user, and tells a caller without a password what to pass", async () => {
  const { server } = await start();
  const address = `127.0.0.1:${server.clientPort}`;
  await using app = await connect(address, { sasl: sasl("app") });
  await app.create("/held", { mode: "ephemeral" });
  const show = ["sessions", "show", String(app.session!.id), "--server", address];
  const login = jaasFile("Client", `username="app" password="${PASSWORD}"`);
  const variables = { CLIENT_JVMFLAGS: `-Djava.security.auth.login.config=${login}` };
  const shown = { code: 0, out: expect.stringContaining("/held"), err: "" };
  expect(await runMenagerie(show, { variables })).toMatchObject(shown);
  expect(await runMenagerie([...show, "--auth", `admin:${PASSWORD}`], { variables })).toMatchObject(shown);
  expect(await runMenagerie(show)).toMatchObject({
    out: expect.not.stringContaining("/held"),
    err: expect.stringContaining("--auth USER:PASSWORD"),
  });
});

test("a monitor without a password does not report that a watched znode has no watchers", async () => {
  const { server } = await start();
  await using app = await connect(`127.0.0.1:${server.clientPort}`, { sasl: sasl("app") });
  await app.get("/zookeeper", { watch() {} });
  const adminUrl = `http://127.0.0.1:${server.adminPort}/commands`;
  const watchersFor = async (login: ConnectOptions) => {
    const member = memberAt({ host: "127.0.0.1", port: server.clientPort!, adminUrl }, login);
    const ensemble = new EnsembleMonitor({ members: async () => [member] });
    await (await ensemble.monitors())[0]!.refresh();
    const directory = new SessionDirectory(ensemble, () => new Set());
    return directory.watchers("/zookeeper", async (paths) => new Set(paths));
  };
  expect(await watchersFor({ sasl: sasl("app") })).toMatchObject({ total: 1, notes: [] });
  expect(await watchersFor({})).toMatchObject({
    total: 0,
    notes: [expect.stringContaining("No watches could be read")],
  });
});

async function sessionAs(login: ConnectOptions): Promise<AdminSession> {
  const { server } = await start(OPTIONAL);
  const deadline = vi.spyOn(AbortSignal, "timeout").mockImplementation(() => new AbortController().signal);
  const session = new AdminSession(`127.0.0.1:${server.clientPort}`, login);
  onTestFinished(() => session.close().finally(() => deadline.mockRestore()));
  return session;
}

test("a super user's session reads admin commands, but runs no privileged one", async () => {
  const session = await sessionAs({ sasl: sasl("admin") });
  expect(JSON.parse(await session.command("connections")).connections).toHaveLength(1);
  expect(JSON.parse(await session.command("snapshot")).error).toContain("Auth info is missing");
  await expect(session.command("nothing")).rejects.toThrow("Unknown command");
});

test.each<[string, ConnectOptions]>([
  ["no login", {}],
  ["an ordinary user", { sasl: sasl("app") }],
  ["a digest login with the super user's name", { auth: [{ scheme: "digest", auth: `admin:${PASSWORD}` }] }],
])("a session with %s reads no admin command", async (_who, login) => {
  await expect((await sessionAs(login)).command("monitor")).rejects.toThrow("only a super user");
});
