import { existsSync, readdirSync, statSync, truncateSync } from "node:fs";
import { expect } from "vitest";
import type { CommandCases, FlagCases } from "../../../support/cli/flag-cases.ts";
import { newDirectory, withSeparateLogs } from "../../../support/cli/flag-files.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { DataFixture } from "../../../support/doctor/data-fixture.ts";

/** A data directory with nine znodes, and the command line that backs it up to `backups`. */
function source(t: FlagWorld) {
  const fixture = new DataFixture(newDirectory(t.dir, "data"));
  const backups = `${t.dir}/backups`;
  return { fixture, backups, backup: `backup ${backups} --data-dir ${fixture.dataDir}` };
}

async function backedUp(t: FlagWorld, flags = ""): Promise<string> {
  const { backup, backups } = source(t);
  await t.ok(`${backup} ${flags}`);
  return backups;
}

/** A password is rejected for an unencrypted backup, and an endpoint for a directory. No case can reach Amazon. */
function locationCases(command: string, flags: (t: FlagWorld) => string = () => ""): CommandCases {
  return {
    async "--password-file"(t) {
      const password = `--password-file ${t.file("password", "s3cr3t\n")}`;
      const { code, out } = await t.run(`${command} ${await backedUp(t)} ${password} ${flags(t)} --json`);
      expect([code, out]).toEqual([1, expect.stringContaining('"error":"password"')]);
    },
    async "--s3-endpoint"(t) {
      const { err } = await t.run(`${command} ${t.dir} --s3-endpoint http://${t.server.address} ${flags(t)}`);
      expect(err).toContain("An S3 endpoint needs s3://");
    },
  };
}

const restored = (t: FlagWorld) => `--data-dir ${t.dir}/restored`;
const restoredNames = (t: FlagWorld) => t.ok(`ls / ${restored(t)}`);

export default {
  backup: {
    ...locationCases("backup"),
    line: (t) => `backup ${t.dir}/backups`,
    async "--password-file"(t) {
      const backups = await backedUp(t, `--password-file ${t.file("password", "s3cr3t\n")}`);
      expect((await t.run(`backup verify ${backups} --json`)).out).toContain('"error":"password"');
    },
    async "--full"(t) {
      const { fixture, backup } = source(t);
      await t.ok(backup);
      fixture.logAt(Date.now());
      expect((await t.json(`${backup} --json --full`))[0].added).toContainEqual(
        expect.objectContaining({ kind: "full" }),
      );
    },
    async "--keep"(t) {
      const { fixture, backup, backups } = source(t);
      await t.ok(backup);
      fixture.logAt(Date.now());
      await t.ok(`${backup} --full --keep 1`);
      expect(readdirSync(backups)).toHaveLength(1);
    },
    async "--force-prune"(t) {
      const { fixture, backup, backups } = source(t);
      await t.ok(backup);
      // Nothing connects newer data to a damaged series.
      const damaged = `${backups}/${readdirSync(backups)[0]}`;
      truncateSync(damaged, statSync(damaged).size - 1);
      fixture.logAt(Date.now());
      await t.ok(`${backup} --keep 1 --force-prune`);
      expect(existsSync(damaged)).toBe(false);
    },
    async "--allow-partial"(t) {
      const { fixture, backup } = source(t);
      fixture.flip("log.7", 50);
      expect(await t.run(`${backup} --allow-partial`)).toMatchObject({
        code: 3,
        out: expect.stringContaining("PARTIAL"),
      });
    },
    "--data-dir": async (t) =>
      expect(await t.json(`${source(t).backup} --json`)).toMatchObject([{ zxid: "0x9" }]),
    async "--data-log-dir"(t) {
      const { fixture, backup } = source(t);
      const logs = withSeparateLogs(fixture.dataDir);
      expect(await t.json(`${backup} --json --data-log-dir ${logs}`)).toMatchObject([{ zxid: "0x9" }]);
    },
  },
  "backup list": { ...locationCases("backup list"), line: async (t) => `backup list ${await backedUp(t)}` },
  "backup verify": {
    ...locationCases("backup verify"),
    line: async (t) => `backup verify ${await backedUp(t)}`,
  },
  restore: {
    ...locationCases("restore", restored),
    line: async (t) => `restore ${await backedUp(t)} --dry-run --allow-unrelated`,
    async "--branch"(t) {
      const restore = `restore ${await backedUp(t)} ${restored(t)}`;
      expect((await t.run(`${restore} --branch zk9`)).err).toContain("has no branch zk9");
    },
    async "--at"(t) {
      const { fixture, backup, backups } = source(t);
      await t.ok(backup);
      fixture.logAt(Date.now());
      await t.ok(backup);
      await t.ok(`restore ${backups} ${restored(t)} --at 0x9`);
      expect(await restoredNames(t)).toMatch(/^\[n1, .*n9/);
    },
    async "--allow-partial"(t) {
      const { fixture, backup, backups } = source(t);
      fixture.flip("log.7", 50);
      await t.run(`${backup} --allow-partial`);
      expect((await t.run(`restore ${backups} ${restored(t)} --allow-partial`)).code).toBe(3);
      expect(await restoredNames(t)).toContain("n6, zookeeper");
    },
    async "--allow-unrelated"(t) {
      await t.useOwnServer();
      await t.zk.create("/own");
      const line = `restore ${await backedUp(t)} --yes`;
      expect(await t.run(line)).toMatchObject({ code: 1, err: expect.stringContaining("--allow-unrelated") });
      expect(await t.ok("ls /")).toContain("own");
      expect(await t.ok(`${line} --allow-unrelated`)).toContain("delete /own");
    },
    async "--keep-sessions"(t) {
      await t.useOwnServer();
      await t.zk.create("/held", { mode: "ephemeral" });
      await t.ok(`backup ${t.dir}/backups`);
      expect(await t.ok(`restore ${t.dir}/backups --dry-run --keep-sessions`)).not.toContain("delete /held");
    },
    async "--end-sessions"(t) {
      const { err } = await t.run(
        `restore ${await backedUp(t)} ${restored(t)} --keep-sessions --end-sessions`,
      );
      expect(err).toContain("cannot be used with");
    },
    async "--dry-run"(t) {
      const backups = await backedUp(t);
      await t.ok(`restore ${backups} ${restored(t)} --dry-run`);
      expect(existsSync(`${t.dir}/restored/version-2`)).toBe(false);
      await t.useOwnServer({ "admin.restore.maxBytes": "100" });
      expect(await t.run(`restore ${backups} --dry-run`)).toMatchObject({
        code: 1,
        err: expect.stringContaining("admin.restore.maxBytes"),
      });
    },
    async "--yes"(t) {
      await t.useOwnServer();
      expect(await t.ok(`restore ${await backedUp(t)} --yes`)).toContain("when they need the space");
      expect(await t.ok("ls /")).toContain("n9");
    },
    async "--data-dir"(t) {
      await t.ok(`restore ${await backedUp(t)} ${restored(t)}`);
      expect(await restoredNames(t)).toContain("n9");
    },
    async "--data-log-dir"(t) {
      const logs = withSeparateLogs(new DataFixture(newDirectory(t.dir, "old")).dataDir);
      const { code, err } = await t.run(`restore ${await backedUp(t)} ${restored(t)} --data-log-dir ${logs}`);
      expect([code, err]).toEqual([1, expect.stringContaining(logs)]);
    },
  },
} satisfies FlagCases;
