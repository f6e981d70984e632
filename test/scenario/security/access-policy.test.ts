import { createHash } from "node:crypto";
import { type IncomingMessage, get as plainGet } from "node:http";
import { get as secureGet } from "node:https";
import { describe, expect, onTestFinished, test } from "vitest";
import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { addRule, removeRules } from "../../../src/actions/rules.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { dialOptions } from "../../../src/client/connect.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { type Client, type ConnectOptions, connectLazily, parseAcl } from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { whyNotAdmitted } from "../../../src/core/access/port-policy.ts";
import { portRules } from "../../../src/server/admin/port-rules.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { queryOverTls, sendFourLetterWord } from "../../../src/transport/dialling/four-letter-client.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { until } from "../../support/until.ts";

/** Tests every access setting against every access path. All paths must give the same result. */

const issuer = new TestCa();
const CERTIFICATE = issuer.issue("ann", { hosts: [], use: "client" });
const hash = (algorithm: string, text: string) => createHash(algorithm).update(text);
const digestOf = (user: string) => `${user}:${hash("sha1", `${user}:pw`).digest("base64")}`;
const FILES = new Map([
  ["/key.pem", Buffer.from(issuer.issue("server"))],
  ["/ca.pem", Buffer.from(issuer.pem)],
  ["/passwords", Buffer.from(`ann:zk-sasl-md5:${hash("md5", "ann:zk-sasl-md5:pw").digest("hex")}`)],
]);
const BASE = {
  dataDir: "/data",
  preAllocSize: "16",
  "admin.enableServer": "true",
  "admin.serverAddress": "127.0.0.1",
  "admin.serverPort": "0",
  "admin.portUnification": "true",
  "ssl.quorum.keyStore.location": "/key.pem",
  "ssl.quorum.trustStore.location": "/ca.pem",
  "DigestAuthenticationProvider.superDigest": digestOf("super"),
  // These settings leave the decision to the ACLs and the rules. default-access.test.ts has the defaults.
  "admin.trustLocalCallers": "true",
  "history.admitAllClients": "true",
  "sasl.passwordFile": "/passwords",
  "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
};
const PLAIN = { clientPort: "0", clientPortAddress: "127.0.0.1" };
const SECURE = {
  secureClientPort: "0",
  secureClientPortAddress: "127.0.0.1",
  "ssl.keyStore.location": "/key.pem",
  "ssl.trustStore.location": "/ca.pem",
};
const MUTUAL = { ...SECURE, "admin.needClientAuth": "true" };
const enforce = (schemes: string) => ({ "enforce.auth.enabled": "true", "enforce.auth.schemes": schemes });

interface Caller {
  readonly tls?: "anonymous" | "certificate";
  readonly login?: readonly ["digest" | "sasl", string];
}
const CALLERS = {
  plain: {},
  ann: { login: ["digest", "ann"] },
  bob: { login: ["digest", "bob"] },
  super: { login: ["digest", "super"] },
  sasl: { login: ["sasl", "ann"] },
  tls: { tls: "anonymous" },
  certificate: { tls: "certificate" },
} as const satisfies Record<string, Caller>;

