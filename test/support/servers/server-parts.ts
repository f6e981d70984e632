import { onTestFinished, vi } from "vitest";
import { loadedModules } from "../../../sim/virtual/loaded-modules.ts";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../sim/virtual/virtual-config.ts";
import type { AdminCredential } from "../../../src/admin/admin-view.ts";
import type { HttpCaller } from "../../../src/admin/dashboard-host.ts";
import type { Network, Timer } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { UNLIMITED_MEMORY } from "../../../src/base/working-memory.ts";
import type { Config, StorageConfig } from "../../../src/config/config.ts";
import type { AuditEvent } from "../../../src/core/machine-event.ts";
import type { Connection } from "../../../src/core/pipeline/connections/connection.ts";
import { NO_LINEAGE } from "../../../src/core/zab/lineage/lineage.ts";
import { Peer } from "../../../src/core/zab/peer.ts";
import type { PeerReady } from "../../../src/core/zab/peer-io.ts";
import { PeerStats } from "../../../src/core/zab/peer-stats.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { ZXID_ZERO } from "../../../src/protocol/zxid.ts";
import type { AdminContext } from "../../../src/server/admin/admin-context.ts";
import type { AssembledServer } from "../../../src/server/assembled-server.ts";
import { BackupService } from "../../../src/server/backup/backup-service.ts";
import { HoldGate } from "../../../src/server/clients/hold-gate.ts";
import { connectStorage } from "../../../src/server/disk/connect-storage.ts";
import { DirectoryOwner } from "../../../src/server/disk/directory-owner.ts";
import type { OpenStorage } from "../../../src/server/disk/open-storage.ts";
import { ServedSnapshot } from "../../../src/server/disk/served-snapshot.ts";
import { SetAsideWatch } from "../../../src/server/disk/set-aside-watch.ts";
import { SpaceKeeper } from "../../../src/server/disk/space-keeper.ts";
import { StorageFactory } from "../../../src/server/disk/storage-factory.ts";
import type { StorageManager } from "../../../src/server/disk/storage-manager.ts";
import type { MemberContext, MemberStart } from "../../../src/server/ensemble/member-context.ts";
import { ensembleOptionsOf, memberServerOptionsOf } from "../../../src/server/ensemble/member-options.ts";
import { prepareMember } from "../../../src/server/ensemble/member-start.ts";
import { MembershipKeeper } from "../../../src/server/ensemble/membership-keeper.ts";
import type { RepairContext } from "../../../src/server/ensemble/repair/repair-context.ts";
import { SafetyFiles } from "../../../src/server/ensemble/safety/safety-files.ts";
import { startFeed } from "../../../src/server/feed/start-feed.ts";
import { HistoryService } from "../../../src/server/history/history-service.ts";
import { QueryPages } from "../../../src/server/history/query-pages.ts";
import { MemoryArbiter } from "../../../src/server/memory/memory-arbiter.ts";
import { processMeter } from "../../../src/server/memory/memory-meter.ts";
import type { ProcessMemory } from "../../../src/server/memory/process-budget.ts";
import { ServerMetrics } from "../../../src/server/observability/server-metrics.ts";
import { Timeline } from "../../../src/server/observability/timeline.ts";
import type { ServerContext, SystemPorts } from "../../../src/server/server-context.ts";
import { ServerRun } from "../../../src/server/server-run.ts";
import { connectStandalone } from "../../../src/server/standalone.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import type { DataDirectory } from "../../../src/storage/directory/data-directory.ts";
import type { SnapshotSource } from "../../../src/storage/snapshot/snapshot-port.ts";
import { MemoryNetwork } from "../../../src/testing/memory-network.ts";
import { newConnection } from "../core/pipeline-parts.ts";
import { cleanTail, newDisk } from "../data/storage.ts";
import { newDatabase } from "../data/tree.ts";
import { type Overrides, override } from "../override.ts";

export const CALLER: HttpCaller = {
  address: "127.0.0.1",
  localAddress: "127.0.0.1",
  port: 1,
  encryption: undefined,
};
export const LOGIN: AdminCredential = { scheme: "digest", credential: "ada:secret", remoteHost: "127.0.0.1" };

/** The configuration of server 1 with these entries of zoo.cfg. */
export function configOf(entries: Record<string, string> = {}): Config {
  const required = { dataDir: "/data", tickTime: "2000", clientPort: "0", "admin.enableServer": "false" };
  return virtualConfig({ ...required, ...entries }, "server.1" in entries ? 1 : undefined);
}

const STANDALONE = configOf();
const MEMBER = configOf({
  initLimit: "10",
  syncLimit: "5",
  "server.1": "h1:2888:3888",
  "server.2": "h2:2888:3888",
  "server.3": "h3:2888:3888",
});

