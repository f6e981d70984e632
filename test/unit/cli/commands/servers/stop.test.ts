import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { stop } from "../../../../../src/cli/commands/servers/stop.ts";
import { scriptEnvironment } from "../../../../../src/cli/installation/script-environment.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";

afterEach(() => void vi.restoreAllMocks());

/** Stops a server whose signals fail with `code` after the first `accepted`. No real process has its pid. */
async function stopServer(accepted: number, code: string) {
  const pidFile = join(directoryWith({ pid: "5000000" }), "pid");
  const hadFile: boolean[] = [];
  vi.spyOn(process, "kill").mockImplementation(() => {
    if (hadFile.push(existsSync(pidFile)) > accepted) throw Object.assign(new Error(code), { code });
    return true;
  });
  const exitCode = await stop({
    environment: { ...scriptEnvironment({}, { ZOOCFGDIR: directoryWith() }), pidFile },
    output: { out() {}, err() {} },
  });
  return { exitCode, hadFile, hasFile: existsSync(pidFile) };
}

test("the pid file stays until the server has exited", async () => {
  expect(await stopServer(4, "ESRCH")).toEqual({ exitCode: 0, hadFile: Array(5).fill(true), hasFile: false });
});

test("the server of another user keeps its pid file", async () => {
  expect(await stopServer(0, "EPERM")).toMatchObject({ exitCode: 1, hasFile: true });
});
