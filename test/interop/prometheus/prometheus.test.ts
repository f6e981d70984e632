import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { promises, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import type { Disk } from "../../../src/base/ports.ts";
import { type Client, connect } from "../../../src/client/index.ts";
import { OMITTED_METRICS } from "../../../src/metrics/omitted-metrics.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { EXPORTER, parseScrape, scrape } from "../../support/clients/scrape.ts";
import { dataDirWithCounters } from "../../support/data/sequence-counters.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { freePort } from "../../support/free-port.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { fourLetterWord } from "../../support/servers/four-letter-word.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { halt, markDoubtful, stayOut, waitForVoter } from "../../support/servers/safety-states.ts";
import {
  RecordedLog,
  startInProcessServer,
  stopInProcessServers,
  temporaryDirectory,
} from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";
import { RULES, startPrometheus } from "./prometheus-process.ts";

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), "utf8");
const fired = new Set<string>();

afterEach(stopInProcessServers);

async function startEnsemble() {
  const ports = [await freePort(), await freePort(), await freePort()];
  const members = ports.map((port) => ({
    kind: "menagerie" as const,
    config: { ...EXPORTER, "metricsProvider.httpPort": port },
  }));
  // Server 2 must keep leading, and a paused follower must stay in the quorum.
  const ensemble = await EnsembleProcesses.start({ members, config: { syncLimit: 40 } }, 2);
  onTestFinished(() => ensemble.dispose());
  return { ensemble, ports };
}

async function client(address: string, options = {}): Promise<Client> {
  const zk = await connect(address, options);
  onTestFinished(() => zk.close());
  return zk;
}

function setQuota(address: string, ...args: string[]): void {
  execFileSync(process.execPath, ["dist/bin/zk-cli.cjs", "-server", address, "setquota", ...args], {
    stdio: "ignore",
  });
}

/** Serves a page of metrics, and resolves with its port. */
async function serve(page: () => string): Promise<number> {
  const exporter = createServer((_, response) =>
    response.setHeader("content-type", "text/plain; version=0.0.4").end(page()),
  );
  await once(exporter.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void exporter.close());
  return (exporter.address() as AddressInfo).port;
}

async function watchAlerts(ports: readonly number[]) {
  const { count } = await startPrometheus(ports);
  const isFiring = async (name: string, filter = "") =>
    (await count(`ALERTS{alertname="Menagerie${name}"} ${filter}`)) > 0;
  return {
    isFiring,
    /** The alert is quiet before the fault, and fires after it. `filters` holds PromQL that narrows each check. */
    async fires(name: string, fault: () => unknown, filters = { before: "", after: "" }): Promise<void> {
      await until(`${name} is quiet`, async () => !(await isFiring(name, filters.before)), 10_000);
      await fault();
      await until(`${name} fires`, () => isFiring(name, filters.after), 30_000);
      fired.add(name);
    },
    /** Resolves when Prometheus has tried four more scrapes, which takes it more than a second. */
    async scrapes(): Promise<void> {
      const query = `timestamp(up) > ${Date.now() / 1000 + 1.5}`;
      await until("further scrapes", async () => (await count(query)) > 0, 30_000);
    },
  };
}

