// Tasks that the real node-cron runs in a child process.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import cron from "node-cron";
import { expect, onTestFinished, test, vi } from "vitest";
import { CronCoordinator } from "../../../src/recipes/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { soon } from "../../support/recipes/fleet/fleet.ts";

async function createTask(body: string) {
  const server = await startTestServer();
  const directory = mkdtempSync(join(tmpdir(), "menagerie-task-"));
  const file = join(directory, "task.mjs");
  writeFileSync(file, `export function task() { ${body} }`);
  const jobs = new CronCoordinator(await server.connect(), "/jobs", { onError() {} });
  const task = cron.createTask("* * * * * *", file, {
    name: "report",
    distributed: true,
    runCoordinator: jobs,
    noOverlap: true,
    startTimeout: 45_000,
    logger: { debug() {}, info() {}, warn() {}, error() {} },
  });
  onTestFinished(async () => {
    await jobs.close();
    await server.close();
    rmSync(directory, { recursive: true });
  });
  return { jobs, task, job: jobs.job("report") };
}

test.each(["process.exit(0)", "process.exit(1)", "process.kill(process.pid)"])(
  "a run that calls %s does not block the next",
  async (exit) => {
    const { task, job } = await createTask(`${exit}; return new Promise(() => {});`);
    await task.start();
    await soon("the end of the run", async () => (await job.lastRun())?.outcome === "ended");
    expect((await job.run(Date.now() + 1000, () => {})).hasRun).toBe(true);
  },
);

test("a claim for which the task has stopped waiting does not block the next", async () => {
  const { jobs, task } = await createTask("");
  onTestFinished(() => task.destroy());
  const skipped = new Promise((resolve) => task.once("execution:skipped", resolve));
  const shouldRun = jobs.shouldRun.bind(jobs);
  vi.spyOn(jobs, "shouldRun").mockImplementationOnce((key) => shouldRun(key).finally(() => skipped));
  await task.start();
  expect(await skipped).toMatchObject({ reason: "coordinator-error" });
  await soon("a later run", () => task.lastRun() !== null);
});
