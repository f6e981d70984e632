import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { configFromEntries } from "../../../src/config/load.ts";
import { CrashMarker } from "../../../src/server/backup/crash-marker.ts";
import { nodeTimer } from "../../../src/server/node-ports.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

function directory(): string {
  const dataDir = temporaryDirectory("crash-loop");
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  return dataDir;
}

test("the marker counts the backups that the process has not survived", async () => {
  const dataDir = directory();
  const path = join(dataDir, "backup.running");
  writeFileSync(path, "\n");
  const marker = new CrashMarker(createNodeDisk(), dataDir);
  await expect(marker.during(() => Promise.reject(readFileSync(path).length))).rejects.toBe(2);
  expect(await marker.crashes()).toBe(0);
});

test("a server that has ended during three backups waits 20 minutes for the next", async () => {
  const dataDir = directory();
  writeFileSync(join(dataDir, "backup.running"), "\n\n\n");
  const location = join(dataDir, "backups");
  let endDelay: (() => void) | undefined;
  const after: typeof nodeTimer.after = (ms, run) => {
    if (ms !== 20 * 60_000) return nodeTimer.after(ms, run);
    endDelay = run;
    return () => {};
  };
  const messages: string[] = [];
  const log = { ...SILENT_LOG, info: (_fields: object, message: string) => void messages.push(message) };
  const config = configFromEntries({
    dataDir,
    clientPort: "0",
    "admin.enableServer": "false",
    "backup.to": location,
  });
  const server = await startServer(config, { log, timer: { ...nodeTimer, after } });
  onTestFinished(() => server.close());
  await until("the delay begins", () => endDelay !== undefined, 20_000);
  expect(existsSync(location)).toBe(false);
  endDelay!();
  await until(
    "the backup is stored",
    () => messages.some((text) => text.includes("backup is stored")),
    20_000,
  );
  await until("the marker is gone", () => !existsSync(join(dataDir, "backup.running")), 20_000);
});
