import { createHash } from "node:crypto";
import { describe, expect, onTestFinished, test } from "vitest";
import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { planImport } from "../../../src/actions/import/import-plan.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { dashboard as dashboardCommand } from "../../../src/cli/commands/monitor/dashboard.ts";
import {
  type ConnectOptions,
  CREATOR_ACL,
  connect,
  op,
  parseAcl,
  READ_ACL,
} from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { LIMITS } from "../../../src/dashboard/limits.ts";
import { TOKEN_HEADER } from "../../../src/dashboard/shared/api.ts";
import { pageTarget, writeFromPage } from "../../../src/dashboard/shared/page-import.ts";
import { startDashboard } from "../../../src/dashboard/standalone.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { invocationOf } from "../../support/cli/run-menagerie.ts";
import { NEVER_ABORTED } from "../../support/clients/action-world.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { until } from "../../support/until.ts";

/** The dashboard's back end on a real server. The pages are tested in test/interop/dashboard. */
const ANN = { user: "ann", password: "ann-s3cr3t" };
const AS_ANN = { auth: [{ scheme: "digest", auth: "ann:ann-s3cr3t" }] };
const THROUGH_PROXY = { via: "1.1 proxy" };
const NEW = { path: "/new", data: "", acl: ["world:anyone:cdrwa"] };
const WAIT_MS = 30_000;
const issuer = new TestCa();

const FILES = new Map([
  ["/key.pem", Buffer.from(issuer.issue("server"))],
  ["/ca.pem", Buffer.from(issuer.pem)],
  [
    "/passwords",
    Buffer.from(`ann:zk-sasl-md5:${createHash("md5").update("ann:zk-sasl-md5:ann-s3cr3t").digest("hex")}`),
  ],
]);
const ENTRIES = {
  dataDir: "/data",
  preAllocSize: "16",
  "admin.enableServer": "true",
  "admin.trustLocalCallers": "true",
  "history.admitAllClients": "true",
  "admin.serverAddress": "127.0.0.1",
  "admin.serverPort": "0",
};

async function start(entries: Record<string, string> = {}) {
  const disk = new VirtualDisk({ rng: createPrng(1) });
  for (const [path, bytes] of FILES) disk.put(path, bytes);
  const errors: object[] = [];
  const log = { ...SILENT_LOG, error: (fields: object) => void errors.push(fields) };
  const plain = "secureClientPort" in entries ? {} : { clientPort: "0", clientPortAddress: "127.0.0.1" };
  const config = configFromEntries({ ...ENTRIES, ...plain, ...entries }, [], (path) => FILES.get(path));
  const server = await startServer(config, { disk, log });
  onTestFinished(async () => {
    await server.close();
    expect(errors).toEqual([]);
  });
  await server.ready();
  const port = server.adminPort!;
  return {
    server,
    port,
    api: new DashboardCaller(port),
    command: async (name: string) =>
      JSON.parse(await (await fetch(`http://127.0.0.1:${port}/commands/${name}`)).text()),
    async client(options?: ConnectOptions) {
      const client = await connect(`127.0.0.1:${server.clientPort}`, options);
      onTestFinished(() => client.close());
      return client;
    },
  };
}

async function standalone(port: number, client: ConnectOptions = {}): Promise<DashboardCaller> {
  const servers = [{ host: "127.0.0.1", port, adminUrl: undefined }];
  const running = await startDashboard({
    servers,
    client,
    address: "127.0.0.1",
    port: 0,
    allowedHosts: [],
    isReadOnly: false,
    log: SILENT_LOG,
  });
  onTestFinished(() => running.close());
  return new DashboardCaller(running.port);
}

async function seen(api: DashboardCaller, path: string) {
  const { czxid, version } = (await api.call("znode", { path })).stat;
  return { path, czxid, version };
}

