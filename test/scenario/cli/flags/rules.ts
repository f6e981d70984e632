import { expect } from "vitest";
import type { FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";

/** The rule selects an address that no test uses. */
const RULE = "address 192.0.2.99 block";
const ADD = `rule add ${RULE}`;

/** Each `line` only has to connect, so it runs without the administrator's login. */
async function asSuper(t: FlagWorld, line: string) {
  const [result] = await t.json(`${line} --json`, { variables: { MENAGERIE_AUTH: t.superAuth } });
  return result;
}

/** Stores a restriction, and returns one that would lock its client out. */
async function rivalRule(t: FlagWorld): Promise<string> {
  await asSuper(t, `rule add subtree ${t.path}/ruled write=sasl:a`);
  return `subtree ${t.path}/ruled write=sasl:b`;
}

async function replacing(t: FlagWorld, rest: string) {
  return asSuper(t, `rule replace ${(await asSuper(t, ADD)).id} ${rest}`);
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
    "--force": async (t) =>
      expect(await asSuper(t, `rule add ${await rivalRule(t)} --force`)).toHaveProperty("id"),
  },
  "rule replace": {
    line: () => `rule replace 999 ${RULE}`,
    "--json": async (t) => expect(await replacing(t, RULE)).toHaveProperty("replaced"),
    "--comment": async (t) =>
      expect(await replacing(t, `${RULE} --comment why`)).toMatchObject({ comment: "why" }),
    "--expires": async (t) => expect(await replacing(t, `${RULE} --expires 9h`)).toHaveProperty("expires"),
    "--force": async (t) => expect(await replacing(t, `${await rivalRule(t)} --force`)).toHaveProperty("id"),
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
    async "--force"(t) {
      const { id } = await asSuper(t, `rule add ${await rivalRule(t)} --report-only`);
      expect(await asSuper(t, `rule enforce ${id} --force`)).toHaveProperty("id");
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
