import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { type Client, CREATOR_ACL, connect, op } from "../../../../src/client/index.ts";
import { TreeLoader } from "../../../../src/core/tree/tree-loader.ts";
import { parsePointInTime } from "../../../../src/history/point-in-time.ts";
import { runQuery } from "../../../../src/history/queries/run-query.ts";
import type { HistoryLine, HistoryQuery } from "../../../../src/protocol/history.ts";
import { zx } from "../../../support/data/storage.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";
import { txnsIn } from "../../../support/history/history-model.ts";
import { randomWrites } from "../../../support/history/random-writes.ts";
import { runHistoricalCommand } from "../../../support/history/run-command.ts";
import {
  type InProcessServer,
  startInProcessServer,
  stopInProcessServers,
} from "../../../support/servers/test-server.ts";

let server: InProcessServer;
let zk: Client;

beforeAll(async () => {
  server = await startInProcessServer({
    "admin.enableServer": "true",
    "admin.trustLocalCallers": "true",
    "admin.serverPort": "0",
    "admin.serverAddress": "127.0.0.1",
    extendedTypesEnabled: "true",
    preAllocSize: "64",
    forceSync: "no",
  });
  await server.server.ready();
  await randomWrites(() => connect(`127.0.0.1:${server.port}`), createPrng(3), 60);
  zk = await connect(`127.0.0.1:${server.port}`, { auth: [{ scheme: "digest", auth: "alice:secret" }] });
}, 60_000);
afterAll(async () => {
  await zk.close();
  await stopInProcessServers();
});

const run = (line: string) => runHistoricalCommand(`${line} --server 127.0.0.1:${server.port}`);
const logged = () => txnsIn(`${server.dataDir}/version-2`);

async function sendQuery(
  files: HistoryFixture,
  query: HistoryQuery,
  bytesMax = Infinity,
): Promise<HistoryLine[]> {
  const nothing = async () => undefined;
  const options = { reader: files.reader(), findActor: nothing, nextTurn: nothing, nowMs: 0, bytesMax };
  const lines: HistoryLine[] = [];
  for await (const line of runQuery(query, options)) if (line.type !== "note") lines.push(line);
  return lines;
}

test("the undo of one txn has the same plan as the undo of its range in the whole tree", async () => {
  const txns = logged();
  const files = new HistoryFixture().log(txns).snapshot(txns.slice(0, 30), txns.slice(30, 40));
  for (const { zxid } of txns.map(({ header }) => header)) {
    expect(await sendQuery(files, { queryType: "undo", path: "/", zxid: `${zxid}` })).toEqual(
      await sendQuery(files, { queryType: "undo", path: "/", from: `${zxid - 1}`, to: `${zxid}` }),
    );
  }
}, 60_000);

test("a query that exceeds its memory limit is rejected, but small queries on a large tree stay below it", async () => {
  await zk.createAll("/large/child", { data: "x".repeat(50_000) });
  const { mzxid } = await zk.set("/large", "small");
  for (const files of [
    new HistoryFixture().log(logged()),
    new HistoryFixture().log(logged()).snapshot(logged()),
  ]) {
    const limited = (query: HistoryQuery) => sendQuery(files, query, 30_000);
    await expect(limited({ queryType: "state", path: "/large", depth: -1 })).rejects.toThrow("30000 bytes");
    await expect(limited({ queryType: "changes", path: "/", depth: -1 })).rejects.toThrow("--data-dir");
    await expect(limited({ queryType: "diff", path: "/", from: "0" })).rejects.toThrow("15000 bytes");
    expect((await limited({ queryType: "state", path: "/large" }))[0]).toMatchObject({
      stat: { numChildren: 1 },
    });
    expect((await limited({ queryType: "undo", path: "/", zxid: `${mzxid}` }))[0]).toMatchObject({
      op: "setData",
    });
  }
});

test("a nonexistent path costs no work per level", async () => {
  const loads = vi.spyOn(TreeLoader.prototype, "node");
  onTestFinished(() => loads.mockRestore());
  expect((await run(`history ${"/x".repeat(1000)}`)).out).toContain("No changes");
  expect(loads.mock.calls.length).toBeLessThan(100);
});

test("a number that never was a zxid is rejected as a point in time", async () => {
  const txns = logged().map((txn) => ({
    ...txn,
    header: { ...txn.header, zxid: zx(2 ** 32 + txn.header.zxid) },
  }));
  const files = new HistoryFixture().snapshot([]).log(txns);
  await expect(sendQuery(files, { queryType: "undo", path: "/", from: "1800000000" })).rejects.toThrow(
    "No txn has",
  );
  for (const at of ["0", "0x100000000", "0x100000002"])
    expect(await sendQuery(files, { queryType: "state", path: "/", at })).toHaveLength(2);
});

test("undo neither reveals nor denies a change below a private znode", async () => {
  await zk.create("/private", { acl: CREATOR_ACL });
  const { czxid } = (await zk.create("/private/hush")).stat;
  expect(await run(`undo ${czxid}`)).toMatchObject({
    code: 1,
    out: "conflict /private: you may not read it\n",
  });
  expect((await run(`undo --from ${czxid - 1} /`)).out).toContain("in what you may read");
  const { mzxid } = await zk.set("/private/hush", "changed");
  await zk.deleteAll("/private");
  expect(await run(`undo ${mzxid} /private`)).toMatchObject({
    out: "",
    err: expect.stringContaining("permission"),
  });
});

test("the plan of an undo names the counter of a restored queue", async () => {
  await zk.create("/queue");
  const { path, stat } = await zk.create("/queue/job-", { mode: "persistent-sequential" });
  await zk.multi([op.delete(path), op.delete("/queue")]);
  expect((await run(`undo --from ${stat.czxid} /queue --dry-run`)).err).toContain(
    "sequence counter of /queue",
  );
});

test("a change far into a long line is shown", async () => {
  const json = (state: string) => JSON.stringify({ padding: "x".repeat(5000), state });
  await zk.create("/json", { data: json("active") });
  await zk.set("/json", json("down"));
  expect((await run("history /json --last 1")).out).toMatch(
    /- \(after 4983 equal .*"active"}\n {2}\+ .*"down"}\n/,
  );
});

test("a time in the future is reported", async () => {
  expect((await run("ls / --at 2999-01-01")).err).toContain("is in the future");
});

test.each(["2030-01-31 4:00 UTC", "2030-01-31T05:00:00 01:00"])("%s is a time", (text) => {
  expect(parsePointInTime(text, 0)).toEqual({ timeMs: Date.UTC(2030, 0, 31, 4) });
});

test.each([
  ["znodes/guarded", { "if-match": '"7"' }, "If-Match is not supported"],
  ["znodes/guarded", { "if-none-match": "*" }, "use POST"],
  ["znodes/100%", {}, "%25"],
])(
  "PUT /v1/%s with %j is rejected",
  async (url, headers, advice) => {
    const request = { method: "PUT", headers, body: '{"data": ""}' };
    const response = await fetch(`http://127.0.0.1:${server.server.adminPort}/v1/${url}`, request);
    expect(await response.json()).toEqual({
      error: { code: "BADARGUMENTS", message: expect.stringContaining(advice) },
    });
    expect(await zk.exists("/guarded")).toBeNull();
  },
  60_000,
);
