import { existsSync, readdirSync } from "node:fs";
import { afterEach, expect, test } from "vitest";
import type { Timer } from "../../../src/base/ports.ts";
import { connect } from "../../../src/client/index.ts";
import { nodeTimer } from "../../../src/server/node-ports.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";

afterEach(stopInProcessServers);

/** Shortens the ten seconds between two rounds of the indexer. */
const timer: Timer = {
  ...nodeTimer,
  after: (delayMs, callback) => nodeTimer.after(delayMs === 10_000 ? 10 : delayMs, callback),
};

test("a server indexes its logs automatically, and purges according to history.keep", async () => {
  const entries = { snapCount: "4", preAllocSize: "64", forceSync: "no", "admin.enableServer": "false" };
  const { dataDir, port, server } = await startInProcessServer(entries);
  const has = (name: string) => existsSync(`${dataDir}/version-2/${name}`);
  const zk = await connect(`127.0.0.1:${port}`);
  while (readdirSync(`${dataDir}/version-2`).filter((name) => name.startsWith("snapshot.")).length < 7)
    await zk.set("/", Buffer.alloc(40_000));
  await zk.close();
  await server.close();
  for (const [keep, isKept] of [
    ["1d", true],
    ["0MB", false],
  ] as const) {
    const again = await startInProcessServer({ ...entries, dataDir, "history.keep": keep }, { timer });
    await expect.poll(() => has("history/index.log.1.16"), { timeout: 30_000, interval: 10 }).toBe(isKept);
    await again.server.close();
    expect(has("log.1")).toBe(isKept);
  }
}, 90_000);
