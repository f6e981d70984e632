import { expect } from "vitest";
import type { FlagCase, FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";

/** Runs a command on the children `a`, `a/deep` and the ephemeral `b`, which has data. */
async function run(t: FlagWorld, command: string, flags: string): Promise<string> {
  await t.zk.createAll(`${t.path}/a/deep`);
  await t.zk.create(`${t.path}/b`, { data: "12345", mode: "ephemeral" });
  return t.ok(`${command} ${t.path} ${flags}`);
}

const finds =
  (flags: string, ...names: string[]): FlagCase =>
  async (t) =>
    expect(await run(t, "find", flags)).toBe(names.map((name) => `${t.path}/${name}\n`).join(""));

const deletesUndoably: FlagCase = async (t) => {
  const [, undo] = /run: menagerie (undo .*)/.exec(await run(t, "find", "--delete --yes"))!;
  expect((await t.zk.children(t.path)).children).toEqual(["b"]);
  await t.zk.create(`${t.path}/later`);
  await t.ok(`${undo} --yes`);
  expect(await t.zk.countDescendants(t.path)).toBe(4);
};

export default {
  du: {
    line: (t) => `du ${t.path}`,
    "--levels": async (t) => expect(await run(t, "du", "--levels 1")).not.toContain("deep"),
    "--top": async (t) => expect(await run(t, "du", "--top 1")).toMatch(/1 +5 B +\(other children\)/),
  },
  find: {
    line: () => "find /zookeeper --name quota --levels 1",
    "--name": finds("--name d?e*", "a/deep"),
    "--data": finds("--data 234", "b"),
    "--older-than": finds("--older-than 1d"),
    async "--newer-than"(t) {
      expect(await t.ok("find /zookeeper --name quota --levels 1 --newer-than 1d")).toBe("");
      await finds("--newer-than 1d", "a", "b", "a/deep")(t);
    },
    "--larger-than": finds("--larger-than 4", "b"),
    "--smaller-than": finds("--smaller-than 5B", "a", "a/deep"),
    "--kind": finds("--kind ephemeral,ttl", "b"),
    "--owner": (t) => finds(`--owner ${t.zk.session!.id}`, "b")(t),
    "--empty": finds("--empty", "a/deep"),
    "--leaf": finds("--leaf", "b", "a/deep"),
    "--levels": finds("--levels 1", "a", "b"),
    "--delete": deletesUndoably,
    "--yes": deletesUndoably,
    async "--dry-run"(t) {
      expect(await run(t, "find", "--delete --yes --dry-run")).toContain("Would delete 2 znodes");
      expect(await t.zk.countDescendants(t.path)).toBe(3);
    },
    async "--rate"(t) {
      await t.zk.create(`${t.path}/c`);
      await t.zk.create(`${t.path}/d`);
      const [, first] = /undo (0x\w+)/.exec(await t.ok(`find ${t.path} --delete --yes --rate 1`))!;
      // At this rate each znode takes a txn of its own.
      expect((await t.zk.exists(t.path))!.pzxid).toBeGreaterThan(Number(first));
    },
  },
} satisfies FlagCases;
