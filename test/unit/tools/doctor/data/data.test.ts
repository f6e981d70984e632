import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { ZERO_STAT } from "../../../../../src/core/tree/system-znodes.ts";
import { HOUR_MS } from "../../../../../src/monitor/health/units.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import type { Zxid } from "../../../../../src/protocol/zxid.ts";
import { LOG_MARK } from "../../../../../src/storage/directory/log-mark.ts";
import { encodeSafetyRecord } from "../../../../../src/storage/directory/safety-record.ts";
import { createNodeDisk } from "../../../../../src/storage/node-disk.ts";
import { CATALOGUE } from "../../../../../src/tools/doctor/catalogue.ts";
import { examineData } from "../../../../../src/tools/doctor/data/examine-data.ts";
import { THIS_MACHINE } from "../../../../../src/tools/doctor/machine.ts";
import { logBytes, range } from "../../../../support/data/storage.ts";
import { apply, createBody, OPEN, setAclBody, ttlBody } from "../../../../support/data/tree.ts";
import { DataFixture } from "../../../../support/doctor/data-fixture.ts";
import { directories, expectedBy, idsOf, machineWith, untested } from "../../../../support/doctor/helpers.ts";
import { expectFormattedValues } from "../../../../support/formatted-values.ts";

type Faults = Record<string, (fixture: DataFixture) => unknown>;

const newDirectory = directories();
const OPEN_SESSION = { type: OpCode.createSession, timeOut: 4000 } as const;
const longName = (number: number): string => String(number).padStart(200, "0");
const guarded = (scheme: string, id: string) =>
  createBody("/guarded", null, { acl: [{ perms: 31, id: { scheme, id } }] });

