import { readFileSync, rmSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { connect, op } from "../../../src/client/index.ts";
import { counterMarker } from "../../../src/protocol/counter-marker.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { inFullTier } from "../../support/suites/tiers.ts";

test.each([...inFullTier("apache-3.8"), "apache-3.9"] as const)(
  "%s replays a raised sequence counter from our log, with the same digest",
  async (kind) => {
    const dataDir = temporaryDirectory("counter");
    onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
    const ours = await startServerProcess("menagerie", { dataDir });
    onTestFinished(() => ours.dispose());
    {
      await using zk = await connect(ours.address);
      const marker = counterMarker("/jobs", 1_500_000_000);
      await zk.multi([op.create("/jobs"), op.create(marker), op.delete(marker)]);
    }
    await ours.stop();
    const apache = await startServerProcess(kind, { dataDir });
    onTestFinished(() => apache.dispose());
    await using zk = await connect(apache.address);
    expect((await zk.create("/jobs/n-", { mode: "persistent-sequential" })).path).toBe("/jobs/n-1500000000");
    const log = readFileSync(apache.logFile, "utf8");
    expect(log).toMatch(/[1-9]\d* txns loaded/);
    expect(log).not.toMatch(/digests? (are|is) not matching|digest mismatch/i);
  },
  300_000,
);
