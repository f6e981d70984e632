import fastify from "fastify";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { ApiHost } from "../../../src/admin/api-host.ts";
import { ClosedError } from "../../../src/client/errors.ts";
import { HISTORY_PAGES } from "../../../src/client/feed/history-pages.ts";
import { Leases } from "../../../src/http-api/leases.ts";
import { apiPlugin } from "../../../src/http-api/plugin.ts";
import { SharedSessions } from "../../../src/http-api/sessions.ts";
import { deleteRecursively } from "../../../src/http-api/subtrees.ts";
import { FeedEndedError } from "../../../src/protocol/feed.ts";
import { apiHost } from "../../support/admin/http-parts.ts";
import { actionWorld, intercept } from "../../support/clients/action-world.ts";
import type { Overrides } from "../../support/override.ts";

const world = actionWorld();

/** The API without a socket. All of its requests use `zk`. */
async function api(fields: Overrides<ApiHost> = {}) {
  const zk = await world.server.connect();
  const use = vi
    .spyOn(SharedSessions.prototype, "use")
    .mockImplementation((_, work) => work({ client: zk, identities: [] }));
  const app = fastify();
  onTestFinished(async () => {
    use.mockRestore();
    await app.close();
    await zk.close();
  });
  const setTimeout = vi.fn();
  app.addHook("onRequest", async ({ raw }) => void Object.assign(raw.socket, { setTimeout }));
  const host = apiHost({
    mode: "on",
    requestBytesMax: 1000,
    allowedOrigins: ["https://App.example/"],
    ...fields,
  });
  await app.register(apiPlugin, { host });
  function send(line: string, body: object | string = "", headers = {}) {
    const [method, path] = line.split(" ");
    return app.inject({ method: method as "GET", url: `/v1/${path}`, body, headers });
  }
  const root = await world.plant();
  return { zk, use, setTimeout, send, root, url: `znodes${root}` };
}

test.each<[string, string, object | string, number, object?]>([
  ["PUT", "/a/b?parents", { data: "" }, 201],
  ["PUT", "/a/b?parents=1", { data: "" }, 201],
  ["PUT", "/a/b?parents=0", { data: "" }, 404],
  ["PUT", "/a/b?parents", { data: "", parents: false }, 404],
  ["PUT", "/a?version=0", { data: "" }, 404],
  ["PUT", "?version=-1", { data: "" }, 200],
  ["PUT", "?version=", { data: "" }, 400],
  ["PUT", "?version=0", { data: "", version: 0 }, 400],
  ["PUT", "", { data: "AAAA\nAAAA\n", encoding: "base64" }, 200],
  ["PUT", "", { data: "\ud800" }, 400],
  ["PUT", "?raw", "x", 400, { "content-range": "bytes 0-0/2" }],
  ["PUT", "", "x", 400, { "content-encoding": "gzip" }],
  ["PUT", "", "x", 200, { "content-encoding": "Identity" }],
  ["POST", "/a/b", { parents: true }, 201],
  ["POST", "/a/b", {}, 404],
  ["POST", "/a", { mode: "ephemeral-sequential" }, 400],
  ["DELETE", "?recursive&version=0", "", 400],
  ["DELETE", "", { version: 1 }, 409],
  ["GET", "?raw&recursive", "", 400],
  ["GET", "?cursor=x", "", 400],
  ["GET", "?children&recursive&pageSize=1", "", 400],
  ["GET", "", "", 200, { origin: "https://app.example" }],
  ["GET", "", "", 403, { origin: "https://app.example.org" }],
  ["GET", "", "", 200, { "sec-fetch-site": "none" }],
  ["GET", "", "", 403, { "sec-fetch-site": "same-site" }],
])("%s znode%s with %j has status %i (%#)", async (method, rest, body, status, headers = {}) => {
  const { send, url } = await api();
  expect((await send(`${method} ${url}${rest}`, body, headers)).statusCode).toBe(status);
});

test.each([{ op: "set", data: "" }, { op: "delete" }, { op: "check" }])(
  "a multi checks version 0 of %j",
  async (operation) => {
    const { send, root: path } = await api();
    const operations = [
      { op: "set", path, data: "" },
      { ...operation, path, version: 0 },
    ];
    expect((await send("POST multi", { operations })).json().error).toMatchObject({
      code: "BADVERSION",
      index: 1,
    });
  },
);

test.each([
  ["", false],
  ["&sync", true],
  ["&linearizable", true],
])("?raw%s reads null as no bytes, linearizably: %s", async (query, linearizable) => {
  const { send, zk, root, url } = await api();
  await zk.set(root, null);
  const get = vi.spyOn(zk, "get");
  expect(await send(`GET ${url}?raw${query}`)).toMatchObject({ statusCode: 200, body: "" });
  expect(get.mock.calls).toEqual([[root, { linearizable }]]);
});

test.each([
  [new ClosedError("lost", "unknown"), 504],
  [new ClosedError("closed"), 503],
  [new Error("bug"), 500],
])("%s has status %i", async (error, status) => {
  const { send, zk, url } = await api();
  vi.spyOn(zk, "delete").mockRejectedValue(error);
  expect((await send(`DELETE ${url}`)).statusCode).toBe(status);
});

test("a recursive delete that is interrupted does not promise that nothing has changed", async () => {
  const root = await world.plant("/a");
  const failing = intercept(world.zk, "deleteAll", async (_, options) => {
    await options?.onProgress?.(0, 2);
    await options?.onProgress?.(1, 2);
    throw new ClosedError("closed");
  });
  await expect(deleteRecursively(failing, root)).rejects.toMatchObject({ status: 504, code: "UNKNOWN" });
});

