import type {
  AdminCredential,
  AdminView,
  AuthorizationResult,
  ConnectionInfo,
  DigestEntry,
  DirectorySizes,
  EphemeralListing,
  ExpiringConnection,
  ExpiryListing,
  LastSnapshot,
  MonitorValue,
  PathSessions,
  ServerConfiguration,
  ServerState,
  ServerStatistics,
  SessionListing,
  SessionPaths,
  WatchSummary,
} from "../../admin/admin-view.ts";
import type { AuditOperation } from "../../admin/audit-log.ts";
import type { HttpCaller } from "../../admin/dashboard-host.ts";
import { nodeEnvironment } from "../../admin/environment.ts";
import { isLoopback } from "../../base/hosts.ts";
import type { Clock, Instant, Log } from "../../base/ports.ts";
import { VERSION_TEXT } from "../../base/version.ts";
import type { Config } from "../../config/config.ts";
import { hideSecrets } from "../../config/hide-secrets.ts";
import { ReadPolicy } from "../../core/access/read-policy.ts";
import type { Rule } from "../../core/access/rules/rule.ts";
import type { AuthId } from "../../core/auth/auth-scheme.ts";
import { isRootUnclaimed } from "../../core/operations/set-initial-acl.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { TransferResult } from "../../core/zab/transfer/transfer-result.ts";
import type { MetricsRegistry } from "../../metrics/metrics-registry.ts";
import { Int64 } from "../../protocol/int64.ts";
import type { DataDirectory } from "../../storage/directory/data-directory.ts";
import type { Gateway } from "../clients/gateway.ts";
import type { SnapshotWorker } from "../disk/snapshot-worker.ts";
import type { LeaderTransfers } from "../ensemble/leader-transfers.ts";
import type { MemberView } from "../ensemble/member-view.ts";
import type { AuditLog } from "../logging/audit-log.ts";
import { authorizeCaller, identitiesOf } from "./authorize-caller.ts";
import { connectionInfo } from "./connection-info.ts";
import {
  connectionExpiryOf,
  ephemeralsOf,
  type PathFilter,
  sessionsOf,
  watchesByPathOf,
  watchesBySessionOf,
} from "./listings.ts";

/** Apache's initial trace mask (operations 1.4). We only store and show it, because our log uses levels. */
const TRACE_MASK_DEFAULT = new Int64(0, 306);

export interface ServerViewDeps {
  readonly config: Config;
  /** Text of the configuration file as it was read at start. */
  readonly configText: string | null;
  readonly directory: DataDirectory;
  /** Returns the current machine. Each role and each restore has a new one. */
  readonly machine: () => ServerMachine;
  readonly serverState: () => ServerState;
  /** Null on a standalone server. */
  readonly quorum: MemberView | null;
  /** Undefined on a standalone server. */
  readonly transfers?: LeaderTransfers | undefined;
  readonly audit: AuditLog;
  readonly gateway: Gateway;
  readonly snapshots: SnapshotWorker;
  readonly registry: MetricsRegistry;
  readonly clock: Clock;
  readonly log: Log;
  /** The bound port, or null before it is bound and without one. */
  readonly clientPort: () => number | null;
  /** The same for clients that use TLS. */
  readonly securePort: () => number | null;
  readonly isServing: () => boolean;
  /** Bytes of all files directly in a directory. */
  readonly directoryBytes: (directory: string) => Promise<number>;
  readonly slowSyncCount: { value: number };
  /** Uniform in 0 … bound-1. */
  readonly randomBelow: (bound: number) => number;
}

/** What four-letter words and the AdminServer see of a server. */
export class ServerView implements AdminView {
  /** How often {@link resetServerStatistics} has been called. */
  statisticsResets = 0;
  readonly #deps: ServerViewDeps;
  readonly #servesSinceMs: number;
  #traceMask = TRACE_MASK_DEFAULT;

  constructor(deps: ServerViewDeps) {
    this.#deps = deps;
    this.#servesSinceMs = deps.clock.now().elapsedMs;
  }

