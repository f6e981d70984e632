import { expect, test } from "vitest";
import { Lock } from "../../../src/recipes/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { until } from "../../support/until.ts";

test("a waiting lock does not run its command on a rebuilt server, and says why", async () => {
  await using old = await startTestServer();
  const zk = await old.connect();
  await Promise.all(Array.from({ length: 100 }, () => zk.put("/a", "")));
  const lock = new Lock(zk, "/lock");
  await lock.acquire();
  const args = [
    "lock",
    "/lock",
    "--server",
    old.connectString,
    "--session-timeout",
    "4",
    "--",
    "echo",
    "ran",
  ];
  const program = new RunningProgram([process.execPath, "dist/bin/menagerie.js", ...args]);
  await until("it waits", async () => (await lock.contenders()).length === 2, 60_000);
  await old.stop();
  await using _rebuilt = await startTestServer({ port: old.port });
  await until("it warns", () => /lacks data .* restart this command/.test(program.stderr), 60_000);
  expect([await program.end("SIGTERM"), program.stdout]).toEqual([143, ""]);
});
