// The calls that run a function under a hold must not report success if the hold was lost meanwhile.
import { once } from "node:events";
import { describe, expect, test } from "vitest";
import type { Client } from "../../../../src/client/index.ts";
import { LeaderSelector } from "../../../../src/recipes/elections/leader-selector.ts";
import type { Hold } from "../../../../src/recipes/holds/hold.ts";
import { Lock } from "../../../../src/recipes/locks/lock.ts";
import { CronCoordinator } from "../../../../src/recipes/scheduling/cron-coordinator.ts";
import { ScheduledJob } from "../../../../src/recipes/scheduling/scheduled-job.ts";
import { advance, START_MS, valueOrError } from "../../../support/recipes/instant-server.ts";
import { observedServer } from "../../../support/recipes/instant-steps.ts";

const RUNS: Record<string, (zk: Client, work: (hold: Hold) => Promise<string>) => Promise<unknown>> = {
  "Lock.run": (zk, work) => new Lock(zk, "/l").run(work),
  "a reentrant Lock.run": (zk, work) => {
    const lock = new Lock(zk, "/l");
    return lock.acquire({ owner: 1 }).then(() => lock.run(work, { owner: 1 }));
  },
  "ScheduledJob.run": (zk, work) => new ScheduledJob(zk, "/l").run(START_MS, work),
  "CronCoordinator.task": (zk, work) =>
    new CronCoordinator(zk, "/l").task((_, hold) => work(hold))({
      date: new Date(START_MS),
      task: { name: "job" },
    }),
  "the last term of LeaderSelector.run": (zk, work) => new LeaderSelector(zk, "/l").run(work, { terms: 1 }),
};

describe.each(Object.entries(RUNS))("%s", (_, run) => {
  test.each([
    ["a short outage", undefined],
    ["a long outage", "suspended"],
    ["a deletion", "deleted"],
  ])("after %s during the work, has the error %s", async (fault, reason) => {
    const { zk, other, link } = await observedServer();
    const result = await valueOrError(
      run(zk, async (hold) => {
        if (fault === "a deletion") await other.delete(hold.path);
        else link.cut();
        await advance(fault === "a long outage" ? 8000 : 100);
        await link.heal();
        return "done";
      }),
    );
    if (reason === undefined) expect(result).not.toBeInstanceOf(Error);
    else expect(result).toMatchObject({ name: "LostError", reason });
  });
});

test("Lock.run rejects if the znode is deleted before the hold watches it", async () => {
  const { zk, other } = await observedServer();
  await expect(new Lock(zk, "/l").run((hold) => other.delete(hold.path))).rejects.toMatchObject({
    name: "LostError",
    reason: "deleted",
  });
});

test("Lock.run rejects with the error of the work, even after a loss", async () => {
  const { zk, other } = await observedServer();
  const work = (hold: Hold) => other.delete(hold.path).then(() => Promise.reject(new Error("own")));
  await expect(new Lock(zk, "/l").run(work)).rejects.toThrow("own");
});

test("Lock.run resolves if the work has released the hold itself", async () => {
  const { zk, link } = await observedServer();
  const work = async (hold: Hold): Promise<string> => {
    await hold.release();
    link.cut();
    await advance(8000);
    return "done";
  };
  expect(await new Lock(zk, "/l").run(work)).toBe("done");
});

test("a run that its job's close has asked to stop has not lost its hold", async () => {
  const { zk } = await observedServer();
  const job = new ScheduledJob(zk, "/l");
  const run = job.run(START_MS, ({ signal }) => once(signal, "abort").then(() => "stopped"));
  await advance();
  void job.close();
  await advance();
  expect(await run).toEqual({ hasRun: true, value: "stopped" });
  expect(await new ScheduledJob(zk, "/l").lastRun()).toMatchObject({ outcome: "ended" });
});
