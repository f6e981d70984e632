import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { listLog } from "../../../../src/cli/commands/files/list-log.ts";
import { loadConfig } from "../../../../src/config/load.ts";
import { makeZxid, type Zxid } from "../../../../src/protocol/zxid.ts";
import { SafetyFiles } from "../../../../src/server/ensemble/safety/safety-files.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { openDataDirectory } from "../../../../src/storage/directory/data-directory.ts";
import { LOG_MARK } from "../../../../src/storage/directory/log-mark.ts";
import { COMMITTED, encodeSafetyRecord } from "../../../../src/storage/directory/safety-record.ts";
import { truncateLog } from "../../../../src/storage/log/log-truncate.ts";
import { createNodeDisk } from "../../../../src/storage/node-disk.ts";
import type { MemberReport } from "../../../../src/tools/recover/member-report.ts";
import { type RecoverCommandOptions, runRecover } from "../../../../src/tools/recover/run-recover.ts";
import { runTool } from "../../../support/clients/tool-run.ts";
import { createBody } from "../../../support/data/tree.ts";
import { DataFixture } from "../../../support/doctor/data-fixture.ts";
import { directories } from "../../../support/doctor/helpers.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";

const newDirectory = directories();
const SERVERS = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:${id}888:${id}999`).join("\n");
/** The znodes of a new {@link DataFixture}, of which nine come from its txns. */
const ZNODES = 13;

/** Nine txns, which are the same on all members. */
function member(id: number): DataFixture {
  const fixture = new DataFixture(newDirectory(), 1_000_000).write("../myid", String(id)).epochs(0);
  return fixture.write(
    "../zoo.cfg",
    `dataDir=${fixture.dataDir}\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n${SERVERS}`,
  );
}

const cfg = (fixture: DataFixture): string => join(fixture.dataDir, "zoo.cfg");

function recover(
  sources: readonly (DataFixture | string)[],
  options: RecoverCommandOptions = {},
  input: string[] = [],
) {
  const paths = sources.map((source) => (typeof source === "string" ? source : cfg(source)));
  return runTool((terminal) => runRecover(paths, options, [], terminal), input);
}

async function reportOf(fixture: DataFixture): Promise<MemberReport> {
  return JSON.parse((await recover([fixture], { json: true })).stdout).members[0];
}

async function reportFile(fixture: DataFixture): Promise<string> {
  const file = join(newDirectory(), "report.json");
  writeFileSync(file, (await recover([fixture], { json: true })).stdout);
  return file;
}

function files(fixture: DataFixture): Record<string, string> {
  return Object.fromEntries(
    readdirSync(fixture.path("")).map((name) => [name, fixture.read(name).toString("hex")]),
  );
}

function liveNames(fixture: DataFixture): string[] {
  return readdirSync(fixture.path(""))
    .filter((name) => !name.startsWith("replaced."))
    .sort();
}

describe("keeping a damaged member produces clean files with all readable data", () => {
  it.each<[string, (fixture: DataFixture) => unknown, number, string]>([
    [
      "a damaged record",
      (fixture) => fixture.flip("log.7", fixture.read("log.7").length - 30),
      ZNODES - 1,
      "is damaged at",
    ],
    ["a damaged log header", (fixture) => fixture.flip("log.7", 0), ZNODES - 3, "is damaged at"],
    [
      "a missing log",
      (fixture) => fixture.log(createBody("/a")).remove("log.7"),
      ZNODES - 3,
      "txns are missing",
    ],
    [
      "a missing newest log",
      (fixture) => {
        const record = encodeSafetyRecord((writer) => writer.writeZxid(makeZxid(0, 7)));
        fixture.write(LOG_MARK, record).write(COMMITTED, record).remove("log.7");
      },
      ZNODES - 3,
      "has no log file from log.7 on",
    ],
    ["zeroed sectors", (fixture) => fixture.logWithHole(), ZNODES + 9, "zeroed sectors"],
    ["no snapshot", (fixture) => fixture.remove("snapshot"), ZNODES, "No snapshot found"],
    [
      "only a damaged snapshot",
      (fixture) => fixture.remove("snapshot.0", "snapshot.3").flip("snapshot.6", 10),
      ZNODES,
      "none of the snapshots",
    ],
    [
      "damage that a snapshot covers",
      (fixture) => fixture.snapshot().logEpoch(1).flip("log.7", 50),
      ZNODES + 1,
      "is damaged at",
    ],
    [
      "a lost end of an epoch",
      (fixture) => fixture.logEpoch(1).log(createBody("/a")).logEpoch(2).remove("log.100000002"),
      ZNODES + 2,
      "seem to be missing",
    ],
    ["an invalid epoch file", (fixture) => fixture.epochs("x"), ZNODES, "no valid epoch"],
  ])("%s", async (_, harm, znodes, finding) => {
    const fixture = member(1);
    harm(fixture);
    const before = files(fixture);
    expect((await reportOf(fixture)).damage.join()).toContain(finding);
    expect(files(fixture)).toEqual(before);
    expect((await recover([fixture], { keep: 1, without: [2, 3], yes: true })).code).toBe(0);
    expect(await reportOf(fixture)).toMatchObject({ damage: [], tree: { znodes } });
    const kept = Object.entries(files(fixture)).filter(([name]) => name.startsWith("replaced."));
    expect(
      Object.fromEntries(kept.map(([name, hex]) => [name.replace(/^replaced\.\w+\./, ""), hex])),
    ).toEqual(before);
  });

  it("a snapshot that waits to be installed is the member's data", async () => {
    const fixture = member(1).snapshot().logEpoch(1);
    renameSync(fixture.path("snapshot.9"), fixture.path("install.snapshot.9"));
    await recover([fixture], { keep: 1, without: [2, 3], yes: true });
    expect((await reportOf(fixture)).tree?.znodes).toBe(ZNODES);
    expect(liveNames(fixture)).toHaveLength(3);
  });
});

describe("the report states what each choice loses", () => {
  it("for a lagging member, also from another machine's report", async () => {
    const { stdout } = await recover([
      member(1),
      await reportFile(member(2).logEpoch(1).log(createBody("/a"))),
    ]);
    expect(stdout).toContain(
      "Keeping server 1 LOSES:\n  2 txns that server 2 can read: 0x100000001 to 0x100000002\n",
    );
    expect(stdout).toContain("Keeping server 2 loses no txn");
    expect(stdout).toContain("Not compared: server 3.");
  });

  it("for the end of an earlier epoch", async () => {
    const { stdout } = await recover([member(1).log(createBody("/a")), member(2).logEpoch(1).snapshot()]);
    expect(stdout).toContain("Keeping server 2 LOSES:\n  1 txn that server 1 can read: 0xa\n");
  });

  it("for different txns under the same zxid", async () => {
    const { stdout } = await recover([member(1).logAt(2_000_000), member(2).logAt(3_000_000)]);
    expect(stdout).toContain("1 txn that server 2 can read: 0xa\n    The lineages have diverged");
  });

  it("for txns that only a snapshot holds", async () => {
    const { stdout } = await recover([member(1), member(2).logEpoch(1).snapshot().remove("log")]);
    expect(stdout).toContain(
      "Keeping server 1 LOSES:\n  an unknown number of txns that only the snapshot 0x100000001",
    );
    expect(stdout).toContain("9 txns older than its snapshot could not be compared");
  });

  it("for a member's own txns after its damage", async () => {
    const { stdout } = await recover([member(1).log(createBody("/a")).remove("log.7")]);
    expect(stdout).toContain("Keeping server 1 LOSES:\n  1 txn that server 1 can read: 0xa\n");
  });

  describe("after the other side has purged its logs", () => {
    async function withLineage(fixture: DataFixture, ...starts: [epoch: number, base: number, id: number][]) {
      const epochs = starts.map(([epoch, base, id]) => ({
        epoch,
        base: base as Zxid,
        id,
        isUnverified: false,
      }));
      const { name, bytes } = new SafetyFiles(createNodeDisk(), fixture.path(""), SILENT_LOG).lineageFile(
        { epochs, joined: [] },
        membershipOf(3),
      );
      return fixture.write(name, bytes).epochs(starts.at(-1)![0]);
    }
    const ahead = () => withLineage(member(1).logEpoch(1).log(createBody("/a")), [1, 9, 7]);
    const purged = () => member(2).logEpoch(1).logEpoch(2).snapshot().remove("log");

    it("for txns that its lineage skips", async () => {
      const other = await withLineage(purged(), [1, 9, 7], [2, makeZxid(1, 1), 8]);
      const { stdout } = await recover([await ahead(), await reportFile(other)]);
      expect(stdout).toContain("Keeping server 2 LOSES:\n  1 txn that server 1 can read: 0x100000002\n");
    });

    it("for skipped txns that are only in a snapshot", async () => {
      const other = await withLineage(purged(), [1, 9, 7], [2, makeZxid(1, 1), 8]);
      const { stdout } = await recover([(await ahead()).snapshot().remove("log"), other]);
      expect(stdout).toContain(
        "Keeping server 2 LOSES:\n  an unknown number of txns that only the snapshot 0x100000002",
      );
    });

    it("for an epoch number that was used twice", async () => {
      const other = await withLineage(purged(), [1, 9, 6], [2, makeZxid(1, 5), 8]);
      const { stdout } = await recover([await ahead(), other]);
      expect(stdout).toMatch(/Keeping server 2 LOSES:\n {2}2 txns that server 1 can read.*\n.*diverged/);
    });

    it("and promises nothing without a lineage", async () => {
      for (const holder of [await ahead(), (await ahead()).snapshot().remove("log")])
        expect((await recover([holder, purged()])).stdout).toContain("Keeping server 2 MAY LOSE txns:");
    });
  });

  it("for committed txns that no log holds any more", async () => {
    const fixture = member(1).logEpoch(1).epochs(1).remove("log.100000001");
    writeFileSync(
      fixture.path(COMMITTED),
      encodeSafetyRecord((writer) => writer.writeZxid(makeZxid(1, 1))),
    );
    const { stdout } = await recover([fixture], { keep: 1, without: [2, 3], dryRun: true });
    expect(stdout).toContain("missing  it knew txns up to 0x100000001 to be committed");
    expect(stdout).toContain("Its data ends at 0x9, but txns up to 0x100000001 were committed");
  });

  it("for a member that is discarded", async () => {
    const { stdout } = await recover([member(1).logEpoch(1), member(2)], { discard: [1], dryRun: true });
    expect(stdout).toContain("Following server 2 LOSES:\n  1 txn that server 1 can read: 0x100000001\n");
  });
});

describe("a choice", () => {
  it("supersedes all epochs and safety state, and can be repeated", async () => {
    const one = member(1).epochs("1 damaged", 1).write("safety.stop", "x");
    const two = member(2).write("safety.a", "x");
    const sources = [one, two, await reportFile(member(3).epochs(4, 7))];
    expect((await recover(sources, { keep: 1 }, ["yes"])).code).toBe(0);
    const names = liveNames(one);
    expect(names).toEqual(["acceptedEpoch", "currentEpoch", expect.stringMatching(/^snapshot\.3ef/)]);
    expect((await recover(sources, { keep: 1, yes: true })).code).toBe(0);
    for (const fixture of [one, two]) {
      expect(liveNames(fixture)).toEqual(names);
      expect([`${fixture.read("acceptedEpoch")}`, `${fixture.read("currentEpoch")}`]).toEqual([
        "1007",
        "1007",
      ]);
    }
  });

  it("to discard leaves only the promised epoch and the marker", async () => {
    const fixture = member(1).epochs("3 damaged", 4).write("safety.stop", "x");
    await recover([fixture], { discard: [1], yes: true });
    expect(liveNames(fixture)).toEqual(["acceptedEpoch", "awaiting-leader"]);
  });

  it("of different trees gives different zxids", async () => {
    const fixtures = [member(1).log(createBody("/a")), member(1).log(createBody("/b"))];
    for (const fixture of fixtures) await recover([fixture], { keep: 1, without: [2, 3], yes: true });
    expect(liveNames(fixtures[0]!)).not.toEqual(liveNames(fixtures[1]!));
  });

  it("of a new cluster drops the proposed configuration, and keeps comments and permissions", async () => {
    const fixture = member(2)
      .write("../zoo.cfg.dynamic.5", SERVERS)
      .write("../zoo.cfg.dynamic.next", `${SERVERS}\nversion=900000001`);
    const file = join(fixture.dataDir, "private.cfg");
    const settings = `# ours\ndataDir=${fixture.dataDir}\nclientPort=2181\ninitLimit=5\nsyncLimit=2\nreconfigEnabled=true`;
    writeFileSync(file, `${settings}\ndynamicConfigFile=${cfg(fixture)}.dynamic.5`, { mode: 0o600 });
    renameSync(file, cfg(fixture));
    expect((await recover([fixture], { keep: 2, forceNewCluster: true, yes: true })).code).toBe(0);
    expect(loadConfig(cfg(fixture)).ensemble).toMatchObject({
      isDistributed: true,
      lastSeenMembership: null,
      membership: { servers: [{ id: 2 }], version: 1009 * 2 ** 32 },
    });
    expect(readFileSync(cfg(fixture), "utf8")).toContain(settings);
    if (process.platform !== "win32") expect(statSync(cfg(fixture)).mode & 0o777).toBe(0o600);
  });
});

