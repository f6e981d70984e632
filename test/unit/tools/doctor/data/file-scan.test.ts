import { appendFileSync, existsSync, symlinkSync } from "node:fs";
import { expect, test } from "vitest";
import { encodeTxn } from "../../../../../src/protocol/txn.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { createNodeDisk } from "../../../../../src/storage/node-disk.ts";
import { examineData } from "../../../../../src/tools/doctor/data/examine-data.ts";
import { frozenDisk } from "../../../../../src/tools/doctor/data/frozen-disk.ts";
import { scanFiles } from "../../../../../src/tools/doctor/data/scan-files.ts";
import { Traffic } from "../../../../../src/tools/doctor/data/scan-log.ts";
import { logRecordOf } from "../../../../support/data/storage.ts";
import { apply, createBody, logged, session } from "../../../../support/data/tree.ts";
import { DataFixture } from "../../../../support/doctor/data-fixture.ts";
import { directories, idsOf } from "../../../../support/doctor/helpers.ts";

const newDirectory = directories();

test.each(["snapshot.3", "log.1"])(
  "%s is no finding if it is purged just before it is read",
  async (name) => {
    const data = new DataFixture(newDirectory());
    const machine = {
      ...data.machine,
      onStep: (text: string) => void (text.endsWith(name) && data.remove(name)),
    };
    const directory = data.path("");
    const { unreadable, snapshots, logs } = await scanFiles(
      createNodeDisk(),
      { snapDir: directory, logDir: directory },
      machine,
    );
    expect([unreadable, snapshots.length + logs.length]).toEqual([[], 5]);
  },
);

test("only the newest snapshot can still be growing", async () => {
  const data = new DataFixture(newDirectory());
  data.write("snapshot.3", data.read("snapshot.3").subarray(0, 100));
  expect(idsOf(await data.examine())).toContain("snapshot-damaged");
});

test("the trial start ignores what a running server writes after the scan", async () => {
  const data = new DataFixture(newDirectory());
  const before = await data.examine();
  const onStep = (text: string): void => {
    if (text !== "Loading the tree") return;
    appendFileSync(data.path("log.7"), "half of a record");
    data.write("snapshot.9", "half of a snapshot");
  };
  data.machine = { ...data.machine, onStep };
  expect(await data.examine()).toEqual(before);
  expect(existsSync(data.path("snapshot.9"))).toBe(true);
});

test("the traffic counts each recent txn once, and keeps the largest txn and step back", () => {
  const traffic = new Traffic(3_600_000 + 1000);
  const txns = [
    [1, 1, 500],
    [2, 1, 600],
    [2, 2, 9000],
    [3, 1, 900],
    [3, 2, 2000],
    [3, 3, 1900],
  ] as const;
  for (const [epoch, counter, timeMs] of [...txns, ...txns]) {
    const zxid = makeZxid(epoch, counter);
    traffic.add(
      logRecordOf(zxid, encodeTxn(logged(zxid, createBody("/a", Buffer.alloc(timeMs)), session(1), timeMs))),
    );
  }
  expect(traffic).toMatchObject({
    largest: { zxid: makeZxid(2, 2) },
    recent: { txns: 4, elections: 1, stepBackMs: 8100 },
  });
});

test("the first txn of the logs is no election", () => {
  const traffic = new Traffic(0);
  const zxid = makeZxid(3, 1);
  traffic.add(logRecordOf(zxid, encodeTxn(logged(zxid, createBody("/a")))));
  expect(traffic.recent).toMatchObject({ txns: 1, elections: 0 });
});

test("the first of several digest mismatches is reported", async () => {
  const data = new DataFixture(newDirectory());
  for (const name of ["/a", "/b"]) {
    apply(data.database.tree, data.zxid - 1, createBody(`${name}-unlogged`));
    data.log(createBody(name));
  }
  expect((await data.examine()).findings.flatMap(({ problems }) => problems)).toContain(
    "The digest first differs at 0xa.",
  );
});

test("a frozen file ends at its scanned length", async () => {
  const path = new DataFixture(newDirectory()).path("log.1");
  const reader = await frozenDisk(createNodeDisk(), new Map([[path, 10]])).openRead(path);
  const reads = [0, 7, 10, 11].map((position) => reader.read(new Uint8Array(20), position));
  expect(await Promise.all(reads).finally(() => reader.close())).toEqual([10, 3, 0, 0]);
});

test.each([
  [59_000, 1],
  [-59_000, 1],
  [61_000, 0],
  [-61_000, 0],
])("an incomplete snapshot that is %i ms old leaves %i gaps", async (ageMs, count) => {
  const data = new DataFixture(newDirectory());
  data.write("snapshot.6", data.read("snapshot.6").subarray(0, 100));
  data.machine.nowMs = () => data.machine.stat(data.path("snapshot.6"))!.mtimeMs + ageMs;
  expect((await data.examine()).gaps).toHaveLength(count);
});

test("a log beside version-2 does not hide that the logs are missing", async () => {
  const { dataDir, machine } = new DataFixture(newDirectory()).remove("log").write("../log.1", "");
  expect((await examineData({ dataDir, dataLogDir: dataDir, config: undefined }, machine)).gaps).toEqual([
    expect.stringContaining("--data-log-dir"),
  ]);
});

test("the trial start of a standalone server follows snapshot.trust.empty, and compares no epochs", async () => {
  const data = new DataFixture(newDirectory()).remove("snapshot").epochs(5, 2);
  data.settings = { "snapshot.trust.empty": "true" };
  expect(idsOf(await data.examine())).toEqual(["member-data-standalone"]);
});

test("an unreadable log is not also reported as a gap", async () => {
  const data = new DataFixture(newDirectory()).log(createBody("/a")).remove("log.7");
  symlinkSync("unmounted", data.path("log.7"));
  expect(idsOf(await data.examine())).toEqual(["file-unreadable"]);
});

test("the mark of a repair is found beside the snapshots if the logs are elsewhere", async () => {
  const data = new DataFixture(newDirectory()).epochs("1 damaged", 1).remove("log");
  data.settings.dataLogDir = newDirectory();
  expect(idsOf(await data.examine())).toContain("repair-pending");
});

test("a hole in a log is not described as a harmless incomplete write", async () => {
  expect(idsOf(await new DataFixture(newDirectory()).logWithHole().examine())).toEqual(["log-zeroed"]);
});
