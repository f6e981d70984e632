// The records that 5f255831 added for failures and restores. Its own code writes them, and today's reads them.
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { cpSync, existsSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, it } from "vitest";
import { BackupArchive, isReadable } from "../../src/backup/backup-archive.ts";
import { directoryStore } from "../../src/backup/locations/directory-store.ts";
import { connect, op } from "../../src/client/index.ts";
import * as recipes from "../../src/recipes/index.ts";
import { JOB_RECORD } from "../../src/recipes/scheduling/job-store.ts";
import { parseStored } from "../../src/recipes/shared/stored-json.ts";
import { openDataDirectory } from "../../src/storage/directory/data-directory.ts";
import { createNodeDisk } from "../../src/storage/node-disk.ts";
import type * as setAside from "../../src/storage/set-aside/set-aside.ts";
import type * as setRetention from "../../src/storage/set-aside/set-retention.ts";
import * as testing from "../../src/testing/index.ts";
import * as plans from "../../src/tools/apply/directory/saved-plan.ts";
import { hostScript } from "../../src/tools/apply/script/host-script.ts";
import { directoryWith } from "../support/cli/directories.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { releasedCommand, releasedModules } from "../support/release/released-code.ts";
import { RELEASES, recordedLines } from "../support/release/releases.ts";
import { listing, menagerie, OWNER, SETTINGS } from "../support/release/stored-data.ts";
import { inFullTier } from "../support/suites/tiers.ts";
import { until } from "../support/until.ts";

const RELEASE = RELEASES.find(({ commit }) => commit === "5f255831")!;
const MODULES = [
  "recipes/index",
  "testing/index",
  "storage/set-aside/set-aside",
  "storage/set-aside/set-retention",
  "tools/apply/directory/saved-plan",
];
const DEADLINE_MS = 50_000;
let command: string;
let release: typeof recipes & typeof testing & typeof setAside & typeof setRetention & typeof plans;

beforeAll(async () => {
  command = await releasedCommand(RELEASE.commit);
  release = await releasedModules(RELEASE.commit, ...MODULES);
});

const released = (...args: string[]) => promisify(execFile)(process.execPath, [command, ...args]);
const fail = () => Promise.reject(new Error("out of paper"));
const onDisk = (dataDir: string) => ({ storage: "disk", dataDir, settings: SETTINGS }) as const;

async function today(...args: string[]): Promise<string> {
  const { code, out, err } = await runMenagerie(args);
  expect(code, out + err).toBe(0);
  return out;
}

async function applicationsOn({ connectString }: testing.TestServer): Promise<string> {
  return (await runMenagerie(["apps", "--json", "--server", connectString])).out;
}

/** Adds a znode of 600 kB for each path. */
async function grow(dataDir: string, ...paths: string[]): Promise<void> {
  await using server = await release.startTestServer(onDisk(dataDir));
  await using zk = await server.connect();
  for (const path of paths) await zk.create(path, { data: randomBytes(600_000) });
}

async function partsIn(location: string) {
  return (await new BackupArchive(directoryStore(createNodeDisk(), location)).catalog()).filter(isReadable);
}

it("a full backup that has only replaced a long series does not count towards --keep", async () => {
  const [dataDir, location] = [directoryWith(), directoryWith()];
  for (const paths of [["/a"], ["/b", "/c"]]) {
    await grow(dataDir, ...paths);
    await released("backup", location, "--data-dir", dataDir);
  }
  const before = await partsIn(location);
  expect(before.at(-1)!.regularMs).toBe(before[0]!.to.timeMs);
  await today("backup", location, "--data-dir", dataDir, "--keep", "1");
  expect(await partsIn(location)).toEqual(before);
});

it("the next backup repeats the time of a gap", async () => {
  const [original, dataDir, location] = [directoryWith(), directoryWith(), directoryWith()];
  await grow(original, "/a");
  await released("backup", location, "--data-dir", original);
  await released("restore", location, "--data-dir", dataDir, "--end-sessions");
  await grow(dataDir, "/b");
  await released("backup", location, "--data-dir", dataDir, "--full");
  const { lastGapMs } = (await partsIn(location)).at(-1)!;
  expect(lastGapMs).toBeGreaterThan(0);
  await grow(dataDir, "/c");
  await today("backup", location, "--data-dir", dataDir, "--full");
  expect((await partsIn(location)).at(-1)).toMatchObject({ lastGapMs });
  await today("backup", "verify", location);
});

it("a snapshot that was restored without its sessions opens in its later epoch", async () => {
  const dataDir = directoryWith();
  await released(
    "restore",
    join(RELEASE.recording, "tools/backups"),
    "--data-dir",
    dataDir,
    "--end-sessions",
  );
  await using server = await testing.startTestServer(onDisk(dataDir));
  const zk = await server.connect(OWNER);
  const persistent = (lines: string[]) => lines.filter((line) => !line.includes("/container"));
  const lines = await listing(zk);
  expect(persistent(lines)).toEqual(persistent(recordedLines(RELEASE, "tools/later.txt")));
  expect(lines.filter((line) => line.includes("/ephemeral "))).toEqual([]);
  expect(zk.lastZxid).toBeGreaterThan(1000 * 2 ** 32);
});

it.each([
  [true, "end"],
  [false, "keep"],
])(
  "an interrupted restore with endsSessions=%s tells the remaining hosts: %s",
  async (endsSessions, word) => {
    const directory = join(directoryWith(), "ensemble");
    await released("init", "127.0.0.1", "--dir", directory);
    release.savePlan({ ...release.savedPlan(directory)!, origin: "backup", restore: { endsSessions } });
    const plan = plans.savedPlan(directory)!;
    expect(hostScript(plan, plan.hosts[0]!, plan.origin)).toContain(`restore_sessions=${word}\n`);
  },
);