const OPEN = "world:anyone:r";
type Row = [string, Record<string, string>, string, Partial<Record<keyof typeof CALLERS, boolean>>];
/** The name, the settings, the ACL of the znode, and who may read it. */
const ROWS: Row[] = [
  ["an open ACL", PLAIN, OPEN, { plain: true, bob: true }],
  ["an ACL without READ", PLAIN, "world:anyone:cdwa", { plain: false, super: true }],
  [
    "a digest ACL",
    PLAIN,
    `digest:${digestOf("ann")}:r`,
    { plain: false, bob: false, ann: true, super: true },
  ],
  ["a sasl ACL", PLAIN, "sasl:ann:r", { ann: false, sasl: true }],
  ["the caller's ip ACL", PLAIN, "ip:127.0.0.0/8:r", { plain: true }],
  ["another ip ACL", PLAIN, "ip:192.0.2.1:r", { plain: false }],
  ["an x509 ACL", { ...PLAIN, ...MUTUAL }, "x509:CN=ann:r", { plain: false, certificate: true }],
  ["skipACL", { ...PLAIN, skipACL: "yes" }, "ip:192.0.2.1:r", { plain: true }],
  [
    "an x509 super user",
    { ...PLAIN, ...MUTUAL, "X509AuthenticationProvider.superUser": "CN=ann" },
    "ip:192.0.2.1:r",
    { plain: false, certificate: true },
  ],
  ["a sasl super user", { ...PLAIN, superUser: "ann" }, "ip:192.0.2.1:r", { ann: false, sasl: true }],
  [
    "sessionRequireClientSASLAuth",
    { ...PLAIN, sessionRequireClientSASLAuth: "true" },
    OPEN,
    { plain: false, ann: false, sasl: true },
  ],
  [
    "enforce.auth of sasl",
    { ...PLAIN, ...enforce("sasl") },
    OPEN,
    { plain: false, super: false, sasl: true },
  ],
  [
    "enforce.auth of digest",
    { ...PLAIN, ...enforce("digest") },
    OPEN,
    { plain: false, sasl: false, bob: true },
  ],
  [
    "enforce.auth of x509",
    { ...PLAIN, ...MUTUAL, ...enforce("x509") },
    OPEN,
    { plain: false, ann: false, certificate: true },
  ],
  ["only TLS", { ...SECURE, "ssl.clientAuth": "none" }, OPEN, { plain: false, super: false, tls: true }],
  [
    "only TLS, certificate wanted",
    { ...SECURE, "ssl.clientAuth": "want" },
    OPEN,
    { plain: false, tls: true },
  ],
  ["only TLS, certificate needed", SECURE, OPEN, { plain: false, tls: false }],
  ["certificates on both ports", MUTUAL, OPEN, { plain: false, certificate: true }],
  ["a plain port beside TLS", { ...PLAIN, ...SECURE }, OPEN, { plain: true }],
];

async function start(settings: Record<string, string>) {
  const disk = new VirtualDisk({ rng: createPrng(1) });
  for (const [path, bytes] of FILES) disk.put(path, bytes);
  const config = configFromEntries({ ...BASE, ...settings }, [], (path) => FILES.get(path));
  const server = await startServer(config, { disk, log: SILENT_LOG });
  onTestFinished(() => server.close());
  await server.ready();
  /** Rejects at the first failed attempt. */
  const connect = async ({ tls, login }: Caller, more: ConnectOptions = {}): Promise<Client> => {
    const port = (tls === undefined ? server.clientPort : null) ?? server.secureClientPort;
    const client = connectLazily(`127.0.0.1:${port}`, {
      ...(tls && {
        tls: { ca: issuer.pem, ...(tls === "certificate" && { keyStore: Buffer.from(CERTIFICATE) }) },
      }),
      ...(login?.[0] === "digest" && { auth: [{ scheme: "digest", auth: `${login[1]}:pw` }] }),
      ...(login?.[0] === "sasl" && { sasl: { mechanism: "DIGEST-MD5", username: login[1], password: "pw" } }),
      ...more,
    });
    onTestFinished(() => client.close({ session: "keep" }));
    await until(
      "an attempt",
      () => (client.session !== undefined && client.session !== null) || client.connectionFailures.length > 0,
      20_000,
    );
    if (client.connectionFailures.length > 0) throw new Error("NOTADMITTED");
    await client.when("connected");
    return client;
  };
  const writer = await connect(
    { login: ["sasl", "ann"], ...("secureClientPort" in settings && { tls: "certificate" }) },
    { auth: [{ scheme: "digest", auth: "super:pw" }] },
  );
  return { connect, writer, adminPort: server.adminPort!, server };
}
type Fixture = Awaited<ReturnType<typeof start>>;

