import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { text } from "node:stream/consumers";
import { describe, expect, test } from "vitest";
import { VirtualDisk } from "../../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { CREATOR_ACL, parseAcl } from "../../../src/client/index.ts";
import { nodeTimer } from "../../../src/server/node-ports.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { MemoryNetwork } from "../../../src/testing/memory-network.ts";
import { badKeyStores, TestCa } from "../../support/security/test-ca.ts";
import { AS_ROOT, localClient, startWithAdmin } from "../../support/servers/admin-server.ts";
import { until } from "../../support/until.ts";

const issuer = new TestCa();
const ann = issuer.issue("ann", { hosts: [], use: "client" });
const stores = (prefix: string) => ({
  [`${prefix}keyStore.location`]: "/key.pem",
  [`${prefix}trustStore.location`]: "/ca.pem",
});
const MUTUAL = { "admin.forceHttps": "true", "admin.needClientAuth": "true" };
const TLS_ONLY = { secureClientPort: "0", secureClientPortAddress: "127.0.0.1", ...stores("ssl.") };
const SNAPSHOT = "/commands/snapshot?streaming=false";

async function start(entries: Record<string, string>, sid?: number) {
  const disk = new VirtualDisk({ rng: createPrng(1) });
  disk.put("/key.pem", Buffer.from(issuer.issue("server")));
  disk.put("/ca.pem", Buffer.from(issuer.pem));
  const warnings: string[] = [];
  const log = { ...SILENT_LOG, warn: (_fields: object, message: string) => void warnings.push(message) };
  const network = new MemoryNetwork(nodeTimer).at("zk1");
  const fixture = await startWithAdmin({ ...stores("ssl.quorum."), ...entries }, { disk, log, network }, sid);
  const https = async (path: string, pem?: string, headers = {}) => {
    const options = { ca: issuer.pem, key: pem, cert: pem, headers, agent: false };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(`https://127.0.0.1:${fixture.server.adminPort}${path}`, options, resolve).on("error", reject);
    });
    return { status: response.statusCode, headers: response.headers, body: await text(response) };
  };
  return { ...fixture, https, warnings };
}

describe("HTTPS", () => {
  test("admin.portUnification serves both protocols on one port", async () => {
    const { http, https } = await start({ "admin.portUnification": "true" });
    const plain = await http("/commands/ruok");
    const secure = await https("/commands/ruok");
    expect([plain.status, await plain.text()]).toEqual([200, secure.body]);
    expect(secure.headers["strict-transport-security"]).toBe("max-age=86400; includeSubDomains");
    expect(plain.headers.has("strict-transport-security")).toBe(false);
  });

  test("admin.forceHttps rejects plain HTTP, even with admin.portUnification", async () => {
    const { http, https } = await start({ "admin.forceHttps": "true", "admin.portUnification": "true" });
    await expect(http("/commands/ruok")).rejects.toThrow();
    expect((await https("/commands/ruok")).status).toBe(200);
  });

  test("admin.needClientAuth rejects missing and bad certificates, and logs why", async () => {
    const { https, warnings } = await start(MUTUAL);
    const bad = badKeyStores(issuer);
    await expect(https("/commands/ruok")).rejects.toThrow();
    for (const { pem, message } of [bad.expired, bad["clock off"], bad["unknown authority"]]) {
      await expect(https("/commands/ruok", pem)).rejects.toThrow();
      await until(message, () => warnings.some((line) => line.includes(message)), 20_000);
    }
    expect((await https("/commands/ruok", ann)).status).toBe(200);
  });

  test("without a key, a standalone server exits with code 4", async () => {
    const { server } = await startWithAdmin({ "admin.forceHttps": "true" });
    expect(await server.ended).toMatchObject({
      exitCode: 4,
      message: expect.stringContaining("set ssl.quorum.keyStore.location"),
    });
  });

  test("the dashboard queries other members over HTTP, or over HTTPS with the server's certificate", async () => {
    const secure = await start({ ...MUTUAL, tickTime: "2002" });
    const plain = await start({ tickTime: "2003" });
    const members = Object.fromEntries([1, 2, 3, 4].map((sid) => [`server.${sid}`, `zk${sid}:2888:3888`]));
    const urls = `2=https://127.0.0.1:${secure.server.adminPort},3=http://127.0.0.1:${plain.server.adminPort}`;
    const entries = {
      ...members,
      initLimit: "5",
      syncLimit: "5",
      "admin.portUnification": "true",
      "admin.memberUrls": urls,
    };
    const { host } = await (await start(entries, 1)).visit();
    for (const sid of [2, 3]) expect(JSON.parse(await host.command("conf", sid)).tick_time).toBe(2000 + sid);
    await expect(host.command("conf", 4)).rejects.toThrow("add it to admin.memberUrls");
    await expect(host.command("conf", 5)).rejects.toThrow("no server 5");
  });
});

