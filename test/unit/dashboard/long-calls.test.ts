// Calls that take longer than the idle timeout of their connection, and callers who leave before the result.

import { expect, test } from "vitest";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { LIMITS } from "../../../src/dashboard/limits.ts";
import { STREAM_END } from "../../../src/dashboard/shared/api.ts";
import { collect } from "../../support/clients/action-world.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { holdQueries } from "../../support/history/held-queries.ts";
import { until } from "../../support/until.ts";

const HANG_MS = 30_000;
/** Four heartbeats take as long as the idle timeout. */
const HEARTBEATS = 6;
const PLAN = { path: "/a", scope: "subtree", from: "0x1" };

async function start() {
  const server = await startWithDashboard({ "admin.idleTimeout": "1000" });
  const zk = await server.client();
  await zk.create("/a");
  const caller = new DashboardCaller(server.port);
  await caller.signIn({ scheme: "none", user: "", password: "" });
  return { ...server, zk, caller, queries: holdQueries() };
}

/** Reads a response, and lets its queries go on only after more than the idle timeout. */
async function readSlow(name: string, body: object): Promise<string> {
  await using server = await start();
  let text = "";
  for await (const part of await server.caller.send(name, body)) {
    text += part;
    if (text.split("\n").length > HEARTBEATS) server.queries.release();
  }
  return text;
}

test("a plan outlasts the idle timeout, and reports its progress", async () => {
  const lines = (await readSlow("restorePlan", PLAN)).trim().split("\n");
  expect(lines).toContain('{"progress":"Making the plan"}');
  expect([JSON.parse(lines.at(-2)!).value.counts.delete, lines.at(-1)]).toEqual([1, STREAM_END]);
});

test.each([
  ["0x2", { value: { versions: [{ kind: "create" }] } }],
  ["0x999", { error: { message: expect.stringContaining("0x999") } }],
])("a call with a single response outlasts it too (up to %s)", async (to, response) => {
  expect(JSON.parse(await readSlow("versions", { path: "/a", to }))).toMatchObject(response);
});

test.each([
  ["restorePlan", PLAN],
  ["restoreChoices", { path: "/a" }],
  ["restore", { ...PLAN, to: "now", fingerprint: "x" }],
  ["history", { path: "/a", to: "now" }],
  ["versions", { path: "/a", to: "now" }],
  ["deleted", { path: "/a" }],
  ["past", { path: "/a", at: "0x2" }],
])("%s ends its query when its caller has gone", async (name, body) => {
  await using server = await start();
  const response = await server.caller.send(name, body);
  await until("the query", () => server.queries.countWanted() === 1, HANG_MS);
  response.destroy();
  await until("the end of the query", () => server.queries.countWanted() === 0, HANG_MS);
});

test("abandoned plans do not count towards the limit of walks", async () => {
  await using server = await start();
  const { caller, queries } = server;
  const responses = await Promise.all(
    Array.from({ length: LIMITS.walksMax }, () => caller.send("restorePlan", PLAN)),
  );
  await until("the queries", () => queries.countWanted() === LIMITS.walksMax, HANG_MS);
  await expect(caller.pieces("export", { path: "/a" })).rejects.toThrow("BUSY");
  for (const response of responses) response.destroy();
  await until("the end of the queries", () => queries.countWanted() === 0, HANG_MS);
  expect(await caller.pieces("export", { path: "/a" })).not.toEqual([]);
});

test("a server ends a closed query, although another keeps its connection open", async () => {
  await using server = await start();
  const { zk, queries } = server;
  const gone = new AbortController();
  const query = { queryType: "changes", path: "/a" } as const;
  const [closed, kept] = [gone.signal, undefined].map((signal) =>
    collect(sendHistoryQuery(zk, query, signal)),
  );
  await until("the queries", () => queries.countWanted() === 2, HANG_MS);
  gone.abort();
  await expect(closed).rejects.toThrow();
  await until("the end of one query", () => queries.countWanted() === 1, HANG_MS);
  queries.release();
  expect(await kept).toMatchObject([{ kind: "create" }, { type: "range" }]);
});