describe("nothing changes", () => {
  const KEEP = { keep: 1, without: [2, 3], yes: true };
  const seedOf = async (fixture: DataFixture): Promise<string> =>
    /starts from (.*)/.exec((await recover([fixture], KEEP)).stdout)![1]!;
  const edited = async (edit: (text: string) => string): Promise<string> => {
    const file = await reportFile(member(2));
    writeFileSync(file, edit(readFileSync(file, "utf8")));
    return file;
  };

  it.each<[string, (fixture: DataFixture) => ReturnType<typeof recover>]>([
    ["This was a dry run", (fixture) => recover([fixture], { ...KEEP, dryRun: true })],
    ["Not confirmed", (fixture) => recover([fixture], { ...KEEP, yes: false }, ["no"])],
    ["In a script, add --yes", (fixture) => recover([fixture], { ...KEEP, yes: false })],
    ["Nothing is known about server 3", (fixture) => recover([fixture], { ...KEEP, without: [2] })],
    ["there is no such server", (fixture) => recover([fixture], { ...KEEP, keep: 4 })],
    [
      "Server 2 has no readable data",
      (fixture) => recover([fixture, member(2).remove("snap", "log")], { ...KEEP, keep: 2 }),
    ],
    ["Use only one of", (fixture) => recover([fixture], { ...KEEP, discard: [1] })],
    ["named twice", (fixture) => recover([fixture, member(1)], KEEP)],
    [
      "only a report of server 2",
      async (fixture) => recover([fixture, await reportFile(member(2))], { ...KEEP, keep: 2 }),
    ],
    [
      "not a complete report",
      async (fixture) => recover([fixture, await edited((text) => text.slice(0, 99))], KEEP),
    ],
    [
      "Server 2 was running",
      async (fixture) =>
        recover([fixture, await edited((text) => text.replace('ing":false', 'ing":true'))], KEEP),
    ],
    ["written by a newer version", (fixture) => recover([fixture, member(2).flip("log.7", 7)], KEEP)],
    [
      "--data-log-dir",
      (fixture) => recover([fixture, member(2).remove("log").dataDir], { ...KEEP, keep: 2 }),
    ],
    [
      "its zxid does not match",
      (fixture) => recover([fixture], { seed: member(2).path("snapshot.6"), yes: true }),
    ],
    [
      "may hold newer data than this recovery snapshot",
      async (fixture) =>
        recover([fixture, member(2).epochs(1001)], { seed: await seedOf(member(1)), yes: true }),
    ],
  ])("%s", async (message, run) => {
    const fixture = member(1);
    const before = files(fixture);
    const { code, stdout, stderr } = await run(fixture);
    expect(code === 0 ? stdout : stderr).toContain(message);
    expect(code).toBe(message.includes("dry run") ? 0 : 1);
    expect(files(fixture)).toEqual(before);
  });

  it("while a server holds the directory, which can still be inspected", async () => {
    const fixture = member(1);
    const directory = await openDataDirectory({ disk: createNodeDisk(), dataDir: fixture.dataDir });
    try {
      expect((await recover([fixture], KEEP)).stderr).toContain("Stop server 1 first");
      expect(await reportOf(fixture)).toMatchObject({ isRunning: true, tree: { znodes: ZNODES } });
    } finally {
      await directory.release();
    }
  });

  it("if a file cannot be opened, because it may be intact", async () => {
    const fixture = member(1);
    symlinkSync("unmounted/log.a", fixture.path("log.a"));
    await expect(recover([fixture], KEEP)).rejects.toThrow("log.a");
    expect(existsSync(fixture.path("log.7"))).toBe(true);
  });

  it("if the only copy is to be discarded", async () => {
    const dataDir = newDirectory();
    cpSync(member(1).path(""), join(dataDir, "version-2"), { recursive: true });
    expect((await recover([dataDir], { discard: [0], yes: true })).stderr).toContain("no other voter");
  });
});

