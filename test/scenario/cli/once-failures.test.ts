import { expect, test } from "vitest";
import { Lock, ScheduledJob } from "../../../src/recipes/index.ts";
import { startFaultProxy, startTestServer } from "../../../src/testing/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { until } from "../../support/until.ts";

const run = (server: string, ...args: string[]) =>
  runMenagerie(args, { variables: { MENAGERIE_SERVER: server, PATH: process.env.PATH } });

/** With a period this long, all commands of a test have the same due time. */
const ONCE = ["once", "/job", "--period", "365d"];

test("a retry of a failed run says why it runs nothing", async () => {
  await using server = await startTestServer();
  const once = (...args: string[]) => run(server.connectString, ...ONCE, ...args, "--", "false");
  expect(await once("--id", "web1")).toMatchObject({ code: 1, err: "" });
  expect(await once()).toMatchObject({
    code: 77,
    err: expect.stringContaining("failed on web1: exit code 1"),
  });
  expect((await once("--skip-exit-code", "0")).code).toBe(0);
});

test.each([
  ["/no/such/program", 127],
  ["/dev/null", 126],
])("a machine that cannot run %s leaves the due time to another", async (program, code) => {
  await using server = await startTestServer();
  expect((await run(server.connectString, ...ONCE, "--", program)).code).toBe(code);
  expect(await run(server.connectString, ...ONCE, "--id", "web2", "--", "true")).toMatchObject({
    code: 0,
    err: "",
  });
  const job = new ScheduledJob(await server.connect(), "/job");
  expect(await job.lastRun()).toMatchObject({ identifier: "web2", outcome: "succeeded" });
});

test.each([
  [[...ONCE, "--wait", "2"], 75],
  [["lock", "/lock"], 1],
  [["elect", "/leader"], 1],
])("%j names the server that it cannot reach", async (args, code) => {
  await using server = await startTestServer();
  await using proxy = await startFaultProxy({ target: server.connectString });
  proxy.refuse();
  const result = await run(proxy.connectString, ...args, "--", "true");
  expect(result).toMatchObject({ code, err: expect.stringContaining(`${proxy.connectString} `) });
});

test("lock does not blame another process if it loses its connection while it waits", async () => {
  await using server = await startTestServer();
  await using proxy = await startFaultProxy({ target: server.connectString });
  const lock = new Lock(await server.connect(), "/lock");
  await lock.acquire();
  const result = run(proxy.connectString, "lock", "/lock", "--wait", "3", "--", "true");
  await until("it waits", async () => (await lock.contenders()).length === 2, 50_000, 5);
  proxy.refuse();
  proxy.cut();
  expect(await result).toMatchObject({ code: 75, err: expect.stringContaining(`${proxy.connectString} `) });
});

test.each([
  [ONCE, 0],
  [[...ONCE, "--session-timeout", "120", "--kill-after", "10"], 0],
  [["lock", "/lock"], 0],
  [["elect", "/leader"], 0],
  [[...ONCE, "--on-suspended", "stop"], 76],
])("with %j, a reset connection gives the exit code %i", async (args, code) => {
  await using server = await startTestServer({ settings: { maxSessionTimeout: 40_000 } });
  await using proxy = await startFaultProxy({ target: server.connectString });
  const command = ["--server", proxy.connectString, "--", "sh", "-c", "echo started; read line"];
  const program = new RunningProgram([process.execPath, "dist/bin/menagerie.js", ...args, ...command]);
  await program.prints(/started/);
  proxy.cut();
  await until(
    "it reconnects or stops",
    () => proxy.acceptedCount > 1 || program.stderr.includes("Lost"),
    50_000,
    5,
  );
  program.child.stdin.on("error", () => {}).end("\n");
  expect(await program.exited).toBe(code);
});