describe("visitors", () => {
  test("get no session until they read the tree, and then share one", async () => {
    const { api, port, command, server } = await start();
    await standalone(server.clientPort!);
    for (const name of ["about", "overview", "metrics", "settings", "sessions"] as const)
      await api.call(name);
    expect((await command("monitor")).connection_request_count).toBe(0);
    for (const visitor of [api, new DashboardCaller(port)]) await visitor.call("znode", { path: "/" });
    expect((await command("monitor")).connection_request_count).toBe(1);
  });

  test("cannot write before signing in, after signing out, or on a read-only dashboard", async () => {
    const { api } = await start();
    for (const name of ["create", "set", "setAcl", "setQuota", "importWrite", "transferLeadership"] as const)
      await expect(api.call(name)).rejects.toThrow("SIGNEDOUT");
    await expect(api.pieces("delete", {})).rejects.toThrow("SIGNEDOUT");
    await api.signIn(ANN);
    await api.call("create", NEW);
    await api.call("signOut");
    await expect(api.call("create", NEW)).rejects.toThrow("SIGNEDOUT");
    const locked = (await start({ "admin.dashboard": "readOnly" })).api;
    await locked.signIn(ANN);
    await expect(locked.call("create", NEW)).rejects.toThrow("READONLY");
  });

  test("learn neither names nor data below a znode that they may not read", async () => {
    const { api, client } = await start();
    const ann = await client(AS_ANN);
    await api.call("changes");
    await ann.create("/vault", { data: "hidden", acl: CREATOR_ACL });
    await ann.create("/vault/hidden", { mode: "ephemeral", acl: CREATOR_ACL });
    await ann.get("/vault/hidden", { watch() {} });
    const answers = async () => [
      await api.call("changes"),
      await api.call("session", { id: String(ann.session!.id) }),
      await api.pieces("search", { text: "hidd", scope: "data" }),
      await api.pieces("export", { path: "/" }),
      await api.pieces("children", { path: "/vault" }).catch(String),
      atob((await api.call("read", { paths: ["/vault"] }))[0]?.data ?? ""),
    ];
    await until("the server's role", async () => (await api.call("overview")).members[0]!.zxid, WAIT_MS);
    for (const answer of await answers()) expect(JSON.stringify(answer)).not.toContain("hidden");
    await api.signIn(ANN);
    for (const answer of await answers()) expect(JSON.stringify(answer)).toContain("hidden");
  });

  test("are rejected from another site, and under a host name that is not configured", async () => {
    const { api, port } = await start({ "admin.dashboardHosts": "zk.example" });
    const about = (headers: Record<string, string>) => new DashboardCaller(port, headers).call("about");
    await about({ host: "ZK.example:8080" });
    for (const host of ["other.example", "127.0.0.1.other.example"])
      await expect(about({ host })).rejects.toThrow("admin.dashboardHosts");
    await expect(about({ "sec-fetch-site": "same-site" })).rejects.toThrow("FOREIGN");
    delete api.headers[TOKEN_HEADER];
    const { statusCode, headers } = (await api.send("about", {})).resume();
    expect([statusCode, headers["access-control-allow-origin"]]).toEqual([403, undefined]);
    expect(headers["content-security-policy"]).toMatch(
      /^default-src 'none'; script-src 'self'; style-src 'self';/,
    );
  });

  test("release their slot when they abandon a search", async () => {
    const { api, client } = await start();
    await (await client()).multi(Array.from({ length: 2000 }, (_, at) => op.create(`/n${at}`)));
    for (let round = 0; round <= LIMITS.walksMax; round++)
      (await api.send("search", { text: "n" })).destroy();
    const steps = await until("a free place", () => api.pieces("search", { text: "n1999" }), WAIT_MS);
    expect(steps.flatMap(({ found }) => found)).toEqual(["/n1999"]);
  });
});

