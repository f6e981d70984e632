import { chmodSync, readdirSync, rmSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { COMMITTED, encodeSafetyRecord } from "../../../../src/storage/directory/safety-record.ts";
import { createNodeDisk } from "../../../../src/storage/node-disk.ts";
import { inspectMember, loadSet } from "../../../../src/tools/recover/inspect-member.ts";
import { MemberFiles } from "../../../../src/tools/recover/member-files.ts";
import { type RecoverCommandOptions, runRecover } from "../../../../src/tools/recover/run-recover.ts";
import { resolveSources } from "../../../../src/tools/recover/sources.ts";
import { runTool } from "../../../support/clients/tool-run.ts";
import { apply, createBody } from "../../../support/data/tree.ts";
import { DataFixture } from "../../../support/doctor/data-fixture.ts";
import { directories } from "../../../support/doctor/helpers.ts";

const newDirectory = directories();
const SERVERS =
  "server.1=127.0.0.1:1888:1999\nserver.2=127.0.0.1:2888:2999\nserver.3=127.0.0.1:3888:3999:observer\n";

function member(id: number, settings = SERVERS) {
  const data = new DataFixture(newDirectory(), 1_000_000).write("../myid", String(id)).epochs(0);
  data.write("../zoo.cfg", `dataDir=${data.dataDir}\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n${settings}`);
  return Object.assign(data, { config: data.path("../zoo.cfg") });
}

const recover = (paths: string[], options: RecoverCommandOptions) =>
  runTool((terminal) => runRecover(paths, options, [], terminal), []);
const reportOf = async (path: string) =>
  JSON.parse((await recover([path], { json: true })).stdout).members[0];

test.each<[RecoverCommandOptions, string]>([
  [{ keep: 0, discard: [1] }, "only one of"],
  [{ acknowledge: true, dryRun: true }, "cannot be combined"],
  [{ acknowledge: true, json: true }, "cannot be combined"],
  [{ acknowledge: true, keep: 1 }, "cannot be combined"],
  [{ acknowledge: true, yes: true }, "needs the zoo.cfg"],
  [{ from: "a", seed: "b" }, "--from needs"],
  [{ without: [1] }, "need --keep"],
  [{ forceNewCluster: true, discard: [1] }, "need --keep"],
  [{ yes: true }, "need --keep"],
  [{ dryRun: true }, "need --keep"],
  [{ keep: 1, json: true }, "only reports"],
])("%j is rejected", async (options, message) => {
  const unused = () => expect.unreachable();
  await expect(runRecover([], options, [], { out: unused, err: unused, readLine: unused })).rejects.toThrow(
    message,
  );
});

test("--keep 0 leaves a standalone server with only its seed", async () => {
  const data = member(0, "");
  await recover([data.dataDir], { keep: 0, yes: true });
  expect(readdirSync(data.path("")).filter((name) => !name.startsWith("replaced."))).toEqual([
    expect.stringMatching(/^snapshot\.3e8/),
  ]);
});

test("--force-new-cluster promotes an observer, discards the others, and keeps the old zoo.cfg private", async () => {
  const [kept, other] = [member(3, `${SERVERS}peerType=observer`), member(1)];
  chmodSync(kept.config, 0o640);
  await recover([other.config, kept.config], { keep: 3, forceNewCluster: true, yes: true });
  expect(`${kept.read("../zoo.cfg")}`.match(/^(server|peerType).*/gm)).toEqual([
    expect.stringContaining("server.3=127.0.0.1:3888:3999:participant"),
  ]);
  const modes = readdirSync(kept.dataDir)
    .filter((name) => name.endsWith("zoo.cfg"))
    .map((name) => statSync(join(kept.dataDir, name)).mode);
  expect(modes).toEqual([modes[0], modes[0]]);
  expect(await reportOf(other.config)).toMatchObject({ tree: null, txns: [] });
});

test("--json counts the epoch of a proposed configuration, and reports epochs in the wrong order", async () => {
  const data = member(1, "").epochs(3, 2);
  data
    .write("../zoo.cfg.dynamic.100000000", SERVERS)
    .write("../zoo.cfg.dynamic.next", `${SERVERS}version=900000001`);
  data.write(
    "../zoo.cfg",
    `${data.read("../zoo.cfg")}reconfigEnabled=true\ndynamicConfigFile=${data.config}.dynamic.100000000`,
  );
  expect(await reportOf(data.config)).toMatchObject({
    highestEpoch: 9,
    damage: ["currentEpoch is higher than acceptedEpoch."],
  });
});

test("--json reports an unusable snapshot only if the logs do not make up for it", async () => {
  const data = member(1).snapshot().flip("snapshot.9", 10);
  expect((await reportOf(data.config)).damage).toEqual([]);
  expect((await reportOf(data.remove("log.7").config)).damage.join()).toContain("snapshot.9");
});

test("--data-log-dir applies to one data directory, and may be a link to it", () => {
  const { dataDir, config } = member(1);
  const link = join(newDirectory(), "link");
  expect(() => resolveSources([dataDir], link, [])).toThrow("does not exist");
  symlinkSync(dataDir, link);
  expect(resolveSources([dataDir], link, []).local[0]!.directory.dataLogDir).toBe(dataDir);
  for (const paths of [[config], [dataDir, member(2).dataDir]])
    expect(() => resolveSources(paths, link, [])).toThrow("a single data directory");
});

test("two reports of one member, a data file and an unrelated directory are rejected", async () => {
  const data = member(1);
  const report = data
    .write("../report", (await recover([data.config], { json: true })).stdout)
    .path("../report");
  expect(() => resolveSources([report, report], undefined, [])).toThrow("named twice");
  expect(() => resolveSources([data.path("log.1")], undefined, [])).toThrow("is a data file");
  expect(() => resolveSources([newDirectory()], undefined, [])).toThrow("neither myid nor");
});

test("--json counts the epoch of a committed txn that no log has", async () => {
  const data = member(1)
    .epochs(1)
    .write(
      COMMITTED,
      encodeSafetyRecord((writer) => writer.writeZxid(makeZxid(4, 1))),
    );
  expect((await reportOf(data.config)).highestEpoch).toBe(4);
});

test("--dry-run creates no directory", async () => {
  const data = member(1);
  rmSync(data.path(""), { recursive: true });
  const before = readdirSync(data.dataDir);
  expect((await recover([data.config], { discard: [1], dryRun: true })).code).toBe(0);
  expect(readdirSync(data.dataDir)).toEqual(before);
});

test("--seed sets aside a snapshot that has its name", async () => {
  const kept = member(1);
  await recover([kept.dataDir], { keep: 1, yes: true });
  const name = readdirSync(kept.path("")).find((each) => each.startsWith("snapshot."))!;
  const other = member(2).write(name, "partial");
  await recover([other.config], { seed: kept.path(name), yes: true });
  expect(
    readdirSync(other.path(""))
      .filter((each) => each.endsWith(`.${name}`))
      .map((each) => `${other.read(each)}`),
  ).toEqual(["partial"]);
});

test("--force-new-cluster, confirmed in capitals, removes groups and weights from a linked zoo.cfg", async () => {
  const data = member(1, `${SERVERS}group.1=1:2\nweight.1=1\nweight.2=2\n`);
  const link = join(newDirectory(), "zoo.cfg");
  symlinkSync(data.config, link);
  await runTool((terminal) => runRecover([link], { keep: 1, forceNewCluster: true }, [], terminal), ["YES "]);
  expect(`${data.read("../zoo.cfg")}`.match(/^(server|group|weight)\.\d/gm)).toEqual(["server.1"]);
});

test.each([true, false])(
  "--json notes other members in the tree only with reconfig (%s)",
  async (isEnabled) => {
    const data = member(1, `${SERVERS}reconfigEnabled=${isEnabled}`);
    data.database.tree.setConfiguration(Buffer.from("server.7=a:1:2\nversion=1"), makeZxid(0, 1), 0);
    expect((await reportOf(data.snapshot().config)).notes.join().includes("lists other servers")).toBe(
      isEnabled,
    );
  },
);

const SETS = ["dropped.20260101T000000000Z", "dropped.20260102T000000000Z"];
const directoryOf = ({ dataDir }: DataFixture) =>
  resolveSources([dataDir], undefined, []).local[0]!.directory;

test.each([
  ["acceptedEpoch", "7"],
  ["currentEpoch", "7"],
  ["log.700000001", ""],
  ["snapshot.700000001", ""],
])("--json counts the epoch of %s, even beside a snapshot that waits to be installed", async (name, text) => {
  const data = member(1).write(name, text);
  data.write("install.snapshot.6", data.read("snapshot.6"));
  expect(await reportOf(data.config)).toMatchObject({ highestEpoch: 7, tree: { lastZxid: 6 }, txns: [] });
});

test.each<[string, (data: DataFixture) => unknown]>([
  ["marked the data as damaged", (data) => data.epochs("1 damaged", 1)],
  [
    "txns seem to be missing",
    (data) => data.logEpoch(1).log(createBody("/lost")).logEpoch(2).remove("log.100000002").epochs(2),
  ],
  [
    "needs the log up to 0xa",
    (data) => {
      const begun = data.database.snapshotSource();
      data.log(createBody("/a")).snapshot(begun).remove("log.a");
    },
  ],
  [
    "does not have the digest",
    (data) => {
      apply(data.database.tree, 9, createBody("/unlogged"));
      data.log(createBody("/a"));
    },
  ],
])("--json has the single finding: %s", async (text, harm) => {
  const data = member(1);
  harm(data);
  const { damage, notes } = await reportOf(data.config);
  expect([...damage, ...notes]).toEqual([expect.stringContaining(text)]);
});

test("the tree ends at damage that the next epoch cannot bridge", async () => {
  const data = member(1).logEpoch(1).epochs(1).flip("log.7", 50);
  expect((await reportOf(data.config)).tree.lastZxid).toBe(6);
});

test("all doubtful sets are reported and acknowledged, even without data", async () => {
  const data = member(1);
  for (const set of SETS) data.write(`${set}.doubtful`, "");
  expect((await reportOf(data.config)).setAside).toMatchObject(SETS.map((name) => ({ name, tree: null })));
  await recover([data.config], { acknowledge: true });
  expect((await reportOf(data.config)).setAside).toEqual([]);
});

test("each set has its own tree", async () => {
  const data = member(1);
  data
    .write(`${SETS[0]}.snapshot.3`, data.read("snapshot.3"))
    .write(`${SETS[1]}.snapshot.6`, data.read("snapshot.6"));
  const trees = await Promise.all(
    SETS.map((set) => loadSet({ disk: createNodeDisk(), directory: directoryOf(data) }, set)),
  );
  expect(trees.map((tree) => tree?.lastProcessedZxid)).toEqual([3, 6]);
});

test("--json lists the members in the order of their ids", async () => {
  const { stdout } = await recover(
    [255, 10, 9].map((id) => member(id).dataDir),
    { json: true },
  );
  expect(JSON.parse(stdout).members).toMatchObject([{ id: 9 }, { id: 10 }, { id: 255 }]);
});

test("--discard keeps only a voter's promise, and releases every directory", async () => {
  const paths = [1, 3].map((id) => member(id).epochs(4).config);
  await recover(paths, { discard: [1, 3], yes: true });
  expect(await Promise.all(paths.map(reportOf))).toMatchObject([
    { acceptedEpoch: 4, isRunning: false },
    { acceptedEpoch: null, isRunning: false },
  ]);
});

test("a discarded member waits only until it has data again", async () => {
  const data = member(1);
  const snapshot = data.read("snapshot.6");
  await recover([data.config], { discard: [1], yes: true });
  expect((await reportOf(data.config)).notes).toEqual([expect.stringContaining("waits for a leader")]);
  expect((await reportOf(data.write("snapshot.6", snapshot).config)).notes).toEqual([
    expect.stringContaining("no log"),
  ]);
});

test("a discard moves the oldest snapshot first and the logs last, so that a crash exposes no earlier tree", async () => {
  const disk = createNodeDisk();
  const rename = vi.spyOn(disk, "rename");
  await new MemberFiles(disk, directoryOf(member(1)), SETS[0]!).discard(true);
  expect(rename.mock.calls.flatMap(([from]) => from.match(/(snapshot|log)\.\d$/g) ?? [])).toEqual([
    "snapshot.0",
    "snapshot.3",
    "snapshot.6",
    "log.1",
    "log.4",
    "log.7",
  ]);
});

test("a standalone server without logs needs --data-log-dir only once, and gets no epoch files", async () => {
  const data = member(0, "").remove("log", "accepted", "current");
  for (const options of [{ dataLogDir: data.dataDir }, {}])
    expect((await recover([data.dataDir], { keep: 0, yes: true, ...options })).code).toBe(0);
  expect(readdirSync(data.path("")).join()).not.toContain("Epoch");
});

test("a snapshot that cannot be opened stops the inspection, because it may be intact", async () => {
  const data = member(1);
  const disk = createNodeDisk();
  const openRead = disk.openRead.bind(disk);
  vi.spyOn(disk, "openRead").mockImplementation((path) =>
    openRead(path.endsWith("snapshot.6") ? join(path, "inaccessible") : path),
  );
  await expect(
    inspectMember(disk, resolveSources([data.config], undefined, []).local[0]!, false),
  ).rejects.toThrow("snapshot.6");
});
