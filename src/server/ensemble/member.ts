import type { Instant, Log } from "../../base/ports.ts";
import { ServerStats } from "../../core/pipeline/accounting/server-stats.ts";
import type { QuorumView } from "../../core/quorum/quorum-view.ts";
import { busyPings } from "../../core/zab/failure-detection/busy-ping.ts";
import { statusIn } from "../../core/zab/failure-detection/status-message.ts";
import type { StoredLineage } from "../../core/zab/lineage/lineage-tracker.ts";
import { Peer } from "../../core/zab/peer.ts";
import type { PeerInput, PeerReady } from "../../core/zab/peer-io.ts";
import { bindPeerStats } from "../../metrics/machine-metrics.ts";
import type { Epochs } from "../../storage/directory/epoch-rules.ts";
import type { AssembledServer, EnsembleLinks } from "../assembled-server.ts";
import { memberRestorer } from "../backup/member-restorer.ts";
import { ClientLogin } from "../clients/client-login.ts";
import { type ClientServices, clientHandlers } from "../clients/client-services.ts";
import { Replica } from "../replica.ts";
import type { ServerContext } from "../server-context.ts";
import { ExitCode } from "../startup/exit-code.ts";
import { LeaderTransfers } from "./leader-transfers.ts";
import { connectMemberClients, moveClientPort } from "./member-clients.ts";
import { memberGauges } from "./member-gauges.ts";
import { MemberNetwork } from "./member-network.ts";
import { ensembleOptionsOf, memberServerOptionsOf } from "./member-options.ts";
import { connectMemberStorage, type MemberStorage } from "./member-storage.ts";
import type { MembershipKeeper } from "./membership-keeper.ts";
import { RepairExchange } from "./repair/repair-exchange.ts";
import { CommitRecorder } from "./safety/commit-recorder.ts";
import type { SafetyFiles } from "./safety/safety-files.ts";
import type { QuorumSecurity } from "./security/quorum-security.ts";

/** A stall of this length is logged, because the other servers may have considered this one dead in the meantime. */
const STALL_MS = 1000;

/** What a member has read from its disk before it is put together. */
export interface MemberStart {
  readonly epochs: Epochs;
  readonly lineage: StoredLineage;
  readonly safetyFiles: SafetyFiles;
  readonly view: QuorumView;
  readonly memberships: MembershipKeeper;
  /** Undefined without TLS and SASL between servers. */
  readonly security: QuorumSecurity | undefined;
}

/** The state machine of a member, and the services that carry out its decisions. */
interface Member {
  readonly machine: Peer;
  readonly storage: MemberStorage;
  readonly network: MemberNetwork;
  readonly exchange: RepairExchange;
  readonly commits: CommitRecorder;
  readonly clients: ClientServices;
  readonly transfers: LeaderTransfers;
}

/**
 * Puts a member of an ensemble together. Storage, network and clients report what happens through `step`. The replica
 * passes that to the state machine, and hands the machine's decisions back to those three.
 */