function tlsOptions({ tls }: Caller) {
  return {
    ...(tls && { ca: issuer.pem }),
    ...(tls === "certificate" && { key: CERTIFICATE, cert: CERTIFICATE }),
  };
}

/** The response to a GET. A stream is read up to its event `ready`. */
async function get({ adminPort: port }: Fixture, caller: Caller, path: string, more = {}): Promise<string> {
  const headers = { ...(caller.login && { authorization: `${caller.login.join(" ")}:pw` }), ...more };
  const options = { host: "127.0.0.1", port, path, headers, agent: false, ...tlsOptions(caller) };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    (caller.tls ? secureGet : plainGet)(options, resolve).on("error", reject);
  });
  let body = "";
  for await (const chunk of response) {
    body += chunk;
    if (body.includes('"ready"')) break;
  }
  return body;
}

async function visit({ adminPort }: Fixture, caller: Caller): Promise<DashboardCaller> {
  const api = new DashboardCaller(adminPort, {}, tlsOptions(caller));
  if (caller.login) await api.signIn({ scheme: caller.login[0], user: caller.login[1], password: "pw" });
  return api;
}

/** Each tries to learn the word SECRET, which is the value of `/z` and part of the names of its children. */
const WAYS: Record<string, (fixture: Fixture, caller: Caller) => Promise<unknown>> = {
  "client port": async ({ connect }, caller) =>
    Buffer.from((await (await connect(caller)).get("/z")).data!).toString(),
  async feed({ connect }, caller) {
    for await (const { data } of (await connect(caller)).changes("/z", { from: 0 }))
      return Buffer.from(data ?? []).toString();
    return "";
  },
  async history({ connect }, caller) {
    const lines = [];
    for await (const line of sendHistoryQuery(await connect(caller), { queryType: "changes", path: "/z" }))
      lines.push(line);
    return lines;
  },
  "/v1/znodes": (fixture, caller) => get(fixture, caller, "/v1/znodes/z"),
  "/v1/watch": (fixture, caller) => get(fixture, caller, "/v1/watch?path=/z&from=state"),
  "/v1/history": (fixture, caller) => get(fixture, caller, "/v1/history/changes?path=/z"),
  "dashboard tree": async (fixture, caller) => (await visit(fixture, caller)).call("znode", { path: "/z" }),
  "dashboard history": async (fixture, caller) =>
    (await visit(fixture, caller)).call("past", { path: "/z", at: "now" }),
  async "dashboard live"(fixture, caller) {
    const api = await visit(fixture, caller);
    const { cursor } = await api.call("changes");
    const { path } = await fixture.writer.create("/z/SECRET", { mode: "persistent-sequential" });
    await fixture.writer.delete(path);
    return api.call("changes", { after: cursor });
  },
};

/**
 * For each access path, whether it reveals the secret. Any error but a denial is returned as text, so the test fails.
 */
async function outcomes(fixture: Fixture, caller: Caller): Promise<Record<string, boolean | string>> {
  const found: Record<string, boolean | string> = {};
  for (const [name, read] of Object.entries(WAYS)) {
    const answer = await read(fixture, caller).then(
      JSON.stringify,
      (error) => `${error.code} ${error.name} ${error.message}`,
    );
    const isDenied = /NOAUTH|NOTADMITTED|AUTHFAILED|AuthFailed|"changes":\[\]|turned off/.test(answer);
    found[name] = /SECRET|U0VDUkVU/.test(answer) || (isDenied ? false : answer);
  }
  return found;
}

const all = (answer: boolean) => Object.fromEntries(Object.keys(WAYS).map((name) => [name, answer]));

async function withSecret(settings: Record<string, string>, acl: string): Promise<Fixture> {
  const fixture = await start(settings);
  await fixture.writer.create("/z", { data: "SECRET", acl: parseAcl(acl) });
  return fixture;
}

