import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { addDeadLetters } from "../../../support/applications.ts";
import type { FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { until } from "../../../support/until.ts";

async function queueOf(t: FlagWorld): Promise<string> {
  await addDeadLetters(t.zk, `${t.path}/queue`, 3);
  return `${t.path}/queue`;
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
