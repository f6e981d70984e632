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
  ListingCaller,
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
import type { Disk, Instant } from "../../base/ports.ts";
import { VERSION_TEXT } from "../../base/version.ts";
import { hideSecrets } from "../../config/hide-secrets.ts";
import { ReadPolicy } from "../../core/access/read-policy.ts";
import type { Rule } from "../../core/access/rules/rule.ts";
import type { AuthId } from "../../core/auth/auth-scheme.ts";
import { SUPER_SCHEME } from "../../core/auth/auth-scheme.ts";
import { isRootUnclaimed } from "../../core/operations/set-initial-acl.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { TransferResult } from "../../core/zab/transfer/transfer-result.ts";
import { Int64 } from "../../protocol/int64.ts";
import type { Gateway } from "../clients/gateway.ts";
import { diskFor } from "../disk/optional-disks.ts";
import type { SnapshotWorker } from "../disk/snapshot-worker.ts";
import type { LeaderTransfers } from "../ensemble/leader-transfers.ts";
import type { MemberView } from "../ensemble/member-view.ts";
import type { AuditLog } from "../logging/audit-log.ts";
import type { ServerContext } from "../server-context.ts";
import { authorizeCaller, identitiesOf } from "./authorize-caller.ts";
import { connectionInfo } from "./connection-info.ts";
import {
  connectionExpiryOf,
  ephemeralsOf,
  type PathFilter,
  sessionsOf,
  watchersOf,
  watchesByPathOf,
  watchesBySessionOf,
} from "./listings.ts";
import { wouldAdmit } from "./port-rules.ts";

/** Apache's initial trace mask (operations 1.4). We only store and show it, because our log uses levels. */
const TRACE_MASK_DEFAULT = new Int64(0, 306);

export interface ViewContext extends ServerContext {
  /** Returns the current machine. Each role and each restore has a new one. */
  readonly machine: () => ServerMachine;
  /** Whether the machine serves clients, provided that the server is running. */
  readonly servesClients: () => boolean;
  /** Null on a standalone server. */
  readonly quorum: MemberView | null;
  /** Undefined on a standalone server. */
  readonly transfers?: LeaderTransfers | undefined;
  readonly audit: AuditLog;
  readonly gateway: Gateway;
  readonly snapshots: SnapshotWorker;
}

/** What four-letter words and the AdminServer see of a server. */
export class ServerView implements AdminView {
  /** How often {@link resetServerStatistics} has been called. */
  statisticsResets = 0;
  readonly #context: ViewContext;
  readonly #servesSinceMs: number;
  #traceMask = TRACE_MASK_DEFAULT;

  constructor(context: ViewContext) {
    this.#context = context;
    this.#servesSinceMs = context.ports.clock.now().elapsedMs;
  }