describe("set-aside txns", () => {
  /** Server 1 has lost its last four txns to a leader. */
  async function truncated(): Promise<{ fixture: DataFixture; set: string }> {
    const fixture = member(1);
    const disk = createNodeDisk();
    const directory = await openDataDirectory({ disk, dataDir: fixture.dataDir });
    const drop = { state: "doubtful", after: 5 as Zxid, last: 9 as Zxid } as const;
    await truncateLog({ disk, directory, zxid: 5 as Zxid, drop });
    await directory.release();
    return { fixture, set: (await reportOf(fixture)).setAside![0]!.name };
  }

  it("are shown, also from a report", async () => {
    const { fixture, set } = await truncated();
    const { stdout } = await recover([await reportFile(fixture)]);
    expect(stdout).toContain(`set aside as ${set} (DOUBTFUL`);
    expect(stdout).toContain("server 1 has set aside txns that its present data lacks: 0x6 to 0x9.");
    expect(stdout).toContain(`(--keep 1 --from ${set}) loses no txn`);
  });

  it("are printed by menagerie log", async () => {
    const { fixture, set } = await truncated();
    const list = (setAside: boolean) =>
      runTool((terminal) => listLog([fixture.dataDir], { setAside }, terminal));
    expect((await list(true)).stdout.match(/\/n\d/g)).toEqual(["/n6", "/n7", "/n8", "/n9"]);
    const { stdout, stderr } = await list(false);
    expect(stdout).not.toContain("/n6");
    expect(stderr).toContain(set);
  });

  it("return with --from, even if the member's other files are gone", async () => {
    const { fixture, set } = await truncated();
    fixture.remove("log.", "snapshot.");
    const options = { keep: 1, without: [2, 3], yes: true };
    expect((await recover([fixture], { ...options, from: "dropped.1" })).stderr).toContain(`only ${set}`);
    await recover([fixture], { ...options, from: set });
    expect((await reportOf(fixture)).tree!.znodes).toBe(ZNODES);
  });

  it("include what an earlier choice has replaced", async () => {
    const fixture = member(1);
    await recover([fixture], { discard: [1], yes: true });
    const from = (await reportOf(fixture)).setAside![0]!.name;
    await recover([fixture], { keep: 1, from, without: [2, 3], yes: true });
    expect((await reportOf(fixture)).tree!.znodes).toBe(ZNODES);
  });

  it("are kept when they are acknowledged", async () => {
    const { fixture } = await truncated();
    await recover([fixture], { acknowledge: true });
    expect((await reportOf(fixture)).setAside).toMatchObject([
      { state: "acknowledged", tree: { znodes: ZNODES } },
    ]);
  });
});

