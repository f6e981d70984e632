import { writeFileSync } from "node:fs";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { OUTPUT_BYTES_FULL } from "../../../src/protocol/flow-control.ts";
import { REQUEST_BYTES_TO_PAUSE } from "../../../src/proxy/proxied-session.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { frame, requestBytes } from "../../support/clients/wire-client.ts";
import { freePort } from "../../support/free-port.ts";
import { secureServer, testCa } from "../../support/security/secure-server.ts";
import { inProcessProxy } from "../../support/servers/in-process-proxy.ts";
import { ScriptedServer } from "../../support/servers/scripted-server.ts";
import { until } from "../../support/until.ts";

const DEADLINE_MS = 30_000;
const UNKNOWN_OPCODE = 4711;
const SASL = { "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider" };
const JAAS = {
  "java.security.auth.login.config":
    'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="s3cr3t" user_bob="s3cr3t"; };',
};

async function scripted(flags = {}) {
  const server = await ScriptedServer.start();
  const proxy = await inProcessProxy(server.address, { fixedServers: true, ...flags });
  onTestFinished(() => server.close());
  const requested = (count: number) =>
    until("requests arrive", () => server.requests.length >= count, DEADLINE_MS);
  return { server, proxy, requested };
}

async function identities(address: string, options = {}) {
  await using zk = await connect(address, options);
  return (await zk.whoAmI()).map(({ scheme, user }) => `${scheme}:${user}`).sort();
}

test("an unknown operation and its reply pass unchanged", async () => {
  const { server, proxy, requested } = await scripted();
  const client = await proxy.connect();
  const request = Buffer.concat([requestBytes(7, UNKNOWN_OPCODE), Buffer.from("question")]);
  const reply = client.awaitReply(7);
  client.sendFrame(request);
  await requested(1);
  server.reply(7, Buffer.from("answer"));
  expect([server.requests, String((await reply).body)]).toEqual([[request], "answer"]);
});

test("a session outlives the proxy", async () => {
  const { plain } = await secureServer();
  const first = await inProcessProxy(plain);
  const client = await first.connect();
  await client.create("/owned", undefined, 1);
  await first.stop();
  await client.closed;
  const { sessionId, passwd } = client.session;
  const resumed = await (await inProcessProxy(plain)).connect({ sessionId, passwd: passwd! });
  expect(resumed.session.sessionId).toEqual(sessionId);
  expect((await resumed.create("/owned")).err).toBe(-110);
});

test("a stop waits for the replies to accepted requests", async () => {
  const { server, proxy, requested } = await scripted({ stopTimeout: 600 });
  const idle = await proxy.connect();
  const busy = await proxy.connect();
  const reply = busy.create("/a");
  await requested(1);
  const stopped = proxy.stop();
  await idle.closed;
  expect(proxy.proxy.status().isReady).toBe(false);
  server.reply(1);
  expect([(await reply).err, await busy.closed]).toEqual([0, "end"]);
  await stopped;
  expect(server.requests).toHaveLength(1);
});

describe("back pressure", () => {
  test("stops a client whose requests are not answered, and releases it with the replies", async () => {
    const { server, proxy, requested } = await scripted();
    const client = await proxy.connect();
    const total = 50_000;
    client.send(
      Buffer.concat(Array.from({ length: total }, (_, at) => frame(requestBytes(at + 1, UNKNOWN_OPCODE)))),
    );
    await requested(REQUEST_BYTES_TO_PAUSE / 250);
    // Each of these takes several turns of the event loop, in which an unpaused client would be read further.
    for (let i = 0; i < 100; i++) await proxy.word("ruok");
    expect(server.requests.length).toBeLessThan(REQUEST_BYTES_TO_PAUSE / 190);
    const last = client.awaitReply(total);
    for (let xid = 1; xid <= total; xid++) {
      if (server.requests.length < xid) await requested(xid);
      server.reply(xid);
    }
    await last;
  }, 60_000);

  test("stops reading the replies for a client that does not read, and loses none", async () => {
    const { server, proxy, requested } = await scripted();
    const client = await proxy.connect();
    const total = 128;
    const replies = Array.from({ length: total }, () => client.request(UNKNOWN_OPCODE));
    client.socket.pause();
    await requested(total);
    for (let xid = 1; xid <= total; xid++) server.reply(xid, Buffer.alloc(OUTPUT_BYTES_FULL / 2, xid));
    for (let i = 0; i < 50; i++) await proxy.word("ruok");
    expect(proxy.proxy.status().counters.replies).toBeLessThan(total / 2);
    client.socket.resume();
    for (const { xid, body } of await Promise.all(replies))
      expect(body.equals(Buffer.alloc(OUTPUT_BYTES_FULL / 2, xid))).toBe(true);
  }, 60_000);
});