test.each(ROWS)("all access paths agree with %s", async (_name, settings, acl, expected) => {
  const fixture = await withSecret(settings, acl);
  for (const [name, mayRead] of Object.entries(expected))
    expect(await outcomes(fixture, CALLERS[name as keyof typeof CALLERS]), name).toEqual(all(mayRead));
});

test.each<[string, boolean, Partial<Record<keyof typeof CALLERS, boolean>>]>([
  [`subtree /z read=digest:${digestOf("ann")}`, false, { plain: false, ann: true, super: true }],
  ["subtree / read=sasl:ann", false, { ann: false, sasl: true }],
  ["identity digest:bob block", false, { bob: false, ann: true }],
  ["address 127.0.0.1 block", false, { super: true }],
  ["subtree /z block", true, { plain: true }],
])("all access paths agree with the rule %s (report-only: %s)", async (rule, reportOnly, expected) => {
  const fixture = await withSecret(PLAIN, OPEN.replace(":r", ":cdrwa"));
  await addRule(fixture.writer, { rule, reportOnly });
  for (const [name, mayRead] of Object.entries(expected))
    expect(await outcomes(fixture, CALLERS[name as keyof typeof CALLERS]), name).toEqual(all(mayRead));
});

test.each(ROWS.filter(([, , acl]) => acl === OPEN))(
  "the listings show paths only to an administrator or to a caller who is admitted with %s",
  async (_name, settings, _acl, expected) => {
    const fixture = await start(settings);
    const { writer } = fixture;
    await writer.create("/SECRET", { mode: "ephemeral" });
    await writer.get("/SECRET", { watch() {} });
    const id = String(writer.session!.id);
    for (const [name, isAdmitted] of Object.entries(expected)) {
      const caller: Caller = CALLERS[name as keyof typeof CALLERS];
      const isShown = isAdmitted || name === "super";
      const call = (command: string) => get(fixture, caller, `/commands/${command}`);
      for (const command of ["dump", "watches", "watches_by_path"])
        expect((await call(command)).includes("SECRET"), `${command} for ${name}`).toBe(isShown);
      expect(JSON.parse(await call("dump")).hidden_paths, name).toBe(isShown ? undefined : 1);
      const { watchers, hidden_paths } = JSON.parse(await call("watch_summary?path=/SECRET"));
      expect([Object.keys(watchers).length, hidden_paths], name).toEqual(isShown ? [1, undefined] : [0, 1]);
      const page = await visit(fixture, caller)
        .then((api) => api.call("session", { id }))
        .then(JSON.stringify, String);
      expect(page.includes("SECRET"), `the dashboard for ${name}: ${page}`).toBe(isAdmitted);
    }
  },
);

test.each<[string, Record<string, string>, boolean]>([
  ["a plain port beside TLS", PLAIN, true],
  ["a required SASL login", { ...PLAIN, sessionRequireClientSASLAuth: "true" }, false],
  ["a required certificate", { ...PLAIN, ...enforce("x509") }, false],
])("with %s, four-letter commands show paths only to an admitted caller", async (_name, settings, isOpen) => {
  const { writer, server } = await start({ ...SECURE, ...settings, "4lw.commands.whitelist": "*" });
  await writer.create("/SECRET", { mode: "ephemeral" });
  await writer.get("/SECRET", { watch() {} });
  const tls = dialOptions({ ca: issuer.pem, keyStore: Buffer.from(CERTIFICATE) });
  for (const word of ["dump", "wchc", "wchp"]) {
    const texts = [
      await sendFourLetterWord("127.0.0.1", server.clientPort!, word, 20_000),
      await queryOverTls({ host: "127.0.0.1", port: server.secureClientPort!, tls }, word, 20_000),
    ];
    const acceptsCertificate = !("sessionRequireClientSASLAuth" in settings);
    expect(
      texts.map((text) => text.includes("SECRET")),
      word,
    ).toEqual([isOpen, acceptsCertificate]);
  }
});

