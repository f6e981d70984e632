import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { op, parseAcl } from "../../../../src/client/index.ts";
import { zxidText } from "../../../../src/protocol/zxid.ts";
import type { CommandCases, FlagCases } from "../../../support/cli/flag-cases.ts";
import { withSeparateLogs } from "../../../support/cli/flag-files.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { createBody } from "../../../support/data/tree.ts";
import { DataFixture } from "../../../support/doctor/data-fixture.ts";

/** @param line prints something about /n9, which only the newest log of a {@link DataFixture} has */
function fileCases(line: string): CommandCases {
  const onFiles = (t: FlagWorld) => `${line} --json --data-dir ${new DataFixture(t.dir).dataDir}`;
  return {
    "--data-dir": async (t) => expect(await t.ok(onFiles(t))).toContain("n9"),
    async "--data-log-dir"(t) {
      const full = onFiles(t);
      expect(await t.ok(`${full} --data-log-dir ${withSeparateLogs(t.dir)}`)).toContain("n9");
    },
    async "--audit-log"(t) {
      const { code, err } = await t.run(`${onFiles(t)} --audit-log ${t.dir}/missing.log`);
      expect([code, err]).toEqual([1, expect.stringContaining("missing.log")]);
    },
    async "--index-dir"(t) {
      const index = join(t.dir, "index");
      mkdirSync(index);
      // Only a large log that is no longer written gets an index.
      new DataFixture(t.dir).log(createBody("/large", new Uint8Array(40_000))).logAt(Date.now());
      await t.ok(`${line} --data-dir ${t.dir} --index-dir ${index}`);
      expect(readdirSync(index)).not.toEqual([]);
    },
  };
}

/** Sets the znode to `one`, `two` and `three`, and returns the zxids of those changes. */
async function threeChanges(t: FlagWorld): Promise<string[]> {
  const zxids: string[] = [];
  for (const value of ["one", "two", "three"]) zxids.push(zxidText((await t.zk.set(t.path, value)).mzxid));
  return zxids;
}

const zxidsIn = async (t: FlagWorld, flags: string) =>
  (await t.json(`history ${t.path} --json ${flags}`)).flatMap((line) =>
    line.type === "change" ? line.zxid : [],
  );
const textOf = async (t: FlagWorld) => (await t.zk.getText(t.path)).value;

