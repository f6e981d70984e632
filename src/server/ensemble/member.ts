import type { Instant, Log } from "../../base/ports.ts";
import { ServerStats } from "../../core/pipeline/accounting/server-stats.ts";
import { isKnown } from "../../core/quorum/quorum-view.ts";
import { busyPings } from "../../core/zab/failure-detection/busy-ping.ts";
import { statusIn } from "../../core/zab/failure-detection/status-message.ts";
import { Leader } from "../../core/zab/leader/leader.ts";
import { Peer } from "../../core/zab/peer.ts";
import type { PeerInput, PeerReady } from "../../core/zab/peer-io.ts";
import { bindPeerStats } from "../../metrics/machine-metrics.ts";
import type { AssembledServer, EnsembleLinks } from "../assembled-server.ts";
import { memberRestorer } from "../backup/member-restorer.ts";
import { ClientLogin } from "../clients/client-login.ts";
import { createReplica } from "../create-replica.ts";
import type { Replica } from "../replica.ts";
import type { ServerContext } from "../server-context.ts";
import { clientPortsIn } from "./client-port-exchange.ts";
import { LeaderTransfers } from "./leader-transfers.ts";
import { connectMemberClients, moveClientPort } from "./member-clients.ts";
import type { MemberContext, MemberStart } from "./member-context.ts";
import { memberGauges, registerRoundTrips } from "./member-gauges.ts";
import { MemberNetwork } from "./member-network.ts";
import { ensembleOptionsOf, memberServerOptionsOf } from "./member-options.ts";
import { connectMemberStorage, type MemberStorage } from "./member-storage.ts";
import { RepairExchange } from "./repair/repair-exchange.ts";
import { CommitRecorder } from "./safety/commit-recorder.ts";

/** A stall of this length is logged, because the other servers may have considered this one dead in the meantime. */
const STALL_MS = 1000;

/**
 * Puts a member of an ensemble together. Storage, network and clients report what happens through `step`. The *replica*
 * is the loop around the state machine: it passes those inputs to the machine, and hands the machine's decisions of
 * each turn, a `Ready`, back to those three.
 */
export function connectMember(server: ServerContext, start: MemberStart): AssembledServer {
  const { ports, metrics } = server;
  const startedAt = ports.clock.now();
  const step = (input: PeerInput): void => replica.step(input);
  const machine = createMachine(server, start, startedAt);
  const context: MemberContext = { ...server, start, machine, step };

  const storage: MemberStorage = connectMemberStorage(context, (sends) => network.links.sendDurable(sends));
  // The inputs from the network pass through here. Votes go to the `RepairExchange` first, which keeps one from the
  // state machine if counting it could lose data. Status messages, which report on the leader or announce client ports,
  // use the election links too, but are no votes.
  const received = (input: PeerInput): void => {
    if (input.kind === "notification" && isKnown(input.from, machine.view)) {
      const announced = clientPortsIn(input.payload);
      if (announced !== undefined) clients.announcedPorts.set(input.from, announced);
    }
    if (input.kind === "peerUnreachable") exchange.unreachable(input.peer);
    if (input.kind === "notification" && statusIn(input.payload) === undefined) exchange.received(input);
    else replica.step(input);
  };
  const network: MemberNetwork = new MemberNetwork({ ...context, step: received }, storage.storageManager);
  const notify = (to: number, payload: Uint8Array): void => network.notify(to, payload);
  const candidateSeen = (epoch: number): void => storage.epochs.candidateSeen(epoch);
  const exchange = new RepairExchange({ ...context, notify, candidateSeen }, server.storage.repair);
  const commits = new CommitRecorder(ports, server.storage.directory.snapDir, machine.lineage!);
  const transfers = new LeaderTransfers(machine, step);
  const clients = connectMemberClients(
    { ...context, snapshots: storage.snapshots, transfers },
    network.links,
    startedAt,
  );
  const gauges = memberGauges(machine, () => ports.clock.now().elapsedMs);
  bindPeerStats(metrics.registry, machine.peerStats, gauges);
  registerRoundTrips(metrics.registry, machine);
  metrics.expiryWaits = machine.peerStats.expiryWaits;

  const replica: Replica<PeerInput, PeerReady> = createReplica(clients, storage.storageManager, {
    machine,
    performMember(ready) {
      storage.durable.add(ready);
      if (ready.sendNow.length > 0) network.links.send(ready.sendNow);
      for (const inspection of ready.inspections) storage.inspection(inspection);
      if (ready.usesOracle) storage.queryOracle();
      if (ready.probesFlush) void storage.epochs.probe().then(() => step({ kind: "flushProbed" }));
      if (ready.memberships !== undefined) {
        moveClientPort(context, network.view.committed, ready.memberships.committed);
        network.setView(ready.memberships);
      }
      exchange.perform(ready, network);
      transfers.observe(ready.events);
      commits.record(machine.lineage!);
    },
    late: (delayMs) => reportStall(ports.log, delayMs),
    // During a long turn, a leader pings its learners, which could otherwise take it for dead.
    busy: () => network.links.send(busyPings(machine.role)),
  });
  const ensemble: EnsembleLinks = {
    begin() {
      storage.epochs.stageNextEpoch();
      exchange.start();
      return network.open();
    },
    beginStop: () => transfers.beginStop(),
    resign: () => transfers.resign(),
    holdsClients: () => machine.isHolding,
    lacksQuorum: () =>
      machine.role instanceof Leader ? !machine.role.isQuorumConnected : machine.role === null,
    async end() {
      transfers.close();
      exchange.close();
      await Promise.all([storage.durable.stop(), commits.stop(), network.close()]);
      await storage.epochs.settled();
    },
  };
  const restorer = memberRestorer(context, machine, (database) => step({ kind: "restoreOffered", database }));
  return { ...clients, replica, ensemble, restorer, closeLog: () => storage.storageManager.close() };
}

function createMachine(
  { config, ports, storage }: ServerContext,
  { epochs, lineage, previousTiming, view }: MemberStart,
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
    previousTiming,
    acceptedEpoch: epochs.accepted,
    currentEpoch: epochs.current,
    lastZxid: recovered.lastZxid,
    createDatabase: () => storageFactory.createDatabase(),
    hasLogRoom: (bytes) => storage.space.hasLogRoom(bytes),
    rng: ports.rng,
    sasl: ClientLogin.of(config.auth, ports.rng),
    startedAt,
    stats: new ServerStats(),
  });
}

function reportStall(log: Log, stalledMs: number): void {
  if (stalledMs < STALL_MS) return;
  log.warn({ stalledMs }, "this process did not run: it was stopped, or swapped out, or had no processor");
}
