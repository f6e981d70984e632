import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { op } from "../../../src/client/index.ts";
import { OPEN_API } from "../../../src/http-api/open-api.ts";
import { ROUTES } from "../../../src/http-api/plugin.ts";
import type { ServerPorts } from "../../../src/server/start-server.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { apiClient, expectDescribed } from "../../support/clients/api-client.ts";
import { eventStream, take } from "../../support/clients/event-stream.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { AS_ROOT, AS_SUPER, startWithAdmin } from "../../support/servers/admin-server.ts";

async function start(entries: Record<string, string> = {}, ports: ServerPorts = {}) {
  const fixture = await startWithAdmin({ "admin.trustLocalCallers": "true", ...entries }, ports);
  const port = fixture.server.adminPort!;
  async function* watch(query: string, headers?: Record<string, string>) {
    for await (const { id, event, data } of eventStream(
      `http://127.0.0.1:${port}/v1/watch?${query}`,
      headers,
    )) {
      if (data === undefined || event === "position") continue;
      const value = JSON.parse(data);
      expectDescribed(value, "components", "schemas", event === "end" ? "End" : "Event");
      expect(value.id ?? value.from).toBe(id);
      yield value;
    }
  }
  return { ...fixture, api: apiClient(port), watch };
}

function saved(text: string, name: string): string {
  const directory = mkdtempSync(join(tmpdir(), "http-api-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

const basic = (credentials: string) => ({
  authorization: `Basic ${Buffer.from(credentials).toString("base64")}`,
});

test("the description has exactly the routes of the server", async () => {
  const { api, http } = await start();
  expect(await api("GET /v1/openapi.json")).toMatchObject(OPEN_API);
  const described = Object.entries(OPEN_API.paths).flatMap(([path, item]) =>
    Object.keys(item)
      .filter((key) => key !== "parameters")
      .map((method) => `${method.toUpperCase()} ${path}`),
  );
  expect(described).toEqual(
    ROUTES.map(([method, url]) => `${method} ${url.replace("*", "{path}").replace(/:(\w+)/, "{$1}")}`),
  );
  expect(await (await http("/v1/keys")).json()).toMatchObject({ error: { code: "NOROUTE" } });
});

test("znodes are read, written by version and deleted, and no byte changes", async () => {
  const { api, client } = await start();
  expect(await api("PUT /v1/znodes/a/b", { data: "" })).toMatchObject({ status: 404, code: "NONODE" });
  expect(await api("PUT /v1/znodes/a/b", { data: "", parents: true })).toMatchObject({ status: 201 });
  expect(await api("PUT /v1/znodes/a/b", { data: "1", version: 0 })).toMatchObject({
    status: 200,
    stat: { version: 1 },
  });
  expect(await api("PUT /v1/znodes/a/b?version=0", { data: "2" })).toMatchObject({
    status: 409,
    code: "BADVERSION",
  });
  expect(await api("PUT /v1/znodes/new?version=0", { data: "2" })).toMatchObject({ status: 404 });
  expect(await api("POST /v1/znodes/a")).toMatchObject({ status: 409, code: "NODEEXISTS" });
  expect(await api("GET /v1/znodes/?linearizable")).toMatchObject({ path: "/" });
  expect(await api("GET /v1/znodes/?children&sync")).toMatchObject({ children: ["a", "zookeeper"] });
  expect(await api("DELETE /v1/znodes/a/b?version=0")).toMatchObject({ code: "BADVERSION" });
  expect(await api("DELETE /v1/znodes/a%2Fb?version=1")).toEqual({ status: 204 });
  const name = "é ?#%25+;x";
  for (const value of [{ data: null }, { data: "\ufeff😀\r\n\0" }, { data: "/wA=", encoding: "base64" }]) {
    await api(`PUT /v1/znodes/${encodeURIComponent(name)}`, value);
    expect(await api(`GET /v1/znodes/${encodeURIComponent(name)}`)).toMatchObject(value);
  }
  expect([...(await (await client()).get(`/${name}`)).data!]).toEqual([255, 0]);
});

test("raw data keeps every byte, and a browser never gets it as a page", async () => {
  const { api, http } = await start();
  for (const text of ['{"data": "x"}', "<script>alert(1)</script>", "\xff\0\r\n", ""]) {
    const body = Buffer.from(text, "latin1");
    const headers = { "content-type": "application/json" };
    expect((await http("/v1/znodes/a/b?raw&parents", { method: "PUT", body, headers })).ok).toBe(true);
    expect(Buffer.from(await (await http("/v1/znodes/a/b?raw")).arrayBuffer())).toEqual(body);
  }
  expect(Object.fromEntries((await http("/v1/znodes/a/b?raw")).headers)).toMatchObject({
    "content-type": "application/octet-stream",
    "content-disposition": "attachment",
    "content-security-policy": expect.stringContaining("sandbox"),
    "x-content-type-options": "nosniff",
    "znode-version": "3",
  });
  const put = (headers: Record<string, string>) => api("PUT /v1/znodes/a/b?raw", "x", headers);
  expect(await put({ "content-type": "multipart/form-data; boundary=x" })).toMatchObject({ status: 400 });
  expect(await put({ "content-encoding": "gzip" })).toMatchObject({ status: 400 });
  expect(await put({ origin: "https://other.example" })).toMatchObject({ code: "FOREIGN" });
  expect(await api("PUT /v1/znodes/a/b?raw&version=2", "x")).toMatchObject({ code: "BADVERSION" });
});

test("simple text and JSON values are stored as they were written", async () => {
  const { api } = await start();
  const stored = async () => (await api("GET /v1/znodes/a")).data;
  for (const text of ["blue", "1.50", "db.example:5432\n"]) {
    await api("PUT /v1/znodes/a", text);
    expect(await stored()).toBe(text);
  }
  for (const text of ['{"2": 12345678901234567890, "1": "\\"},:", "data": [{}]}', "[1.0, 1e999]", "false"]) {
    await api("PUT /v1/znodes/a", `{"data": 1, "d\\u0061ta" : ${text} , "parents": true}`);
    expect(await stored()).toBe(text);
    const set = (data: string) => `{"op": "set", "path": "/a", "data": ${data}}`;
    await api("POST /v1/multi", `{"operations": [${set('"]"')}, ${set(`[${text}]`)}]}`);
    expect(await stored()).toBe(`[${text}]`);
  }
});

test("a subtree is paged, read and deleted, within the ACLs and the limits", async () => {
  const { api, client } = await start();
  const zk = await client();
  for (const path of ["/t", "/t/b", "/t/a", "/t/a/x"]) await zk.create(path, { data: path });
  await api("POST /v1/znodes/t/c", { acl: "auth::cdrwa" }, AS_ROOT);
  expect(await api("GET /v1/znodes?children")).toMatchObject({ children: ["t", "zookeeper"] });
  const { children, cursor } = await api("GET /v1/znodes/t?children&pageSize=2");
  const last = await api(`GET /v1/znodes/t?children&cursor=${cursor}`);
  expect([children, last.children, last.cursor]).toEqual([["b", "a"], ["c"], undefined]);
  expect(await api("GET /v1/znodes/t?recursive")).toMatchObject({
    descendants: ["/t/a", "/t/a/x", "/t/b"].map((path) => ({ path, data: path })),
    denied: ["/t/c"],
  });
  for (let at = 0; at < 17; at++) await zk.create(`/t/a/${at}`, { data: new Uint8Array(1_000_000) });
  expect(await api("GET /v1/znodes/t?recursive")).toMatchObject({ status: 413, code: "TOOLARGE" });
  expect(await api("DELETE /v1/znodes/t")).toMatchObject({ code: "NOTEMPTY" });
  expect(await api("DELETE /v1/znodes/t?recursive")).toEqual({ status: 204 });
  expect(await api("DELETE /v1/znodes/t?recursive")).toMatchObject({ status: 404 });
});

test("history has the events of a watch with format=watch, and its own form without", async () => {
  const { watch, client, http } = await start();
  const zk = await client();
  await zk.create("/a", { data: Uint8Array.of(255) });
  await zk.set("/a", "text");
  await zk.setAcl("/a", [{ perms: 15, id: { scheme: "world", id: "anyone" } }]);
  await zk.delete("/a");
  const changes = async (query: string) =>
    (await (await http(`/v1/history/changes?path=/a${query}`)).text())
      .split("\n", 4)
      .map((line) => JSON.parse(line));
  const events = (await take(watch("path=/a&from=0"), 4)).map(({ id: _, more: __, stat, ...fields }) => ({
    ...fields,
    stat: stat && { ...stat, pzxid: undefined, cversion: undefined, numChildren: undefined },
  }));
  expect(await changes("&format=watch")).toMatchObject(JSON.parse(JSON.stringify(events)));
  expect((await changes(""))[0]).toMatchObject({ kind: "create", time: expect.any(String) });
});

test("a reader that keeps only the ids of events with data misses nothing before its first change", async () => {
  const { server, watch, client } = await start();
  const stream = eventStream(`http://127.0.0.1:${server.adminPort}/v1/watch?path=/a`);
  const [first] = await take(stream, 1);
  await stream.return();
  expect(first!.event).toBe("position");
  expectDescribed(JSON.parse(first!.data!), "components", "schemas", "Position");
  await (await client()).create("/a");
  expect(await take(watch("path=/a", { "last-event-id": first!.id }), 1)).toMatchObject([
    { kind: "created" },
  ]);
});

test("a multi is atomic", async () => {
  const { api } = await start();
  const operations = [
    { op: "create", path: "/a" },
    { op: "set", path: "/a", data: "x" },
    { op: "check", path: "/a", version: 1 },
  ];
  expect(
    await api("POST /v1/multi", { operations: [...operations, { op: "delete", path: "/b" }] }),
  ).toMatchObject({ status: 404, index: 3, path: "/b" });
  expect((await api("POST /v1/multi", { operations })).results).toMatchObject([
    { path: "/a" },
    { stat: { version: 1 } },
    { op: "check" },
  ]);
});

test("a lease owns ephemerals until it is revoked", async () => {
  const { api } = await start();
  const { lease, session, ttlMs } = await api("POST /v1/leases", { ttlMs: 9_000_000 });
  expect(ttlMs).toBeLessThan(9_000_000);
  const [created, renewed] = await Promise.all([
    api("POST /v1/znodes/e", { lease }),
    api(`PUT /v1/leases/${lease}`),
  ]);
  expect([created.stat.ephemeralOwner, renewed.lease]).toEqual([session, lease]);
  const wrongPassword = lease.replace(/-\w+-/, `-${"0".repeat(32)}-`);
  expect(await api(`GET /v1/leases/${lease}`)).toEqual({
    status: 200,
    lease,
    session,
    ttlMs,
    znodes: ["/e"],
  });
  expect((await api(`GET /v1/leases/${wrongPassword}`)).status).toBe(410);
  expect((await api(`DELETE /v1/leases/${wrongPassword}`)).status).toBe(410);
  expect((await api("GET /v1/znodes/e")).status).toBe(200);
  expect((await api(`DELETE /v1/leases/${lease}`)).status).toBe(204);
  expect((await api("GET /v1/znodes/e")).status).toBe(404);
  expect((await api(`PUT /v1/leases/${lease}`)).status).toBe(410);
  expect((await api(`GET /v1/leases/${lease}`)).status).toBe(410);
});

test("invalid requests get an explanation and change nothing", async () => {
  const { api } = await start({ "jute.maxbuffer": "2000" });
  for (const [line, body, text] of [
    ...[
      '{"data": "x"',
      "'{data: x}'",
      "data=x",
      "a+b",
      '"x"',
      "null",
      "[1]",
      " ",
      "@file",
      '{"pool": 1}',
    ].map((text) => ["PUT /v1/znodes/a", text, "?raw"] as const),
    ["POST /v1/znodes/a", "hello", "must be JSON"],
    ["POST /v1/znodes/a?raw", "hello", "takes no query"],
    ["PUT /v1/znodes/a", undefined, "data must be"],
    ["PUT /v1/znodes/a", { data: 1234, encoding: "base64" }, "must be a string"],
    ["GET /v1/znodes/?raw&children", undefined, "one znode"],
    ["GET /v1/znodes/?pageSize=1", undefined, "need ?children"],
    ["GET /v1/znodes/?children&pageSize=0", undefined, "pageSize must be"],
    ["GET /v1/znodes/?children&cursor=x", undefined, "cursor must be"],
    ["DELETE /v1/znodes/?recursive", undefined, "cannot be deleted"],
    ["DELETE /v1/znodes/zookeeper?recursive", undefined, "cannot be deleted"],
    ["DELETE /v1/znodes/a?recursive&version=0", undefined, "takes no version"],
    ["PUT /v1/znodes/a", { data: "", verison: 1 }, 'did you mean "version"'],
    ["PUT /v1/znodes/a?verison=1", { data: "" }, 'did you mean "version"'],
    ["PUT /v1/znodes/a?version=", { data: "" }, "version must be"],
    ["PUT /v1/znodes/a", { data: "a!", encoding: "base64" }, "not standard base64"],
    ["PUT /v1/znodes/a", { data: "\ud800" }, "surrogate"],
    ["PUT /v1/znodes/a", { data: "x".repeat(2500) }, "limit of 2000 bytes"],
    ["PUT /v1/znodes/a", { data: "x".repeat(5000) }, "limit of 4000 bytes"],
    ["POST /v1/znodes/a", { mode: "ephemeral" }, 'needs a "lease"'],
    ["POST /v1/znodes/a?lease=1", {}, "takes no query"],
    ["POST /v1/multi", { operations: [{ op: "set", path: "/a" }] }, "operations[0]: data"],
    ["PUT /v1/leases/1", undefined, "not a lease"],
    ["GET /v1/znodes/a//b", undefined, "path"],
    ["GET /v1/watch", undefined, "path must be"],
    ["GET /v1/watch?path=/&from=yesterday", undefined, "must be a zxid"],
  ] as const)
    expect((await api(line, body)).message, line).toContain(text);
  expect((await api("GET /v1/znodes/a")).status).toBe(404);
});

test("a stream resumes at Last-Event-ID in the middle of a multi, and ends when its ACL denies access", async () => {
  const { watch, client } = await start();
  const zk = await client();
  await zk.multi([op.create("/a"), op.create("/a/b", { data: "x\n\ny" }), op.delete("/a/b")]);
  const [first, ...rest] = await take(watch("path=/a&recursive&from=0"), 3);
  expect(rest).toMatchObject([
    { kind: "created", data: "x\n\ny", more: true },
    { kind: "deleted", id: first.zxid },
  ]);
  expect(await take(watch("path=/a&recursive&from=0", { "last-event-id": first.id }), 2)).toEqual(rest);
  const single = watch("path=/a&from=state");
  expect((await take(single, 3)).map(({ kind }) => kind)).toEqual(["reset", "znode", "ready"]);
  await zk.create("/a/c");
  await zk.setAcl("/a", [{ perms: 2, id: { scheme: "world", id: "anyone" } }]);
  expect(await take(single, 1)).toMatchObject([{ code: "NOAUTH" }]);
});

test("a transient rejection reaches an EventSource in the stream, and other callers as the status", async () => {
  const { watch, api } = await start({ "changeFeed.maxReaders": "1" });
  await take(watch("path=/&from=state"), 1);
  expect(await take(watch("path=/&from=1"), 1)).toMatchObject([{ code: "BUSY", from: "0x1" }]);
  expect(await api("GET /v1/watch?path=/")).toMatchObject({ status: 503, code: "BUSY" });
});

describe("access", () => {
  const DATA_ROUTES = ["GET /v1/znodes/", "POST /v1/znodes/a", "POST /v1/leases", "GET /v1/watch?path=/"];

  test("follows the ACLs, and callers never share an identity", async () => {
    const { api, watch, client } = await start();
    const owner = basic("zoë:pass:word");
    await api("POST /v1/znodes/a", { data: "secret", acl: "auth::cdrwa" }, owner);
    for (const headers of [{}, basic("zoë:wrong")])
      for (const line of ["GET /v1/znodes/a", "GET /v1/watch?path=/a&from=0"])
        expect(await api(line, undefined, headers)).toMatchObject({ status: 403, code: "NOAUTH" });
    expect(await take(watch("path=/a&from=0", owner), 1)).toMatchObject([{ data: "secret" }]);
    await (await client({ auth: [{ scheme: "digest", auth: "zoë:pass:word" }] })).get("/a");
    expect((await api("GET /v1/znodes/", undefined, { authorization: "Bearer x" })).status).toBe(401);
  });

  test("needs a SASL login where clients do", async () => {
    const jaas = saved(
      'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="right"; };',
      "jaas.conf",
    );
    const { api, client } = await start({
      "java.security.auth.login.config": jaas,
      "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
      sessionRequireClientSASLAuth: "true",
    });
    for (const headers of [{}, basic("bob:wrong"), AS_ROOT])
      for (const line of DATA_ROUTES) expect((await api(line, undefined, headers)).status).toBe(401);
    expect((await api("POST /v1/znodes/a", { acl: "sasl:bob:r" }, basic("bob:right"))).status).toBe(201);
    const bob = await client({ sasl: { mechanism: "DIGEST-MD5", username: "bob", password: "right" } });
    expect(await take(bob.changes("/a", { from: 0 }), 1)).toMatchObject([{ kind: "created" }]);
    await expect((await client()).changes("/").next()).rejects.toMatchObject({ name: "AuthFailedError" });
  });

  test.each([
    ["need", "with a certificate"],
    ["none", "over TLS"],
  ])("needs TLS where clients do (clientAuth=%s)", async (clientAuth, text) => {
    const ca = new TestCa("Test");
    const { api } = await start(
      {
        secureClientPort: "0",
        secureClientPortAddress: "127.0.0.1",
        "ssl.clientAuth": clientAuth,
        "ssl.keyStore.location": saved(ca.issue("server"), "key.pem"),
        "ssl.trustStore.location": saved(ca.pem, "trust.pem"),
        dataDir: dirname(saved("", "empty")),
      },
      { disk: createNodeDisk() },
    );
    for (const line of DATA_ROUTES)
      expect(await api(line)).toMatchObject({ code: "NOTADMITTED", message: expect.stringContaining(text) });
  });

  test.each([
    [{}, "UNPROVEN", "UNPROVEN", undefined],
    [{ "admin.httpApi": "readOnly" }, undefined, "READONLY", "READONLY"],
    [{ "admin.admitAllCallers": "true" }, undefined, "UNPROVEN", undefined],
    [{ "admin.httpApi": "on", "admin.dashboard": "off" }, undefined, undefined, undefined],
    [{ "admin.dashboard": "readOnly" }, "UNPROVEN", "READONLY", "READONLY"],
    [{ "admin.dashboard": "off" }, "DISABLED", "DISABLED", "DISABLED"],
  ])("through a proxy with %j", async (entries, ...codes) => {
    const { api } = await start(entries);
    const put = (user: object) => api("PUT /v1/znodes/a", { data: "" }, { via: "proxy", ...user });
    const answers = [
      await api("GET /v1/znodes/", undefined, { via: "proxy" }),
      await put(AS_ROOT),
      await put(AS_SUPER),
    ];
    expect(answers.map(({ code }) => code)).toEqual(codes);
  });

  test("is denied to pages of other sites, unless they are listed", async () => {
    const { api, http } = await start({
      "admin.httpApi": "on",
      "admin.httpApiOrigins": "https://app.example",
      "admin.dashboardHosts": "zk.example",
    });
    for (const headers of [
      { origin: "https://other.example" },
      { origin: "null" },
      { "sec-fetch-site": "same-site" },
      { host: "other.example" },
    ])
      for (const line of DATA_ROUTES)
        expect((await api(line, undefined, headers)).code).toBe("host" in headers ? "HOST" : "FOREIGN");
    expect(
      (await api("GET /v1/znodes/", undefined, { host: "zk.example", origin: "http://zk.example" })).status,
    ).toBe(200);
    const { status, headers } = await http("/v1/multi", {
      method: "OPTIONS",
      headers: { origin: "https://app.example" },
    });
    expect([status, headers.get("access-control-allow-origin")]).toEqual([204, "https://app.example"]);
  });
});
