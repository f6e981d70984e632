// Faults of roles, load and settings. Importing this file starts its ensembles for the test file.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, vi } from "vitest";
import { safetyLines, unverifiedVoterLines } from "../../../src/admin/safety-report.ts";
import { type ConnectOptions, connect, connectLazily } from "../../../src/client/index.ts";
import type { SafetyStatus } from "../../../src/core/zab/lineage/safety-status.ts";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import type { Examination } from "../../../src/monitor/health/check.ts";
import { condition } from "../../../src/monitor/health/conditions.ts";
import { examineServers, observeServers } from "../../../src/monitor/health/examine-servers.ts";
import type { Member } from "../../../src/monitor/member.ts";
import { MemberMonitor } from "../../../src/monitor/member-monitor.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import {
  startTestServer as startInMemory,
  startTestEnsemble,
  type TestEnsemble,
} from "../../../src/testing/index.ts";
import { createSampler } from "../../../src/tools/top/sampler.ts";
import { WireClient } from "../../support/clients/wire-client.ts";
import { range } from "../../support/data/storage.ts";
import { directories, expectedBy, idsOf } from "../../support/doctor/helpers.ts";
import { expectFormattedValues } from "../../support/formatted-values.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";
import type { Incident, Row } from "./incident.ts";

type Faults = Record<string, () => Promise<Examination>>;
type Settings = Record<string, string>;

const SETTINGS = {
  tickTime: "2000",
  initLimit: "20",
  syncLimit: "20",
  minSessionTimeout: "4000",
  maxClientCnxns: "60",
};
/** These depend on the machine that runs the tests, or on the whitelist that they need. */
export const UNAVOIDABLE = [
  "runs-as-root",
  "server-disk-nearly-full",
  "fsync-slow",
  "writes-slow",
  "reads-slow",
  "costly-words-open",
];
export const newDirectory = directories();
export const at = (port: number, adminUrl?: string): Member =>
  memberAt({ host: "127.0.0.1", port, adminUrl }, {});

/** Ensembles of three: with all members, with two, with one, and with one that has a read-only mode. */
export let healthy: TestEnsemble;
let weakened: TestEnsemble;
let lost: TestEnsemble;
let readOnly: TestEnsemble;

beforeAll(async () => {
  const start = (more: Settings = {}) => startTestEnsemble({ settings: { ...SETTINGS, ...more } });
  [healthy, weakened, lost, readOnly] = await Promise.all([
    start(),
    start(),
    start(),
    start({ "readonlymode.enabled": "true" }),
  ]);
  await (await healthy.connect()).close();
  await weakened.stop(sidsOf(weakened, "follower")[0]!);
  // A leader that is stopped would hand over, and the last server might be its successor.
  for (const ensemble of [lost, readOnly])
    for (const sid of [await ensemble.leader(), sidsOf(ensemble, "follower")[0]!]) await ensemble.kill(sid);
  await until(
    "read-only mode",
    () => readOnly.advanceClock(2000).then(() => sidsOf(readOnly, "read-only").length > 0),
    30_000,
  );
  await until(
    "the loss is noticed",
    async () =>
      sidsOf(lost, "follower").length === 0 &&
      (await leaderOf(weakened).word("mntr")).includes("synced_followers\t1"),
    30_000,
  );
  await until(
    "all have the last write",
    () => new Set(healthy.sids.map((sid) => healthy.server(sid).lastZxid)).size === 1,
    30_000,
  );
});
afterAll(() => Promise.all([healthy, weakened, lost, readOnly].map((ensemble) => ensemble?.close())));
afterEach(stopInProcessServers);

function sidsOf(ensemble: TestEnsemble, role: string): number[] {
  return ensemble.sids.filter((sid) => ensemble.server(sid).role === role);
}

export function running(ensemble: TestEnsemble): Member[] {
  return ensemble.sids
    .map((sid) => ensemble.server(sid))
    .filter(({ isRunning }) => isRunning)
    .map(({ port }) => at(port));
}

export function leaderOf(ensemble: TestEnsemble): Member {
  return at(ensemble.server(sidsOf(ensemble, "leader")[0]!).port);
}

