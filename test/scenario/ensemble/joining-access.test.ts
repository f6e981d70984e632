import { createHash } from "node:crypto";
import dns from "node:dns";
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import type { RunningServer } from "../../../src/server/running-server.ts";
import { startServer } from "../../../src/server/start-server.ts";
import { recordedCommit } from "../../../src/storage/directory/safety-record.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { freeBasePort } from "../../support/free-port.ts";
import { replace } from "../../support/replace.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { RecordedLog, temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

/** Credentials, TLS and names of servers that join by themselves, in this process over real sockets. */

const DEADLINE_MS = 60_000;
const LOGIN = "super:s3cr3t";
const SUPER = {
  "DigestAuthenticationProvider.superDigest": `super:${createHash("sha1").update(LOGIN).digest("base64")}`,
};

type Entries = Readonly<Record<string, string>>;

/** Starts servers that are stopped after the test. */
function createFixture() {
  const root = temporaryDirectory("joining");
  const ended = new AbortController();
  const starts: Promise<RunningServer>[] = [];
  onTestFinished(async () => {
    ended.abort();
    await Promise.allSettled(starts.map(async (start) => (await start).close()));
    rmSync(root, { recursive: true, force: true });
  });
  const file = (name: string, text: string): string => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
    return join(root, name);
  };
  const start = (name: string, entries: Entries) => {
    const dataDir = join(root, name);
    mkdirSync(dataDir, { recursive: true });
    const usual = { tickTime: "300", initLimit: "60", syncLimit: "30", preAllocSize: "64" };
    const config = configFromEntries({ ...usual, "admin.enableServer": "false", dataDir, ...entries });
    const log = new RecordedLog();
    const server = startServer(config, { log, signal: ended.signal });
    starts.push(server);
    server.catch(() => {});
    const logs = (text: string) =>
      until(
        `${name} logs "${text}"`,
        () => log.lines.some(({ message }) => message.includes(text)),
        DEADLINE_MS,
      );
    return { server, logs, dataDir };
  };
  return { file, start };
}

const ports = () => freeBasePort([0, 1, 2, 3]);
const line = (port: number): string => `127.0.0.1:${port + 1}:${port + 2};127.0.0.1:${port}`;

it("keeps a server without a credential out until an operator adds and promotes it", async () => {
  const { start } = createFixture();
  const first = await ports();
  const second = await ports();
  const seed = `127.0.0.1:${first}`;
  const entries = (id: number, port: number): Entries => ({
    ...SUPER,
    "member.seeds": seed,
    "member.id": String(id),
    "member.address": line(port),
  });
  const member = (...args: string[]) => runMenagerie(["member", ...args, "--server", seed]);
  const one = start("one", entries(1, first));
  await one.logs('create the empty file "initialize"');
  writeFileSync(join(one.dataDir, "initialize"), "");
  await one.logs("has joined");

  const admin = { "admin.enableServer": "true", "admin.serverAddress": "127.0.0.1", "admin.serverPort": "0" };
  const two = start("two", { ...entries(2, second), ...admin });
  await two.logs("it is not authorised");
  expect(await member("add", "2", line(second))).toMatchObject({
    code: 1,
    err: expect.stringContaining("write permission"),
  });
  expect(await member("add", "2", line(second), "--auth", LOGIN)).toMatchObject({ code: 0 });
  const server = await two.server;
  await server.ready();
  const readiness = async () => (await fetch(`http://127.0.0.1:${server.adminPort}/health/ready`)).status;
  await until("server 2 observes", () => server.view.isServing(), DEADLINE_MS);
  expect(await readiness()).toBe(503);

  const promoted = await member("promote", "2", "--auth", LOGIN, "--json");
  expect(JSON.parse(promoted.out)).toMatchObject({
    changed: true,
    members: [{ role: "voter" }, { role: "voter" }],
  });
  await until("server 2 is ready", async () => (await readiness()) === 200, DEADLINE_MS);
  expect((await member("promote", "2")).out).toBe(
    "Nothing to do: server 2 is a voter already. Voters: 1, 2.\n",
  );

  // A second machine cannot take an id that is in use.
  await start("twin", entries(2, await ports())).logs("which is not member.address");
}, 120_000);