it("a leader has Apache's series, and every Grafana panel has data", async () => {
  const { ensemble, ports } = await startEnsemble();
  // With two of three servers, every write waits for the acknowledgements of both.
  await ensemble.stop(3);
  const { address } = ensemble.member(2);
  const zk = await client(address);
  await zk.create("/app");
  setQuota(address, "-n", "5", "/app");
  setQuota(address, "-b", "500", "/app");
  await zk.get("/app");

  const ours = await scrape(ports[1]!);
  const apache = parseScrape(read("../../golden/vectors/prometheus/apache-3.9.5-leader.txt"));
  const onlyOfTheJvm = /^(jvm_(?!pause|memory_bytes_(used|committed|max))|process_virtual)/;
  const isExpected = (series: string) =>
    !onlyOfTheJvm.test(series) &&
    !(series.replace(/(_count|_sum)?(\{.*)?$/, "") in OMITTED_METRICS || series in OMITTED_METRICS);
  expect(
    [...apache.types].filter(([name, type]) => isExpected(name) && ours.types.get(name) !== type),
  ).toEqual([]);
  const expected = [...apache.values.keys()].filter(isExpected);
  expect(expected.length).toBeGreaterThan(200);
  expect(expected.filter((series) => !ours.values.has(series))).toEqual([]);

  const { count } = await startPrometheus(ports.slice(0, 2));
  for (const { title, targets } of JSON.parse(read("../../../docs/prometheus/grafana.json")).panels) {
    const query = targets[0].expr.replaceAll("$job", "zookeeper").replaceAll("$__rate_interval", "1m");
    await until(`the panel "${title}" has data`, async () => (await count(query)) > 0, 10_000);
  }
});

it("a new leader counts that the expiry of sessions waits", async () => {
  const { ensemble, ports } = await startEnsemble();
  const waits = async (sid: number) =>
    (await scrape(ports[sid - 1]!)).values.get('menagerie_session_expiry_waits_total{reason="election"}');
  await client(ensemble.member(1).address, { sessionTimeoutMs: 30_000 });
  expect([await waits(1), await waits(3)]).toEqual([0, 0]);
  await ensemble.kill(2);
  await until("a wait is counted", async () => (await waits(1))! + (await waits(3))! > 0, 30_000);
});

it("alerts fire for the faults of an ensemble", async () => {
  const { ensemble, ports } = await startEnsemble();
  const { fires, isFiring, scrapes } = await watchAlerts(ports);
  const pause = async () => {
    ensemble.member(1).pause();
    await scrapes();
    ensemble.member(1).resume();
  };
  // On a busy machine a server can really pause before the fault, and its alert then fires for five minutes.
  const lag = "menagerie_event_loop_lag_seconds";
  const lags = async () => {
    const { values } = await scrape(ports[0]!);
    const short = values.get(`${lag}_bucket{le="0.5"}`)!;
    return { short, long: values.get(`${lag}_count`)! - short };
  };
  await until("most lags are short", () => lags().then(({ long, short }) => long < short), 10_000);
  const before = await lags();
  await fires("Paused", pause, {
    before: `unless on (instance) (${lag}_count > ignoring (le) ${lag}_bucket{le="0.5"})`,
    after: `and on (instance) up{instance="127.0.0.1:${ports[0]}"}`,
  });
  await until("the pause is measured", async () => (await lags()).long > before.long, 10_000);
  await fires("QuotaAlmostUsed", async () => {
    const zk = await connect(ensemble.connectString);
    await zk.create("/app", { data: "x".repeat(95) });
    await zk.close();
    setQuota(ensemble.connectString, "-b", "100", "/app");
  });
  await fires("SessionsExpiring", () => {
    const program = `const { connect } = require("./dist/client.cjs");
      const open = () => connect("${ensemble.connectString}", { sessionTimeoutMs: 3000 });
      Promise.all(Array.from({ length: 12 }, open)).then(() => process.exit());`;
    execFileSync(process.execPath, ["-e", program]);
  });
  await fires("FewFileDescriptors", async () => {
    const open = Number(await ensemble.member(3).monitored("zk_open_file_descriptor_count"));
    execFileSync("prlimit", [`--pid=${ensemble.member(3).pid}`, `--nofile=${open + 3}`]);
  });
  await fires("FollowerMissing", () => fires("ServerDown", () => ensemble.kill(3)));
  await fires("NoQuorum", () => ensemble.kill(2));
  expect((await scrape(ports[0]!)).values.has("znode_count")).toBe(false);
  await fires("FrequentElections", async () => {
    for (let round = 0; round < 4 && !(await isFiring("FrequentElections")); round++) {
      await ensemble.startMembers(2);
      await ensemble.kill(2);
    }
  });
});

it("alerts fire for the faults of one server", async () => {
  const disk = new HeldDisk();
  const port = await freePort();
  const settings = {
    ...EXPORTER,
    "metricsProvider.httpPort": String(port),
    // Otherwise the number of requests in progress would depend on the load of the machine.
    "fairness.sliceMicros": "0",
    maxClientCnxns: "1",
    preAllocSize: "1024",
  };
  const started = await startInProcessServer(settings, { disk: disk.disk });
  const zk = await connect(`127.0.0.1:${started.port}`);
  const { fires, scrapes } = await watchAlerts([port]);
  await fires("SlowDisk", async () => {
    const release = disk.hold();
    const writes: Promise<unknown>[] = [];
    await fires("RequestsPilingUp", () =>
      writes.push(...Array.from({ length: 600 }, () => zk.set("/", "x"))),
    );
    await scrapes();
    release();
    await Promise.all(writes);
  });
  await fires("ConnectionsRejected", () => fourLetterWord(started.port, "ruok").catch(() => ""));
  await fires("DigestMismatch", async () => {
    await zk.create("/value", { data: "value ccc" });
    await zk.close();
    await started.server.close();
    // Adding 1, -2 and 1 to three bytes preserves the record's Adler-32, so only the tree's digest can detect it.
    const log = join(started.dataDir, "version-2/log.1");
    writeFileSync(log, readFileSync(log, "latin1").replace("value ccc", "value dad"), "latin1");
    await started.restart();
  });
});

it("an alert fires for a sequence counter near its end", async () => {
  const dataDir = await dataDirWithCounters({ "/lock": 2_000_000_000 });
  const { server, port } = await startInProcessServer({ ...EXPORTER, dataDir });
  const { fires, scrapes } = await watchAlerts([server.metricsPort!]);
  await scrapes();
  await fires("SequenceCounterNearEnd", async () =>
    (await client(`127.0.0.1:${port}`)).create("/lock/child"),
  );
});

it.each([
  { lacking: "a fifth of its size", bsize: 4096, bavail: 150 },
  { lacking: "the room for a snapshot", bsize: 2, bavail: 250 },
])("an alert fires for a disk that lacks $lacking", async ({ bsize, bavail }) => {
  const space = { type: 0xef53, files: 1e6, ffree: 5e5, bfree: 500, bsize, blocks: 1000, bavail: 500 };
  const statfs = vi
    .spyOn(promises, "statfs")
    .mockImplementation(async () => ({ frsize: space.bsize, ...space }));
  onTestFinished(() => statfs.mockRestore());
  const { server } = await startInProcessServer(EXPORTER);
  const { fires, scrapes } = await watchAlerts([server.metricsPort!]);
  await scrapes();
  await fires("DiskNearlyFull", () => void Object.assign(space, { bavail }));
});

it("alerts fire for a tree that fills its memory", async () => {
  const { server, port } = await startInProcessServer({ ...EXPORTER, treeMemoryLimit: "100000" });
  const zk = await client(`127.0.0.1:${port}`);
  const { fires, scrapes } = await watchAlerts([server.metricsPort!]);
  await scrapes();
  const data = Buffer.alloc(85_000);
  await fires("TreeMemoryLow", () => zk.create("/first", { data }));
  await fires("TreeFull", () => expect(zk.create("/second", { data })).rejects.toThrow("APIERROR"));
});

it("alerts fire for members that protect data", async () => {
  const ports = [await freePort(), await freePort(), await freePort()];
  const ensemble = await InProcessEnsemble.create(3, EXPORTER);
  onTestFinished(() => ensemble.end());
  const start = (id: number) =>
    ensemble.startWith(id, {}, { "metricsProvider.httpPort": String(ports[id - 1]) });
  await Promise.all(ensemble.ids.map(start));
  const { fires } = await watchAlerts(ports);
  for (const id of ensemble.ids) await ensemble.stop(id);
  for (const id of ensemble.ids) ensemble.wipe(id);
  await fires("ServerStaysOut", () => stayOut(ensemble, start));
  for (const id of ensemble.ids) await ensemble.stop(id);
  ensemble.wipe(1);
  markDoubtful(ensemble, 2);
  await fires("DoubtfulTxns", () => fires("Halted", () => halt(ensemble, start)));
  for (const id of ensemble.ids) await ensemble.stop(id);
  for (const id of ensemble.ids) ensemble.wipe(id);
  await fires("WaitsForVoter", () => waitForVoter(ensemble, start));
});

it("alerts fire for backups that fail", async () => {
  const port = await freePort();
  const folder = temporaryDirectory("backups");
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const started = await startInProcessServer({
    ...EXPORTER,
    "metricsProvider.httpPort": String(port),
    "backup.to": folder,
  });
  const { fires } = await watchAlerts([port]);
  const belowFile = join(started.dataDir, "file/backups");
  writeFileSync(join(started.dataDir, "file"), "");
  await fires("BackupOverdue", () =>
    fires("BackupFailing", () => started.restart({ "backup.to": belowFile })),
  );
});

it("alerts fire for edited metrics of a real server", async () => {
  const directory = temporaryDirectory("stores");
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const ca = new TestCa();
  const pem = ca.issue("server");
  const stores = Object.entries({ keyStore: pem, trustStore: ca.pem, crl: ca.revocationList([]) }).map(
    ([name, text]) => {
      writeFileSync(join(directory, name), text);
      return [`ssl.${name}.location`, join(directory, name)];
    },
  );
  const secure = {
    secureClientPort: "0",
    secureClientPortAddress: "127.0.0.1",
    ...Object.fromEntries(stores),
  };
  const { server } = await startInProcessServer({ ...EXPORTER, ...secure });
  await using _client = await connect(`127.0.0.1:${server.secureClientPort}`, {
    tls: { ca: ca.pem, cert: pem, key: pem },
  });
  const page = `${await (await fetch(`http://127.0.0.1:${server.metricsPort}/metrics`)).text()}synced_non_voting_followers 0\nbackup_recent_holes 0\n`;
  const values: Record<string, number> = {};
  const edited = () =>
    page.replace(/^(\w+) .*/gm, (line, name) => (name in values ? `${name} ${values[name]}` : line));
  const { fires, scrapes } = await watchAlerts([await serve(edited)]);
  await scrapes();
  const soon = Date.now() / 1000 + 29 * 86_400;
  const stages: Record<string, Record<string, number>>[] = [
    {
      CertificateExpiring: { certificate_expiry_time: soon, certificate_warning_time: 1 },
      AuthorityExpiring: { authority_expiry_time: soon, authority_warning_time: 1 },
      RevocationListExpiring: { revocation_list_expiry_time: soon, revocation_list_warning_time: 1 },
      ClientCertificateExpiring: { client_certificate_expiry_time: soon, client_certificate_warning_time: 1 },
      TlsReloadFailing: { tls_reload_failing: 1 },
      FullestQuotaAlmostUsed: { fullest_quota_percent: 91 },
      QuotaNotEnforced: { unenforced_quotas: 1 },
      ProcessMemoryLow: { memory_shortage: 1 },
      ThreadSaturated: { io_threads: 0, main_thread_load: 0.9, idle_processors: 3 },
      ConnectionsWaiting: { recent_connection_wait_ms: 2001 },
      ChildListNearLimit: { child_list_limit_percent: 81 },
      ContainerBacklog: { container_backlog: 1 },
      FollowerWithoutVote: { synced_non_voting_followers: 1 },
      BackupHole: { backup_recent_holes: 1 },
      RuleDamaged: { rule_damaged_count: 1 },
      WritesSlow: { updatelatency_sum: 1e6, updatelatency_count: 100 },
      ReadsSlow: { readlatency_sum: 1e6, readlatency_count: 100 },
      ReconnectStorm: { connection_request_count: 1e5 },
      LoginsFailing: { auth_failed_count: 1 },
      ClientsOfOtherEnsemble: { ensemble_auth_fail: 1 },
      HandshakesFailing: { unsuccessful_handshake: 1 },
      RequestsShed: { throttled_ops: 1 },
      WatchesLeaking: { watch_count: 1e6 },
    },
    {
      CertificateExpired: { certificate_expiry_time: 1 },
      RevocationListExpired: { revocation_list_expiry_time: 1 },
      ClientsLimited: { client_limit_delays: 1 },
      RequestsPilingUp: { outstanding_requests: 33, lowered_request_limit: 64 },
    },
  ];
  for (const stage of stages)
    await Promise.all(
      Object.entries(stage).map(([name, edits]) => fires(name, () => Object.assign(values, edits))),
    );
});

it("an alert fires for a finding that depends on a setting", async () => {
  const { server, port } = await startInProcessServer({ ...EXPORTER, maxClientCnxns: "2" });
  const { fires } = await watchAlerts([server.metricsPort!]);
  const filter = 'and ALERTS{condition="host-near-connection-limit"}';
  const connectTwo = () => Promise.all([1, 2].map(() => client(`127.0.0.1:${port}`)));
  await fires("Finding", connectTwo, { before: filter, after: filter });
});

it("alerts fire for members that differ, in the edited metrics of a real ensemble", async () => {
  const { ensemble, ports } = await startEnsemble();
  await (await connect(ensemble.connectString)).close();
  let pages: string[] = [];
  await until(
    "all members have the same zxid",
    async () => {
      pages = await Promise.all(
        ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()),
      );
      return new Set(pages.map((page) => /^menagerie_last_zxid .*/m.exec(page)![0])).size === 1;
    },
    30_000,
  );
  const { fires, scrapes } = await watchAlerts(
    await Promise.all(pages.map((_, at) => serve(() => pages[at]!))),
  );
  await scrapes();
  const value = (name: string) => new RegExp(`(?<=^${name} ).*`, "m");
  // The first and the last page are those of followers.
  const stages: Record<string, [page: number, from: string | RegExp, to: string][]>[] = [
    {
      SeveralLeaders: [[0, 'role="follower"', 'role="leader"']],
      ServerIdRepeated: [[0, 'server_id="1"', 'server_id="2"']],
      StandaloneAmongMembers: [[2, 'role="follower"', 'role="standalone"']],
      MembershipsDiffer: [[0, "participant 3", "observer 3"]],
      TimeoutsDiffer: [[0, 'key="tickTime",value="', "$&1"]],
      SettingsDiffer: [[0, /group="other".*value="/, "$&1"]],
      TrustDiffers: [0, 1].map((at) => [
        at,
        /^menagerie_shared_setting\{/m,
        `$&group="trust",key="ssl.crl",value="${at}"} 1\n$&`,
      ]),
      BackupsNotShared: [0, 1].map((at) => [at, /$/, `backup_newest_series ${at}\n`]),
      VoterUnverified: [[1, /$/, 'unverified_voter{key="3"} 1\n']],
      FeaturesDiffer: [[0, 'key="jute.maxbuffer",value="', "$&1"]],
      RulesNotEnforced: [
        [0, /^rule_count .*\n/m, ""],
        [1, value("rule_count"), "1"],
      ],
      TreesDiffer: [[0, value("znode_count"), "77"]],
      ServerBehind: [[2, value("menagerie_last_zxid"), "1"]],
      UnrecoverableError: [[0, value("unrecoverable_error_count"), "1"]],
    },
    {
      HeapTooSmall: [
        [0, /^menagerie_info.*\n/m, ""],
        [0, value("approximate_data_size"), "1e12"],
      ],
      ZxidNearRollover: [
        [1, /^menagerie_info.*\n/m, ""],
        [2, 'role="standalone"', 'role="follower"'],
        [2, value("menagerie_last_zxid"), String(0x1_f000_0000)],
      ],
    },
  ];
  for (const stage of stages)
    await Promise.all(
      Object.entries(stage).map(([name, edits]) =>
        fires(name, () => {
          for (const [at, from, to] of edits) pages[at] = pages[at]!.replace(from, to);
        }),
      ),
    );
});

it("an alert fires for clocks that differ", async () => {
  let aheadS = 0;
  const clock = (seconds: number): string => `menagerie_info 1\nmenagerie_clock_seconds ${seconds}\n`;
  const ports = [
    await serve(() => clock(Date.now() / 1000)),
    await serve(() => clock(Date.now() / 1000 + aheadS)),
  ];
  const { fires, scrapes } = await watchAlerts(ports);
  await scrapes();
  await fires("ClocksDiffer", () => (aheadS = 10));
});

it("an alert fires when there is no server to scrape", async () => {
  const { isFiring } = await watchAlerts([]);
  await until("NoServers fires", () => isFiring("NoServers"), 30_000);
  fired.add("NoServers");
});

it("every rule has been made to fire", () => {
  expect(fired).toEqual(new Set([...RULES.matchAll(/alert: Menagerie(\w+)/g)].map(([, name]) => name)));
});

/** The real disk, with writes that can be paused. */
class HeldDisk {
  #released: Promise<void> = Promise.resolve();
  readonly disk: Disk = createNodeDisk(new RecordedLog());

  constructor() {
    const open = this.disk.createDurable.bind(this.disk);
    this.disk.createDurable = async (...provided) => {
      const file = await open(...provided);
      const write = file.write.bind(file);
      file.write = (...written) => this.#released.then(() => write(...written));
      return file;
    };
  }

  /** Returns the function that resumes the writes. */
  hold(): () => void {
    let release!: () => void;
    this.#released = new Promise((resolve) => {
      release = resolve;
    });
    return release;
  }
}