  get #machine(): ServerMachine {
    return this.#deps.machine();
  }

  version(): string {
    return VERSION_TEXT;
  }

  isServing(): boolean {
    return this.#deps.isServing();
  }

  serverState(): ServerState {
    return this.#deps.serverState();
  }

  now(): Instant {
    return this.#deps.clock.now();
  }

  uptimeMs(): number {
    return this.now().elapsedMs - this.#servesSinceMs;
  }

  statistics(): ServerStatistics {
    const { gateway, slowSyncCount } = this.#deps;
    const machine = this.#machine;
    const { stats } = machine;
    const locality = countLocality(gateway);
    return {
      packetsReceived: stats.packetsReceived,
      packetsSent: stats.packetsSent,
      minLatencyMs: stats.latency.min,
      avgLatencyMs: stats.latency.mean,
      maxLatencyMs: stats.latency.max,
      outstandingRequests: machine.outstandingRequests,
      aliveConnections: gateway.size,
      lastProcessedZxid: machine.database.lastProcessedZxid,
      uptimeMs: this.uptimeMs(),
      fsyncThresholdExceededCount: slowSyncCount.value,
      authFailedCount: stats.authFailedCount,
      nonMtlsRemoteConnectionCount: locality.remote,
      nonMtlsLocalConnectionCount: locality.local,
      clientResponseSizes: {
        lastBytes: stats.lastResponseBytes,
        minBytes: stats.minResponseBytes,
        maxBytes: stats.maxResponseBytes,
      },
    };
  }

  configuration(): ServerConfiguration {
    const { config, directory, clientPort, securePort } = this.#deps;
    return {
      clientPort: clientPort() ?? -1,
      secureClientPort: securePort() ?? -1,
      dataDir: directory.snapDir,
      dataLogDir: directory.logDir,
      tickTimeMs: config.sessions.tickTimeMs,
      maxClientCnxns: config.clients.cnxnsPerAddressMax,
      minSessionTimeoutMs: config.sessions.timeoutMinMs,
      maxSessionTimeoutMs: config.sessions.timeoutMaxMs,
      clientPortListenBacklog: config.clients.listenBacklog,
      serverId: config.files.serverId,
    };
  }

  initialConfiguration(): string | null {
    const { configText, quorum } = this.#deps;
    return quorum === null && configText !== null ? hideSecrets(configText) : null;
  }

  environment(): Iterable<readonly [key: string, value: string]> {
    return nodeEnvironment(VERSION_TEXT);
  }

  systemProperties(): Iterable<readonly [key: string, value: string]> {
    return Object.entries(this.#deps.config.systemProperties);
  }

  async directorySizes(): Promise<DirectorySizes> {
    const { directory, directoryBytes } = this.#deps;
    const [dataDirBytes, dataLogDirBytes] = await Promise.all([
      directoryBytes(directory.snapDir),
      directoryBytes(directory.logDir),
    ]);
    return { dataDirBytes, dataLogDirBytes };
  }

  lastSnapshot(): LastSnapshot | null {
    return this.#deps.snapshots.last ?? null;
  }

  monitorValues(): Iterable<MonitorValue> {
    return this.#deps.registry.values();
  }

  /** Adds one, because ZooKeeper counts the root twice: as "" and as "/" (client-protocol 4.8). */
  nodeCount(): number {
    return this.#machine.database.tree.nodeCount + 1;
  }

  digestLog(): Iterable<DigestEntry> {
    return this.#machine.database.tree
      .digestLog()
      .map(({ zxid, version, treeDigest }) => ({ zxid, digestVersion: version, digest: treeDigest }));
  }

  ephemerals(caller?: readonly AdminCredential[]): EphemeralListing {
    return ephemeralsOf(this.#machine.database.tree, this.#filterOf(caller));
  }

  sessions(): SessionListing {
    const { sessions, role } = this.#machine;
    return sessionsOf(sessions, role, this.#deps.config.sessions.hasLocalSessions);
  }

  *connections(): Iterable<ConnectionInfo> {
    const { gateway, config } = this.#deps;
    const { sessionlessCnxnTimeoutMs } = config.clients;
    const machine = this.#machine;
    for (const connection of machine.connections.values()) {
      yield connectionInfo(connection, gateway.get(connection.id), sessionlessCnxnTimeoutMs);
    }
  }

  connectionExpiry(): ExpiryListing<ExpiringConnection> {
    return connectionExpiryOf(this.#machine.silentConnections);
  }

  watchSummary(): WatchSummary {
    const { connections, paths, watches } = this.#machine.watches.summary();
    return { connectionCount: connections, pathCount: paths, watchCount: watches };
  }

  watchesBySession(caller?: readonly AdminCredential[]): Iterable<SessionPaths> {
    const machine = this.#machine;
    return watchesBySessionOf(machine.watches, machine.connections, this.#filterOf(caller));
  }

  watchesByPath(caller?: readonly AdminCredential[]): Iterable<PathSessions> {
    const machine = this.#machine;
    return watchesByPathOf(machine.watches, machine.connections, this.#filterOf(caller));
  }

  /** As in Apache, ACLs hide nothing from the listings. Rules do. */
  #filterOf(caller: readonly AdminCredential[] | undefined): PathFilter {
    if (caller === undefined) return () => true;
    const machine = this.#machine;
    const policy = new ReadPolicy(
      () => machine,
      caller.flatMap((each) => identitiesOf(each, machine)),
    );
    return (path) => policy.rulesAllow(path);
  }

  traceMask(): Int64 {
    return this.#traceMask;
  }

  setTraceMask(mask: Int64): void {
    this.#traceMask = mask;
  }

  resetServerStatistics(): void {
    const { slowSyncCount, registry, quorum } = this.#deps;
    const machine = this.#machine;
    this.statisticsResets++;
    machine.stats.reset();
    slowSyncCount.value = 0;
    registry.reset();
    quorum?.resetProposalSizes();
  }

  resetConnectionStatistics(): void {
    for (const connection of this.#machine.connections.values()) connection.stats.reset();
  }

  authorize(caller: AdminCredential, permissions: number, path: string): AuthorizationResult {
    const machine = this.#machine;
    // The txn that names the initial administrator may not be committed yet.
    const isReserved =
      this.#deps.config.admin.initialAdministrator !== null && isRootUnclaimed(machine.database.tree);
    return authorizeCaller(caller, permissions, path, machine, () => !isReserved);
  }

  clientLimits(): readonly Rule[] {
    return this.#machine.stats.limitRules;
  }

  setClientLimits(rules: readonly Rule[]): void {
    this.#machine.stats.limitRules = rules;
    this.#deps.log.info(
      { rules: rules.map(({ text }) => text).join("; ") },
      "the client limits were replaced",
    );
  }

  shedConnections(percentage: number): number {
    const { gateway, randomBelow } = this.#deps;
    let count = 0;
    for (const connection of gateway.connections()) {
      if (randomBelow(100) >= percentage) continue;
      count++;
      gateway.closeConnection(connection.id);
    }
    return count;
  }

  async transferLeadership(successor: number | undefined): Promise<TransferResult> {
    const message = "a standalone server has no leader";
    return this.#deps.transfers?.request(successor) ?? { outcome: "rejected", leader: undefined, message };
  }

  audit(
    operation: AuditOperation,
    caller: HttpCaller,
    credential: AdminCredential | null,
    isSuccess: boolean,
    session?: string,
  ): void {
    this.auditAs(
      operation,
      caller,
      credential === null ? [] : identitiesOf(credential, this.#machine),
      isSuccess,
      session,
    );
  }

  /** Like {@link audit}, for a caller that has already authenticated. `session` is the one that is acted on. */
  auditAs(
    operation: AuditOperation,
    caller: HttpCaller,
    ids: readonly AuthId[],
    isSuccess: boolean,
    session?: string,
  ): void {
    if (!this.#deps.config.audit.isEnabled) return;
    const { accessControl } = this.#machine;
    this.#deps.audit.operator({
      session,
      operation,
      user: ids.map((id) => accessControl.userName(id)).join(",") || undefined,
      ip: caller.address,
      result: isSuccess ? "success" : "failure",
      isEncrypted: caller.encryption === undefined ? undefined : true,
    });
  }

  quorum(): MemberView | null {
    return this.#deps.quorum;
  }
}

/** Connections without TLS, from this host and from others. */
export function countLocality(gateway: Gateway): { readonly local: number; readonly remote: number } {
  const counts = { local: 0, remote: 0 };
  for (const { peerAddress, encryption } of gateway.connections())
    if (encryption === undefined) counts[isLoopback(peerAddress) ? "local" : "remote"]++;
  return counts;
}