it("a set whose spare files were deleted keeps its set-aside txns", async () => {
  const dataDir = directoryWith();
  const folder = join(dataDir, "version-2");
  cpSync(join(RELEASE.recording, "tools/set-aside"), folder, { recursive: true });
  const marker = readdirSync(folder).find((name) => name.endsWith(".doubtful"))!;
  renameSync(join(folder, marker), join(folder, marker.replace("doubtful", "uncommitted")));
  const txns = () => menagerie(["log", dataDir, "--set-aside", "--json"]);
  const before = await txns();
  const disk = createNodeDisk();
  const files = { disk, directory: await openDataDirectory({ disk, dataDir }) };
  const set = (await release.listSets(files))[0]!;
  expect(
    await new release.SetAside(files, set.name).remove(await release.spareFiles(files, set)),
  ).not.toEqual([]);
  await files.directory.release();
  await (await testing.startTestServer(onDisk(dataDir))).close();
  expect(before).toContain("/c");
  expect(await txns()).toBe(before);
});

it("a log with the check-only txns of grace opens, and its backup verifies", async () => {
  const [dataDir, location] = [directoryWith(), directoryWith()];
  await using older = await release.startTestServer(onDisk(dataDir));
  const zk = await older.connect();
  await zk.create("/lock");
  await today("backup", location, "--data-dir", dataDir);
  await zk.multi([op.check("/lock")]);
  await zk.create("/after");
  const written = await listing(zk);
  await older.close();
  await today("backup", location, "--data-dir", dataDir);
  await today("backup", "verify", location);
  await using newer = await testing.startTestServer(onDisk(dataDir));
  expect(await listing(await newer.connect())).toEqual(written);
});

it("a job's failing machine is shown during its next run, and stays recorded after today's", async () => {
  await using server = await release.startTestServer();
  const zk = await server.connect();
  await using newer = await connect(server.connectString);
  const record = async () => parseStored(JOB_RECORD, (await zk.get("/job/last-run")).data);
  await using broken = new release.ScheduledJob(zk, "/job", { identifier: "broken" });
  await using standby = new release.ScheduledJob(zk, "/job", { identifier: "standby" });
  await using upgraded = new recipes.ScheduledJob(newer, "/job", { identifier: "upgraded" });
  const dueMs = Date.now() - 10_000;
  await expect(broken.run(dueMs, fail)).rejects.toThrow("paper");
  await standby.run(dueMs, () => {});
  expect(await record()).toMatchObject({ machine: "broken", failing: ["broken"], hasStandby: true });
  const failWithReport = async () => Promise.reject(new Error(await applicationsOn(server)));
  await expect(broken.run(dueMs + 1000, failWithReport)).rejects.toThrow("The previous run failed");
  await upgraded.run(dueMs + 2000, () => {});
  expect(await record()).toMatchObject({ machine: "upgraded", failing: ["broken"] });
});

it("the notice of a partition's handler that has returned is shown", async () => {
  await using server = await release.startTestServer();
  const options = { partitions: ["a"], handler() {}, onWarning() {} };
  await using _worker = await new release.PartitionWorker(await server.connect(), "/feeds", options).start();
  await until(
    "apps shows it",
    async () => (await applicationsOn(server)).includes("has returned"),
    DEADLINE_MS,
  );
});

// A quarantine needs eight seconds of failures.
it.each(inFullTier("today's worker"))(
  "the quarantine that the release's planner stores stops %s",
  async () => {
    await using server = await release.startTestServer();
    await using newer = await connect(server.connectString);
    const partitions = ["a", "b"];
    const warnings: unknown[] = [];
    await using healthy = await new release.PartitionWorker(await server.connect(), "/feeds", {
      partitions,
      handler: (_, { signal }) => once(signal, "abort"),
    }).start();
    await using _broken = await new recipes.PartitionWorker(newer, "/feeds", {
      partitions,
      handler: fail,
      onError() {},
      onWarning: (warning) => warnings.push(warning),
    }).start();
    await until(
      "the worker learns of its quarantine",
      () => warnings.join().includes("keep failing"),
      DEADLINE_MS,
    );
    await until("its partition has moved", () => healthy.owned.length === 2, DEADLINE_MS);
  },
);

it("the last known instances in discovery's file are used", async () => {
  await using server = await release.startTestServer();
  const zk = await server.connect();
  const options = {
    cacheFile: join(directoryWith(), "services"),
    whenEmpty: "last-known",
    onWarning() {},
  } as const;
  const written = await new release.ServiceDiscovery(zk, "/services", options).start();
  const isStored = (address: string) => () =>
    existsSync(options.cacheFile) && readFileSync(options.cacheFile, "utf8").includes(address);
  const provider = new release.ServiceDiscovery(zk, "/services");
  await provider.register({ name: "gone", address: "10.0.0.7", port: 80 });
  await until("the file has the instance", isStored("10.0.0.7"), DEADLINE_MS);
  await provider.close();
  await written.register({ name: "later", address: "10.0.0.8", port: 80 });
  await until("the file is written after its departure", isStored("10.0.0.8"), DEADLINE_MS);
  await written.close();
  await using newer = await connect(server.connectString);
  await using read = await new recipes.ServiceDiscovery(newer, "/services", options).start();
  expect(read.instances("gone")).toMatchObject([{ address: "10.0.0.7" }]);
});
