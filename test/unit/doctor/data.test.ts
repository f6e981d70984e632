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
import { ZERO_STAT } from "../../../src/core/tree/system-znodes.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { CATALOGUE } from "../../../src/tools/doctor/catalogue.ts";
import { examineData } from "../../../src/tools/doctor/data/examine-data.ts";
import { THIS_MACHINE } from "../../../src/tools/doctor/machine.ts";
import { HOUR_MS } from "../../../src/tools/doctor/units.ts";
import { logBytes, range } from "../../support/data/storage.ts";
import { apply, createBody, OPEN, setAclBody, ttlBody } from "../../support/data/tree.ts";
import { DataSite } from "./data-site.ts";
import { directories, expectedBy, idsOf, machineWith, untested } from "./helpers.ts";

type Faults = Record<string, (site: DataSite) => unknown>;

const newDirectory = directories();
const OPEN_SESSION = { type: OpCode.createSession, timeOut: 4000 } as const;
const longName = (number: number): string => String(number).padStart(200, "0");
const guarded = (scheme: string, id: string) =>
  createBody("/guarded", null, { acl: [{ perms: 31, id: { scheme, id } }] });

const IN_FILES: Faults = {
  "file-unreadable": (site) => symlinkSync("unmounted/log.a", site.path("log.a")),
  "log-damaged": (site) => site.flip("log.7", 50),
  "log-gap": (site) => site.log(createBody("/a")).remove("log.7"),
  "log-zeroed": (site) => site.logWithHole(),
  "epoch-gap": (site) =>
    site.logEpoch(1).log(createBody("/lost")).logEpoch(2).remove("log.100000002").epochs(2),
  "histories-mixed": (site) => site.write("log.8", logBytes([8])),
  "snapshot-missing": (site) => site.remove("snapshot"),
  "no-usable-snapshot snapshot-damaged": (site) =>
    site.remove("snapshot.0", "snapshot.3").flip("snapshot.6", 10),
  "format-too-new": (site) => site.flip("log.7", 7),
  "snapshot-damaged": (site) => site.flip("snapshot.6", 10),
  "old-log-damaged": (site) => site.flip("log.1", 50),
  "log-torn": (site) => site.write("log.7", site.read("log.7").subarray(0, -20)),
  "log-without-header": (site) => site.write("log.a", ""),
  "log-misnamed": (site) => renameSync(site.path("log.4"), site.path("log.5")),
  "logs-missing": (site) => site.remove("log"),
  "log-ends-inside-snapshot": (site) => {
    const begun = site.database.snapshotSource();
    site.log(createBody("/meanwhile")).snapshot(begun).remove("log.a");
  },
  "stored-digest-mismatch": (site) => {
    apply(site.database.tree, 9, createBody("/only-on-the-leader"));
    site.log(createBody("/a"));
  },
  "repair-pending": (site) => site.epochs("1 damaged", 1),
  "epoch-file-invalid": (site) => site.epochs("", 1),
  "epochs-inconsistent": (site) => site.epochs(5, 2),
  "current-epoch-behind": (site) => site.logEpoch(2).epochs(1, 2),
  "epochs-without-data": (site) => site.epochs(3).remove("log", "snapshot"),
  "epoch-near-limit": (site) => site.epochs(2_000_000),
  "member-data-standalone": (site) => (site.epochs(1).settings = {}),
  "data-writable": (site) => chmodSync(site.path(""), 0o777),
  "directory-nested": (site) => mkdirSync(site.path("version-2")),
  "files-renamed": (site) => renameSync(site.path("log.1"), site.path("log.1.gz")),
  "snapshot-abandoned": (site) =>
    utimesSync(site.write("snapshot.9.tmp", "ZKSN").path("snapshot.9.tmp"), 1, 1),
  "install-unfinished": (site) =>
    renameSync(site.snapshot().path("snapshot.9"), site.path("install.snapshot.9")),
  "damaged-files-kept": (site) => site.write("damaged.20260101T000000Z.log.1", "x"),
  "replaced-files-kept": (site) => site.write("replaced.20260101T000000Z.log.1", "x"),
  "snapshots-piling-up": (site) =>
    range(10, 110).map((zxid) => site.write(`snapshot.${zxid}`, site.read("snapshot.0"))),
  "initialize-marker-left": (site) => site.write("../initialize", ""),
  "transaction-too-large znode-near-limit": (site) => site.log(createBody("/big", Buffer.alloc(25_000))),
  "clock-behind-log": (site) => site.logAt(Date.now() + HOUR_MS),
  "clock-stepped-back": (site) => site.logAt(Date.now() - 2 * HOUR_MS),
  "elections-frequent": (site) => range(1, 6).map((epoch) => site.logEpoch(epoch)),
  "session-churn": (site) => site.log(...range(0, 3600).map(() => OPEN_SESSION)),
  "writes-mostly-failing": (site) =>
    site.log(...range(0, 3600).map(() => ({ type: OpCode.error, err: -110 }))),
  "znode-near-limit": (site) => site.log(createBody("/big", Buffer.alloc(9000))),
  "children-near-limit": (site) =>
    site.log(...range(1, 45).map((number) => createBody(`/n1/${longName(number)}`))),
  "ephemerals-near-limit": (site) =>
    site.log(
      OPEN_SESSION,
      ...range(1, 45).map((number) =>
        createBody(`/n${1 + (number % 9)}/${longName(number)}`, null, { ephemeral: true }),
      ),
    ),
  "sequence-near-overflow": (site) =>
    site.log(createBody("/n1/lock-2100000000", null, { parentCVersion: 2_100_000_001 })),
  "ephemerals-orphaned": (site) => site.log(createBody("/lock", null, { ephemeral: true })),
  "ttl-znodes-disabled": (site) => site.log(ttlBody("/lease", 60_000)),
  "acl-lost": (site) => {
    site.database.tree.loader.node("/lost", null, 77, ZERO_STAT);
    site.snapshot();
  },
  "acl-scheme-unavailable": (site) => site.log(guarded("sasl", "kafka")),
  "acl-plain-password": (site) => site.log(guarded("digest", "app:hunter2")),
  "reconfig-open": (site) =>
    (site.log(setAclBody("/zookeeper/config", OPEN, 1)).settings.reconfigEnabled = "true"),
  "quota-nearly-used": (site) => site.quota("/n1", "count=2,bytes=-1").log(createBody("/n1/a")),
  "quota-malformed": (site) => site.quota("/n1", "count=many"),
  "quota-not-enforced": (site) => site.quota("/n1", "count=-1,bytes=-1=;countHardLimit=40"),
  "quota-orphaned": (site) => site.quota("/gone", "count=5,bytes=-1"),
};

