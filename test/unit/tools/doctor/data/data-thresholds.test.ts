import { type Stats, type StatsFs, statSync } from "node:fs";
import { expect, test } from "vitest";
import { emptyDatabase } from "../../../../../src/backup/snapshot-stream.ts";
import { configFromEntries } from "../../../../../src/config/load.ts";
import { runChecks } from "../../../../../src/monitor/health/check.ts";
import type { DataFacts } from "../../../../../src/tools/doctor/data/data-facts.ts";
import { DIRECTORY_CHECKS } from "../../../../../src/tools/doctor/data/directory-checks.ts";
import { RECOVERY_CHECKS } from "../../../../../src/tools/doctor/data/recovery-checks.ts";
import { Traffic } from "../../../../../src/tools/doctor/data/scan-log.ts";
import { TRAFFIC_CHECKS } from "../../../../../src/tools/doctor/data/traffic-checks.ts";
import { newDisk, recoverZxids, zx } from "../../../../support/data/storage.ts";
import { machineWith } from "../../../../support/doctor/helpers.ts";
import { type Overrides, override } from "../../../../support/override.ts";
import { memberConfig } from "../../../../support/servers/server-parts.ts";

const MIB = 2 ** 20;
const NOW_MS = 10_000_000;
const MACHINE = { ...machineWith(), nowMs: () => NOW_MS, stat: () => undefined };
const HEALTHY: DataFacts = {
  config: undefined,
  unreadable: [],
  gaps: [],
  rejections: [],
  isUnderRepair: false,
  traffic: new Traffic(NOW_MS),
  snapDir: "/snap",
  logDir: "/log",
  dataDir: "/a",
  dataLogDir: "/b",
  snapshots: [],
  logs: [],
  entries: [],
  machine: MACHINE,
  reclaimableBytes: new Map(),
};
const config = configFromEntries({
  dataDir: "/a",
  clientPort: "2181",
  "autopurge.snapRetainCount": "50",
  "jute.maxbuffer": "10000",
  "jute.maxbuffer.extrasize": "2000",
});

const volume = (directory: string, fields: Partial<StatsFs>) => ({
  machine: {
    ...MACHINE,
    volume: (path: string) => machineWith(path === directory ? fields : {}).volume(path),
  },
});
const stats = (byPath: Record<string, Overrides<Stats> | undefined>) => ({
  machine: {
    ...MACHINE,
    stat: (path: string) => byPath[path] && override(statSync(import.meta.filename), byPath[path]),
  },
});
const traffic = (fields: Overrides<Traffic>) => ({ traffic: override(new Traffic(NOW_MS), fields) });
const recent = (fields: Partial<Traffic["recent"]>) => traffic({ recent: fields });
type Snapshot = DataFacts["snapshots"][number];
type Log = DataFacts["logs"][number];
const FILE = { name: "file", path: "file", zxid: zx(1), bytes: 100 };
const snapshot = (fields: Overrides<Snapshot> = {}) =>
  override<Snapshot>({ ...FILE, damage: undefined }, fields);
const log = (fields: Overrides<Log> = {}) =>
  override<Log>(
    { ...FILE, firstZxid: FILE.zxid, end: { kind: "clean", offset: 100, detail: "", recordsAfter: 0 } },
    fields,
  );
const RECOVERED = { ...(await recoverZxids(newDisk())), target: emptyDatabase(), lastZxid: zx(2 ** 33) };
const entry = (name: string) => ({ entries: [{ name, path: name }] });

/** Tests that a check reports the facts with each of `bad`, and with none of `good`. */
function threshold<const T>(
  id: string,
  good: T[],
  bad: T[],
  factsWith: (value: T) => Partial<DataFacts>,
): void {
  test(`${id} reports ${bad.join(", ")}, but not ${good.map(String).join(", ")}`, () => {
    const checks = [...DIRECTORY_CHECKS, ...RECOVERY_CHECKS, ...TRAFFIC_CHECKS].filter(
      (check) => check.id === id,
    );
    expect(
      [...good, ...bad].filter((value) => runChecks(checks, { ...HEALTHY, ...factsWith(value) }).length > 0),
    ).toEqual(bad);
  });
}

