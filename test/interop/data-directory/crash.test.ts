import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { create, exists, setData } from "../../support/wire/requests.ts";
import { logNames, recordsOf, snapshotNames } from "../support/apache-files.ts";
import { peers } from "../support/peers.ts";
import { COMMON_CONFIG, SUBJECT } from "../support/suite.ts";
import { walkTree } from "../support/tree-walk.ts";
import { WireSession } from "../support/wire-session.ts";

const CONFIG = { ...COMMON_CONFIG, snapCount: 1000, preAllocSize: 256 };
const WRITERS = 4;
const DEPTH = 16;

/**
 * Sets `path` repeatedly, `DEPTH` requests at a time, until the connection closes. Returns how many were acknowledged.
 */
async function writeUntilTheEnd(
  port: number,
  path: string,
  onProgress: (acknowledged: number) => void,
): Promise<number> {
  const session = await WireSession.open(port);
  await session.sendRequest(create(path, { data: "0" }));
  let acknowledged = 0;
  try {
    for (;;) {
      const replies = await session.sendAll(
        Array.from({ length: DEPTH }, () => setData(path, "x".repeat(100))),
      );
      acknowledged += replies.filter((reply) => reply.err === 0).length;
      onProgress(acknowledged);
    }
  } catch {
    return acknowledged;
  }
}

/** Only the oldest, the newest and a few in between, because each needs a JVM. */
function sample(names: readonly string[]): string[] {
  const stride = Math.max(1, Math.floor(names.length / 4));
  return names.filter((_, index) => index % stride === 0 || index === names.length - 1);
}

async function apacheTool(...args: string[]): Promise<string> {
  const java = ["-XX:TieredStopAtLevel=1", "-cp", peers().apache39ClassPath, ...args];
  return (await promisify(execFile)("java", java, { maxBuffer: 1 << 28 })).stdout;
}

describe("kill -9 under load loses no acknowledged write", () => {
  const dataDir = mkdtempSync(join(tmpdir(), "interop-crash-"));
  const acknowledged = new Map<string, number>();

  beforeAll(async () => {
    for (let round = 0; round < 3; round++) {
      const subject = await startServerProcess(SUBJECT, { config: CONFIG, dataDir });
      const paths = Array.from({ length: WRITERS }, (_, i) => `/r${round}-w${i}`);
      const counts: Promise<number>[] = [];
      // Enough writes for several snapshots, and a different position in the log in each round.
      const writesMin = 2000 + 450 * round;
      await Promise.all(
        paths.map(
          (path) =>
            new Promise<void>((resolve, reject) => {
              const count = writeUntilTheEnd(subject.port, path, (done) => done >= writesMin && resolve());
              counts.push(count);
              count.then(
                (done) => reject(new Error(`the server closed ${path} after ${done} writes`)),
                reject,
              );
            }),
        ),
      );
      await subject.kill();
      for (const [index, count] of (await Promise.all(counts)).entries())
        acknowledged.set(paths[index]!, count);
      await subject.dispose();
    }
  });

  afterAll(() => rmSync(dataDir, { recursive: true, force: true }));

  test("we recover every acknowledged write, and Apache recovers the same tree", async () => {
    const ours = await startServerProcess(SUBJECT, { config: CONFIG, dataDir });
    const session = await WireSession.open(ours.port);
    for (const [path, count] of acknowledged) {
      const stat = await session.must(exists(path));
      stat.take(32);
      const version = stat.int();
      expect(count, path).toBeGreaterThan(DEPTH);
      expect(version, path).toBeGreaterThanOrEqual(count);
      // The last batch may have been written without a reply, but nothing beyond it.
      expect(version, path).toBeLessThanOrEqual(count + DEPTH);
    }
    session.drop();
    const tree = Object.fromEntries(await walkTree(ours.port));
    await ours.kill();
    await ours.dispose();
    const theirs = await startServerProcess("apache-3.8", { config: CONFIG, dataDir });
    expect(Object.fromEntries(await walkTree(theirs.port))).toEqual(tree);
    await theirs.dispose();
  });

  test("Apache's own tools read our logs and snapshots without errors", async () => {
    for (const name of sample(logNames(dataDir))) {
      const tool = "org.apache.zookeeper.server.persistence.TxnLogToolkit";
      const printed = await apacheTool(tool, "-d", join(dataDir, "version-2", name));
      expect(printed).not.toContain("CRC ERROR");
      expect(printed).toContain(`EOF reached after ${recordsOf(dataDir, name).length} txns.`);
    }
    for (const name of sample(snapshotNames(dataDir))) {
      const tool = "org.apache.zookeeper.server.SnapshotFormatter";
      const printed = await apacheTool(tool, join(dataDir, "version-2", name));
      expect(printed).toMatch(/^ZNode Details \(count=\d+\):/m);
      expect(printed).toMatch(/Last zxid: 0x[0-9a-f]+/);
    }
  });
});
