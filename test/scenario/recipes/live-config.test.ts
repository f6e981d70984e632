import { mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import { liveConfig } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { freePort } from "../../support/free-port.ts";
import { eventually } from "../../support/servers/recipe-world.ts";

const TYPO = '{\n  "pool": 60,\n}';
let server: TestServer;
let zk: Client;
let directory: string;
let cacheFile: string;
let errors: unknown[];
const start = (options = {}) =>
  liveConfig(zk, "/c", { default: "default", onError: (error) => errors.push(error), ...options });

beforeEach(async () => {
  server = await startTestServer({ port: await freePort() });
  zk = await server.connect();
  directory = await mkdtemp(join(tmpdir(), "menagerie-config-"));
  cacheFile = join(directory, "new", "config.json");
  errors = [];
  await zk.putJson("/c", "stored");
  await (await start({ cacheFile })).close();
});
afterEach(() => Promise.all([server.close(), rm(directory, { recursive: true })]));

it("a start after a typo uses the file, or the default, or fails", async () => {
  await zk.set("/c", TYPO);
  const error = { message: expect.stringContaining("the data is not JSON") };
  expect(await start({ onInvalid: "default" })).toMatchObject({ value: "default", source: "default", error });
  await expect(start()).rejects.toMatchObject(error);
  const config = await start({ cacheFile });
  expect(config).toMatchObject({ value: "stored", source: "file", error });
  await zk.putJson("/c", "stored");
  await config.settled();
  expect([config.source, config.error, (await stat(cacheFile)).mode & 0o777]).toEqual([
    "znode",
    undefined,
    0o600,
  ]);
});

it("a start during an outage uses the file, and catches up", async () => {
  await zk.putJson("/c", "newer");
  server.pause();
  const config = await start({ cacheFile, deadlineMs: 1 });
  expect([config.value, config.source, errors.length]).toEqual(["stored", "file", 1]);
  server.resume();
  await eventually(() => config.source === "znode");
  await config.close();
  expect(await readFile(cacheFile, "utf8")).toBe('"newer"');
});

it("a damaged or unusable file is reported, and does not prevent a start", async () => {
  await writeFile(cacheFile, TYPO);
  for (const file of [cacheFile, join(directory, "new")])
    expect((await start({ cacheFile: file })).value).toBe("stored");
  expect([await readFile(cacheFile, "utf8"), errors.length]).toEqual(['"stored"', 3]);
});

it("the value outlasts a server that is rebuilt empty, and follows the new server", async () => {
  await Promise.all(Array.from({ length: 200 }, () => zk.putJson("/c", "stored")));
  await using client = await connect(server.connectString, {
    sessionTimeoutMs: 1000,
    afterRollback: "expire",
    backoff: { maxMs: 100 },
  });
  const config = await liveConfig(client, "/c", { default: "default", cacheFile, onError() {} });
  await server.close();
  server = await startTestServer({ port: server.port });
  await eventually(() => config.error !== undefined);
  expect([config.value, client.lastZxid < 200]).toEqual(["stored", true]);
  await (await server.connect()).putJson("/c", "new");
  await eventually(() => config.value === "new");
  await config.close();
});