/** Only root could cause these faults, so the results of statfs and stat are stubbed. */
const IN_THE_MACHINE: Faults = {
  "disk-nearly-full": (site) => (site.machine = machineWith({ bavail: 5e5 })),
  "no-room-for-snapshot disk-nearly-full": (site) => (site.machine = machineWith({ bavail: 100 })),
  "inodes-exhausted": (site) => (site.machine = machineWith({ ffree: 3 })),
  "data-in-memory": (site) => (site.machine = machineWith({ type: 0x01021994 })),
  "data-on-network-share": (site) => (site.machine = machineWith({ type: 0x6969 })),
  "data-in-container-layer": (site) => (site.machine = machineWith({ type: 0x794c7630 })),
  "owners-mixed": (site) => {
    site.machine.stat = (path) =>
      path.endsWith("log.7")
        ? Object.assign(THIS_MACHINE.stat(path)!, { uid: 54321 })
        : THIS_MACHINE.stat(path);
  },
};

describe("the doctor on a data directory", () => {
  const faults = { ...IN_FILES, ...IN_THE_MACHINE };

  it.each(Object.entries(faults))("reports %s, and changes nothing", async (title, makeFault) => {
    const site = new DataSite(newDirectory());
    makeFault(site);
    const before = site.fingerprint();
    const examination = await site.examine();
    expect(idsOf(examination)).toEqual(expectedBy(title));
    expect(JSON.stringify(examination)).not.toMatch(/undefined|NaN|\[object|hunter2/);
    expect(site.fingerprint()).toEqual(before);
  });

  it("has a fault for every check", () => {
    expect(untested(Object.values(CATALOGUE).slice(6, 10), faults)).toEqual([]);
  });

  it("does not report the logs of a healthy dataLogDir as wrong data", async () => {
    const site = new DataSite(newDirectory()).logEpoch(2).remove("snapshot", "log.1", "log.4", "log.7");
    expect(idsOf(await site.examine())).toEqual(["snapshot-missing"]);
  });

  it("reports nothing for healthy data", async () => {
    const site = new DataSite(newDirectory()).logEpoch(1).epochs(1).quota("/n1", "count=9,bytes=-1");
    site.log(guarded("digest", "root:wCq26OHV37wIZ8dn+ub6CQ8WIRg="));
    expect(await site.examine()).toEqual({ findings: [], gaps: [] });
  });

  it("treats a new incomplete snapshot as one that Apache is writing, and an old one as damage", async () => {
    const site = new DataSite(newDirectory());
    site.write("snapshot.9", site.read("snapshot.6").subarray(0, 200));
    expect(await site.examine()).toEqual({ findings: [], gaps: [expect.stringContaining("snapshot.9")] });
    utimesSync(site.path("snapshot.9"), 1, 1);
    expect(idsOf(await site.examine())).toEqual(["snapshot-damaged"]);
  });

  it("does not mistake a concurrent write that overtakes it for damage", async () => {
    const site = new DataSite(newDirectory());
    const whole = site.read("log.7");
    const recordBytes = (whole.length - 16) / 3;
    const disk = createNodeDisk();
    const openRead = disk.openRead.bind(disk);
    let reads = 0;
    // Each pass finds zeros at the writer's position, and the writer's later bytes after them.
    disk.openRead = (path) => {
      const at = 16 + Math.min(reads, 2) * recordBytes;
      if (path.endsWith("log.7") && ++reads) site.write("log.7", Buffer.from(whole).fill(0, at, at + 40));
      return openRead(path);
    };
    expect(idsOf(await site.examine(disk))).toEqual([]);
    expect(idsOf(await site.examine())).toEqual(["log-damaged"]);
  });

  it.each(["standalone-basic", "standalone-fuzzy", "standalone-nodigest", "ensemble/s1", "reconfig/s4"])(
    "reads Apache's %s under any name",
    async (vector) => {
      const source = join(import.meta.dirname, "../../golden/vectors/apache-3.8.0", vector, "version-2");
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