test("a feed leaves out a restricted subtree, and begins again when the rule changes", async () => {
  const fixture = await withSecret(PLAIN, OPEN.replace(":r", ":cdrwa"));
  await fixture.writer.create("/z/hidden");
  const id = await addRule(fixture.writer, { rule: "subtree /z/hidden block" });
  const seen = [];
  for await (const { kind, path } of (await fixture.connect({})).changes("/z", {
    from: "state",
    recursive: true,
  })) {
    seen.push(`${kind} ${path}`);
    if (seen.length === 3) {
      await fixture.writer.set("/z/hidden", "a");
      await fixture.writer.setAcl("/z/hidden", parseAcl("world:anyone:cdrw"));
      await fixture.writer.set("/z", "b");
    }
    if (seen.length === 4) await removeRules(fixture.writer, [id]);
    if (seen.length === 8) break;
  }
  expect(seen).toEqual([
    ...["reset /z", "znode /z", "ready /z", "dataChanged /z"],
    ...["reset /z", "znode /z", "znode /z/hidden", "ready /z"],
  ]);
});

describe("settings that deliberately affect only some access paths", () => {
  test("admin.admitAllCallers opens the AdminServer only, and ACLs still apply", async () => {
    const fixture = await withSecret({ ...SECURE, "admin.admitAllCallers": "true" }, OPEN);
    expect(await outcomes(fixture, {})).toEqual({
      ...all(true),
      "client port": false,
      feed: false,
      history: false,
    });
    await fixture.writer.setAcl("/z", parseAcl("ip:192.0.2.1:r"));
    expect(await outcomes(fixture, {})).toEqual(all(false));
  });

  test("changeFeed.maxReaders=0 blocks only historical values", async () => {
    const fixture = await withSecret({ ...PLAIN, "changeFeed.maxReaders": "0" }, OPEN);
    const present = {
      "client port": true,
      "/v1/znodes": true,
      "dashboard tree": true,
      "dashboard live": true,
    };
    expect(await outcomes(fixture, {})).toEqual({ ...all(false), ...present });
  });

  test("X-Forwarded-For counts from the right, where the proxy writes", async () => {
    const settings = {
      ...PLAIN,
      "IPAuthenticationProvider.usexforwardedfor": "true",
      "admin.httpApi": "readOnly",
    };
    const fixture = await withSecret(settings, "ip:192.0.2.1:r,ip:127.0.0.1:r");
    for (const [value, mayRead] of [
      ["192.0.2.1", true],
      ["198.51.100.9, 192.0.2.1", true],
      ["192.0.2.1, 198.51.100.9", false],
      [["192.0.2.1", "198.51.100.9"], false],
      ["192.0.2.1,", false],
      ["192.0.2.1, nonsense", false],
    ] as const) {
      const headers = { "x-forwarded-for": value as string };
      const answers = [
        await get(fixture, {}, "/v1/znodes/z", headers),
        await new DashboardCaller(fixture.adminPort, headers)
          .call("znode", { path: "/z" })
          .then(JSON.stringify, String),
      ];
      for (const answer of answers)
        expect(answer, String(value)).toMatch(mayRead ? /SECRET|U0VDUkVU/ : /NOAUTH/);
    }
  });
});

test("a caller must arrive at an address of a client port, and meet that port's rules", () => {
  const rules = portRules(configFromEntries({ dataDir: "/data", ...PLAIN }), [
    { host: "192.0.2.1", isSecure: false },
    { host: "192.0.2.2", isSecure: true },
  ]);
  const at = (localAddress: string) => whyNotAdmitted({ localAddress, encryption: undefined }, rules);
  expect(at("192.0.2.1")).toBeUndefined();
  expect(at("192.0.2.2")).toContain("only accepts clients with a certificate");
  expect(at("192.0.2.3")).toContain("accepts no clients at 192.0.2.3");
});