describe("signing in", () => {
  test("from another machine needs a digest password that the servers' data confirms", async () => {
    const superDigest = `super:${createHash("sha1").update("super:ann-s3cr3t").digest("base64")}`;
    const { api, port, client } = await start({ "DigestAuthenticationProvider.superDigest": superDigest });
    const ann = await client(AS_ANN);
    await ann.create("/shared", { acl: [...CREATOR_ACL, ...READ_ACL] });
    await ann.create("/readable", { acl: parseAcl("auth::r") });
    await ann.create("/writable", { acl: parseAcl("auth::w,world:anyone:r") });
    const remote = new DashboardCaller(port, THROUGH_PROXY);
    for (const where of [{ path: "/shared" }, { path: "/readable" }, { user: "super" }]) {
      expect(await remote.signIn({ ...ANN, ...where })).toMatchObject({ isVerified: true });
      await expect(remote.signIn({ ...ANN, ...where, password: "wrong" })).rejects.toThrow(
        /AUTHFAILED|UNPROVEN/,
      );
    }
    for (const path of ["/", "/writable"])
      await expect(remote.signIn({ ...ANN, path })).rejects.toThrow("UNPROVEN");
    expect(await api.signIn(ANN)).toEqual({ user: "ann", isVerified: false });
    await expect(api.signIn({ ...ANN, scheme: "sasl" })).rejects.toThrow("do not offer SASL");
  });

  test("is throttled after failures, even parallel ones", async () => {
    const remote = new DashboardCaller((await start()).port, THROUGH_PROXY);
    const failures = await Promise.all(Array.from({ length: 12 }, () => remote.signIn(ANN).catch(String)));
    expect(failures.filter((failure) => String(failure).includes("Try again in a minute"))).toHaveLength(2);
  });

  test.each(["sessionRequireClientSASLAuth", "allowSaslFailedClients"])(
    "by SASL is checked with %s",
    async (key) => {
      const { port } = await start({
        "sasl.passwordFile": "/passwords",
        "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
        [key]: "true",
      });
      const api = new DashboardCaller(port, THROUGH_PROXY);
      if (key.startsWith("session"))
        await expect(api.call("znode", { path: "/" })).rejects.toThrow(/AUTHFAILED.*Sign in/);
      await expect(api.signIn({ ...ANN, scheme: "sasl", password: "wrong" })).rejects.toThrow("AUTHFAILED");
      expect(await api.signIn({ ...ANN, scheme: "sasl" })).toEqual({ user: "ann", isVerified: true });
      await api.call("create", { ...NEW, acl: ["auth::r"] });
      expect((await api.call("znode", { path: "/new" })).acl).toEqual(["sasl:ann:r"]);
    },
  );

  test("by certificate needs the browser's own, and its token is bound to it", async () => {
    const stores = ["ssl.", "ssl.quorum."].flatMap((prefix) => [
      [`${prefix}keyStore.location`, "/key.pem"],
      [`${prefix}trustStore.location`, "/ca.pem"],
    ]);
    const tlsOnly = {
      ...Object.fromEntries(stores),
      secureClientPort: "0",
      secureClientPortAddress: "127.0.0.1",
    };
    const { api } = await start(tlsOnly);
    const { port, server } = await start({
      ...tlsOnly,
      "admin.forceHttps": "true",
      "admin.needClientAuth": "true",
    });
    const tlsOf = (name: string) => {
      const pem = issuer.issue(name, { hosts: [], use: "client" });
      return { ca: issuer.pem, key: pem, cert: pem };
    };
    await expect(api.call("znode", { path: "/" })).rejects.toThrow("NOTADMITTED");
    const ann = new DashboardCaller(port, {}, tlsOf("ann"));
    expect((await ann.signIn({ scheme: "certificate" }))?.user).toContain("CN=ann");
    await expect(new DashboardCaller(port, ann.headers, tlsOf("bob")).call("create", NEW)).rejects.toThrow(
      "SIGNEDOUT",
    );
    await ann.call("create", NEW);

    const outside = await standalone(server.secureClientPort!, { tls: tlsOf("dashboard") });
    await outside.call("znode", { path: "/new" });
    await until("srvr over TLS", async () => (await outside.call("overview")).members[0]!.zxid, WAIT_MS);
    await expect(outside.signIn({ scheme: "certificate" })).rejects.toThrow("UNPROVEN");
  });
});