  get #machine(): ServerMachine {
    return this.#context.machine();
  }

  version(): string {
    return VERSION_TEXT;
  }

  isServing(): boolean {
    return this.#context.isRunning() && this.#context.servesClients();
  }

  serverState(): ServerState {
    return this.#machine.role;
  }

  now(): Instant {
    return this.#context.ports.clock.now();
  }

  uptimeMs(): number {
    return this.now().elapsedMs - this.#servesSinceMs;
  }

  statistics(): ServerStatistics {
    const { gateway, metrics } = this.#context;
    const machine = this.#machine;
    const { stats } = machine;
    const locality = gateway.locality();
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
      fsyncThresholdExceededCount: metrics.slowSyncs,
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
    const { config, storage, clientPort, securePort } = this.#context;
    return {
      clientPort: clientPort() ?? -1,
      secureClientPort: securePort() ?? -1,
      dataDir: storage.directory.snapDir,
      dataLogDir: storage.directory.logDir,
      tickTimeMs: config.sessions.tickTimeMs,
      maxClientCnxns: config.clients.cnxnsPerAddressMax,
      minSessionTimeoutMs: config.sessions.timeoutMinMs,
      maxSessionTimeoutMs: config.sessions.timeoutMaxMs,
      clientPortListenBacklog: config.clients.listenBacklog,
      serverId: config.files.serverId,
    };
  }

  initialConfiguration(): string | null {
    const { configText, quorum } = this.#context;
    return quorum === null && configText !== null ? hideSecrets(configText) : null;
  }

  environment(): Iterable<readonly [key: string, value: string]> {
    return nodeEnvironment(VERSION_TEXT);
  }

  systemProperties(): Iterable<readonly [key: string, value: string]> {
    return Object.entries(this.#context.config.systemProperties);
  }

  async directorySizes(): Promise<DirectorySizes> {
    const { ports, storage } = this.#context;
    const { snapDir, logDir } = storage.directory;
    const bytesOf = (directory: string): Promise<number> =>
      directoryBytes(diskFor(ports, "listings"), directory);
    const data = bytesOf(snapDir);
    // Two listings of one directory could differ, because the server writes to it meanwhile.
    const [dataDirBytes, dataLogDirBytes] = await Promise.all([
      data,
      logDir === snapDir ? data : bytesOf(logDir),
    ]);
    return { dataDirBytes, dataLogDirBytes };
  }

  lastSnapshot(): LastSnapshot | null {
    return this.#context.snapshots.last ?? null;
  }

  monitorValues(): Iterable<MonitorValue> {
    return this.#context.metrics.registry.values();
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

  ephemerals(caller?: ListingCaller, onHidden?: () => void): EphemeralListing {
    return ephemeralsOf(this.#machine.database.tree, this.#pathsFor(caller, onHidden));
  }

  sessions(): SessionListing {
    const { sessions, role } = this.#machine;
    return sessionsOf(sessions, role, this.#context.config.sessions.hasLocalSessions);
  }

  *connections(): Iterable<ConnectionInfo> {
    const { gateway, config } = this.#context;
    const { sessionlessCnxnTimeoutMs } = config.clients;
    const machine = this.#machine;
    for (const connection of machine.connections.values()) {
      const info = connectionInfo(
        connection,
        gateway.get(connection.id),
        sessionlessCnxnTimeoutMs,
        machine.delays(connection),
      );
      // A cached access names its session, so it must not be kept before the connection has one.
      const holder = connection.session === null ? {} : connection;
      const { privateSubtrees } = machine.rules.accessOf(holder, connection.ids, connection.sessionId);
      yield privateSubtrees.length === 0 ? info : { ...info, privateSubtrees };
    }
  }

  connectionExpiry(): ExpiryListing<ExpiringConnection> {
    return connectionExpiryOf(this.#machine.silentConnections);
  }

  watchSummary(): WatchSummary {
    const { connections, paths, watches } = this.#machine.watches.summary();
    return { connectionCount: connections, pathCount: paths, watchCount: watches };
  }

  watchesBySession(caller?: ListingCaller, onHidden?: () => void): Iterable<SessionPaths> {
    const machine = this.#machine;
    return watchesBySessionOf(machine.watches, machine.connections, this.#pathsFor(caller, onHidden));
  }

  watchesByPath(caller?: ListingCaller): Iterable<PathSessions> {
    const machine = this.#machine;
    return watchesByPathOf(machine.watches, machine.connections, this.#pathsFor(caller));
  }

  watchersOf(path: string, caller?: ListingCaller, onHidden?: () => void): ReturnType<typeof watchersOf> {
    const { watches, connections } = this.#machine;
    return this.#pathsFor(caller, onHidden)(path) ? watchersOf(watches, connections, path) : new Map();
  }

  rulesFor(caller: ListingCaller | undefined): PathFilter {
    return this.#filterFor(caller, (policy, path) => policy.rulesAllow(path));
  }

  #pathsFor(caller: ListingCaller | undefined, onHidden?: () => void): PathFilter {
    const shows = this.#filterFor(caller, (policy, path) => policy.mayFind(path));
    return (path) => {
      const isShown = shows(path);
      if (!isShown) onHidden?.();
      return isShown;
    };
  }

  /**
   * An administrator sees every path, because it must know what a session holds before it ends that session. A caller
   * whom the client ports would not admit sees none, because open ACLs do not make such a server's paths public.
   */
  #filterFor(
    caller: ListingCaller | undefined,
    allows: (policy: ReadPolicy, path: string) => boolean,
  ): PathFilter {
    if (caller === undefined) return () => true;
    const machine = this.#machine;
    const ids = caller.credentials.flatMap((each) => identitiesOf(each, machine));
    const policy = new ReadPolicy(() => machine, ids);
    if (policy.isAdministrator) return () => true;
    return wouldAdmit(this.#context, caller.arrival, ids) ? (path) => allows(policy, path) : () => false;
  }

  traceMask(): Int64 {
    return this.#traceMask;
  }

  setTraceMask(mask: Int64): void {
    this.#traceMask = mask;
  }

  resetServerStatistics(): void {
    const { metrics, quorum } = this.#context;
    const machine = this.#machine;
    this.statisticsResets++;
    machine.stats.reset();
    metrics.slowSyncs = 0;
    metrics.registry.reset();
    quorum?.resetProposalSizes();
  }

  resetConnectionStatistics(): void {
    for (const connection of this.#machine.connections.values()) connection.stats.reset();
  }

  authorize(caller: AdminCredential, permissions: number, path: string): AuthorizationResult {
    const machine = this.#machine;
    // The txn that names the initial administrator may not be committed yet.
    const isReserved =
      this.#context.config.admin.initialAdministrator !== null && isRootUnclaimed(machine.database.tree);
    return authorizeCaller(caller, permissions, path, machine, () => !isReserved);
  }

  clientLimits(): readonly Rule[] {
    return this.#machine.stats.limitRules;
  }

  setClientLimits(rules: readonly Rule[]): void {
    this.#machine.stats.limitRules = rules;
    this.#context.ports.log.info(
      { rules: rules.map(({ text }) => text).join("; ") },
      "the client limits were replaced",
    );
  }

  shedConnections(percentage: number): number {
    const { gateway, ports } = this.#context;
    let count = 0;
    for (const connection of gateway.connections()) {
      if (ports.rng.below(100) >= percentage) continue;
      count++;
      gateway.closeConnection(connection.id);
    }
    return count;
  }

  async transferLeadership(successor: number | undefined): Promise<TransferResult> {
    const message = "a standalone server has no leader. To try a transfer, start `menagerie ensemble 3`";
    return this.#context.transfers?.request(successor) ?? { outcome: "rejected", leader: undefined, message };
  }

  audit(
    operation: AuditOperation,
    caller: HttpCaller,
    credential: AdminCredential | null,
    isSuccess: boolean,
    session?: string,
  ): void {
    const ids = credential === null ? [] : identitiesOf(credential, this.#machine);
    this.auditAs(operation, caller, ids, isSuccess, session);
  }

  /** Like {@link audit}, for a caller that has already authenticated. `session` is the one that is acted on. */
  auditAs(
    operation: AuditOperation,
    caller: HttpCaller,
    ids: readonly AuthId[],
    isSuccess: boolean,
    session?: string,
  ): void {
    if (!this.#context.config.audit.isEnabled) return;
    const { accessControl } = this.#machine;
    this.#context.audit.operator({
      session,
      operation,
      user:
        ids
          .filter(({ scheme }) => scheme !== SUPER_SCHEME)
          .map((id) => accessControl.userName(id))
          .join(",") || undefined,
      ip: caller.address,
      result: isSuccess ? "success" : "failure",
      isEncrypted: caller.encryption === undefined ? undefined : true,
    });
  }

  quorum(): MemberView | null {
    return this.#context.quorum;
  }
}

/** The size of all files directly in a directory. */
async function directoryBytes(disk: Disk, directory: string): Promise<number> {
  const names = await disk.list(directory);
  const sizes = await Promise.all(names.map((name) => disk.size(`${directory}/${name}`)));
  // A file may have been deleted since it was listed.
  return sizes.reduce<number>((sum, size) => sum + (size ?? 0), 0);
}
