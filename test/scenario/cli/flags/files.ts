import { existsSync, readdirSync, readFileSync } from "node:fs";
import { expect } from "vitest";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { openDataDirectory } from "../../../../src/storage/directory/data-directory.ts";
import { truncateLog } from "../../../../src/storage/log/log-truncate.ts";
import { createNodeDisk } from "../../../../src/storage/node-disk.ts";
import type { FlagCase, FlagCases } from "../../../support/cli/flag-cases.ts";
import { newDirectory, withSeparateLogs } from "../../../support/cli/flag-files.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { createBody } from "../../../support/data/tree.ts";
import { DataFixture } from "../../../support/doctor/data-fixture.ts";

const SERVERS = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:${id}888:${id}999`).join("\n");
const KEEP = "--keep 1 --without 2,3";

/** The files of a member that is never started. Its logs create /n1 to /n9, and its newest snapshot ends with /n6. */
function member(t: FlagWorld, name = "data") {
  const fixture = new DataFixture(newDirectory(t.dir, name)).epochs(0);
  const { dataDir } = fixture;
  fixture.write("../zoo.cfg", `dataDir=${dataDir}\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n${SERVERS}`);
  return { fixture, dataDir, cfg: `${dataDir}/zoo.cfg` };
}

/** A member that has lost /n6 to /n9 to a leader. */
async function truncatedMember(t: FlagWorld) {
  const own = member(t);
  const disk = createNodeDisk();
  const directory = await openDataDirectory({ disk, dataDir: own.dataDir });
  const drop = { state: "doubtful", after: 5 as Zxid, last: 9 as Zxid } as const;
  await truncateLog({ disk, directory, zxid: 5 as Zxid, drop });
  await directory.release();
  return own;
}

const numbersIn = (text: string): string => (text.match(/(?<=\/n)\d/g) ?? []).sort().join("");
const reportOf = async (t: FlagWorld, sources: string) =>
  (await t.json(`recover ${sources} --json`))[0].members[0];

const lists =
  (line: string, numbers: string): FlagCase =>
  async (t) =>
    expect(numbersIn(await t.ok(`${line} ${member(t).dataDir}`))).toBe(numbers);

/** The command leaves one snapshot, which holds all nine znodes. */
const keeps =
  (flags: string): FlagCase =>
  async (t) => {
    const { cfg, dataDir } = member(t);
    await t.ok(`recover ${cfg} ${flags}`);
    expect(numbersIn(await t.ok(`snapshot ${dataDir}`))).toBe("123456789");
  };

const configIn = (t: FlagWorld) => t.file("zoo.cfg", `dataDir=${t.dir}/data\nclientPort=2181\n`);
const snapshotsOf = ({ dataDir }: DataFixture) =>
  readdirSync(`${dataDir}/version-2`).filter((name) => /^snap/.test(name));

export default {
  log: {
    line: (t) => `log ${member(t).dataDir}`,
    "--path": lists("log --path /n2", "2"),
    "--session": lists("log --session 0x7777", ""),
    "--since": lists("log --since 0x8", "89"),
    "--to": lists("log --to 0x2", "12"),
    "--data-dir": lists("log --data-dir", "123456789"),
    async "--set-aside"(t) {
      expect(numbersIn(await t.ok(`log ${(await truncatedMember(t)).dataDir} --set-aside`))).toBe("6789");
    },
  },
  snapshot: {
    line: (t) => `snapshot ${member(t).dataDir}`,
    "--path": lists("snapshot --path /n2", "2"),
    "--session": lists("snapshot --session 0x7777", ""),
    "--since": lists("snapshot --since 0x5", "56"),
    "--to": lists("snapshot --to 0x2", "12"),
    "--sessions": lists("snapshot --sessions", ""),
    "--data-dir": lists("snapshot --data-dir", "123456"),
    async "--data"(t) {
      const { fixture, dataDir } = member(t);
      fixture.log(createBody("/text", Buffer.from("stored value"))).snapshot();
      expect(await t.ok(`snapshot ${dataDir} --data`)).toContain("stored value");
    },
  },
  recover: {
    "--json": async (t) => expect(await reportOf(t, member(t).cfg)).toMatchObject({ id: 1, damage: [] }),
    "--keep": keeps(`${KEEP} --yes`),
    "--without": keeps(`${KEEP} --yes`),
    "--yes": keeps(`${KEEP} --yes`),
    async "--dry-run"(t) {
      const { fixture, cfg } = member(t);
      await t.ok(`recover ${cfg} ${KEEP} --yes --dry-run`);
      expect(snapshotsOf(fixture)).toHaveLength(3);
    },
    async "--from"(t) {
      const { cfg, dataDir } = await truncatedMember(t);
      await t.ok(`recover ${cfg} ${KEEP} --yes --from ${(await reportOf(t, cfg)).setAside[0].name}`);
      expect(numbersIn(await t.ok(`snapshot ${dataDir}`))).toBe("123456789");
    },
    async "--acknowledge"(t) {
      const { cfg } = await truncatedMember(t);
      await t.ok(`recover ${cfg} --acknowledge`);
      expect((await reportOf(t, cfg)).setAside).toMatchObject([{ state: "acknowledged" }]);
    },
    async "--seed"(t) {
      const kept = member(t);
      const other = member(t, "other");
      kept.fixture.logAt(Date.now());
      const [, seed] = /starts from (.*)/.exec(await t.ok(`recover ${kept.cfg} ${KEEP} --yes`))!;
      await t.ok(`recover ${other.cfg} --seed ${seed} --yes`);
      expect(await t.ok(`snapshot ${other.dataDir}`)).toContain("/later");
    },
    async "--discard"(t) {
      const { fixture, cfg } = member(t);
      await t.ok(`recover ${cfg} --discard 1 --yes`);
      expect(snapshotsOf(fixture)).toEqual([]);
    },
    async "--keep-sessions"(t) {
      const { fixture, cfg } = member(t);
      fixture.log({ type: OpCode.createSession, timeOut: 4000 }).epochs(1);
      const line = `recover ${cfg} ${KEEP} --dry-run`;
      expect(await t.ok(line)).toContain("sessions (1) end");
      expect(await t.ok(`${line} --keep-sessions`)).not.toContain("sessions (1) end");
    },
    async "--force-new-cluster"(t) {
      const { cfg } = member(t);
      await t.ok(`recover ${cfg} ${KEEP} --yes --force-new-cluster`);
      expect(readFileSync(cfg, "utf8")).not.toMatch(/^server\.2/m);
    },
    "--data-dir": async (t) =>
      expect(await reportOf(t, `--data-dir ${member(t).dataDir}`)).toMatchObject({ id: 1 }),
    async "--data-log-dir"(t) {
      const { dataDir } = member(t);
      const { tree } = await reportOf(t, dataDir);
      expect((await reportOf(t, `${dataDir} --data-log-dir ${withSeparateLogs(dataDir)}`)).tree).toEqual(
        tree,
      );
    },
  },
  purge: {
    async "--config"(t) {
      const { fixture, dataDir } = member(t);
      fixture.snapshot();
      await t.ok(`purge --config ${dataDir} -n 3`);
      expect(snapshotsOf(fixture)).toHaveLength(3);
    },
    async "-n"(t) {
      const { fixture, dataDir } = member(t);
      fixture.snapshot().logAt(Date.now()).snapshot();
      await t.ok(`purge ${dataDir} -n 4`);
      expect(snapshotsOf(fixture)).toHaveLength(4);
    },
  },
  initialize: {
    async "--config"(t) {
      configIn(t);
      await t.ok(`initialize --config ${t.dir}`);
      expect(existsSync(`${t.dir}/data/initialize`)).toBe(true);
    },
    async "--configfile"(t) {
      await t.ok(`initialize --configfile ${configIn(t)}`);
      expect(existsSync(`${t.dir}/data/initialize`)).toBe(true);
    },
    async "--myid"(t) {
      await t.ok(`initialize --configfile ${configIn(t)} --myid 7`);
      expect(readFileSync(`${t.dir}/data/myid`, "utf8")).toBe("7\n");
    },
    async "--force"(t) {
      const { fixture, cfg } = member(t);
      await t.ok(`initialize --configfile ${cfg} --force`);
      expect(snapshotsOf(fixture)).toEqual([]);
    },
  },
} satisfies FlagCases;