test.each([
  [true, 200],
  [false, 503],
])("a read waits for an election, after which the server serves (%s)", async (serves, status) => {
  let isServing = false;
  const { send } = await api({
    isServing: () => isServing,
    afterElection: () => new Promise(setImmediate).then(() => (isServing = serves)),
  });
  expect((await send("GET znodes")).statusCode).toBe(status);
});

test("a lease is read with sorted znodes, even if the root is closed", async () => {
  const { send, zk, root } = await api({ sessionState: () => ({ timeoutMs: 9, ephemerals: ["/b", "/a"] }) });
  await world.protect(root, "c");
  vi.spyOn(zk, "exists").mockImplementation(async () => (await zk.get(root)).stat);
  const lease = `0x1-${"0".repeat(32)}-5`;
  expect((await send(`GET leases/${lease}`)).json()).toEqual({
    lease,
    session: "0x1",
    ttlMs: 9,
    znodes: ["/a", "/b"],
  });
});

test("history in the watch format converts every kind of line, and ends with a late error", async () => {
  const { send, zk } = await api();
  const iso = (ms: number) => new Date(ms).toISOString();
  const stored = { dataBase64: "/w==", stat: { ctime: iso(1), mtime: iso(2) } };
  const shown = { data: "/w==", encoding: "base64", stat: { ctime: 1, mtime: 2 } };
  const error = { type: "error", code: "BUSY", message: "full" };
  const lines = [
    [
      { type: "range", fromTime: iso(3) },
      { type: "range", fromTime: 3 },
    ],
    [
      { type: "znode", ...stored },
      { type: "znode", ...shown },
    ],
    [
      { type: "difference", before: null, after: stored },
      { type: "difference", before: null, after: shown },
    ],
    [
      { type: "change", kind: "delete", time: iso(4), before: stored, after: null },
      {
        type: "change",
        kind: "deleted",
        time: 4,
        before: shown,
        after: null,
        data: null,
        encoding: "utf8",
        stat: null,
      },
    ],
    [{ type: "note" }, { type: "note" }],
    [error, error],
  ];
  Reflect.set(zk, HISTORY_PAGES, () => lines.map(([line]) => Buffer.from(`${JSON.stringify(line)}\n`)));
  const { body } = await send("GET history/changes?format=watch");
  expect(
    body
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line)),
  ).toEqual(lines.map(([, line]) => line));
});

describe("an EventSource", () => {
  const headers = { accept: "text/event-stream", "last-event-id": "" };

  test("is told where to continue if its sync is lost", async () => {
    const { send, zk } = await api();
    vi.spyOn(zk, "sync").mockRejectedValue(new ClosedError("lost", "unknown"));
    expect((await send("GET watch?path=/&from=0x5", "", headers)).body).toContain(
      'event: end\nid: 0x5\ndata: {"code":"UNAVAILABLE"',
    );
  });

  test.each([0, 1])("gets no position ahead of the %i events of its first page", async (count) => {
    const events = Array(count).fill({ id: "0x1", zxid: 1, data: null, stat: null });
    const next = vi
      .fn()
      .mockResolvedValueOnce({ events, from: "0x1" })
      .mockRejectedValue(new FeedEndedError("BUSY", ""));
    const { send } = await api({ follow: () => ({ next, close() {} }) });
    expect((await send("GET watch?path=/", "", headers)).body.includes("event: position")).toBe(count === 0);
  });
});

test("a multi runs in its lease and reports sequential names, and a renewal takes an empty object", async () => {
  const { send, zk, root } = await api();
  const use = vi.spyOn(Leases.prototype, "use").mockImplementation((_, __, work) => work(zk));
  onTestFinished(() => use.mockRestore());
  const operations = [{ op: "create", path: `${root}/n`, mode: "ephemeral-sequential" }];
  expect((await send("POST multi", { operations, lease: "a" })).json()).toEqual({
    results: [{ op: "create", path: `${root}/n0000000000` }],
  });
  expect((await send("PUT leases/b", {})).statusCode).toBe(200);
  expect(use.mock.calls.map(([, lease]) => lease)).toEqual(["a", "b"]);
});

test("a create passes on its TTL and the forwarded address", async () => {
  const { send, zk, url, use } = await api({ trustsForwardedFor: true });
  const create = vi.spyOn(zk, "create");
  await send(`POST ${url}/a`, { ttlMs: 5 }, { "x-forwarded-for": "192.0.2.1" });
  expect([create.mock.lastCall![1], use.mock.lastCall![0]]).toMatchObject([
    { ttlMs: 5 },
    { address: "192.0.2.1" },
  ]);
});

test("no lease is granted without a leader", async () => {
  const { send } = await api({ isServing: () => false });
  expect((await send("POST leases")).json().error.code).toBe("UNAVAILABLE");
});

test("history and recursive deletes may be silent for long, and a query can be aborted", async () => {
  const { send, zk, url, setTimeout } = await api();
  const pages = vi.fn(() => []);
  Reflect.set(zk, HISTORY_PAGES, pages);
  await send("GET history/changes");
  await send(`DELETE ${url}?recursive`);
  expect(setTimeout.mock.calls).toEqual([[600_000], [600_000]]);
  expect(pages).toHaveBeenCalledWith(expect.anything(), expect.any(AbortSignal));
});