const IN_FILES: Faults = {
  "file-unreadable": (fixture) => symlinkSync("unmounted/log.a", fixture.path("log.a")),
  "log-damaged": (fixture) => fixture.flip("log.7", 50),
  "log-gap": (fixture) => fixture.log(createBody("/a")).remove("log.7"),
  "log-zeroed": (fixture) => fixture.logWithHole(),
  "epoch-gap": (fixture) =>
    fixture.logEpoch(1).log(createBody("/lost")).logEpoch(2).remove("log.100000002").epochs(2),
  "histories-mixed": (fixture) => fixture.write("log.8", logBytes([8])),
  "snapshot-missing": (fixture) => fixture.remove("snapshot"),
  "no-usable-snapshot snapshot-damaged": (fixture) =>
    fixture.remove("snapshot.0", "snapshot.3").flip("snapshot.6", 10),
  "format-too-new": (fixture) => fixture.flip("log.7", 7),
  "snapshot-damaged": (fixture) => fixture.flip("snapshot.6", 10),
  "old-log-damaged": (fixture) => fixture.flip("log.1", 50),
  "log-torn": (fixture) => fixture.write("log.7", fixture.read("log.7").subarray(0, -20)),
  "log-without-header": (fixture) => fixture.write("log.a", ""),
  "log-misnamed": (fixture) => renameSync(fixture.path("log.4"), fixture.path("log.5")),
  "logs-missing": (fixture) => fixture.remove("log"),
  "log-ends-inside-snapshot": (fixture) => {
    const begun = fixture.database.snapshotSource();
    fixture.log(createBody("/meanwhile")).snapshot(begun).remove("log.a");
  },
  "stored-digest-mismatch": (fixture) => {
    apply(fixture.database.tree, 9, createBody("/only-on-the-leader"));
    fixture.log(createBody("/a"));
  },
  "newest-log-missing": (fixture) =>
    fixture.write(
      LOG_MARK,
      encodeSafetyRecord((writer) => writer.writeZxid(10 as Zxid)),
    ),
  "repair-pending": (fixture) => fixture.epochs("1 damaged", 1),
  "epoch-file-invalid": (fixture) => fixture.epochs("", 1),
  "epochs-inconsistent": (fixture) => fixture.epochs(5, 2),
  "current-epoch-behind": (fixture) => fixture.logEpoch(2).epochs(1, 2),
  "epochs-without-data": (fixture) => fixture.epochs(3).remove("log", "snapshot"),
  "epoch-near-limit": (fixture) => fixture.epochs(2_000_000),
  "member-data-standalone": (fixture) => (fixture.epochs(1).settings = {}),
  "data-writable": (fixture) => chmodSync(fixture.path(""), 0o777),
  "directory-nested": (fixture) => mkdirSync(fixture.path("version-2")),
  "files-renamed": (fixture) => renameSync(fixture.path("log.1"), fixture.path("log.1.gz")),
  "snapshot-abandoned": (fixture) =>
    utimesSync(fixture.write("snapshot.9.tmp", "ZKSN").path("snapshot.9.tmp"), 1, 1),
  "install-unfinished": (fixture) =>
    renameSync(fixture.snapshot().path("snapshot.9"), fixture.path("install.snapshot.9")),
  "doubtful-txns-kept": (fixture) => fixture.write("dropped.20260101T000000000Z.doubtful", ""),
  "damaged-files-kept": (fixture) => fixture.write("damaged.20260101T000000Z.log.1", "x"),
  "replaced-files-kept": (fixture) => fixture.write("replaced.20260101T000000Z.log.1", "x"),
  "snapshots-piling-up": (fixture) =>
    range(10, 110).map((zxid) => fixture.write(`snapshot.${zxid}`, fixture.read("snapshot.0"))),
  "initialize-marker-left": (fixture) => fixture.write("../initialize", ""),
  "transaction-too-large znode-near-limit": (fixture) =>
    fixture.log(createBody("/big", Buffer.alloc(25_000))),
  "clock-behind-log": (fixture) => fixture.logAt(Date.now() + HOUR_MS),
  "clock-stepped-back": (fixture) => fixture.logAt(Date.now() - 2 * HOUR_MS),
  "elections-frequent": (fixture) => range(1, 6).map((epoch) => fixture.logEpoch(epoch)),
  "session-churn": (fixture) => fixture.log(...range(0, 3600).map(() => OPEN_SESSION)),
  "writes-mostly-failing": (fixture) =>
    fixture.log(...range(0, 3600).map(() => ({ type: OpCode.error, err: -110 }))),
  "znode-near-limit": (fixture) => fixture.log(createBody("/big", Buffer.alloc(9000))),
  "children-near-limit": (fixture) =>
    fixture.log(...range(1, 45).map((number) => createBody(`/n1/${longName(number)}`))),
  "ephemerals-near-limit": (fixture) =>
    fixture.log(
      OPEN_SESSION,
      ...range(1, 45).map((number) =>
        createBody(`/n${1 + (number % 9)}/${longName(number)}`, null, { ephemeral: true }),
      ),
    ),
  "sequence-near-overflow": (fixture) =>
    fixture.log(createBody("/n1/lock-2100000000", null, { parentCVersion: 2_100_000_001 })),
  "ephemerals-orphaned": (fixture) => fixture.log(createBody("/lock", null, { ephemeral: true })),
  "ttl-znodes-disabled": (fixture) => fixture.log(ttlBody("/lease", 60_000)),
  "acl-lost": (fixture) => {
    fixture.database.tree.loader.node("/lost", null, 77, ZERO_STAT);
    fixture.snapshot();
  },
  "acl-scheme-unavailable": (fixture) => fixture.log(guarded("sasl", "kafka")),
  "acl-plain-password": (fixture) => fixture.log(guarded("digest", "app:hunter2")),
  "reconfig-open": (fixture) =>
    (fixture.log(setAclBody("/zookeeper/config", OPEN, 1)).settings.reconfigEnabled = "true"),
  "quota-nearly-used": (fixture) => fixture.quota("/n1", "count=2,bytes=-1").log(createBody("/n1/a")),
  "quota-malformed": (fixture) => fixture.quota("/n1", "count=many"),
  "quota-not-enforced": (fixture) => fixture.quota("/n1", "count=-1,bytes=-1=;countHardLimit=40"),
  "quota-orphaned": (fixture) => fixture.quota("/gone", "count=5,bytes=-1"),
};

