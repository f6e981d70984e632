import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import type { Timer } from "../../../src/base/ports.ts";
import { nodeTimer } from "../../../src/server/node-ports.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import {
  startInProcessServer,
  stopInProcessServers,
  temporaryDirectory,
} from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

afterEach(stopInProcessServers);

/** Starts a server whose disk never creates the files that match, and resolves once it has tried. */
async function startHanging(hung: RegExp, timer: Timer = nodeTimer) {
  const share = temporaryDirectory("share");
  onTestFinished(() => rmSync(share, { recursive: true }));
  const disk = createNodeDisk();
  const create = disk.create.bind(disk);
  const spy = vi
    .spyOn(disk, "create")
    .mockImplementation((path, mode) => (hung.test(path) ? new Promise(() => {}) : create(path, mode)));
  const started = await startInProcessServer(
    { "backup.to": share, "admin.enableServer": "false" },
    { disk, timer },
  );
  await until("a call hangs", () => spy.mock.calls.some(([path]) => hung.test(path)), 20_000);
  return started;
}

test("a share that hangs during a backup leaves the data directory to the next server", async () => {
  const { server, dataDir, log } = await startHanging(/\.zkbackup/);
  await server.close();
  const next = await startInProcessServer({ dataDir, "admin.enableServer": "false" });
  expect(next.server.view.isServing()).toBe(true);
  expect(existsSync(join(dataDir, "backup.running"))).toBe(false);
  expect(log.messages("warn")).toContain("the backup does not respond, and the shutdown abandons it");
});

test("a shutdown ends at its deadline although the data disk hangs", async () => {
  const after = vi.fn(nodeTimer.after);
  const timerOf = (ms: number) => after.mock.calls.find(([delayMs]) => delayMs === ms)?.[1];
  const { server, log } = await startHanging(/backup\.running/, { ...nodeTimer, after });
  after.mockClear();
  const closed = server.close();
  await until("the backup is cancelled", () => timerOf(3000) !== undefined, 20_000);
  timerOf(15_000)!();
  await closed;
  const line = log.lines.find(({ message }) => message.includes("has reached its deadline"));
  expect(line?.fields.waitingFor).toContain("a backup");
});