export default {
  get: fileCases("get /n9"),
  ls: fileCases("ls /"),
  tree: fileCases("tree /"),
  export: fileCases("export /n9"),
  history: {
    ...fileCases("history /n9"),
    line: (t) => `history ${t.path}`,
    async "--audit-log"(t) {
      const line = `history /n9 --json --data-dir ${new DataFixture(t.dir).dataDir}`;
      const { session } = (await t.json(line)).find(({ type }) => type === "change");
      const log = t.file("audit.log", `session=${session}\tuser=ann\tip=192.0.2.1\toperation=create\n`);
      expect(await t.json(`${line} --audit-log ${log}`)).toContainEqual(
        expect.objectContaining({ users: ["ann"] }),
      );
    },
    async "--recursive"(t) {
      await t.zk.create(`${t.path}/a`);
      expect(await zxidsIn(t, "--recursive")).toHaveLength(2);
    },
    async "--from"(t) {
      const [first, ...later] = await threeChanges(t);
      expect(await zxidsIn(t, `--from ${first}`)).toEqual(later);
    },
    async "--to"(t) {
      const [first] = await threeChanges(t);
      expect((await zxidsIn(t, `--to ${first}`)).at(-1)).toBe(first);
    },
    async "--last"(t) {
      const zxids = await threeChanges(t);
      expect(await zxidsIn(t, "--last 2")).toEqual(zxids.slice(1));
    },
    async "--all"(t) {
      await Promise.all(Array.from({ length: 100 }, () => t.zk.set(t.path, "later")));
      const limited = await t.run(`history ${t.path}`, { terminal: {} });
      expect([limited.out.includes("create"), limited.err]).toEqual([
        false,
        expect.stringContaining("newest 100"),
      ]);
      expect(await t.ok(`history ${t.path} --all`, { terminal: {} })).toContain("create");
    },
  },
  diff: {
    ...fileCases("diff / --from 0x8"),
    line: async (t) => `diff ${t.path} --from ${(await threeChanges(t))[0]}`,
    async "--from"(t) {
      const [first] = await threeChanges(t);
      expect(await t.ok(`diff ${t.path} --from ${first}`)).toMatch(/one.*three/s);
    },
    async "--to"(t) {
      const [first, second] = await threeChanges(t);
      expect(await t.ok(`diff ${t.path} --from ${first} --to ${second}`)).toMatch(/one.*two/s);
    },
  },
  undo: {
    ...fileCases("undo 0x9"),
    line: async (t) => `undo ${(await threeChanges(t))[2]} --yes`,
    async "--from"(t) {
      const [first] = await threeChanges(t);
      await t.ok(`undo ${t.path} --from ${first} --yes`);
      expect(await textOf(t)).toBe("one");
    },
    async "--to"(t) {
      const [first, , third] = await threeChanges(t);
      await t.zk.create(`${t.path}/later`);
      await t.ok(`undo ${t.path} --from ${first} --to ${third} --yes`);
      expect([await textOf(t), await t.zk.countDescendants(t.path)]).toEqual(["one", 1]);
    },
    async "--deleted-by"(t) {
      for (const name of ["mine", "theirs"]) await t.zk.createAll(`${t.path}/${name}/x`);
      const from = t.zk.lastZxid;
      await t.zk.delete(`${t.path}/mine/x`);
      await t.ok(`move ${t.path}/theirs ${t.path}/moved`);
      await t.zk.delete(`${t.path}/mine`);
      await t.ok(`undo --from ${from} --deleted-by ${t.zk.session!.id} ${t.path} --yes`);
      expect((await t.zk.children(t.path)).children.sort()).toEqual(["mine", "moved"]);
      expect(await t.zk.countDescendants(t.path)).toBe(4);
    },
    async "--no-guess"(t) {
      for (const name of ["a", "b"]) await t.ok(`create ${t.path}/${name}`);
      for (const name of ["a", "b"]) await t.ok(`delete ${t.path}/${name}`);
      const { code, err } = await t.run(`undo ${t.path} --no-guess`, { answer: "q" });
      expect([code, err]).toEqual([1, expect.stringContaining(`menagerie undo ${t.path}/a`)]);
    },
    async "--txn"(t) {
      await t.zk.create(`${t.path}/a`);
      await t.zk.deleteAll(t.path, { batchSize: 1 });
      await t.ok(`undo ${t.path} --txn --yes`);
      expect(await t.zk.countDescendants(t.path)).toBe(0);
    },
    async "--partial"(t) {
      await t.zk.multi([op.set(t.path, "new"), op.create(`${t.path}/a`)]);
      const zxid = zxidText(t.zk.lastZxid);
      await t.zk.set(`${t.path}/a`, "changed since");
      await t.ok(`undo ${zxid} --partial --yes`);
      expect([await textOf(t), await t.zk.countDescendants(t.path)]).toEqual(["data", 1]);
    },
    async "--keep-acls"(t) {
      const [first] = await threeChanges(t);
      await t.zk.setAcl(t.path, parseAcl("world:anyone:rwa"));
      await t.ok(`undo ${t.path} --from ${first} --keep-acls --yes`);
      expect([await textOf(t), (await t.zk.getAcl(t.path)).acl]).toEqual([
        "one",
        parseAcl("world:anyone:rwa"),
      ]);
    },
    async "--widen-acls"(t) {
      await t.zk.setAcl(t.path, parseAcl("world:anyone:cdra"));
      await t.ok(`undo ${zxidText(t.zk.lastZxid)} --widen-acls --yes`);
      expect((await t.zk.getAcl(t.path)).acl).toEqual(parseAcl("world:anyone:cdrwa"));
    },
    async "--dry-run"(t) {
      await t.ok(`undo ${(await threeChanges(t))[2]} --dry-run --yes`);
      expect(await textOf(t)).toBe("three");
    },
    async "--yes"(t) {
      await t.ok(`undo ${(await threeChanges(t))[2]} --yes`);
      expect(await textOf(t)).toBe("two");
    },
  },
} satisfies FlagCases;