describe("writes", () => {
  test("do not affect a recreated znode, or children that were not seen", async () => {
    const { api, client } = await start();
    const zk = await client();
    await api.signIn(ANN);
    await zk.create("/a");
    const old = await seen(api, "/a");
    await zk.multi([
      op.delete("/a"),
      op.create("/a"),
      op.create("/a/open"),
      op.create("/a/closed", { acl: parseAcl("world:anyone:w") }),
    ]);
    await expect(api.call("set", { ...old, data: "" })).rejects.toThrow("BADVERSION");
    await expect(api.pieces("delete", { ...old, scope: "subtree" })).rejects.toThrow("BADVERSION");
    await expect(api.pieces("delete", await seen(api, "/a"))).rejects.toThrow("NOTEMPTY");
    await expect(api.pieces("delete", { ...(await seen(api, "/a")), scope: "subtree" })).rejects.toThrow(
      "Nothing was deleted",
    );
    await expect(api.pieces("delete", { ...(await seen(api, "/")), scope: "subtree" })).rejects.toThrow(
      "belongs to the servers",
    );
    expect(await zk.countDescendants("/a")).toBe(2);
  });

  test("of an import replace data only on request", async () => {
    const { api, client } = await start();
    await (await client()).create("/a", { data: "old" });
    await api.signIn(ANN);
    const call = api.call.bind(api);
    const signal = NEVER_ABORTED;
    for (const [existing, run, outcome, data] of [
      ["keep", "write", "kept", "old"],
      ["overwrite", "preview", "updated", "old"],
      ["overwrite", "write", "updated", "new"],
    ] as const) {
      const file = { root: "/a", znodes: [{ path: "", data: "new" }] };
      const plan = await planImport(pageTarget(call), file, { root: "/a", existing, signal });
      if (run === "write") await writeFromPage(call, "/a", plan, { signal });
      expect(plan.counts).toMatchObject({ [outcome]: 1 });
      expect((await api.call("znode", { path: "/a" })).data).toBe(btoa(data));
    }
  });

  test("set quotas that are enforced, do not nest, and leave nothing behind", async () => {
    const { api, client } = await start({ enforceQuota: "true" });
    const zk = await client();
    await zk.ensurePath("/a/b/c");
    await api.signIn(ANN);
    await api.call("setQuota", { path: "/a/b", countHardLimit: 2 });
    expect(await api.call("quota", { path: "/a/b/c" })).toMatchObject({ path: "/a/b", used: { count: 2 } });
    await expect(api.call("create", { ...NEW, path: "/a/b/d" })).rejects.toThrow("QUOTAEXCEEDED");
    for (const path of ["/a", "/a/b/c"])
      await expect(api.call("setQuota", { path, count: 1 })).rejects.toThrow("/a/b already has a quota");
    await api.call("setQuota", { path: "/a/b" });
    expect(await zk.countDescendants("/zookeeper/quota")).toBe(0);
  });

  test("with invalid input are rejected with the reason", async () => {
    const { api } = await start();
    await api.signIn(ANN);
    for (const [wrong, reason] of [
      [{ path: "/a//b" }, /BADARGUMENTS.*path/],
      [{ data: "not base64!" }, "not valid base64"],
      [{ data: Buffer.alloc(1 << 20).toString("base64") }, "1048575"],
      [{ acl: ["digest:ann:x:r"] }, "lacks its password hash"],
      [{ acl: ["world"] }, "not scheme:id:permissions"],
      [{ acl: [] }, "at least one entry"],
      [{ mode: "ephemeral" }, /BADARGUMENTS.*mode/],
      [{ server: "elsewhere" }, /BADARGUMENTS.*server/],
    ] as const)
      await expect(api.call("create", { ...NEW, ...wrong })).rejects.toThrow(reason);
    await expect(api.call("stats", { paths: Array(201).fill("/") })).rejects.toThrow("at most 200");
    for (const body of [null, 7, [], { path: 7 }])
      await expect(api.call("znode", body)).rejects.toThrow("BADARGUMENTS");
  });
});

describe("menagerie dashboard", () => {
  test("works with srvr alone, and reports what the other pages need", async () => {
    const { server, client } = await start();
    const api = await standalone(server.clientPort!);
    await until(
      "the role",
      async () => (await api.call("overview")).members[0]!.role === "standalone",
      WAIT_MS,
    );
    expect((await api.call("sessions")).notes.join()).toMatch(/use --admin.*or add cons, dump and wchc to/);
    expect((await api.call("settings"))[0]!.notes.join()).toContain("with conf in");
    const { cursor } = await api.call("changes");
    await (await client()).multi(
      Array.from({ length: LIMITS.changesMax + 1 }, (_, at) => op.create(`/n${at}`)),
    );
    await until("a reported gap", async () => (await api.call("changes", { after: cursor })).hasGap, WAIT_MS);
  });

  test("reports why it cannot start", async () => {
    const { port, server } = await start();
    for (const [wrong, reason] of [
      [{ port: String(port) }, "Choose another --port"],
      [{ port: "http" }, "from 0 to 65535"],
      [{ clientConfiguration: "missing.properties" }, "cannot be read"],
    ] as const) {
      const messages: string[] = [];
      const options = { port: "0", address: "127.0.0.1", admin: "none", allowHost: [], ...wrong };
      const output = { out() {}, err: (text: string) => void messages.push(text) };
      expect(await dashboardCommand(invocationOf([`127.0.0.1:${server.clientPort}`], options, output))).toBe(
        2,
      );
      expect(messages.join()).toContain(reason);
    }
  });
});