export function connectMember(context: ServerContext, start: MemberStart): AssembledServer {
  const { clock } = context.ports;
  const startedAt = clock.now();
  const step = (input: PeerInput): void => replica.step(input);

  const machine = createMachine(context, start, startedAt);
  const storage: MemberStorage = connectMemberStorage(context, {
    machine,
    memberships: start.memberships,
    safetyFiles: start.safetyFiles,
    send: (sends) => network.links.sendDurable(sends),
    step,
  });
  const network: MemberNetwork = new MemberNetwork(context, {
    ...start,
    storageManager: storage.storageManager,
    step(input) {
      if (input.kind === "peerUnreachable") exchange.unreachable(input.peer);
      if (input.kind === "notification" && statusIn(input.payload) === undefined) exchange.received(input);
      else replica.step(input);
    },
  });
  const notify = (to: number, payload: Uint8Array): void => network.notify(to, payload);
  const exchange = new RepairExchange({ ...context, machine, notify, step }, context.storage.repair);
  const commits = new CommitRecorder(
    context.ports,
    context.storage.directory.snapDir,
    start.lineage.committed,
  );
  const transfers = new LeaderTransfers(machine, step);
  const hold = { isHolding: () => context.isServing() && machine.isHolding, stats: machine.peerStats.holds };
  const clientContext = { ...context, transfers, hold };
  const clients = connectMemberClients(clientContext, {
    machine,
    startedAt,
    links: network.links,
    snapshots: storage.snapshots,
    step,
  });
  const gauges = memberGauges(machine, () => clock.now().elapsedMs);
  bindPeerStats(context.metrics.registry, machine.peerStats, gauges);

  const member = { machine, storage, network, exchange, commits, clients, transfers };
  const replica = createReplica(context, member);
  return {
    replica,
    worker: storage.storageManager,
    restorer: memberRestorer(context, machine, (database) => step({ kind: "restoreOffered", database })),
    snapshots: storage.snapshots,
    ...clients,
    ensemble: lifeCycleOf(member),
  };
}

function createMachine(
  { config, ports, storage }: ServerContext,
  { epochs, lineage, view }: MemberStart,
  startedAt: Instant,
): Peer {
  const { storageFactory, recovered, database } = storage;
  return new Peer({
    server: memberServerOptionsOf(config),
    ensemble: ensembleOptionsOf(config),
    view,
    database,
    mayVote: recovered.origin !== "untrusted-empty",
    isDamaged: storage.repair !== undefined,
    extent: storage.repair?.extent,
    lineage,
    acceptedEpoch: epochs.accepted,
    currentEpoch: epochs.current,
    lastZxid: recovered.lastZxid,
    createDatabase: () => storageFactory.createDatabase(),
    rng: ports.rng,
    sasl: ClientLogin.of(config.auth, ports.rng),
    startedAt,
    stats: new ServerStats(),
  });
}

function createReplica(context: ServerContext, member: Member): Replica<PeerInput, PeerReady> {
  const { ports, metrics, failed } = context;
  const { clock, timer, log } = ports;
  return new Replica<PeerInput, PeerReady>({
    machine: member.machine,
    clock,
    timer,
    handlers: {
      append: (entries) => member.storage.storageManager.append(entries),
      performMember: (ready) => perform(context, member, ready),
      ...clientHandlers(member.clients, log),
    },
    failed: (error) => failed(ExitCode.unexpected, "the server's state machine failed", error),
    observe: metrics.turn,
    late: (delayMs) => reportStall(log, delayMs),
    busy: () => member.network.links.send(busyPings(member.machine.role)),
  });
}

/** Carries out the decisions of one turn that a standalone server does not have. */
function perform(
  context: ServerContext,
  { machine, storage, network, exchange, commits, transfers }: Member,
  ready: PeerReady,
): void {
  storage.durable.add(ready);
  if (ready.sendNow.length > 0) network.links.send(ready.sendNow);
  for (const inspection of ready.inspections) storage.inspection(inspection);
  if (ready.usesOracle) storage.queryOracle();
  if (ready.memberships !== undefined) {
    moveClientPort(context, network.view.committed, ready.memberships.committed);
    network.setView(ready.memberships);
  }
  exchange.perform(ready, network);
  transfers.observe(ready.events);
  commits.record(machine.lineage!.committed);
}

function lifeCycleOf({ machine, storage, network, exchange, commits, transfers }: Member): EnsembleLinks {
  return {
    begin() {
      exchange.start();
      return network.open();
    },
    beginStop: () => transfers.beginStop(),
    holdsClients: () => machine.isHolding,
    resign: () => transfers.resign(),
    async end() {
      transfers.close();
      exchange.close();
      await Promise.all([storage.durable.stop(), commits.stop(), network.close()]);
    },
  };
}

function reportStall(log: Log, stalledMs: number): void {
  if (stalledMs < STALL_MS) return;
  log.warn({ stalledMs }, "this process did not run: it was stopped, or swapped out, or had no processor");
}