const readFacts = Object.getOwnPropertyDescriptor(MemberMonitor.prototype, "facts")!.get!;

/** `top`, and the monitor behind `status` and the dashboard. Their readings have a virtual time. */
class Pollers {
  /** The servers behind the addresses that are polled. */
  targets: Member[];
  #time = Date.now();
  #monitors: readonly MemberMonitor[] = [];
  readonly #members = async (): Promise<Member[]> =>
    this.targets.map((_, index) => ({
      name: `member ${index}`,
      address: `member ${index}`,
      serverId: undefined,
      word: (word) => this.targets[index]!.word(word),
      command: (command) => this.targets[index]!.command(command),
    }));
  readonly #top = createSampler(this.#members);
  readonly #monitor = new EnsembleMonitor({ members: this.#members });

  constructor(targets: Member[]) {
    this.targets = targets;
  }

  /** The ids of each tool's findings. */
  async after(ms: number): Promise<Record<string, unknown[]>> {
    this.#time += ms;
    const time = this.#time;
    using _ = vi.spyOn(MemberMonitor.prototype, "facts", "get").mockImplementation(function (
      this: MemberMonitor,
    ) {
      return { ...readFacts.call(this), time };
    });
    for (const each of this.#monitors) each.expire();
    this.#monitors = await this.#monitor.monitors();
    return {
      "status and dashboard": (await this.#monitor.overview(true)).findings.map(({ id }) => id),
      top: (await this.#top()).findings.map(({ id }) => id),
    };
  }
}

let pollers: Pollers;

export async function examine(members: Member[], between: () => unknown = () => {}): Promise<Examination> {
  pollers = new Pollers(members);
  await pollers.after(0);
  return examineServers(await observeServers(members, () => Promise.resolve(between()).then(() => 1)));
}

async function single(settings: Settings = {}) {
  const server = await startInMemory({ settings: { ...SETTINGS, ...settings } });
  onTestFinished(() => server.close());
  return server;
}

export async function withAdmin(settings: Settings = {}): Promise<Member> {
  const { server, port } = await startInProcessServer({
    "admin.enableServer": "true",
    "admin.serverPort": "0",
    "admin.serverAddress": "127.0.0.1",
    "4lw.commands.whitelist": "srvr",
    ...settings,
  });
  await server.ready();
  return at(port, `http://127.0.0.1:${server.adminPort}/commands`);
}

/** Examines a single server on which something happens between the readings. */
export async function during(
  settings: Settings,
  act: (server: Awaited<ReturnType<typeof single>>) => Promise<unknown>,
) {
  const server = await single(settings);
  return examine([at(server.port)], () => act(server));
}

/** Makes a client try to connect until the server has counted its failure. */
async function failingClient(
  port: number,
  counter: string,
  options: ConnectOptions = {},
  dialedPort = port,
): Promise<void> {
  const client = connectLazily(`127.0.0.1:${dialedPort}`, options);
  await until(
    counter,
    async () => new RegExp(`${counter}\t[1-9]`).test(await at(port).word("mntr")),
    30_000,
  ).finally(() => client.close());
}

async function oneVoter(settings: Settings): Promise<Member> {
  const ensemble = await startTestEnsemble({ size: 1, settings: { ...SETTINGS, ...settings } });
  onTestFinished(() => ensemble.close());
  return leaderOf(ensemble);
}

const REAL: Faults = {
  "server-unreachable": () =>
    examine([at(weakened.server(weakened.sids.find((sid) => !weakened.server(sid).isRunning)!).port)]),
  "no-quorum": () => examine(running(lost)),
  "server-not-joined": () => examine([leaderOf(healthy), ...running(lost)]),
  "server-read-only no-quorum": () => examine(running(readOnly)),
  "several-leaders server-id-repeated": async () => examine(await Promise.all([oneVoter({}), oneVoter({})])),
  "standalone-among-members": async () => examine([leaderOf(healthy), at((await single()).port)]),
  "voters-missing": () => examine(running(weakened)),
  "server-id-repeated": () =>
    examine(range(1, 2).map(() => at(healthy.server(sidsOf(healthy, "follower")[0]!).port))),
  "memberships-differ": async () =>
    examine([at(healthy.server(sidsOf(healthy, "follower")[1]!).port), await oneVoter({})]),
  "timeouts-differ standalone-among-members": async () =>
    examine([leaderOf(healthy), at((await single({ tickTime: "1000" })).port)]),
  "features-differ standalone-among-members": async () =>
    examine([await withAdmin(), await withAdmin({ "jute.maxbuffer": "4000000" })]),
  "settings-differ standalone-among-members": async () =>
    examine([await withAdmin(), await withAdmin({ "backup.passwordFile": "/etc/zookeeper/key" })]),
  "roles-changing server-unreachable": () => during({}, (server) => server.close()),
  "host-near-connection-limit": () =>
    during({ maxClientCnxns: "20" }, (server) => Promise.all(range(1, 17).map(() => server.connect()))),
  "connections-rejected": () =>
    during({ connection_throttle_tokens: "1", connection_throttle_fill_time: "3600000" }, (server) =>
      server.connect().then(() => failingClient(server.port, "connection_rejected")),
    ),
  "reconnect-storm": () =>
    during({}, (server) => Promise.all(range(1, 30).map(async () => (await server.connect()).close()))),
  "sessions-expiring": () =>
    during({}, async (server) => {
      const sessions = await Promise.all([1, 2].map(() => WireClient.connect(server.port)));
      for (const session of sessions) session.destroy();
      await server.advanceClock(70_000);
    }),
  "logins-failing": () =>
    during({}, ({ port }) =>
      failingClient(port, "auth_failed_count", { auth: [{ scheme: "ldap", auth: "nobody-at-all" }] }),
    ),
  "clients-of-other-ensemble logins-failing": () =>
    during(
      {
        "authProvider.1": "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider",
        ensembleAuthName: "production",
      },
      ({ port }) =>
        failingClient(port, "ensemble_auth_fail", { auth: [{ scheme: "ensemble", auth: "staging" }] }),
    ),
  "handshakes-failing": async () => {
    const store = join(newDirectory(), "key.pem");
    const issuer = new TestCa();
    writeFileSync(store, issuer.issue("server"));
    const { server, port } = await startInProcessServer({
      secureClientPort: "0",
      secureClientPortAddress: "127.0.0.1",
      "ssl.keyStore.location": store,
      "ssl.trustStore.location": store,
    });
    return examine([at(port)], () =>
      failingClient(port, "unsuccessful_handshake", { tls: { ca: issuer.pem } }, server.secureClientPort!),
    );
  },
  "clients-limited": () =>
    during({ clientLimits: "subtree /slow requests=4" }, async (server) => {
      const client = await server.connect();
      await Promise.all(range(0, 8).map(() => client.exists("/slow")));
    }),
  "requests-shed": () =>
    during({ largeRequestThreshold: "1000", largeRequestMaxBytes: "2000" }, async (server) => {
      await expect((await server.connect()).set("/", Buffer.alloc(5000))).rejects.toThrow();
    }),
  "response-near-limit": () =>
    during({}, async (server) => {
      const client = await server.connect();
      await client.create("/big", { data: Buffer.alloc(900_000) });
      await client.get("/big");
    }),
};

/** Replaces the values of lines in the real responses of one member of the healthy ensemble. */
export function edited(
  role: string,
  values: Record<string, string | number>,
  between = async (_member: Member) => {},
): () => Promise<Examination> {
  return async () => {
    const unused = new Set(Object.keys(values));
    const edit = (text: string): string =>
      text.replace(/^(.+?)(\t|: |=).*$/gm, (line, key: string, separator: string) => {
        unused.delete(key);
        return key in values ? key + separator + values[key] : line;
      });
    const index = sidsOf(healthy, role)[0]! - 1;
    const members = running(healthy);
    const examination = await examine(
      members.with(index, { ...members[index]!, word: (word) => members[index]!.word(word).then(edit) }),
      () => between(members[index]!),
    );
    expect([...unused]).toEqual([]);
    return examination;
  };
}

const IN_29_DAYS = Date.now() / 1000 + 29 * 86_400;

/** Adds gauges that the healthy ensemble lacks. */
function withGauges(gauges: Record<string, number | number[]>): () => Promise<Examination> {
  const linesOf = (index: number): string[] =>
    Object.entries(gauges).map(
      ([name, value]) => `zk_${name}\t${Array.isArray(value) ? value[index] : value}\n`,
    );
  return () =>
    examine(
      running(healthy).map((member, index) => ({
        ...member,
        word: async (word) => (await member.word(word)) + (word === "mntr" ? linesOf(index).join("") : ""),
      })),
    );
}

/** Replaces fields of each member's `admn`. The scenario tests cause real differences. */
function withOwnFacts(fieldsOf: (index: number) => object): () => Promise<Examination> {
  return () =>
    examine(
      running(healthy).map((member, index) => ({
        ...member,
        async word(word) {
          const text = await member.word(word);
          return word === "admn" ? JSON.stringify({ ...JSON.parse(text), ...fieldsOf(index) }) : text;
        },
      })),
    );
}

const SAFETY = { reason: "other-ensemble", server: 2, detail: "the data differs" } as const;

/** Members whose `srvr` reports a safety status. The scenario tests cause real ones. */
function reporting(members: Member[], safety: SafetyStatus): Member[] {
  return members.map((member) => ({
    ...member,
    word: async (word) => (await member.word(word)) + safetyLines(safety).join(""),
  }));
}

const APACHE = { "Zookeeper version": "3.9.4-0123abc, built on 2025-08-19 19:55 UTC" };

/** These faults need another release, a bug, hours of load or a broken machine. */
const EDITED: Faults = {
  "ensemble-halted": () => examine(reporting(running(lost), { ...SAFETY, state: "halted" })),
  "ensemble-waits": () => examine(reporting(running(lost), { ...SAFETY, state: "waiting" })),
  "server-stays-out": () =>
    examine([leaderOf(healthy), ...reporting(running(lost), { ...SAFETY, state: "staying-out" })]),
  "doubtful-txns": edited("follower", { zk_set_aside_doubtful: 1 }),
  "voter-unverified": () =>
    examine(
      running(healthy).map((member) => ({
        ...member,
        word: async (word) =>
          (await member.word(word)) + (word === "srvr" ? unverifiedVoterLines([4]).join("") : ""),
      })),
    ),
  "clocks-differ": withOwnFacts((index) => ({ timeMs: Date.now() + index * 3_600_000 })),
  "trust-differs": withOwnFacts((index) => ({ trust: { "ssl.crl": index === 0 ? "none" : "0123456789ab" } })),
  "follower-without-vote": edited("leader", { zk_synced_non_voting_followers: 1 }),
  "releases-differ": edited("follower", APACHE),
  "rule-damaged": edited("follower", { zk_rule_damaged_count: 1 }),
  "rules-not-enforced": () =>
    examine(
      running(healthy).map((member, index) => {
        // The first member has no such metric, as if it were Apache.
        const line = index === 0 ? "" : "zk_rule_count\t1\n";
        return {
          ...member,
          word: async (word) => (await member.word(word)).replace("zk_rule_count\t0\n", line),
        };
      }),
    ),
  "leader-distant": () => {
    // The followers remember each other from the time of an earlier leader.
    const lines = (from: number): string[] =>
      healthy.sids.flatMap((to) => {
        const ms = [from, to].includes(sidsOf(healthy, "leader")[0]!) ? 70 : 2;
        return to === from
          ? []
          : [`zk_${to}_round_trip_ms\t${ms}\n`, `zk_${to}_lowest_round_trip_ms\t${ms}\n`];
      });
    const steady = "zk_leader_uptime\t60000\nzk_lowered_request_limit\t0\n";
    return examine(
      running(healthy).map((member, index) => ({
        ...member,
        word: async (word) =>
          (await member.word(word)) + (word === "mntr" ? lines(index + 1).join("") + steady : ""),
      })),
    );
  },
  "server-behind": edited("follower", { Zxid: "0x1" }),
  "trees-differ": edited("follower", { zk_znode_count: 77 }),
  "connections-unbalanced": edited("follower", { zk_num_alive_connections: 400 }),
  "digest-mismatch": edited("follower", { zk_digest_mismatches_count: 1 }),
  "digest-mismatch-past releases-differ": edited(
    "follower",
    { ...APACHE, zk_digest_mismatches_count: 1 },
    async ({ address }) => (await connect(address)).close(),
  ),
  "critical-thread-failed": edited("follower", { zk_unrecoverable_error_count: 1 }),
  "release-unsupported release-acknowledges-early releases-differ": edited("follower", {
    "Zookeeper version": "3.5.10-abc",
  }),
  "release-acknowledges-early releases-differ": edited("follower", { "Zookeeper version": "3.9.3-abc" }),
  "zxid-near-rollover server-behind releases-differ": edited("leader", { ...APACHE, Zxid: "0x9f0000000" }),
  "server-disk-nearly-full": async () => {
    const member = await withAdmin();
    return examine([
      {
        ...member,
        command: async (name) => (await member.command(name)).replace(/(?<="free_bytes" ?: ?)\d+/g, "1000"),
      },
    ]);
  },
  "descriptors-nearly-used": edited("follower", {
    zk_open_file_descriptor_count: 1000,
    zk_max_file_descriptor_count: 1024,
  }),
  "tree-memory-low": edited("follower", { zk_tree_memory_bytes: 9e8, zk_tree_memory_limit_bytes: 1e9 }),
  "heap-too-small releases-differ": edited("follower", {
    ...APACHE,
    zk_approximate_data_size: 6e8,
    "os.memory.max": "1000MB",
  }),
  "runs-as-root": edited("follower", { "user.name": "root" }),
  "requests-queued": edited("follower", { zk_outstanding_requests: 900 }),
  "fsync-slow": edited("follower", { zk_cnt_fsynctime: 50, zk_sum_fsynctime: 10_000 }),
  "writes-slow": edited("follower", { zk_cnt_updatelatency: 50, zk_sum_updatelatency: 50_000 }),
  "reads-slow": edited("follower", { zk_cnt_readlatency: 50, zk_sum_readlatency: 50_000 }),
  "pause-longer-than-session": edited("follower", { zk_max_jvm_pause_time_ms: 9000 }),
  "init-limit-nearly-used": edited("follower", { zk_max_follower_sync_time: 35_000 }),
  // server-faults.ts causes these for real. Here the tools have only the gauges.
  "certificate-expired": withGauges({ certificate_expiry_time: 1 }),
  "certificate-expiring": withGauges({ certificate_expiry_time: IN_29_DAYS }),
  "authority-expiring": withGauges({ authority_expiry_time: IN_29_DAYS }),
  "revocation-list-expired": withGauges({ revocation_list_expiry_time: 1 }),
  "revocation-list-expiring": withGauges({ revocation_list_expiry_time: IN_29_DAYS }),
  "client-certificate-expiring": withGauges({ client_certificate_expiry_time: IN_29_DAYS }),
  "backup-failing": withGauges({ backup_failures: 1 }),
  "backups-not-shared": withGauges({ backup_newest_series: [7, 0, -1] }),
  "backup-hole": withGauges({ backup_recent_holes: 1 }),
  "backup-overdue": withGauges({ backup_missed_intervals: 2 }),
  "quota-nearly-used": withGauges({
    app_quota_count_limit_per_namespace: 100,
    app_quota_count_usage_per_namespace: 91,
  }),
  "quota-not-enforced": edited("follower", { zk_unenforced_quotas: 1 }),
  "process-memory-low": edited("follower", { zk_memory_shortage: 1 }),
  "connections-waiting": edited("follower", { zk_recent_connection_wait_ms: 2001 }),
  "io-threads-recommended": withGauges({ io_threads: 0, main_thread_load: 0.9, idle_processors: 3 }),
  "children-near-limit": edited("follower", { zk_child_list_limit_percent: 81 }),
  "sequence-near-overflow": edited("follower", { zk_high_sequence_counter: 2.1e9 }),
  "container-backlog": edited("leader", { zk_container_backlog: 5000 }),
  "watches-leaking": edited("follower", { zk_watch_count: 500_000 }),
};

/** Adds lines to the `conf` of a healthy member, or replaces its membership. Many of them would stop a test ensemble. */
function configured(settings: string, servers?: readonly string[]): () => Promise<Examination> {
  const lines = `${settings.replaceAll(" ", "\n")}\n`;
  const members = servers?.map((host, at) => `server.${at + 1}=${host}:${2001 + at}:${3001 + at}\n`).join("");
  const edit = (conf: string): string => {
    const [options, membership] = conf.split("membership:");
    return members
      ? `${options}membership:\n${members}${lines}`
      : `${options}${lines}membership:${membership}`;
  };
  return () => {
    const member = at(healthy.server(sidsOf(healthy, "follower")[0]!).port);
    return examine([{ ...member, word: (word) => member.word(word).then(word === "conf" ? edit : String) }]);
  };
}

const hosts = (count: number): string[] => range(1, count).map((id) => `zk${id}.invalid`);

const CONFIGURED: Faults = {
  "tick-too-short": configured("tickTime=90"),
  "sync-limit-short": configured("tickTime=400 syncLimit=2 initLimit=100"),
  "sync-limit-long": configured("initLimit=100 syncLimit=100"),
  "init-limit-below-sync-limit": configured("syncLimit=30"),
  "session-timeout-below-tick": configured("tickTime=5000"),
  "session-timeout-capped": configured("minSessionTimeout=3000 maxSessionTimeout=3000"),
  "max-buffer-small": configured("jute.maxbuffer=4096"),
  "max-buffer-large": configured("jute.maxbuffer=100000000"),
  "snapshots-too-rare": configured("snapCount=1000000000"),
  "preallocation-huge": configured("preAllocSize=4194304"),
  "flush-delay-long": configured("flushDelay=1000"),
  "snapshot-sync-forced": configured("forceSnapshotSync=true"),
  "local-sessions-not-upgraded": configured("localSessionsEnabled=true"),
  "connections-unlimited": configured("maxClientCnxns=0"),
  "costly-words-open": configured("4lw.commands.whitelist=*"),
  "whitelist-malformed": configured("4lw.commands.whitelist=ruok;mntr"),
  "forwarded-address-trusted": configured("IPAuthenticationProvider.usexforwardedfor=true"),
  "quorum-sasl-optional": configured("quorum.auth.enableSasl=true"),
  "quorum-tls-optional": configured("sslQuorum=true portUnification=true"),
  "quorum-peers-unverified": configured("sslQuorum=true ssl.quorum.hostnameVerification=false"),
  "tls-protocol-obsolete": configured("ssl.enabledProtocols=TLSv1.1,TLSv1.2"),
  "two-voters": configured("", hosts(2)),
  "even-voters": configured("", hosts(4)),
  "many-voters": configured("", hosts(9)),
  "voter-indispensable": configured("group.1=1:2:3 weight.1=3", hosts(3)),
  "quorum-on-one-host": configured("", [...hosts(2), ...hosts(1)]),
  "member-on-loopback": configured("", [...hosts(2), "localhost"]),
  "peer-on-wildcard": configured("", [...hosts(4), "0.0.0.0"]),
  "server-id-too-large": configured("server.1003=zk3.invalid:2888:3888", hosts(2)),
};

/** These end when healthy servers take over the addresses of the faulty ones. */
export const MEMBER_FAULTS: Row[] = Object.entries({ ...REAL, ...EDITED, ...CONFIGURED }).map(
  ([title, fault]) => {
    const id = title.split(" ")[0]!;
    const provoke = async (): Promise<Incident> => {
      let examination = await fault();
      expect(idsOf(examination, ...UNAVOIDABLE.filter((id) => id !== title))).toEqual(expectedBy(title));
      expectFormattedValues(examination);
      // Connections are listed only every ten seconds.
      let polled = await pollers.after(id === "host-near-connection-limit" ? 10_000 : 1000);
      return {
        // Only the doctor shows advice.
        reports: async () => ({
          doctor: idsOf(examination),
          ...(condition(id).level !== "advice" && polled),
        }),
        async removeCause() {
          pollers.targets = running(healthy).map((member) => ({
            ...member,
            word: async (word) => (await member.word(word)).replace("user.name=root", "user.name=zookeeper"),
          }));
          polled = await pollers.after(30_000);
          examination = examineServers(await observeServers(pollers.targets, async () => 1));
        },
      };
    };
    return [title, [id], provoke];
  },
);