export function newConfig(overrides: Overrides<Config> = {}): Config {
  return override({ ...STANDALONE }, overrides);
}

/** Server 1 of the voters h1, h2 and h3. */
export function memberConfig(overrides: Overrides<Config> = {}): Config {
  return override({ ...MEMBER }, overrides);
}

/** A server with `member.seeds`. */
export function joiningConfig(overrides: Overrides<Config> = {}): Config {
  const member = { "member.seeds": "h1:2181", "member.id": "1", "member.address": "h1:2888:3888;2181" };
  return override(
    { ...virtualConfig({ dataDir: "/data", initLimit: "10", syncLimit: "5", ...member }) },
    overrides,
  );
}

export function storageConfig(storage: Overrides<StorageConfig>): StorageConfig {
  return newConfig({ storage }).storage;
}

/** A virtual disk, clock and network. */
export function newPorts(overrides: Overrides<SystemPorts> = {}): SystemPorts {
  const clock = new VirtualClock();
  const ports: SystemPorts = {
    disk: newDisk(),
    clock,
    timer: clock,
    rng: createPrng(1),
    log: SILENT_LOG,
    network: new MemoryNetwork(clock).at("h1"),
    listen: async () => ({ host: "127.0.0.1", port: 0, connectionCount: 0, async stop() {} }),
    fileDescriptors: () => null,
    workingMemory: UNLIMITED_MEMORY,
    modules: loadedModules(),
  };
  return override(ports, overrides);
}

export function dataDirectory(snapDir = "/data", logDir = snapDir): DataDirectory {
  return { dataDir: snapDir, dataLogDir: logDir, snapDir, logDir, async release() {} };
}

/** The storage of a new server, before its first call to the disk. */
function emptyStorage(config: Config, ports: SystemPorts, metrics: ServerMetrics): OpenStorage {
  const storageFactory = new StorageFactory(config, ports, metrics.storage);
  const [directory, owner, logTail] = [dataDirectory(), new DirectoryOwner(), cleanTail()];
  return {
    storageFactory,
    directory,
    owner,
    recovered: {
      lastZxid: ZXID_ZERO,
      origin: "new",
      snapshotZxid: undefined,
      recordsReplayed: 0,
      logTail,
      skippedSnapshots: [],
      notices: [],
    },
    database: storageFactory.createDatabase(),
    releaseDatabase() {},
    log: storageFactory.openLog(directory, logTail, ports.disk),
    logStarts: [],
    snapshots: storageFactory.openSnapshots(directory, ports.disk),
    policy: storageFactory.createPolicy(0),
    setAside: new SetAsideWatch({ disk: ports.disk, directory }, ports, owner),
    space: new SpaceKeeper(config.storage, ports, directory, owner),
  };
}

/** As in the contexts below, the parts are built first, so only the service under test gets a replaced port or setting. */
export function serverContext(overrides: Overrides<ServerContext> = {}): ServerContext {
  const [config, ports, metrics] = [newConfig(), newPorts(), new ServerMetrics()];
  const context: ServerContext = {
    config,
    ports,
    metrics,
    storage: emptyStorage(config, ports, metrics),
    timeline: new Timeline(ports.clock),
    configText: null,
    isRunning: () => true,
    clientPort: () => null,
    securePort: () => null,
    endpoints: () => [{ host: "0.0.0.0", isSecure: false }],
    clientsMoved() {},
    failed(_exitCode, what, cause) {
      throw new Error(what, { cause });
    },
  };
  return override(context, overrides);
}

/** The services of a standalone server, connected but not started. `entries` configure all of them. */
export function serverParts(
  overrides: Overrides<AssembledServer> = {},
  entries?: Record<string, string>,
): AssembledServer {
  return override(
    connectStandalone({ ...serverContext(), ...(entries && { config: configOf(entries) }) }),
    overrides,
  );
}

type PartsWithHistory = Omit<AssembledServer, "history"> & { readonly history: HistoryService };

/** The context of backups and feeds, which need the history to be loaded. */
export function partsWithHistory(
  overrides: Overrides<PartsWithHistory> = {},
  parts = serverParts(),
): PartsWithHistory {
  return override<PartsWithHistory>({ ...parts, history: new HistoryService(parts) }, overrides);
}

export function adminContext(overrides: Overrides<AdminContext> = {}, parts = serverParts()): AdminContext {
  const loaded = partsWithHistory({}, parts);
  const context: AdminContext = {
    ...parts,
    diskWatch: undefined,
    hub: startFeed(loaded).hub,
    backups: new BackupService(loaded),
    metricsPage: async () => ({ contentType: "text/plain", text: "" }),
  };
  return override(context, overrides);
}

