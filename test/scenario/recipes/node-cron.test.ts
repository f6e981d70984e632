// The ways in which the real node-cron takes a claim and never reports the end of its run.
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import cron, { type ScheduledTask, type TaskFn, type TaskOptions } from "node-cron";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { CronCoordinator, type MissedRunError, ScheduledJob } from "../../../src/recipes/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { gate, soon } from "../../support/recipes/fleet/fleet.ts";

/** With `Math.random` at a half, this delay outlasts every test. */
const LONG_DELAY = { maxRandomDelay: 3_600_000 };

async function startJobs() {
  const server = await startTestServer();
  const directory = mkdtempSync(join(tmpdir(), "menagerie-task-"));
  const reports: string[] = [];
  const jobs = new CronCoordinator(await server.connect(), "/jobs", {
    onError: (error) => reports.push((error as MissedRunError).reason),
  });
  const rivalClient = await server.connect();
  const random = vi.spyOn(Math, "random").mockReturnValue(0.5);
  onTestFinished(async () => {
    random.mockRestore();
    await jobs.close();
    await server.close();
    rmSync(directory, { recursive: true });
  });
  const rival = (name = "report") => new ScheduledJob(rivalClient, `/jobs/${name}`, { onError() {} });
  return {
    jobs,
    reports,
    rival,
    /** Another machine's attempt at a later due time. */
    runNext: (name?: string) => rival(name).run(Date.now() + 30_000, () => {}),
    fileWith(body: string, setUp = ""): string {
      const file = join(directory, "task.mjs");
      writeFileSync(file, `Math.random = () => 0.5; ${setUp}; export function task() { ${body} }`);
      return file;
    },
    createTask: (work: TaskFn | string, options: TaskOptions = {}) =>
      jobs.observe(
        cron.createTask("* * * * * *", work, {
          name: "report",
          distributed: true,
          runCoordinator: jobs,
          noOverlap: true,
          startTimeout: 45_000,
          logger: { debug() {}, info() {}, warn() {}, error() {} },
          ...options,
        }),
      ),
  };
}

/** Resolves once node-cron has a claim, and has begun its delay. */
async function startUntilClaimed(task: ScheduledTask): Promise<void> {
  let isClaimed = false;
  task.once("execution:started", () => void (isClaimed = true));
  await task.start();
  await soon("a claim", () => isClaimed);
}

async function outcomeOf(job: ScheduledJob) {
  return soon("the end of the run", async () => {
    const run = await job.lastRun();
    return run?.outcome !== "running" && run;
  });
}

const ABANDONED = { outcome: "failed", error: expect.stringContaining("gave up before the start") };

describe("an inline task", () => {
  test.each([
    ["stop", "with"],
    ["stop", "without"],
    ["destroy", "with"],
    ["destroy", "without"],
  ] as const)("%s during the delay frees the job, %s the wrapper", async (call, wrapper) => {
    const { jobs, createTask, reports, rival, runNext } = await startJobs();
    const work = vi.fn();
    const task = createTask(wrapper === "with" ? jobs.task(work) : work, LONG_DELAY);
    await startUntilClaimed(task);
    expect(await runNext()).toEqual({ hasRun: false, reason: "overlap" });
    await task[call]();
    expect(await outcomeOf(rival())).toMatchObject(ABANDONED);
    expect((await runNext()).hasRun).toBe(true);
    expect(reports).toEqual(["abandoned"]);
    expect(work).not.toHaveBeenCalled();
  });

  test("a stop frees only its own job, although two were claimed together", async () => {
    const { jobs, createTask, rival, runNext } = await startJobs();
    const [stopped, kept] = ["stopped", "kept"].map((name) => createTask(() => {}, { name, ...LONG_DELAY }));
    await Promise.all([stopped!, kept!].map(startUntilClaimed));
    await stopped!.destroy();
    expect(await outcomeOf(rival("stopped"))).toMatchObject(ABANDONED);
    expect(await jobs.job("kept").lastRun()).toMatchObject({ outcome: "running" });
    expect(await runNext("kept")).toEqual({ hasRun: false, reason: "overlap" });
    await kept!.destroy();
  });

  test("a stop before the delay has begun keeps the run, because node-cron still starts its work", async () => {
    const { createTask, reports, rival } = await startJobs();
    const work = vi.fn();
    const task = createTask(work, { maxRandomDelay: 10 });
    task.once("execution:started", () => task.destroy());
    await task.start();
    expect(await outcomeOf(rival())).toMatchObject({ outcome: "ended" });
    expect([work.mock.calls.length, reports]).toEqual([1, []]);
  });

  test.each([0, 10])(
    "a stop keeps a run that is working after a delay of up to %d ms",
    async (maxRandomDelay) => {
      const { jobs, createTask, reports, rival, runNext } = await startJobs();
      const started = gate();
      const finish = gate();
      const work = (): Promise<void> => {
        started.open();
        return finish.opened;
      };
      const task = createTask(work, { maxRandomDelay });
      await task.start();
      await started.opened;
      await task.destroy();
      expect(await jobs.job("report").lastRun()).toMatchObject({ outcome: "running" });
      expect(await runNext()).toEqual({ hasRun: false, reason: "overlap" });
      finish.open();
      expect(await outcomeOf(rival())).toMatchObject({ outcome: "ended" });
      expect(reports).toEqual([]);
    },
  );
});

