import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { addDeadLetters } from "../../../support/applications.ts";
import type { FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";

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