/** Server 1 of three, which is looking for a leader. Its inputs and notifications are discarded. */
export function memberContext(
  overrides: Overrides<MemberContext & RepairContext> = {},
): MemberContext & RepairContext {
  const [server, config, machine] = [serverContext(), memberConfig(), newPeer()];
  const { disk, log } = server.ports;
  const start: MemberStart = {
    epochs: { accepted: 1, current: 1 },
    lineage: { lineage: NO_LINEAGE, committed: ZXID_ZERO },
    previousTiming: undefined,
    safetyFiles: new SafetyFiles(disk, "/data", log),
    view: machine.view,
    memberships: new MembershipKeeper(config, disk, log),
    security: undefined,
  };
  return override<MemberContext & RepairContext>(
    { ...server, config, machine, start, step() {}, notify() {}, candidateSeen() {} },
    overrides,
  );
}

export function newStorageManager(): StorageManager {
  return connectStorage(
    serverContext(),
    () => undefined,
    () => {},
  ).storageManager;
}

/** The machine's record of an open connection. */
export function coreConnection(overrides: Overrides<Connection> = {}): Connection {
  return newConnection(1, { phase: "open", peerAddress: "127.0.0.1", silenceLimitMs: 6000, ...overrides });
}

export function newPeer(overrides: Overrides<Peer> = {}): Peer {
  const peer = new Peer({
    server: memberServerOptionsOf(MEMBER),
    ensemble: ensembleOptionsOf(MEMBER),
    view: { committed: MEMBER.ensemble.membership!, lastSeen: null },
    database: newDatabase(),
    createDatabase: newDatabase,
    mayVote: true,
    lineage: { lineage: NO_LINEAGE, committed: ZXID_ZERO },
    acceptedEpoch: 1,
    currentEpoch: 1,
    lastZxid: ZXID_ZERO,
    rng: createPrng(1),
    startedAt: { elapsedMs: 0, wallMs: 0 },
  });
  return override(peer, overrides);
}

/** A turn in which the peer has decided only `work`. */
export function peerReady(work: Partial<PeerReady>): PeerReady {
  const peer = newPeer();
  peer.takeReady();
  return { ...peer.takeReady(), ...work };
}

/** Recovers and starts a whole server without sockets. */
export async function runServer(
  config: Config,
  ports: Overrides<SystemPorts> = {},
  clock = new VirtualClock(),
) {
  const assembled = vi.fn<(server: AssembledServer) => void>();
  const system = { ...newPorts({ clock, timer: clock, ...ports }), prepareMember, assembled };
  const server = await clock.runUntil(ServerRun.recover(config, system));
  await clock.runUntil(server.listen());
  return { server, clock, parts: assembled.mock.calls[0]![0] };
}

/** Like {@link runServer}, until the test ends. Its listeners and warnings are recorded. */
export async function assembleServer(entries = {}, ports: Overrides<SystemPorts> = {}) {
  const [listen, log] = [vi.fn(newPorts().listen), { warn: vi.fn() }];
  const { server, clock, parts } = await runServer(configOf(entries), { listen, log, ...ports });
  onTestFinished(() => clock.runUntil(server.close()));
  return { ...parts, parts, server, clock, listen, log };
}

export function newNetwork(network: Overrides<Network>): Network {
  return newPorts({ network }).network;
}

export function holdGate(isHolding: () => boolean, timer: Timer = new VirtualClock()): HoldGate {
  return new HoldGate({ isHolding, stats: new PeerStats().holds }, timer);
}

export function newSnapshotSource(): SnapshotSource {
  const server = { database: newDatabase() };
  return new ServedSnapshot(server, () => server);
}

/** A query of the history that has no lines. */
export function queryPages(overrides: Overrides<QueryPages>): QueryPages {
  return override(new QueryPages(serverParts(), coreConnection(), (async function* () {})()), overrides);
}

/** A successful create by session 0x1. */
export function auditEvent(fields: Partial<AuditEvent>): AuditEvent {
  return {
    kind: "audit",
    operation: "create",
    result: "success",
    session: new Int64(0, 1),
    user: "a",
    ip: undefined,
    znode: undefined,
    znodeType: undefined,
    acl: undefined,
    ...fields,
  };
}

/** 1 GiB that is not shared with the other servers of this process. */
export function newProcessMemory(overrides: Overrides<ProcessMemory> = {}): ProcessMemory {
  const limit = { bytes: 2 ** 30, heapBytes: 2 ** 30 };
  return override<ProcessMemory>(
    { ...limit, servers: new Set(), arbiter: new MemoryArbiter(limit, processMeter(limit.bytes)) },
    overrides,
  );
}
