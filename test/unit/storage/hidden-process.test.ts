import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { lockDirectory } from "../../../src/storage/directory/directory-lock.ts";
import { createNodeLockSystem } from "../../../src/storage/node-lock-system.ts";
import { RecordedLog } from "../../support/servers/test-server.ts";

/** Above Linux's largest pid, so it is missing from /proc, as another user's process is under `hidepid`. */
const PID = 2 ** 22 + 1;
const LOCK_FILE = `menagerie.lock.${PID}.x`;

test.each([
  { holder: "a hidden, paused server", code: "EPERM", outcome: "EBUSY", files: [LOCK_FILE] },
  { holder: "a dead server", code: "ESRCH", outcome: "locked", files: [] },
])("a lock file that names $holder: $outcome", async ({ code, outcome, files }) => {
  const directory = mkdtempSync(join(tmpdir(), "menagerie-hidden-"));
  const kill = vi.spyOn(process, "kill").mockImplementation(() => {
    throw Object.assign(new Error(code), { code });
  });
  onTestFinished(() => {
    kill.mockRestore();
    rmSync(directory, { recursive: true });
  });
  const real = createNodeLockSystem();
  const self = { ...real.self, scope: "here", startTicks: "100" };
  writeFileSync(join(directory, LOCK_FILE), JSON.stringify({ ...self, pid: PID, isHeld: true }));
  const system = { ...real, self, sleep: vi.fn(async () => {}) };

  const result = await lockDirectory(system, directory, new RecordedLog()).then(
    (lock) => lock.release().then(() => "locked"),
    (error) => error.code,
  );

  expect([result, readdirSync(directory)]).toEqual([outcome, files]);
  expect(system.sleep).not.toHaveBeenCalled();
});
