import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { freeze } from "../../support/processes/freeze.ts";
import { freePort } from "../../support/repository/checkout.ts";
import { launchMainClass, startMainClass } from "../../support/servers/main-class.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

let dataDir: string;
const processes: ServerProcess[] = [];

beforeEach(() => {
  dataDir = temporaryDirectory("in-use");
});
afterEach(async () => {
  for (const server of processes.splice(0)) await server.end("SIGKILL");
  rmSync(dataDir, { recursive: true, force: true });
});

/** Starts a server whose lock names process 1 of a container, which cannot be looked up from outside. */
async function startInContainer(): Promise<ServerProcess> {
  const server = await startMainClass(await freePort(), dataDir);
  processes.push(server);
  const lockFile = join(dataDir, readdirSync(dataDir).find((name) => name.startsWith("menagerie.lock."))!);
  const { scope, ...holder } = JSON.parse(readFileSync(lockFile, "utf8"));
  writeFileSync(lockFile, JSON.stringify({ ...holder, pid: 1, scope: scope.replace(/pid:.*/, "pid:[1]") }));
  return server;
}

it("a server that was killed in a container restarts without waiting", async () => {
  const first = await startInContainer();
  await first.end("SIGKILL");
  const second = await startInContainer();
  // The first server has left nothing behind.
  expect(readdirSync(dataDir)).toHaveLength(3);
  await second.end("SIGTERM");
  expect(readdirSync(dataDir)).toEqual(["version-2"]);
  expect(second.log()).toContain("serving clients");
  expect(second.log()).not.toContain("was locked by");
});

it("a server in a container keeps its directory locked, even while it is paused", async () => {
  const first = await startInContainer();
  freeze(first.child.pid!);
  const second = launchMainClass([String(await freePort()), dataDir]);
  processes.push(second);
  expect(await second.exited).toBe(3);
  expect(second.log()).toContain(`${dataDir} is in use by process 1 on host`);
  expect(second.log()).not.toContain("watching");
});
