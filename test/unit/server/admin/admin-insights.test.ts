import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { Summary } from "../../../../src/base/summary.ts";
import { hideSecrets } from "../../../../src/config/hide-secrets.ts";
import { configFromEntries, loadConfig } from "../../../../src/config/load.ts";
import { allOptions } from "../../../../src/config/schema.ts";
import { ServerStats } from "../../../../src/core/pipeline/accounting/server-stats.ts";
import { RecentChanges } from "../../../../src/server/admin/change-feed.ts";
import { LoadSamples } from "../../../../src/server/admin/load-samples.ts";
import { memberLocations } from "../../../../src/server/admin/member-locations.ts";
import { settingsInEffect } from "../../../../src/server/admin/settings-in-effect.ts";
import { DiskWatch } from "../../../../src/server/disk/disk-watch.ts";
import { FeedHub } from "../../../../src/server/feed/feed-hub.ts";
import { FEED_LIMITS } from "../../../../src/server/feed/limits.ts";
import { EVENTS_PER_KIND_MAX, Timeline } from "../../../../src/server/observability/timeline.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { ManualPorts } from "../../../support/core/manual-ports.ts";
import { expectFormattedValues } from "../../../support/formatted-values.ts";
import { RecordedLog } from "../../../support/servers/test-server.ts";
import { servingCluster, write } from "../../../support/zab/cluster-fixtures.ts";

function recording() {
  const ports = new ManualPorts();
  const state = { resets: 0, lateMs: 0, probes: 0 };
  const clock = { now: () => ({ elapsedMs: ports.nowMs + state.lateMs, wallMs: ports.nowMs }) };
  const parts = { timeline: new Timeline(clock), stats: new ServerStats(), syncs: new Summary() };
  const gauges = () => ({ connections: 300, outstanding_requests: 0, znodes: 1, data_bytes: 0, watches: 0 });
  const history = new LoadSamples({
    ...parts,
    clock,
    timer: ports.timer,
    slowSyncMs: 1000,
    resets: () => state.resets,
    probes: () => state.probes,
    gauges,
  });
  const next = () => {
    for (const last = history.samples.at(-1); history.samples.at(-1) === last;) ports.tick();
    return history.samples.at(-1);
  };
  return { ...parts, state, history, next };
}

describe("the load history", () => {
  test("has separate numbers for each interval, also across a reset, for one hour", () => {
    const { stats, syncs, state, history, next } = recording();
    const read = (count: number, ms: number) =>
      Array.from({ length: count }, () => stats.readLatency.add(ms));
    read(90, 1);
    read(10, 40);
    for (const ms of [2, 5]) syncs.add(ms);
    expect(next()).toMatchObject({
      reads_per_s: 20,
      read_p50_ms: 1,
      read_p99_ms: 40,
      write_p50_ms: null,
      fsync_avg_ms: 3.5,
    });
    read(5, 7);
    expect(next()).toMatchObject({ reads_per_s: 1, read_p99_ms: 7, fsync_max_ms: null });
    stats.readLatency.reset();
    state.resets++;
    read(200, 3);
    expect(next()).toMatchObject({ reads_per_s: 40, read_p99_ms: 3 });
    for (let count = 0; count < 720; count++) next();
    expect([history.samples.length, history.samples[0]!.time]).toEqual([720, 20_000]);
  });

  test("leaves the dashboard's probes out of the rate", () => {
    const { stats, state, next } = recording();
    const rates = [10, 0, 20].map((probes) => {
      for (let count = 0; count < 15; count++) stats.readLatency.add(1);
      state.probes += probes;
      return next()!.reads_per_s;
    });
    expect(rates).toEqual([1, 3, 0]);
  });
});

describe("the timeline", () => {
  test("has pauses, slow writes, and each reconnect storm once", () => {
    const { stats, syncs, state, timeline, next } = recording();
    state.lateMs = 1500;
    syncs.add(1200);
    for (const count of [149, 150, 400]) {
      stats.counters.connection_request_count += count;
      next();
    }
    expect(timeline.events().map(({ text }) => text)).toEqual([
      "The server paused for at least 1500 ms",
      "A write to the transaction log took 1200 ms",
      "150 clients connected within 5 s",
    ]);
  });

  test("reports that a disk is low, that the rest has halved, and that it has recovered", async () => {
    const { clock, timer } = new ManualPorts();
    const timeline = new Timeline(clock);
    const free = [50, 19, 21, 18, 9, 8, 30, 40];
    const log = new RecordedLog();
    const watch = new DiskWatch(
      ["/d", "/d"],
      async () => ({ freeBytes: free.shift()!, totalBytes: 100 }),
      timeline,
      { clock, timer, log },
    );
    while (free.length > 0) expect(await watch.disks()).toHaveLength(1);
    expect(timeline.events().map(({ level }) => level)).toEqual(["warn", "warn", "info"]);
    expect(log.lines.map(({ fields }) => fields.freeBytes)).toEqual([19, 9, 30]);
  });

  test("keeps an election however many snapshots follow", () => {
    const { timeline } = recording();
    timeline.add("election", "warn", "");
    for (let count = 0; count < 500; count++) timeline.add("snapshot", "info", "");
    expect([timeline.events().length, timeline.events()[0]!.kind]).toEqual([
      EVENTS_PER_KIND_MAX + 1,
      "election",
    ]);
  });
});