threshold("disk-nearly-full", ["/other"], ["/snap", "/log"], (path) => volume(path, { bavail: 0 }));
threshold("disk-nearly-full", [2 ** 34], [1], (bytes) => ({
  ...volume("/log", { bavail: 0 }),
  reclaimableBytes: new Map([["/log", bytes]]),
}));
threshold("no-room-for-snapshot", [164], [163, 0], (bavail) => ({
  ...volume("/snap", { bavail, bsize: MIB }),
  snapshots: [snapshot({ bytes: 100 * MIB }), snapshot({ bytes: 1 })],
}));
threshold("no-room-for-snapshot", [0], [1], (blocks) => volume("/snap", { blocks, bavail: 0 }));
threshold("inodes-exhausted", [1000], [999, 0], (ffree) => volume("/log", { ffree }));
threshold("inodes-exhausted", [0], [1], (files) => volume("/log", { files, ffree: 0 }));
threshold("data-in-memory", [0xef53], [0x01021994, 0x858458f6], (type) => volume("/log", { type }));
threshold("data-on-network-share", [0xef53], [0x6969, 0xff534d42, 0xfe534d42], (type) =>
  volume("/log", { type }),
);
threshold("data-writable", [0o775], [0o702], (mode) => stats({ "/log": { mode } }));
threshold("owners-mixed", [7, undefined], [0, 8], (uid) => ({
  snapshots: [snapshot({ path: "a" })],
  logs: [log({ path: "b" })],
  ...stats({ a: { uid: 7 }, b: uid === undefined ? undefined : { uid } }),
}));
threshold("files-renamed", ["log.a", "snapshot.1.gz", "snapshot.1.tmp"], ["log.1.gz"], entry);
threshold("snapshots-piling-up", [150], [151], (count) => ({
  config,
  snapshots: Array(count).fill(snapshot()),
}));
threshold("initialize-marker-left", [0], [1], (count) => ({
  logs: Array(count).fill(log()),
  ...stats({ "/b/initialize": {} }),
}));

threshold("old-log-damaged", ["clean", "torn"], ["corrupt", "foreign"], (kind) => ({
  recovered: RECOVERED,
  logs: [log({ end: { kind } })],
}));
threshold("log-without-header", [16], [15, 0], (bytes) => ({ logs: [log({ bytes })] }));
threshold("log-misnamed", [5, undefined], [4, 6], (firstZxid) => ({ logs: [log({ zxid: 5, firstZxid })] }));
threshold("logs-missing", [0, 2 ** 32], [1], (zxid) => ({
  config,
  snapshots: [snapshot({ zxid: 5 }), snapshot({ zxid })],
}));
threshold("logs-missing", ["observer"], ["participant"], (peerType) => ({
  config: memberConfig({ ensemble: { peerType } }),
  snapshots: [snapshot({ zxid: 5 }), snapshot({ zxid: 1 })],
}));
threshold("current-epoch-behind", [1], [2, 3], (acceptedEpoch) => ({
  recovered: RECOVERED,
  currentEpoch: 1,
  acceptedEpoch,
}));
threshold("current-epoch-behind", [2, undefined], [0, 1], (currentEpoch) => ({
  recovered: RECOVERED,
  currentEpoch,
  acceptedEpoch: 2,
}));
threshold("epochs-without-data", [true], [false], (isUnderRepair) => ({ currentEpoch: 1, isUnderRepair }));
threshold("epochs-without-data", ["logs", "snapshots"], ["entries"], (kind) => ({
  currentEpoch: 1,
  [kind]: [{ logs: log(), snapshots: snapshot(), entries: FILE }[kind]],
}));
threshold("epoch-near-limit", [1_048_575], [1_048_576], (acceptedEpoch) => ({ acceptedEpoch }));

threshold("transaction-too-large", [12_000], [12_001], (bytes) => ({
  config,
  ...traffic({ largest: { zxid: 1, bytes } }),
}));
threshold("clock-behind-log", [-NOW_MS, 300_000], [300_001], (aheadMs) =>
  traffic({ lastZxid: 1, lastTimeMs: NOW_MS + aheadMs }),
);
threshold("clock-stepped-back", [60_000], [60_001], (stepBackMs) => recent({ stepBackMs }));
threshold("elections-frequent", [5], [6], (elections) => recent({ elections }));
threshold("session-churn", [3600], [3601], (sessions) => recent({ sessions, txns: 4000 }));
threshold("session-churn", [5000], [5001], (sessions) => recent({ sessions, txns: 20_000 }));
threshold("writes-mostly-failing", [3600], [3601], (failures) => recent({ failures, txns: 4000 }));
threshold("writes-mostly-failing", [10_000], [10_001], (failures) => recent({ failures, txns: 20_000 }));