describe("authorisation", () => {
  test("by digest and by Basic needs all permissions on the root", async () => {
    const { http, client } = await startWithAdmin();
    const root = await client({ auth: [{ scheme: "digest", auth: "root:root-s3cr3t" }] });
    await root.setAcl("/", [...CREATOR_ACL, ...parseAcl("world:anyone:cdrw")]);
    const statuses = {
      [AS_ROOT.Authorization]: 200,
      [`Basic ${btoa("root:root-s3cr3t")}`]: 200,
      "digest root:wrong": 403,
      [`Basic ${btoa("root:wrong")}`]: 403,
      ip: 403,
      "Basic !": 401,
      x509: 401,
      "sasl root": 401,
    };
    for (const [Authorization, status] of Object.entries(statuses)) {
      const headers = { Authorization };
      expect((await http(SNAPSHOT, { headers })).status, Authorization).toBe(status);
      // An authorised restore fails only because it has no body.
      expect((await http("/commands/rest", { method: "POST", headers })).status).toBe(
        status === 200 ? 400 : status,
      );
    }
  });

  test("by an arbitrary password is rejected even if the root is open, unless the operator allows it", async () => {
    const { http } = await startWithAdmin();
    expect(await (await http(SNAPSHOT, { headers: AS_ROOT })).text()).toContain("world:anyone is not enough");
    expect((await http("/commands/restore", { method: "POST", headers: AS_ROOT })).status).toBe(403);
    const open = await startWithAdmin({ "admin.admitAllCallers": "true" });
    expect((await open.http(SNAPSHOT, { headers: AS_ROOT })).status).toBe(200);
  });

  test("by x509 uses the certificate of the HTTPS connection, and so does the dashboard", async () => {
    const { https, visits } = await start({ ...MUTUAL, ...TLS_ONLY });
    await https("/", ann);
    await (await localClient(visits[0]!)).setAcl("/", CREATOR_ACL);
    const headers = { Authorization: "x509" };
    expect((await https(SNAPSHOT, ann, headers)).status).toBe(200);
    expect((await https(SNAPSHOT, issuer.issue("bob"), headers)).status).toBe(403);
  });

  test("a server that requires certificates returns no data to a caller without one, unless configured to", async () => {
    const closed = await start(TLS_ONLY);
    const { host, caller } = await closed.visit();
    expect(() => host.connect(caller)).toThrow("only accepts clients with a certificate");
    expect((await closed.http(SNAPSHOT, { headers: AS_ROOT })).status).toBe(403);
    const open = await start({ ...TLS_ONLY, "admin.admitAllCallers": "true" });
    expect(await (await localClient(await open.visit())).exists("/")).not.toBeNull();
    const optional = await start({ ...TLS_ONLY, "ssl.clientAuth": "want", "admin.portUnification": "true" });
    const plain = await optional.visit();
    expect(() => plain.host.connect(plain.caller)).toThrow("only accepts clients over TLS");
    await optional.https("/");
    expect(await (await localClient(optional.visits.at(-1)!)).exists("/")).not.toBeNull();
  });

  test("with enforce.auth, another scheme counts only if the root's ACL names the caller", async () => {
    const { http, client } = await startWithAdmin({
      "enforce.auth.enabled": "true",
      "enforce.auth.schemes": "digest",
    });
    const headers = { Authorization: "ip" };
    expect((await http(SNAPSHOT, { headers })).status).toBe(403);
    const root = await client({ auth: [{ scheme: "digest", auth: "root:root-s3cr3t" }] });
    await root.setAcl("/", parseAcl("ip:127.0.0.1:cdrwa"));
    expect((await http(SNAPSHOT, { headers })).status).toBe(200);
  });
});
