import { invariant } from "../../base/invariant.ts";
import type { Network } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import { memberOf, type ServerSpec } from "../../core/quorum/membership.ts";
import type { QuorumView } from "../../core/quorum/quorum-view.ts";
import { Leader } from "../../core/zab/leader/leader.ts";
import type { PeerReady } from "../../core/zab/peer-io.ts";
import type { StorageManager } from "../disk/storage-manager.ts";
import { ExitCode } from "../startup/exit-code.ts";
import { encodeClientPorts } from "./client-port-exchange.ts";
import { ElectionNetwork } from "./election-network.ts";
import { LearnerLinks } from "./learner-links.ts";
import { linkLimitsFor } from "./link-limits.ts";
import type { MemberContext } from "./member-context.ts";
import { type BindAddress, PortListener } from "./port-listener.ts";
import type { QuorumSecurity } from "./security/quorum-security.ts";
import { SourceAddresses } from "./source-addresses.ts";
import { WildcardHosts } from "./wildcard-hosts.ts";

/**
 * A member's connections to the other servers. The election port is always open. The quorum port is open while the
 * member leads, and the port for observers while it follows and has an `observerMasterPort`.
 */
export class MemberNetwork {
  /** The links between this server and its leader or its learners. */
  readonly links: LearnerLinks;
  readonly #config: Config;
  readonly #security: QuorumSecurity | undefined;
  readonly #election: ElectionNetwork;
  readonly #quorumPort: PortListener;
  readonly #observerPort: PortListener;
  readonly #wildcards: WildcardHosts;
  #view: QuorumView;
  /** Which of the two ports for learners the state machine wants open. */
  #wanted: NonNullable<PeerReady["listen"]> = { quorum: false, observerMaster: false };

  /** @param storageManager reads the log for a learner that is behind */
  constructor(context: MemberContext, storageManager: StorageManager) {
    const { config, ports, start } = context;
    const { listensOnAllAddresses, membership } = config.ensemble;
    const network = start.security?.learnerNetwork() ?? ports.network;
    this.#security = start.security;
    this.#config = config;
    this.#view = start.view;
    // The address from which a member has connected may later belong to a server of another ensemble. It is dialled
    // only if the server there has to prove its identity.
    const sources = authenticatesPeers(config) ? new SourceAddresses(ports.clock) : undefined;
    this.links = createLearnerLinks(context, storageManager, network, sources);
    this.#election = createElectionNetwork(context, sources);
    this.#wildcards = new WildcardHosts(config.files.serverId, membership);
    this.#election.setView(start.view);
    const accepted = this.links.accept.bind(this.links);
    const port = { ...ports, network, listensOnAllAddresses, quietTries: 3, accepted };
    this.#quorumPort = new PortListener({ ...port, what: "quorum port" });
    this.#observerPort = new PortListener({ ...port, what: "port for observers" });
  }

  /** The configurations that say where the servers are. */
  get view(): QuorumView {
    return this.#view;
  }

  /** Opens the election port. */
  open(): Promise<void> {
    return this.#election.listen();
  }

  /** Follows a reconfig: ports move if this server's addresses have changed. */
  setView(view: QuorumView): void {
    this.#view = view;
    const resolved = this.#wildcards.resolve(view);
    this.#security?.setView(resolved);
    this.#election.setView(resolved);
    this.#updatePorts();
  }

