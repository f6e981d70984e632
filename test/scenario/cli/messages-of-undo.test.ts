// What undo and restore tell the user before, during and after their writes.
import { afterAll, beforeAll, expect, test } from "vitest";
import { VERSIONS_NOTE } from "../../../src/actions/versions-note.ts";
import { op } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { type FlagServers, startFlagServers } from "../../support/cli/flag-servers.ts";
import { FlagWorld } from "../../support/cli/flag-world.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";

let servers: FlagServers;
beforeAll(async () => {
  servers = await startFlagServers();
});
afterAll(() => servers.close());

const inWorld = (body: (t: FlagWorld) => Promise<unknown>) => new FlagWorld(servers).try(body);
const createAll = (t: FlagWorld, count: number, parent = t.path) =>
  t.zk.multi(Array.from({ length: count }, (_, at) => op.create(`${parent}/n${at}`)));
const linesWith = (text: string, pattern: RegExp) =>
  text.split("\n").filter((line) => pattern.test(line)).length;

test.each([
  [100, "--yes", 100, false],
  [101, "--yes", 10, true],
  [101, "--dry-run", 101, true],
])("a plan of %i steps with %s shows %i of them", (count, flag, shown, hasSummary) =>
  inWorld(async (t) => {
    await createAll(t, count);
    const out = await t.ok(`undo ${zxidText(t.zk.lastZxid)} ${flag}`);
    expect([linesWith(out, /^delete /), out.includes(`In all: ${count} delete.`)]).toEqual([
      shown,
      hasSummary,
    ]);
  }),
);

test.each(["--dry-run", "--yes"])("an undo with %s says that recreated znodes have new versions", (flag) =>
  inWorld(async (t) => {
    await createAll(t, 1);
    await t.zk.delete(`${t.path}/n0`);
    expect((await t.run(`undo ${t.path}/n0 ${flag}`)).err).toContain(VERSIONS_NOTE);
  }),
);

test("with --json, the result counts the changes and the conflicts", () =>
  inWorld(async (t) => {
    await createAll(t, 3);
    const zxid = zxidText(t.zk.lastZxid);
    await t.zk.set(`${t.path}/n0`, "theirs");
    const resultOf = async (flag: string) => (await t.json(`undo ${zxid} --partial --json ${flag}`)).at(-1);
    expect(await resultOf("--dry-run")).toMatchObject({ type: "result", applied: 0, conflicts: 1 });
    expect(await resultOf("--yes")).toEqual({
      type: "result",
      applied: 2,
      conflicts: 1,
      text: "Undone with 2 changes. Left out: 1 znode with a conflict.",
    });
  }));

test("an undo of many txns says how to continue it, and reports each tenth", () =>
  inWorld(async (t) => {
    await createAll(t, 101);
    const from = zxidText(t.zk.lastZxid);
    await Promise.all(
      Array.from({ length: 101 }, (_, at) =>
        t.zk.setAcl(`${t.path}/n${at}`, [{ perms: 17, id: { scheme: "world", id: "anyone" } }]),
      ),
    );
    const { err } = await t.run(`undo ${t.path} --from ${from} --yes --widen-acls`);
    expect(err).toMatch(
      new RegExp(
        `This takes 101 txns. If it is interrupted, run the same command again with --from ${from} --to 0x`,
      ),
    );
    expect([linesWith(err, /^\d+ of 101 changes made$/), err.includes("\n11 of 101")]).toEqual([10, true]);
  }));

test("a change during the prompt is a conflict, and any answer but yes changes nothing", () =>
  inWorld(async (t) => {
    const zxid = zxidText((await t.zk.set(t.path, "new")).mzxid);
    const undo = async (answer: (question: string) => Promise<string>) => {
      const { err } = await runMenagerie(["undo", zxid, "--json", "--server", t.server.address], {
        prompt: async () => answer,
      });
      return JSON.parse(err).error;
    };
    expect(await undo(async (question) => question)).toMatchObject({ message: "Nothing was changed." });
    expect(await undo(() => t.zk.set(t.path, "theirs").then(() => "y"))).toEqual({
      code: "CONFLICT",
      exitCode: 1,
      message: `Nothing was changed: another client has changed ${t.path} since the plan was made. Run undo again.`,
    });
  }));

test("backup and restore report what they do, as text and as JSON", () =>
  inWorld(async (t) => {
    await t.useOwnServer();
    const backups = `${t.dir}/backups`;
    await t.zk.create("/changed");
    expect(await t.ok(`backup ${backups}`)).toMatch(
      /^Wrote the full backup .*\nChecked by restoring: .* holds \d+ znodes at /,
    );
    expect(await t.ok(`backup ${backups}`)).toMatch(/^Nothing is new since the last backup\.\nChecked/);
    await t.zk.set("/changed", "later");
    expect(await t.ok(`backup ${backups} --full --keep 1`)).toMatch(/Old backups removed: \d\./);
    expect(await t.ok(`backup verify ${backups}`)).toMatch(
      /^KIND .*\nfull .*\n1 of 1 backups can be restored\.\n$/,
    );

    await t.zk.set("/changed", "unsaved");
    await createAll(t, 21, "");
    const unconfirmed = await t.run(`restore ${backups}`);
    expect(unconfirmed.out).toMatch(
      /^The backup holds .*\nCompared with .*change \/changed \(data.*and more: --dry-run lists all\nZnodes: 0 to create, \d to change, 21 to delete/s,
    );
    expect([unconfirmed.code, linesWith(unconfirmed.out, /^ {2}delete /), unconfirmed.err]).toEqual([
      1,
      20,
      expect.stringContaining("add --yes"),
    ]);
    const planned = await t.json(`restore ${backups} --dry-run --json`);
    expect([planned[0], ...planned.slice(-2)]).toMatchObject([
      { backupZxid: expect.any(String) },
      { deletes: 21 },
      { restored: false },
    ]);
    expect(planned.filter(({ change }) => change === "delete")).toHaveLength(21);
    expect(await t.ok(`restore ${backups} --data-dir ${t.dir}/new`)).toMatch(
      /Restored into .*\nBefore you start it/,
    );
    const done = { restored: true, zxid: expect.stringMatching(/^0x/) };
    expect((await t.json(`restore ${backups} --data-dir ${t.dir}/other --json`)).at(-1)).toEqual(done);
    expect((await t.json(`restore ${backups} --yes --json`)).at(-1)).toEqual(done);
  }));
