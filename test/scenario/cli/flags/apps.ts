import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { WorkerQueue } from "../../../../src/recipes/index.ts";
import { addDeadLetters } from "../../../support/applications.ts";
import type { FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { until } from "../../../support/until.ts";

async function queueOf(t: FlagWorld): Promise<string> {
  await addDeadLetters(t.zk, `${t.path}/queue`, 3);
  return `${t.path}/queue`;
}

/** A queue with a waiting job, and a delayed one whose key is "k". */
async function jobsOf(t: FlagWorld): Promise<WorkerQueue> {
  const queue = new WorkerQueue(t.zk, `${t.path}/queue`);
  await queue.put("first");
  await queue.put("second", { key: "k", delayMs: 3_600_000, priority: 7 });
  return queue;
}

const FIRST_ID = "entry-100-0000000000";

async function reschedules(t: FlagWorld): Promise<void> {
  const queue = await jobsOf(t);
  await t.ok(`apps reschedule ${queue.path} --job-key k --delay 0`);
  expect(await queue.find({ key: "k" })).toMatchObject({ id: "entry-007-0000000001", value: "second" });
  expect(await queue.size()).toBe(2);
}

const emptiesQueue = (line: string) => async (t: FlagWorld) => {
  const queue = await queueOf(t);
  await t.ok(line.replace("QUEUE", queue));
  expect((await t.zk.children(`${queue}/dead`)).children).toEqual([]);
};

export default {
  apps: {
    line: (t) => `apps ${t.path}`,
    async "--search-limit"(t) {
      await t.zk.ensurePath(`${t.path}/a/b/c`);
      expect(await t.run(`apps ${t.path} --search-limit 1`)).toMatchObject({ code: 3 });
    },
    async "--registry"(t) {
      await t.zk.ensurePath(`${t.path}/web`);
      expect((await t.run(`apps ${t.path} --registry ${t.path}`)).out).toContain("No instances");
    },
    async "--warn-waiting"(t) {
      await t.zk.ensurePath(`${t.path}/delayed/entries/entry-100-0000000001000-0000000000`);
      expect(await t.ok(`apps ${t.path} --warn-waiting 9999w`)).not.toContain("Warning");
    },
    async "--warn-taken"(t) {
      for (const part of ["entries", "taken"])
        await t.zk.ensurePath(`${t.path}/${part}/entry-100-0000000000`);
      const { ctime } = (await t.zk.exists(`${t.path}/taken/entry-100-0000000000`))!;
      await until("the lock is a second old", () => Date.now() > ctime + 1000, 30_000);
      expect(await t.ok(`apps ${t.path} --warn-taken ${t.path}=1s`)).toContain("has not finished");
    },
    async "--warn-last-run"(t) {
      const run = { dueMs: 1, identifier: "a", outcome: "succeeded" };
      await t.zk.put(`${t.path}/last-run`, JSON.stringify({ claims: [], run }));
      expect(await t.ok(`apps ${t.path} --warn-last-run 26h`)).toContain("No run has started");
    },
    "--ensemble": async (t) =>
      expect(await t.ok(`apps ${t.path} --prometheus --ensemble eu`)).toContain('ensemble="eu"'),
    "--prometheus": async (t) => expect(await t.ok(`apps ${t.path} --prometheus`)).toContain("# TYPE"),
    async "--prometheus-file"(t) {
      await t.ok(`apps ${t.path} --prometheus-file ${join(t.dir, "apps.prom")}`);
      expect(existsSync(join(t.dir, "apps.prom"))).toBe(true);
    },
  },
  "apps jobs": {
    line: async (t) => `apps jobs ${(await jobsOf(t)).path}`,
    "--state": async (t) =>
      expect(await t.ok(`apps jobs ${(await jobsOf(t)).path} --state delayed`)).toMatch(
        /^entry-007.*delayed.*\n.*second.*\n\n1 job/,
      ),
    "--after": async (t) =>
      expect(await t.ok(`apps jobs ${(await jobsOf(t)).path} --after ${FIRST_ID}`)).not.toContain("first"),
    "--page-size": async (t) =>
      expect(await t.ok(`apps jobs ${(await jobsOf(t)).path} --page-size 1`)).toContain(
        `--after ${FIRST_ID}`,
      ),
  },
  "apps find": {
    line: async (t) => `apps find ${(await jobsOf(t)).path} ${FIRST_ID}`,
    async "--job-key"(t) {
      const { path } = await jobsOf(t);
      expect(await t.json(`apps find ${path} --job-key k --json`)).toMatchObject([
        { state: "delayed", data: '"second"' },
      ]);
      expect(await t.run(`apps find ${path} --job-key other`)).toMatchObject({ code: 1 });
    },
  },
  "apps cancel": {
    line: async (t) => `apps cancel ${(await jobsOf(t)).path} ${FIRST_ID}`,
    async "--job-key"(t) {
      const queue = await jobsOf(t);
      await t.ok(`apps cancel ${queue.path} --job-key k`);
      expect(await queue.find({ key: "k" })).toMatchObject({ state: "cancelled" });
      for (const line of [`cancel ${queue.path}`, `reschedule ${queue.path} --delay 1h`])
        expect(await t.run(`apps ${line} --job-key k`)).toMatchObject({ code: 1 });
    },
  },
  "apps reschedule": {
    line: async (t) => `apps reschedule ${(await jobsOf(t)).path} --job-key k --delay 2h`,
    "--job-key": reschedules,
    "--delay": reschedules,
  },
  "apps dead": {
    line: async (t) => `apps dead ${await queueOf(t)}`,
    "--json": async (t) =>
      expect(await t.json(`apps dead ${await queueOf(t)} --json`)).toMatchObject([{ total: 3 }]),
    "--page": async (t) =>
      expect(await t.ok(`apps dead ${await queueOf(t)} --page 2`)).not.toContain("error:"),
    "--page-size": async (t) =>
      expect(await t.ok(`apps dead ${await queueOf(t)} --page-size 1`)).toContain("1 of 3"),
  },
  "apps pause": { line: async (t) => `apps pause ${await queueOf(t)}` },
  "apps resume": { line: async (t) => `apps resume ${await queueOf(t)}` },
  "apps retry": {
    line: async (t) => `apps retry ${await queueOf(t)} --all`,
    "--all": emptiesQueue("apps retry QUEUE --all"),
  },
  "apps discard": {
    line: async (t) => `apps discard ${await queueOf(t)} --all --yes`,
    "--all": emptiesQueue("apps discard QUEUE --all --yes"),
    "--yes": emptiesQueue("apps discard QUEUE --all --yes"),
  },
} satisfies FlagCases;
