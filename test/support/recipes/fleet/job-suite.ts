import { once } from "node:events";
import cron from "node-cron";
import { expect, onTestFinished, test, vi } from "vitest";
import { op } from "../../../../src/client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { CronCoordinator, ScheduledJob, type ScheduledJobOptions } from "../../../../src/recipes/index.ts";
import { Fleet, gate, type Machine, soon } from "./fleet.ts";

type Scheduler = Machine & { readonly job: ScheduledJob };

const RAN = { hasRun: true, value: "done" };
const done = (): string => "done";
const skipped = (reason: string) => ({ hasRun: false, reason });

export function jobSuite(address: () => string): void {
  async function start(
    options: ScheduledJobOptions = {},
  ): Promise<{ fleet: Fleet; a: Scheduler; b: Scheduler }> {
    const fleet = new Fleet(address());
    const scheduler = async (identifier: string): Promise<Scheduler> => {
      const machine = await fleet.machine();
      return {
        ...machine,
        job: new ScheduledJob(machine.zk, fleet.path, { identifier, onError: fleet.onError, ...options }),
      };
    };
    return { fleet, a: await scheduler("a"), b: await scheduler("b") };
  }

  /** Resolves once the servers have applied the claim that `run` makes, but its reply is lost. */
  async function loseClaimReply<T>(a: Scheduler, b: Scheduler, run: () => T): Promise<{ result: T }> {
    const multi = a.zk[MULTI_IF_UNCHANGED].bind(a.zk);
    vi.spyOn(a.zk, MULTI_IF_UNCHANGED).mockImplementationOnce((...args) => {
      a.proxy.drop("toClient");
      return multi(...args);
    });
    const result = run();
    await soon("the claim", async () => (await b.job.lastRun())?.outcome === "running");
    await a.disconnect();
    return { result };
  }

  test("a short job runs once for each due time, with rising tokens, in bounded space", async () => {
    const { fleet, a, b } = await start();
    const tokens: number[] = [];
    for (let due = 1; due <= 80; due++) {
      await Promise.all(
        [a, b, a].map(({ job }) => job.run(due * 1000, (hold) => tokens.push(hold.fencingToken))),
      );
      expect(tokens).toHaveLength(due);
    }
    expect(tokens).toEqual([...new Set(tokens)].sort((x, y) => x - y));
    expect(await b.job.run(new Date(1000), done)).toEqual(skipped("claimed"));
    expect(await a.job.lastRun()).toMatchObject({ dueMs: 80_000, outcome: "succeeded" });
    expect((await a.zk.children(fleet.path)).children).toEqual(["last-run"]);
    expect(fleet.errors).toEqual([]);
  });

  test("a fast clock does not stop the job, and a slow one runs nothing outdated", async () => {
    const { a, b } = await start();
    const now = Date.now();
    expect(await a.job.run(now + 365 * 86_400_000, done)).toEqual(RAN);
    expect(await b.job.run(now - 60_000, done)).toEqual(RAN);
    expect(await a.job.run(now - 120_000, done)).toEqual(skipped("superseded"));
  });

  test("an overlap is skipped and reported, and a failure is stored without its password", async () => {
    const { fleet, a, b } = await start();
    const running = a.job.run(1, async (hold) => {
      await hold.release();
      for (const { job } of [a, b]) expect(await job.run(2, done)).toEqual(skipped("overlap"));
      throw new Error("postgres://ann:hunter2@db is down");
    });
    await expect(running).rejects.toThrow("is down");
    expect(fleet.errors).toMatchObject([{ reason: "overlap", dueMs: 2 }, { reason: "overlap" }]);
    expect(await b.job.lastRun()).toMatchObject({
      identifier: "a",
      outcome: "failed",
      error: "postgres://ann:***@db is down",
    });
    expect(await b.job.run(2, done)).toEqual(RAN);
  });

  test("after an outage, only the latest due time runs", async () => {
    const { fleet, a } = await start();
    await a.disconnect();
    const runs = [1, 2, 3].map((due) => a.job.run(due, done));
    expect(
      await new ScheduledJob(a.zk, fleet.path, { startWithinMs: 1, onError: fleet.onError }).run(4, done),
    ).toEqual(skipped("unavailable"));
    a.proxy.heal();
    expect(await Promise.all(runs)).toEqual([skipped("superseded"), skipped("superseded"), RAN]);
    expect(fleet.errors).toHaveLength(3);
  });

  test.each([false, true])("a claim whose reply is lost runs once (expiry: %s)", async (expires) => {
    const { fleet, a, b } = await start();
    const { result } = await loseClaimReply(a, b, () => a.job.run(1, done));
    if (expires) await a.expire();
    const rival = b.job.run(1, done);
    if (expires) await rival;
    a.proxy.heal();
    expect(await Promise.all([result, rival])).toEqual([RAN, skipped("claimed")]);
    expect(fleet.errors).toEqual([]);
  });

  test("an aborted claim goes to a machine that was due meanwhile", async () => {
    const { a, b } = await start();
    const stop = new AbortController();
    const { result } = await loseClaimReply(a, b, () => a.job.run(1, done, { signal: stop.signal }));
    const rival = b.job.run(1, done);
    await b.job.lastRun();
    stop.abort();
    await expect(result).rejects.toMatchObject({ name: "AbortError" });
    a.proxy.heal();
    expect(await rival).toEqual(RAN);
  });

  test("a run survives a reset connection, and the server confirms the renewal of its grace", async () => {
    const { fleet, a } = await start();
    const result = await a.job.run(1, async ({ signal }) => {
      await a.disconnect();
      a.proxy.heal();
      await a.zk.when("connected");
      return [signal.aborted, await a.zk.multi([op.check(fleet.path)])];
    });
    expect(result).toEqual({ hasRun: true, value: [false, [{ type: "check" }]] });
  });

  test("a run whose session ends is lost, is not repeated, and does not disturb its successor", async () => {
    const { fleet, a, b } = await start();
    const started = gate();
    const finished = gate();
    const running = a.job.run(1, () => Promise.resolve(started.open()).then(() => finished.opened));
    await started.opened;
    await a.disconnect();
    await a.expire();
    expect(await b.job.lastRun()).toMatchObject({ outcome: "lost" });
    expect(await b.job.run(1, done)).toEqual(skipped("claimed"));
    await b.job.run(2, async () => {
      a.proxy.heal();
      finished.open();
      await running;
      expect(await a.job.run(3, done)).toEqual(skipped("overlap"));
    });
    expect(fleet.errors[0]).toMatchObject({ reason: "lost", dueMs: 1 });
    expect(await a.job.lastRun()).toMatchObject({ dueMs: 2, outcome: "succeeded" });
  });

  test.each([
    [0, "ended"],
    [60_000, "succeeded"],
  ])("close with a grace of %i ms leaves a run %s", async (graceMs, outcome) => {
    const { a, b } = await start({ graceMs });
    const started = gate();
    void a.job.run(1, ({ signal }) => {
      started.open();
      return graceMs === 0 ? once(signal, "abort") : b.job.lastRun();
    });
    await started.opened;
    await a.job.close();
    expect(await b.job.lastRun()).toMatchObject({ outcome });
    await expect(a.job.run(2, done)).rejects.toMatchObject({ name: "ClosedError" });
  });

  test("a damaged record stops the job instead of repeating it", async () => {
    const { fleet, a } = await start();
    await a.zk.put(`${fleet.path}/last-run`, '{"claims":[1]}');
    await expect(a.job.run(1, done)).rejects.toMatchObject({ name: "InvalidDataError" });
  });

  test("node-cron runs each tick on one machine, with and without the wrapper", async () => {
    const { fleet, a, b } = await start();
    const ticks: Record<"plain" | "a/b:c", number[]> = { plain: [], "a/b:c": [] };
    const coordinators = [a, b].map(
      ({ zk }) => new CronCoordinator(zk, fleet.path, { onError: fleet.onError, graceMs: 60_000 }),
    );
    const tasks = coordinators.flatMap((runCoordinator) => {
      const options = { distributed: true, runCoordinator };
      return [
        cron.schedule("* * * * * *", ({ date }) => ticks.plain.push(date.getTime()), {
          ...options,
          name: "plain",
        }),
        cron.schedule(
          "* * * * * *",
          runCoordinator.task(({ date }) => ticks["a/b:c"].push(date.getTime())),
          { ...options, name: "a/b:c" },
        ),
      ];
    });
    onTestFinished(async () => void (await Promise.all(tasks.map((task) => task.destroy()))));
    await soon("three ticks", () => Object.values(ticks).every(({ length }) => length >= 3));
    for (const task of tasks) await task.stop();
    for (const coordinator of coordinators) await coordinator.close();
    for (const all of Object.values(ticks)) expect(all).toEqual([...new Set(all)]);
    const reader = new CronCoordinator(a.zk, fleet.path);
    expect(await reader.job("plain").lastRun()).toMatchObject({
      outcome: "ended",
      dueMs: ticks.plain.at(-1),
    });
    expect(await reader.job("a/b:c").lastRun()).toMatchObject({ outcome: "succeeded" });
    const unnamed = cron.createTask("* * * * * *", done);
    tasks.push(unnamed);
    await expect(reader.task(done)({ date: new Date(), task: unnamed })).rejects.toThrow(
      "give the task a name",
    );
  });
}
