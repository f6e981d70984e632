import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { listLog } from "../../../../src/cli/commands/files/list-log.ts";
import {
  listSnapshot,
  type SnapshotListingOptions,
} from "../../../../src/cli/commands/files/list-snapshot.ts";
import { op } from "../../../../src/client/index.ts";
import { startTestServer } from "../../../../src/testing/index.ts";
import { runTool, writeUntilSnapshot } from "../../../support/clients/tool-run.ts";

const VECTORS = join(import.meta.dirname, "../../../golden/vectors");
let dataDir: string;
let snapshotFile: string;
let owner: string;

beforeAll(async () => {
  dataDir = mkdtempSync(join(tmpdir(), "menagerie-listings-"));
  const server = await startTestServer({ storage: "disk", dataDir, settings: { snapCount: 20 } });
  const zk = await server.connect();
  await zk.create("/app", { data: "a\n\u001b[2J\u009b" });
  await zk.multi([op.create("/apple"), op.create("/app/raw", { data: Uint8Array.of(0xff) })]);
  await expect(zk.multi([op.delete("/apple"), op.delete("/none")])).rejects.toThrow();
  const other = await server.connect();
  await other.create("/app/lock", { mode: "ephemeral" });
  owner = String(other.session!.id);
  snapshotFile = await writeUntilSnapshot(zk, dataDir);
  await other.close();
  await server.close();
});
afterAll(() => rmSync(dataDir, { recursive: true, force: true }));

const log = (options: SnapshotListingOptions, place = dataDir) =>
  runTool((terminal) => listLog([place], options, terminal));
const snapshot = (options: SnapshotListingOptions, place = snapshotFile) =>
  runTool((terminal) => listSnapshot(place, options, terminal));

async function rows(list: typeof log, options: SnapshotListingOptions, place?: string) {
  const { code, stdout, stderr } = await list({ ...options, json: true }, place);
  expect([code, stderr.replace(/^Note: --(from|to) .* means .*\n/gm, "")]).toEqual([0, ""]);
  return stdout
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line));
}

test("--path finds operations of a multi and a closeSession, but no sibling with a longer name", async () => {
  expect(await rows(log, { path: "/app/" })).toMatchObject([
    { zxid: "0x2", path: "/app", acl: ["world:anyone:cdrwa"] },
    { zxid: "0x3", path: "/app/raw", part: 1, dataBase64: "/w==" },
    { path: "/app/lock", ephemeral: true, session: owner },
    { op: "closeSession", deleted: ["/app/lock"] },
  ]);
});

test("every operation of a failed multi is marked", async () => {
  expect(await rows(log, { from: "0x4", to: "4" })).toMatchObject([
    { failed: true },
    { failed: true, error: "NONODE" },
  ]);
});

test("--session selects a session's operations and its ephemeral znodes", async () => {
  expect(await rows(log, { session: owner })).toMatchObject([
    { op: "createSession" },
    { path: "/app/lock" },
    { op: "closeSession" },
  ]);
  expect(await rows(snapshot, { session: owner })).toMatchObject([
    { path: "/app/lock", ephemeralOwner: owner },
  ]);
  expect(await rows(snapshot, { session: owner, sessions: true })).toMatchObject([{ session: owner }]);
});

test("every range of zxids and times includes both ends, also across files", async () => {
  const place = join(VECTORS, "releases/0.1.0/plain");
  const all = await rows(log, {}, place);
  expect(all.length).toBeGreaterThan(20);
  for (const { zxid, time } of all) {
    expect(await rows(log, { from: zxid, to: zxid }, place)).toEqual(all.filter((row) => row.zxid === zxid));
    expect(await rows(log, { from: time, to: time }, place)).toEqual(all.filter((row) => row.time === time));
  }
});

test("a snapshot is filtered by subtree and last modification", async () => {
  expect(await rows(snapshot, { path: "/app", from: "3", to: "3" })).toMatchObject([
    { path: "/app/raw", czxid: "0x3", dataLength: 1 },
  ]);
  expect((await rows(snapshot, { path: "/" }))[0]).toMatchObject({ path: "/", acl: ["world:anyone:cdrwa"] });
});

test("data cannot break a line or control the terminal", async () => {
  for (const list of [log, snapshot])
    expect((await list({ data: true })).stdout).toContain(String.raw`data="a\n\u001b[2J\u009b"`);
});

test.each([
  [{ path: "app" }, "--path: path must start with a /"],
  [{ session: "me" }, '--session: "me" is not a session id'],
  [{ to: "soon" }, '--to: "soon" is neither a zxid nor a time'],
  [{ from: "9", to: "2" }, "--from 9 is later than --to 2"],
])("%j is rejected", async (options, message) => {
  expect(await log(options)).toEqual({ code: 2, stdout: "", stderr: expect.stringContaining(message) });
});

test("damage to any byte of a record is reported, and nothing is invented", async () => {
  const file = join(dataDir, "damaged");
  const bytes = readFileSync(join(VECTORS, "releases/0.1.0/plain/log.1"));
  writeFileSync(file, bytes);
  const intact = new Set((await log({}, file)).stdout.split("\n"));
  for (let at = 16; at < 80; at++) {
    writeFileSync(file, Buffer.from(bytes).fill(bytes[at] === 0 ? 0xff : 0, at, at + 1));
    const { code, stdout, stderr } = await log({}, file);
    expect([code, stderr]).toEqual([1, expect.stringContaining("the record at byte")]);
    expect(stdout.split("\n").filter((line) => !intact.has(line))).toEqual([]);
  }
});

test("a truncated snapshot is printed up to the truncation", async () => {
  expect(await snapshot({}, join(VECTORS, "apache-3.8.0/corrupt/snap-truncated.snapshot.2b"))).toEqual({
    code: 1,
    stdout: expect.stringContaining(" /app dataLength=2"),
    stderr: expect.stringContaining("is not an intact snapshot"),
  });
});

test("a --path that matches nothing gets a warning", async () => {
  for (const list of [log, snapshot])
    expect(await list({ path: "/app/*" })).toMatchObject({
      code: 0,
      stdout: "",
      stderr: expect.stringContaining("no entry matches --path"),
    });
});

test("the warning does not blame --path alone if another filter may be the cause", async () => {
  expect((await log({ path: "/", session: "0xdead" })).stderr).toContain("together with the other filters");
});