describe("identities", () => {
  test("a plain client gets the proxy's certificate and digest login beside its own", async () => {
    const { secure, write } = await secureServer();
    const files = { ca: write("ca", testCa.pem), cert: write("cert", testCa.issue("app")) };
    const { address } = await inProcessProxy(secure, { ...files, auth: ["lent:s3cr3t"] });
    const auth = [{ scheme: "digest", auth: "own:s3cr3t" }];
    expect(await identities(address, { auth })).toEqual([
      "digest:lent",
      "digest:own",
      "ip:127.0.0.1",
      "x509:CN=app",
    ]);
  });

  test("the proxy logs in by SASL for a client, unless that has a login of its own", async () => {
    const { plain, write } = await secureServer({ ...SASL, sessionRequireClientSASLAuth: "true" }, JAAS);
    const jaas = write(
      "client",
      'Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="ann" password="s3cr3t"; };',
    );
    const clientConfiguration = write("properties", `java.security.auth.login.config=${jaas}`);
    const { address } = await inProcessProxy(plain, { clientConfiguration });
    expect(await identities(address)).toEqual(["ip:127.0.0.1", "sasl:ann"]);
    const sasl = { mechanism: "DIGEST-MD5", username: "bob", password: "s3cr3t" };
    expect(await identities(address, { sasl })).toEqual(["ip:127.0.0.1", "sasl:bob"]);
    const unlent = await inProcessProxy(plain, { clientConfiguration, saslMovesOnly: true });
    await expect(identities(unlent.address)).rejects.toMatchObject({ name: "AuthFailedError" });
  });

  test("a client's own SASL login passes through", async () => {
    const { plain } = await secureServer(SASL, JAAS);
    const { address } = await inProcessProxy(plain);
    const sasl = { mechanism: "DIGEST-MD5", username: "bob", password: "s3cr3t" };
    expect(await identities(address, { sasl })).toEqual(["ip:127.0.0.1", "sasl:bob"]);
    await expect(identities(address, { sasl: { ...sasl, password: "wrong" } })).rejects.toThrow(/refused/);
  });

  test("a renewed certificate is used, and a broken one is not", async () => {
    const { secure, write } = await secureServer();
    const cert = write("cert", testCa.issue("old"));
    const proxy = await inProcessProxy(secure, { ca: write("ca", testCa.pem), cert });
    writeFileSync(cert, "half a file");
    await proxy.reload();
    expect(proxy.log.messages("warn").join()).toContain("the earlier certificates and passwords stay in use");
    expect(await identities(proxy.address)).toContain("x509:CN=old");
    writeFileSync(cert, testCa.issue("new"));
    await proxy.reload();
    expect(await identities(proxy.address)).toContain("x509:CN=new");
  });

  test("a server that is not trusted gets no client", async () => {
    const proxy = await inProcessProxy((await secureServer()).secure, { tls: true });
    await expect(proxy.connect()).rejects.toThrow("closed");
    expect(await proxy.word("srvr")).toContain("does not complete the TLS handshake");
  });
});

