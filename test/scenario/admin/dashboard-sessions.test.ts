import { expect, onTestFinished, test } from "vitest";
import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { AuthorNames } from "../../../src/cli/commands/history/author-names.ts";
import type { HistoricalContext } from "../../../src/cli/commands/history/historical-context.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { type ConnectOptions, CREATOR_ACL, connect, READ_ACL } from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { createSampler } from "../../../src/tools/top/sampler.ts";
import { screenOf } from "../../../src/tools/top/screen.ts";
import { historicalContext } from "../../support/cli/command-contexts.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { until } from "../../support/until.ts";

const ANN = { user: "ann", password: "ann-s3cr3t" };
const AS_ANN = { auth: [{ scheme: "digest", auth: "ann:ann-s3cr3t" }] };

/** A server with two Kafka brokers' sessions. Only Ann may read the znode of broker 2. */
async function start() {
  const entries = {
    dataDir: "/data",
    preAllocSize: "16",
    clientPort: "0",
    clientPortAddress: "127.0.0.1",
    "admin.enableServer": "true",
    "admin.trustLocalCallers": "true",
    "history.admitAllClients": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": "0",
    "audit.enable": "true",
  };
  const lines: string[] = [];
  const record = (_: object, text: string) => void lines.push(text);
  const log = { ...SILENT_LOG, info: record, error: record };
  const server = await startServer(configFromEntries(entries), {
    disk: new VirtualDisk({ rng: createPrng(1) }),
    log,
  });
  onTestFinished(() => server.close());
  await server.ready();
  const client = async (options?: ConnectOptions) => {
    const made = await connect(`127.0.0.1:${server.clientPort}`, options);
    onTestFinished(() => made.close());
    return made;
  };
  const open = await client();
  const secret = await client(AS_ANN);
  await open.createAll("/brokers/ids/1", { mode: "ephemeral" });
  await secret.create("/brokers/ids/2", { mode: "ephemeral", acl: CREATOR_ACL });
  const ids = [open, secret].map(({ session }) => String(session!.id));
  return { server, api: new DashboardCaller(server.adminPort!), client, open, secret, ids, lines };
}