it("warns of members on which a flag has no effect", async () => {
  const sources = [member(1), await reportFile(member(2))];
  expect(await recover(sources, { keep: 1, without: [2, 3, 9], dryRun: true })).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("no effect on servers 2, 9."),
  });
  expect(await recover(sources, { acknowledge: true })).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("on server 2 too"),
  });
});

it("a running member blocks only the choices that change it, and leaves the others unlocked", async () => {
  const members = [member(1), member(2)] as const;
  const running = await openDataDirectory({ disk: createNodeDisk(), dataDir: members[1].dataDir });
  try {
    expect((await recover(members, { keep: 1, without: [3], yes: true })).stderr).toContain("Stop server 2");
    expect(await recover(members, { discard: [1], yes: true })).toMatchObject({ code: 0, stderr: "" });
  } finally {
    await running.release();
  }
});

it("a member's files take precedence over its outdated report", async () => {
  const fixture = member(1);
  const report = await reportFile(fixture);
  const { stdout } = await recover([report, member(2), fixture.logEpoch(1)]);
  expect(stdout).toContain("Keeping server 2 LOSES:\n  1 txn that server 1 can read");
});

it("a discarded observer keeps no epoch, and a seed ends its wait for a leader", async () => {
  const fixture = member(3).epochs(4);
  fixture.write("../zoo.cfg", `${fixture.read("../zoo.cfg")}:observer`);
  await recover([fixture], { discard: [3], yes: true });
  expect(liveNames(fixture)).toEqual(["awaiting-leader"]);
  const kept = member(1);
  await recover([kept, fixture], { keep: 1, without: [2], yes: true });
  expect(liveNames(fixture)).toEqual(liveNames(kept));
});