describe("health", () => {
  test("follows the servers, in four-letter words and over HTTP", async () => {
    const { server, plain } = await secureServer();
    const http = await freePort();
    const proxy = await inProcessProxy(plain, { http: `127.0.0.1:${http}` });
    const get = (path: string) => fetch(`http://127.0.0.1:${http}${path}`);
    const health = async () => [
      await proxy.word("ruok"),
      await proxy.word("isro"),
      (await get("/health/live")).status,
      (await get("/health/ready")).status,
    ];
    const client = await proxy.connect();
    await until("a server serves", () => proxy.proxy.status().isReady, DEADLINE_MS);
    expect(await health()).toEqual(["imok", "rw", 200, 200]);
    const srvr = await proxy.word("srvr");
    expect(srvr).toMatch(
      /^Zookeeper version: 3\.9\.[\s\S]*\nConnections: 1\nMode: proxy\nMovable sessions: 0\n/,
    );
    expect(srvr).toContain(`Server ${plain}: is serving; sessions: 1\n`);
    expect(await proxy.word("conf")).toContain(`clientPort=`);
    await server.close();
    await client.closed;
    await until("no server serves", () => !proxy.proxy.status().isReady, DEADLINE_MS);
    const notServing = expect.stringContaining("not currently serving");
    expect([...(await health()), await proxy.word("conf")]).toEqual([
      notServing,
      "null",
      200,
      503,
      notServing,
    ]);
    const metrics = await (await get("/metrics")).text();
    expect(metrics).toContain(`menagerie_proxy_server_up{server="${plain}"} 0\n`);
    expect(metrics).toContain("menagerie_proxy_failed_moves_total 1\n");
  });

  test("clients that a server leaves waiting get their sessions from another", async () => {
    const silent = await ScriptedServer.start();
    const other = await ScriptedServer.start();
    const proxy = await inProcessProxy(`${silent.address},${other.address}`, { fixedServers: true });
    onTestFinished(() => [silent, other].forEach((server) => void server.close()));
    const allServe = () => proxy.proxy.status().servers.every(({ health }) => health === "serving");
    await until("both serve", allServe, DEADLINE_MS);
    silent.isSilent = true;
    await Promise.all([1, 2].map(() => proxy.connect({ timeoutMs: 4000 })));
    expect(other.sockets).toHaveLength(2);
    expect(await proxy.word("srvr")).toMatch(new RegExp(`${silent.address}: .*not answer`));
  }, 60_000);

  test("a client that gives up waiting for a reply makes the proxy avoid its server", async () => {
    const { proxy, requested } = await scripted();
    const client = await proxy.connect();
    void client.ping().catch(() => {});
    await requested(1);
    client.destroy();
    await until("the client has gone", () => proxy.proxy.status().connections === 0, DEADLINE_MS);
    expect(await proxy.word("srvr")).toContain("last failure: had not replied");
  });

  test("another proxy is never used as a server, so no loop can form", async () => {
    const { proxy: inner } = await scripted();
    const outer = await inProcessProxy(inner.address, { fixedServers: true });
    await until("it is checked", async () => (await outer.word("srvr")).includes("is a proxy"), DEADLINE_MS);
    await expect(outer.connect()).rejects.toThrow("closed");
  });
});

test.each([
  ["--server 127.0.0.1:1/app --listen 0", "the chroot /app belongs in the application's connect string"],
  ["--server 127.0.0.1:1 --listen 1", "--server names the proxy's own address"],
  [
    "--server 127.0.0.1:1 --listen :2181",
    '--listen must be a port or an address such as 127.0.0.1:2181, not ":2181"',
  ],
  ["--server 127.0.0.1:1 --listen 0 --sasl-moves-only", "--sasl-moves-only needs a SASL login"],
  ["--server 127.0.0.1:1 --listen 0 --http 70000", "--http must be a port"],
  ["--server 127.0.0.1:1 --listen 0 --cert package.json", "package.json cannot be used: it is neither PEM"],
])("menagerie proxy %s is refused", async (flags, message) => {
  const { code, err } = await runMenagerie(["proxy", ...flags.split(" ")]);
  expect([code, err]).toEqual([2, expect.stringContaining(message)]);
});

test.each(["--listen", "--listen 0 --http"])(
  "a busy port for %s exits with 1, so that a supervisor retries",
  async (flags) => {
    const { server, proxy } = await scripted();
    const { code, err } = await runMenagerie(
      `proxy --server ${server.address} ${flags} ${proxy.address}`.split(" "),
    );
    expect([code, err]).toEqual([1, expect.stringContaining("the port is in use")]);
  },
);

test("a port alone means loopback, and any other address gets a warning", async () => {
  const { server } = await scripted();
  const local = await inProcessProxy(server.address, { fixedServers: true, listen: "0" });
  expect(local.address).toMatch(/^localhost:/);
  expect(local.log.messages("warn").join()).not.toContain("other machines");
  const open = await inProcessProxy(server.address, { fixedServers: true, listen: "0.0.0.0:0" });
  expect(open.log.messages("warn").join()).toContain("other machines can reach the proxy");
});