test("the dashboard names a session only after znodes that the visitor may read", async () => {
  const { api, ids } = await start();
  // A page waits only briefly for the first reading of a server, and lists no ephemerals without it.
  await until("the server is read", async () => (await api.call("overview")).members[0]!.zxid, 30_000);
  const names = async (filter: string) =>
    (await api.call("sessions", { filter, order: "name", direction: "descending" })).sessions.flatMap(
      ({ name }) => name ?? [],
    );
  expect(await names("")).toEqual(["Kafka broker 1"]);
  expect(await names("broker 2")).toEqual([]);
  expect(Object.values(await api.call("addresses", { ids }))).toEqual([
    expect.stringMatching(/^Kafka broker 1 \(127/),
    expect.stringMatching(/^127/),
  ]);
  await api.signIn(ANN);
  expect(await names("kafka")).toEqual(["Kafka broker 2", "Kafka broker 1"]);
});

test("top names a session only after znodes that its user may read", async () => {
  const { server } = await start();
  const member = memberAt(
    {
      host: "127.0.0.1",
      port: server.clientPort!,
      adminUrl: `http://127.0.0.1:${server.adminPort}/commands`,
    },
    {},
  );
  const lines = screenOf(await createSampler(async () => [member])(), {
    order: "rate",
    skipped: 0,
    rows: 99,
    columns: 200,
  });
  const screen = lines.map(({ text }) => text).join("\n");
  expect(screen).toContain("Kafka broker 1");
  expect(screen).not.toContain("Kafka broker 2");
});

test("history names an author whose session has ended, unless its znode is forbidden", async () => {
  const { client, open, ids } = await start();
  await open.close();
  const reader = await client();
  const sendQuery: HistoricalContext["sendQuery"] = (query) =>
    sendHistoryQuery(reader, query, new AbortController().signal);
  const names = new AuthorNames();
  await names.load("/controller", historicalContext({ client: reader, sendQuery }));
  expect(ids.map((id) => names.get(id))).toEqual(["Kafka broker 1", undefined]);
});

test("only an administrator can end a session, and each attempt is audited", async () => {
  const { api, secret, ids, lines } = await start();
  const end = (id: string) => api.call("endSession", { id });
  await secret.setAcl("/", [...CREATOR_ACL, ...READ_ACL]);
  await expect(end(ids[0]!)).rejects.toThrow("SIGNEDOUT");
  await api.signIn({ user: "bob", password: "any" });
  await expect(end(ids[0]!)).rejects.toThrow("NOAUTH");
  expect(await secret.exists("/brokers/ids/1")).not.toBeNull();
  await api.signIn(ANN);
  await expect(end("1; 2")).rejects.toThrow("BADARGUMENTS");
  await end(ids[0]!);
  expect(await secret.exists("/brokers/ids/1")).toBeNull();
  await expect(end(ids[0]!)).rejects.toThrow("NOSESSION");
  const audited = lines.filter((line) => line.includes("operation=endSession"));
  expect(
    audited.map((line) => /^session=(\w+)\t.*(ann|bob).*result=(\w+)/.exec(line)?.slice(1).join(" ")),
  ).toEqual(["bob failure", "ann success", "ann failure"].map((rest) => `${ids[0]} ${rest}`));
});

test("changes carry each version's value on request, and traffic hides paths below a forbidden parent", async () => {
  const { api, secret } = await start();
  const { cursor: after } = await api.call("changes");
  await secret.create("/a", { data: "one" });
  await secret.set("/a", "x".repeat(1000));
  await secret.create("/vault", { data: "secret", acl: CREATOR_ACL });
  await secret.create("/vault/name");
  const values = async (more: object) =>
    (await api.call("changes", { after, ...more })).changes.map(
      ({ value }) => value && [atob(value.start).slice(0, 3), value.length],
    );
  expect(await values({ values: "include" })).toEqual([
    ["one", 3],
    ["xxx", 1000],
  ]);
  expect(await values({})).toEqual([undefined, undefined]);
  expect(JSON.stringify((await api.call("traffic")).paths)).not.toContain("/vault/");
});

test("the open ACL of the root lets only a local browser end a session", async () => {
  const { server, api, secret, ids } = await start();
  const remote = new DashboardCaller(server.adminPort!, { "x-forwarded-for": "192.0.2.1" });
  await remote.signIn({ ...ANN, path: "/brokers/ids/2" });
  await expect(remote.call("endSession", { id: ids[0] })).rejects.toThrow("NOAUTH");
  await api.signIn({ scheme: "none" });
  await api.call("endSession", { id: ids[0] });
  await secret.setAcl("/", [...CREATOR_ACL, ...READ_ACL]);
  await expect(remote.call("endSession", { id: ids[1] })).resolves.toBeNull();
});

test("the open ACL of the root lets only a local browser move the leader", async () => {
  const { server, api, secret } = await start();
  const remote = new DashboardCaller(server.adminPort!, { "x-forwarded-for": "192.0.2.1" });
  const transfer = (caller: DashboardCaller) => caller.call("transferLeadership", { serverId: 2 });
  await remote.signIn({ ...ANN, path: "/brokers/ids/2" });
  await expect(transfer(remote)).rejects.toThrow("NOAUTH");
  // A standalone server rejects the transfer itself, after the permission check.
  await api.signIn({ scheme: "none" });
  await expect(transfer(api)).rejects.toThrow("NOTTRANSFERRED");
  await secret.setAcl("/", [...CREATOR_ACL, ...READ_ACL]);
  await expect(transfer(remote)).rejects.toThrow("NOTTRANSFERRED");
});

test("a disconnected session is reported, and keeps its name and address", async () => {
  const { api, client, ids } = await start();
  await until("the server is read", async () => (await api.call("overview")).members[0]!.zxid, 30_000);
  const dying = await client({ name: "web-1" });
  const id = String(dying.session!.id);
  await dying.create("/web-1", { mode: "ephemeral" });
  const before = await api.call("addresses", { ids: [id] });
  await dying.close({ session: "keep" });
  const newcomer = String((await client()).session!.id);
  expect(await api.call("disconnected", { ids: [...ids, newcomer, id] })).toEqual([id]);
  const summary = async () => (await api.call("session", { id }))?.summary;
  await until("the list is read again", async () => (await summary())?.isDisconnected, 30_000);
  expect(await summary()).toMatchObject({ name: "web-1", lastConnection: { address: expect.any(String) } });
  expect(await api.call("addresses", { ids: [id] })).toEqual(before);
});

test("a znode's watchers are shown only to a visitor who may read it and its parent", async () => {
  const { api, secret, ids } = await start();
  await until("the server is read", async () => (await api.call("overview")).members[0]!.zxid, 30_000);
  await secret.create("/vault", { acl: CREATOR_ACL });
  await secret.create("/vault/open");
  const paths = ["/vault", "/vault/open"];
  for (const path of paths) await secret.get(path, { watch: () => {} });
  for (const path of paths) expect(await api.call("watchers", { path })).toBeNull();
  await api.signIn(ANN);
  for (const path of paths)
    expect((await api.call("watchers", { path }))?.watchers).toMatchObject([
      { session: ids[1], scopes: ["data"] },
    ]);
});