/** Only root could cause these faults, so the results of statfs and stat are stubbed. */
const IN_THE_MACHINE: Faults = {
  "disk-nearly-full": (fixture) => (fixture.machine = machineWith({ bavail: 5e5 })),
  "no-room-for-snapshot disk-nearly-full": (fixture) => (fixture.machine = machineWith({ bavail: 100 })),
  "inodes-exhausted": (fixture) => (fixture.machine = machineWith({ ffree: 3 })),
  "data-in-memory": (fixture) => (fixture.machine = machineWith({ type: 0x01021994 })),
  "data-on-network-share": (fixture) => (fixture.machine = machineWith({ type: 0x6969 })),
  "data-in-container-layer": (fixture) => (fixture.machine = machineWith({ type: 0x794c7630 })),
  "owners-mixed": (fixture) => {
    fixture.machine.stat = (path) =>
      path.endsWith("log.7")
        ? Object.assign(THIS_MACHINE.stat(path)!, { uid: 54321 })
        : THIS_MACHINE.stat(path);
  },
};

describe("the doctor on a data directory", () => {
  const faults = { ...IN_FILES, ...IN_THE_MACHINE };

  it.each(Object.entries(faults))("reports %s, and changes nothing", async (title, makeFault) => {
    const fixture = new DataFixture(newDirectory());
    makeFault(fixture);
    const before = fixture.fingerprint();
    const examination = await fixture.examine();
    expect(idsOf(examination)).toEqual(expectedBy(title));
    expectFormattedValues(examination);
    expect(JSON.stringify(examination)).not.toContain("hunter2");
    expect(fixture.fingerprint()).toEqual(before);
  });

  it("has a fault for every check", () => {
    expect(untested(Object.values(CATALOGUE).slice(6, 10), faults)).toEqual([]);
  });

  it("does not report the logs of a healthy dataLogDir as wrong data", async () => {
    const fixture = new DataFixture(newDirectory()).logEpoch(2).remove("snapshot", "log.1", "log.4", "log.7");
    expect(idsOf(await fixture.examine())).toEqual(["snapshot-missing"]);
  });

  it("reports nothing for healthy data", async () => {
    const fixture = new DataFixture(newDirectory()).logEpoch(1).epochs(1).quota("/n1", "count=9,bytes=-1");
    fixture.log(guarded("digest", "root:wCq26OHV37wIZ8dn+ub6CQ8WIRg="));
    expect(await fixture.examine()).toEqual({ findings: [], gaps: [] });
  });

  it("treats a new incomplete snapshot as one that Apache is writing, and an old one as damage", async () => {
    const fixture = new DataFixture(newDirectory());
    fixture.write("snapshot.9", fixture.read("snapshot.6").subarray(0, 200));
    expect(await fixture.examine()).toEqual({ findings: [], gaps: [expect.stringContaining("snapshot.9")] });
    utimesSync(fixture.path("snapshot.9"), 1, 1);
    expect(idsOf(await fixture.examine())).toEqual(["snapshot-damaged"]);
  });

  it("does not mistake a concurrent write that overtakes it for damage", async () => {
    const fixture = new DataFixture(newDirectory());
    const whole = fixture.read("log.7");
    const recordBytes = (whole.length - 16) / 3;
    const disk = createNodeDisk();
    const openRead = disk.openRead.bind(disk);
    let reads = 0;
    // Each pass finds zeros at the writer's position, and the writer's later bytes after them.
    disk.openRead = (path) => {
      const at = 16 + Math.min(reads, 2) * recordBytes;
      if (path.endsWith("log.7") && ++reads) fixture.write("log.7", Buffer.from(whole).fill(0, at, at + 40));
      return openRead(path);
    };
    expect(idsOf(await fixture.examine(disk))).toEqual([]);
    expect(idsOf(await fixture.examine())).toEqual(["log-damaged"]);
  });

  it.each(["standalone-basic", "standalone-fuzzy", "standalone-nodigest", "ensemble/s1", "reconfig/s4"])(
    "reads Apache's %s under any name",
    async (vector) => {
      const source = join(
        import.meta.dirname,
        "../../../../golden/vectors/apache-3.8.0",
        vector,
        "version-2",
      );
      const dataDir = newDirectory();
      for (const name of readdirSync(source)) {
        const content = readFileSync(join(source, name));
        writeFileSync(
          join(dataDir, name.replace(/\.gz$/, "")),
          name.endsWith(".gz") ? gunzipSync(content) : content,
        );
      }
      const machine = { ...machineWith(), nowMs: () => Date.UTC(2100, 0) };
      expect(await examineData({ dataDir, dataLogDir: dataDir, config: undefined }, machine)).toEqual({
        findings: [],
        gaps: [],
      });
    },
  );
});