  /** Sends the notifications of one turn, and opens and closes links and ports as the machine has decided. */
  perform(ready: PeerReady): void {
    const election = this.#election;
    if (ready.forgetsNotifications) election.forget();
    for (const { peer, reason } of ready.endElectionLinks ?? []) election.endLink(peer, reason);
    for (const { to, payload } of ready.notify) election.send(to, payload);
    for (const dial of ready.dial)
      this.links.dial({ ...dial, host: this.#wildcards.hostToDial(dial, this.#view) });
    if (ready.closeLinks.length > 0) this.links.close(ready.closeLinks);
    if (ready.listen === undefined) return;
    this.#wanted = ready.listen;
    this.#updatePorts();
  }

  /** Sends a notification that does not come from the state machine. */
  notify(to: number, payload: Uint8Array): void {
    this.#election.send(to, payload);
  }

  /** Closes all links and ports. */
  async close(): Promise<void> {
    this.links.closeAll();
    await Promise.all([this.#quorumPort.close(), this.#observerPort.close(), this.#election.close()]);
    this.#security?.close();
  }

  #updatePorts(): void {
    const { quorum, observerMaster } = this.#wanted;
    const { observerMasterPort } = this.#config.ensemble;
    void this.#quorumPort.listen(quorum ? this.#bindAddresses() : []);
    void this.#observerPort.listen(observerMaster ? this.#bindAddresses(observerMasterPort) : []);
  }

  /** Where to bind the quorum port, or `port` on the same hosts. */
  #bindAddresses(port?: number): BindAddress[] {
    return this.#ownLine().addresses.map(({ host, quorumPort }) => ({ host, port: port ?? quorumPort }));
  }

  /** This server's `server.N` line. If a reconfig has removed it, the line that the server started with. */
  #ownLine(): ServerSpec {
    const { membership } = this.#config.ensemble;
    const sid = this.#config.files.serverId;
    const own =
      memberOf(this.#view.committed, sid) ??
      (membership === null ? undefined : memberOf(membership, sid)) ??
      this.#config.joining?.own;
    invariant(own !== undefined, `server.${sid} is in no configuration`);
    return own;
  }
}

/** Whether a dialled server must prove its identity. */
function authenticatesPeers({ ensemble, tls }: Config): boolean {
  return (ensemble.hasTls && tls.quorum.verifiesServerName) || ensemble.sasl.learnerRequires;
}

function createLearnerLinks(
  { config, machine, ports, storage: { storageFactory }, step }: MemberContext,
  storageManager: StorageManager,
  network: Network,
  sources: SourceAddresses | undefined,
): LearnerLinks {
  return new LearnerLinks({
    ...ports,
    // While many clients connect, the ordinary timer allows one slice of work in each round of the admission. A learner
    // could not synchronise at that pace, so these links use the timer for output.
    timer: ports.admission?.outputTimer ?? ports.timer,
    network,
    step,
    hasTcpKeepAlive: config.ensemble.hasTcpKeepAlive,
    createDatabase: () => storageFactory.createDatabase(),
    fieldBytesMax: storageFactory.fieldBytesMax,
    limits: linkLimitsFor(ports.budget),
    uncommittedBytes: () => (machine.role instanceof Leader ? machine.role.uncommittedBytes : 0),
    sources,
    encoded: (bytes) => ports.workingMemory?.streamed(bytes),
    readLog: (after, through) => storageManager.readLog(after, through),
    logFailed: (through) => storageManager.logFailed(through),
  });
}

function createElectionNetwork(
  { config, ports, start: { security }, step, failed }: MemberContext,
  sources: SourceAddresses | undefined,
): ElectionNetwork {
  const { ensemble } = config;
  return new ElectionNetwork({
    ...ports,
    sid: config.files.serverId,
    own: config.joining?.own,
    sources,
    secured: security?.electionNetwork.bind(security),
    connectTimeoutMs: ensemble.electionConnectTimeoutMs,
    readTimeoutMs: ensemble.electionReadTimeoutMs,
    tickMs: config.sessions.tickTimeMs,
    bindRetries: ensemble.bindRetries,
    listensOnAllAddresses: ensemble.listensOnAllAddresses,
    sendsV2: ensemble.multiAddress.isEnabled,
    hasTcpKeepAlive: ensemble.hasTcpKeepAlive,
    hasHandshake: ensemble.hasTls || ensemble.sasl.learnerRequires,
    announcement: encodeClientPorts(config),
    received: (from, payload) => step({ kind: "notification", from, payload }),
    unreachable: (peer) => step({ kind: "peerUnreachable", peer }),
    failed: (error) => failed(ExitCode.electionPort, "this server cannot take part in elections", error),
  });
}
