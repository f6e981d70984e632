import { expect } from "vitest";
import type { FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";

/** The rule selects an address that no test uses. */
const ADD = "rule add address 192.0.2.99 block";

/** Each `line` only has to connect, so it runs without the administrator's login. */
async function asSuper(t: FlagWorld, line: string) {
  const [result] = await t.json(`${line} --json`, { variables: { MENAGERIE_AUTH: t.superAuth } });
  return result;
}

export default {
  "rule add": {
    line: () => ADD,
    "--json": async (t) => expect(await asSuper(t, ADD)).toMatchObject({ by: "digest:super" }),
    "--report-only": async (t) =>
      expect(await asSuper(t, `${ADD} --report-only`)).toMatchObject({ reportOnly: true }),
    "--comment": async (t) =>
      expect(await asSuper(t, `${ADD} --comment why`)).toMatchObject({ comment: "why" }),
    async "--expires"(t) {
      const { created, expires } = await asSuper(t, `${ADD} --expires 9h`);
      expect(Math.round((expires - created) / 3_600_000)).toBe(9);
    },
  },
  "rule list": {
    line: () => "rule list",
    "--json": async (t) => expect(await asSuper(t, "rule list")).toHaveProperty("rules"),
  },
  "rule suggest": {
    line: () => "rule suggest",
    "--json": async (t) => expect(await asSuper(t, "rule suggest")).toHaveProperty("suggestions"),
  },
  "rule enforce": {
    line: () => "rule enforce 999",
    async "--json"(t) {
      const { id } = await asSuper(t, `${ADD} --report-only`);
      expect(await asSuper(t, `rule enforce ${id}`)).not.toHaveProperty("reportOnly");
    },
  },
  "rule remove": {
    line: () => "rule remove 999",
    async "--json"(t) {
      const { id } = await asSuper(t, ADD);
      expect(await asSuper(t, `rule remove ${id}`)).toMatchObject({ removed: [id] });
    },
  },
} satisfies FlagCases;
