import { expect, test } from "vitest";
import { ScheduledJob } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { until } from "../../support/until.ts";

/** With a period this long, all commands of a test have the same due time. */
function once(server: TestServer, script: string): RunningProgram {
  const flags = ["--server", server.connectString, "--period", "365d"];
  return new RunningProgram([
    process.execPath,
    "dist/bin/menagerie.js",
    "once",
    "/job",
    ...flags,
    "--",
    "sh",
    "-c",
    script,
  ]);
}

test("one of three machines runs the command, and the others are silent", async () => {
  await using server = await startTestServer();
  const programs = [1, 2, 3].map(() => once(server, 'echo "$MENAGERIE_DUE_TIME"; read line; exit 3'));
  // A machine that comes after the failure reports it, so the command fails only when the other two have ended.
  const running = () => programs.filter(({ child }) => child.exitCode === null);
  await until("two have skipped the run", () => running().length === 1, 60_000);
  running()[0]!.child.stdin.end("\n");
  expect((await Promise.all(programs.map(({ exited }) => exited))).sort()).toEqual([3, 77, 77]);
  const run = await new ScheduledJob(await server.connect(), "/job").lastRun();
  expect(run).toMatchObject({ outcome: "failed", error: "exit code 3" });
  expect(programs.map(({ output }) => output).join("")).toBe(`${new Date(run!.dueMs).toISOString()}\n`);
});

test("a run is skipped while the previous one lasts, and a signal reaches the command", async () => {
  await using server = await startTestServer();
  const job = new ScheduledJob(await server.connect(), "/job");
  await job.run(0, async () => {
    const skipped = once(server, "echo started");
    expect([await skipped.exited, skipped.stdout]).toEqual([75, ""]);
    expect(skipped.stderr).toContain("the previous run has not ended");
  });
  const running = once(server, "echo started; exec sleep 600");
  await running.prints(/started/);
  expect(await running.end("SIGTERM")).toBe(143);
  expect(await job.lastRun()).toMatchObject({ outcome: "failed", error: "exit code 143" });
});

test.each([
  [{ JOURNAL_STREAM: "8:1" }, [], 77, true],
  [{ KUBERNETES_SERVICE_HOST: "kubernetes.invalid" }, [], 77, true],
  [{ JOURNAL_STREAM: "8:1" }, ["--skip-exit-code", "0"], 0, false],
  [{}, [], 77, false],
])(
  "with %j and %j, a skip exits with %i, and explains that: %s",
  async (variables, more, exitCode, explains) => {
    await using server = await startTestServer();
    const periodMs = 365 * 86_400_000;
    await new ScheduledJob(await server.connect(), "/job").run(
      Date.now() - (Date.now() % periodMs),
      () => {},
    );
    const flags = ["--server", server.connectString, "--period", "365d", ...more];
    const { code, err } = await runMenagerie(["once", "/job", ...flags, "--", "false"], { variables });
    expect([code, err]).toEqual([exitCode, explains ? expect.stringMatching(/SuccessExitStatus=77/) : ""]);
  },
);
