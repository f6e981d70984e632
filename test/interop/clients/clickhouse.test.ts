import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createConnection, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { readBulkMulti } from "../../../src/protocol/bulk-multi.ts";
import { FrameReader, JuteReader, OpCode } from "../../../src/protocol/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { PROGRAMS, REPOSITORY } from "../support/peers.ts";

/** Forwards connections to `port`, and records the opcodes of the requests. One inside a multi is `outer/inner`. */
async function recordingProxy(port: number, seen: Set<string>): Promise<number> {
  const proxy = createServer((client) => {
    const server = createConnection(port, "127.0.0.1");
    const frames = new FrameReader(2 ** 20);
    let isHandshake = true;
    client.on("error", () => server.destroy()).pipe(server);
    server.on("error", () => client.destroy()).pipe(client);
    client.on("data", (bytes: Buffer) => {
      frames.push(bytes);
      for (let frame = frames.next(); frame !== undefined; frame = frames.next(), isHandshake = false) {
        if (isHandshake) continue;
        const reader = new JuteReader(frame.subarray(4));
        const type = reader.readInt();
        seen.add(String(type));
        if (type === OpCode.multi || type === OpCode.multiRead)
          for (const op of readBulkMulti(reader).ops) seen.add(`${type}/${op.type}`);
      }
    });
  });
  onTestFinished(() => void proxy.close());
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return (proxy.address() as AddressInfo).port;
}

/** Runs ClickHouse, checks its results and what it leaves behind, and returns the operations that it used. */
async function runClickHouse(settings: Record<string, string>): Promise<string[]> {
  await using server = await startTestServer({ settings: { maxSessionTimeout: "60000", ...settings } });
  const directory = mkdtempSync(join(tmpdir(), "clickhouse-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const seen = new Set<string>();
  const args = [
    join(PROGRAMS, "python/clickhouse.py"),
    String(await recordingProxy(server.port, seen)),
    directory,
  ];
  const env = {
    PATH: process.env.PATH,
    HOME: directory,
    PYTHONPATH: join(REPOSITORY, ".cache/interop/clickhouse"),
  };
  const { stdout } = await promisify(execFile)("python3", args, { env, timeout: 150_000 });
  expect(stdout.trim().split("\n")).toEqual(["rows 200,19900", "found 7 9", 'replicas "one",1', "done"]);
  const zk = await server.connect();
  expect([await zk.countDescendants("/clickhouse/tables"), await zk.countDescendants("/maps")]).toEqual([
    0, 0,
  ]);
  return [...seen];
}

test("ClickHouse uses Keeper's operations if discovery is on", async () => {
  const used = await runClickHouse({ "keeperDiscovery.enabled": "true" });
  expect(used).toEqual(expect.arrayContaining(["22/3", "22/4", "22/12", "14/502", "503"]));
}, 180_000);

test("ClickHouse uses only Apache's operations by default", async () => {
  expect((await runClickHouse({})).filter((name) => /^22|50\d$/.test(name))).toEqual([]);
}, 180_000);