it("keeps a copy of a member's directory with its own member.address out of the original's ensemble", async () => {
  const { start, file } = createFixture();
  const home = await ports();
  const away = await ports();
  const entries = (port: number) => ({
    ...SUPER,
    dataDir: dirname(file(`data${port}/empty`, "")),
    "member.seeds": `127.0.0.1:${port}`,
    "member.bootstrapUntil": "2999-01-01T00:00:00Z",
    "member.id": "1",
    "member.address": line(port),
    "member.authFile": file("login", LOGIN),
  });
  const original = start("original", entries(home));
  await original.logs("has joined");
  await (await original.server).close();
  cpSync(entries(home).dataDir, entries(away).dataDir, { recursive: true });
  const admin = away + 3;
  const metrics = await ports();
  const monitored = {
    "admin.enableServer": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": String(admin),
    "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
    "metricsProvider.httpHost": "127.0.0.1",
    "metricsProvider.httpPort": String(metrics),
  };
  await start("copy", { ...entries(away), ...monitored }).logs(
    "refuses to join because the data directory belongs to server 1",
  );
  const get = async (port: number, path: string) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`);
    return `${response.status} ${await response.text()}`;
  };
  const title = "Server 1 refuses to join the ensemble";
  expect(await get(admin, "/health/live")).toBe('200 {"live":true}');
  for (const path of ["/health/ready", "/commands/monitor"])
    expect(await get(admin, path)).toMatch(
      /^503 .*"safety_reason":"other-identity","safety_server":1,.*Delete no/,
    );
  expect(await get(admin, "/")).toContain(`503 ${title}`);
  for (const port of [admin, metrics])
    expect(await get(port, "/metrics")).toContain(
      'menagerie_safety_state{state="staying-out",reason="other-identity"',
    );
  for (const command of [["status", "--server"], ["doctor"]])
    expect((await runMenagerie([...command, `127.0.0.1:${away}`])).out).toContain(title);
  // The copy has left the original's ports free.
  await (await start("original", entries(home)).server).ready();
}, 120_000);

it("keeps a member that has lost only its dataLogDir from electing one that lacks a write", async () => {
  const { start, file } = createFixture();
  const bases = [await ports(), await ports(), await ports()];
  const logDir = (id: number): string => dirname(file(`log${id}/empty`, ""));
  const member = (id: number) =>
    start(`server${id}`, {
      ...SUPER,
      dataLogDir: logDir(id),
      "member.seeds": bases.map((port) => `127.0.0.1:${port}`).join(),
      "member.bootstrapUntil": "2999-01-01T00:00:00Z",
      "member.id": String(id),
      "member.address": line(bases[id - 1]!),
      "member.authFile": file("login", LOGIN),
    });
  const stop = async ({ server }: ReturnType<typeof member>) => (await server).close();
  const session = (id: number) => connect(`127.0.0.1:${bases[id - 1]}`, { connectDeadlineMs: DEADLINE_MS });
  const one = member(1);
  const two = member(2);
  const three = member(3);
  await Promise.all([one, two, three].map(({ logs }) => logs("has joined")));
  await stop(three);
  const writer = await session(1);
  await writer.create("/acknowledged");
  const { czxid } = (await writer.exists("/acknowledged").finally(() => writer.close()))!;
  await until(
    "server 1 has recorded the commit",
    async () => ((await recordedCommit(createNodeDisk(), join(one.dataDir, "version-2"))) ?? 0) >= czxid,
    DEADLINE_MS,
  );
  await Promise.all([stop(one), stop(two)]);
  rmSync(logDir(1), { recursive: true });

  member(3);
  const returned = member(1);
  const outcome = await Promise.race([
    returned.server.then(() => "started"),
    returned.logs("may have lost acknowledged writes").then(() => "waits"),
  ]);
  expect(outcome).toBe("waits");
  member(2);
  await returned.logs("has joined");
  await using reader = await session(1);
  expect(await reader.exists("/acknowledged")).not.toBeNull();
}, 120_000);

it("joins an ensemble that accepts only TLS and SASL", async () => {
  const { start, file } = createFixture();
  const ca = new TestCa();
  const secret = createHash("md5").update("member:zk-sasl-md5:s3cr3t").digest("hex");
  const bases = [await ports(), await ports()];
  const closed = {
    "ssl.keyStore.location": file("key.pem", ca.issue("server")),
    "ssl.trustStore.location": file("ca.pem", ca.pem),
    "sasl.passwordFile": file("users", `member:zk-sasl-md5:${secret}\n`),
    sessionRequireClientSASLAuth: "true",
    superUser: "member",
    "authProvider.sasl": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
    "member.seeds": bases.map((port) => `127.0.0.1:${port}`).join(),
    "member.bootstrapUntil": "2999-01-01T00:00:00Z",
    "member.authScheme": "sasl",
    "member.authFile": file("login", "member:s3cr3t\n"),
  };
  const servers = bases.map((port, at) =>
    start(`server${at}`, {
      ...closed,
      "member.id": String(at + 1),
      "member.address": line(port).replace(";", ";;"),
    }),
  );
  await Promise.all(servers.map(({ logs }) => logs("has joined")));
  expect((await servers[1]!.server).view.quorum()!.votingView).toHaveLength(2);
}, 120_000);

it.each(["member", "standalone server"])(
  "grows an ensemble from the data of a former %s",
  async (kind) => {
    const { start, file } = createFixture();
    const first = await ports();
    const second = await ports();
    const former: Entries =
      kind === "member"
        ? { "server.1": line(first), standaloneEnabled: "false", reconfigEnabled: "true" }
        : { clientPort: String(first), clientPortAddress: "127.0.0.1" };
    const entries = (id: number, port: number): Entries => ({
      ...SUPER,
      "member.seeds": `127.0.0.1:${first}`,
      "member.id": String(id),
      "member.address": line(port),
      "member.authFile": file("login", LOGIN),
    });
    if (kind === "member") file("one/myid", "1");
    const before = start("one", former);
    const server = await before.server;
    const writer = await connect(`127.0.0.1:${first}`, { connectDeadlineMs: DEADLINE_MS });
    await writer.create("/kept").finally(() => writer.close());
    await server.close();
    if (kind !== "member") {
      const settings = { ...entries(1, first), dataDir: before.dataDir, initLimit: "9", syncLimit: "9" };
      const configFile = file(
        "zoo.cfg",
        Object.entries(settings)
          .map((pair) => pair.join("="))
          .join("\n"),
      );
      const recovery = await runMenagerie([
        "recover",
        configFile,
        "--keep",
        "1",
        "--force-new-cluster",
        "--yes",
      ]);
      expect(recovery).toMatchObject({ code: 0, err: "" });
    }

    start("one", { ...former, ...entries(1, first) });
    await start("two", entries(2, second)).logs("has joined");
    await using reader = await connect(`127.0.0.1:${second}`, { connectDeadlineMs: DEADLINE_MS });
    expect(await reader.exists("/kept")).not.toBeNull();
  },
  120_000,
);

/** Replaces the system's resolver until the test ends. No query leaves the process. */
function resolveFrom(addresses: ReadonlyMap<string, string>): void {
  const lookup = async (host: string): Promise<dns.LookupAddress[]> => {
    const address = isIP(host) ? host : addresses.get(host);
    if (address !== undefined) return [{ address, family: isIP(address) }];
    throw Object.assign(new Error(`${host} is unknown`), { code: "ENOTFOUND", syscall: "getaddrinfo" });
  };
  const withCallback = (host: string, ...rest: unknown[]): void => {
    const done = rest.at(-1) as (error: unknown, ...result: unknown[]) => void;
    const wantsAll = (rest[0] as dns.LookupOptions).all;
    lookup(host).then(
      (all) => (wantsAll ? done(null, all) : done(null, all[0]!.address, all[0]!.family)),
      done,
    );
  };
  replace(dns, "lookup", withCallback);
  replace(dns.promises, "lookup", lookup);
}

it("finds servers whose names resolve late, and later to other addresses", async () => {
  const addresses = new Map<string, string>();
  resolveFrom(addresses);
  const { start, file } = createFixture();
  const bases = [await ports(), await ports(), await ports()];
  const host = (at: number): string => `zk-${at}.members.invalid`;
  const seeds = bases.map((port, at) => `${host(at)}:${port}`).join();
  const startPod = (at: number) =>
    start(`zk-${at}`, {
      ...SUPER,
      "member.seeds": seeds,
      "member.id": "host+1",
      "member.address": `${host(at)}:${bases[at]! + 1}:${bases[at]! + 2};${bases[at]}`,
      "member.bootstrapUntil": "2999-01-01T00:00:00Z",
      "member.authFile": file("login", LOGIN),
    });
  const pods = [0, 1, 2].map(startPod);
  await pods[0]!.logs("Unreachable: zk-0");
  for (const at of pods.keys()) addresses.set(host(at), `127.0.0.${10 + at}`);
  await Promise.all(pods.map(({ logs }) => logs("has joined")));

  // Server 1 keeps running, and must forget the addresses that it has used.
  for (const at of [1, 2]) {
    await (await pods[at]!.server).close();
    addresses.delete(host(at));
    pods[at] = startPod(at);
  }
  await Promise.all([1, 2].map((at) => pods[at]!.logs("the election port cannot be opened")));
  for (const at of [1, 2]) addresses.set(host(at), `127.0.0.${20 + at}`);
  await Promise.all(pods.map(({ logs }) => logs("has joined")));
  await using zk = await connect(`${host(0)}:${bases[0]}`, { connectDeadlineMs: DEADLINE_MS });
  await zk.create("/moved");
}, 120_000);