test("a follower records changes only while they are being requested", () => {
  const cluster = servingCluster(3);
  const ports = new ManualPorts();
  const feed = new RecentChanges(
    new FeedHub({
      machine: () => cluster.peer(1).server!,
      readHistorical: async () => "unused",
      clock: ports.clock,
      timer: ports.timer,
      log: SILENT_LOG,
      readersMax: 1,
      limits: FEED_LIMITS,
    }),
  );
  feed.read([]);
  write(cluster, 3, "/a");
  const { changes, cursor } = feed.read([]);
  expect(changes).toMatchObject([{ kind: "created", path: "/a" }]);
  for (const end = ports.nowMs + FEED_LIMITS.lingerMs; ports.nowMs < end;) ports.tick();
  expect(cluster.peer(1).database.observers.size).toBe(0);
  expect(feed.read([], cursor)).toMatchObject({ changes: [], hasGap: true });
});

describe("the settings", () => {
  test("have the value in effect, its source and its default, and no secret", () => {
    const directory = mkdtempSync(join(tmpdir(), "settings-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const file = join(directory, "zoo.cfg");
    const lines = [
      "tickTime=1000",
      `dataDir=${directory}`,
      "admin.enableServer=true",
      "autopurge.snapRetainCount=1",
    ];
    writeFileSync(file, [...lines, "ssl.keyStore.password=s3cr3t"].join("\n"));
    const settings = settingsInEffect(loadConfig(file, ["-Dzookeeper.snapCount=500"]));
    expect(Object.fromEntries(settings.map((each) => [each.key, each]))).toMatchObject({
      tickTime: { value: "1000", source: "file", origin: `${file}:1` },
      snapCount: { value: "500", default: "100000", source: "flag", origin: "-Dzookeeper.snapCount" },
      minSessionTimeout: { value: "2000", source: "default" },
      preAllocSize: { value: "65536" },
      forceSync: { value: "yes" },
      "autopurge.snapRetainCount": { value: "3" },
      "ssl.keyStore.password": { value: "***" },
    });
    expectFormattedValues(settings);
    expect(JSON.stringify(settings)).not.toContain("s3cr3t");
  });

  test("include the committed membership", () => {
    const membership = ["server.1=a:2888:3888:participant;0.0.0.0:2181", "version=100000000"];
    expect(settingsInEffect(configFromEntries({ dataDir: "/none" }), membership).at(-1)).toMatchObject({
      key: "server.1",
      value: "a:2888:3888:participant;0.0.0.0:2181",
    });
  });

  test("the text of the file is shown without any secret", () => {
    for (const { key } of allOptions().filter(({ type }) => type.isSecret)) {
      for (const line of [
        `${key}=s3cr3t`,
        ` ${key} : x\\\r\n s3cr3t`,
        `# ${key} s3cr3t`,
        `# see C:\\\n${key}=s3cr3t`,
      ]) {
        expect(hideSecrets(`a=1\n${line}\nb=2`)).toMatch(/^a=1\n(?!.*s3cr3t).*\*\*\*\nb=2$/s);
      }
    }
    expect(hideSecrets("ssl.keyStore.passwordPath=/p")).toBe("ssl.keyStore.passwordPath=/p");
  });
});

describe("the members' AdminServers", () => {
  const configWith = (urls: string) => configFromEntries({ dataDir: "/none", "admin.memberUrls": urls });

  test("are at the same port on other hosts, or at the configured addresses", () => {
    const lines = ["a", "[2001:db8::1]", "c", "c", "c"].map(
      (host, at) => `server.${at + 1}=${host}:200${at}:300${at}`,
    );
    const members = memberLocations(configWith("4=https://c:1/, 5=http://c/zk"), lines, 8080);
    expect(members.map(({ admin_url }) => admin_url)).toEqual([
      "http://a:8080/commands",
      "http://[2001:db8::1]:8080/commands",
      null,
      "https://c:1/commands",
      "http://c/zk",
    ]);
  });

  test.each(["http://a", "1=a:8080", "1=http://a,1=http://b"])("%s is rejected", (urls) => {
    expect(() => configWith(urls)).toThrow("is not a new server id with a URL");
  });
});