describe("a background task", () => {
  test.each(["process.exit(0)", "process.exit(1)", "process.kill(process.pid)"])(
    "a run that calls %s does not block the next",
    async (exit) => {
      const { jobs, createTask, fileWith } = await startJobs();
      const job = jobs.job("report");
      await createTask(fileWith(`${exit}; return new Promise(() => {});`)).start();
      await soon("the end of the run", async () => (await job.lastRun())?.outcome === "ended");
      expect((await job.run(Date.now() + 1000, () => {})).hasRun).toBe(true);
    },
  );

  test("a claim for which the task has stopped waiting does not block the next", async () => {
    const { jobs, createTask, fileWith } = await startJobs();
    const task = createTask(fileWith(""));
    onTestFinished(() => task.destroy());
    const skipped = new Promise((resolve) => task.once("execution:skipped", resolve));
    const shouldRun = jobs.shouldRun.bind(jobs);
    vi.spyOn(jobs, "shouldRun").mockImplementationOnce((key) => shouldRun(key).finally(() => skipped));
    await task.start();
    expect(await skipped).toMatchObject({ reason: "coordinator-error" });
    await soon("a later run", () => task.lastRun() !== null);
  });

  test.each([
    ["stop", "exits"],
    ["stop", "survives"],
    ["destroy", "survives"],
  ] as const)("%s during the delay frees the job, if the process %s", async (call, process) => {
    const { createTask, fileWith, reports, rival, runNext } = await startJobs();
    const setUp = process === "survives" ? `process.on("SIGTERM", () => {})` : "";
    const task = createTask(fileWith("", setUp), LONG_DELAY);
    await startUntilClaimed(task);
    const child = (task as unknown as { forkProcess: ChildProcess }).forkProcess;
    onTestFinished(() => void child.kill("SIGKILL"));
    await task[call]();
    expect(await outcomeOf(rival())).toMatchObject(ABANDONED);
    expect((await runNext()).hasRun).toBe(true);
    expect(reports).toEqual(["abandoned"]);
  });

  test("a stop keeps a run that is working", async () => {
    const { jobs, createTask, fileWith, reports, rival, runNext } = await startJobs();
    const task = createTask(fileWith(`return new Promise((resolve) => process.on("SIGHUP", resolve));`));
    await startUntilClaimed(task);
    const child = (task as unknown as { forkProcess: ChildProcess }).forkProcess;
    await task.stop();
    expect(await jobs.job("report").lastRun()).toMatchObject({ outcome: "running" });
    expect(await runNext()).toEqual({ hasRun: false, reason: "overlap" });
    child.kill("SIGHUP");
    expect(await outcomeOf(rival())).toMatchObject({ outcome: "ended" });
    expect(reports).toEqual([]);
  });

  test("the stop that follows the last of maxExecutions does not report that run as skipped", async () => {
    const { createTask, fileWith, reports, rival } = await startJobs();
    await startUntilClaimed(createTask(fileWith(""), { maxExecutions: 1 }));
    expect(await outcomeOf(rival())).toMatchObject({ outcome: "ended" });
    expect(reports).toEqual([]);
  });
});
