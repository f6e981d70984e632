import type { Instant } from "../../base/ports.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import { ServerMachine } from "../../core/pipeline/server-machine.ts";
import { type Membership, memberOf } from "../../core/quorum/membership.ts";
import {
  type ClientServices,
  type ClientServicesContext,
  createClientServices,
} from "../clients/client-services.ts";
import type { ServerContext } from "../server-context.ts";
import type { LearnerLinks } from "./learner-links.ts";
import type { MemberContext } from "./member-context.ts";
import { memberServerOptionsOf } from "./member-options.ts";
import { MemberView } from "./member-view.ts";

/** Connects a member to its clients and to the commands of operators. */
export function connectMemberClients(
  context: MemberContext & Pick<ClientServicesContext, "snapshots" | "transfers">,
  links: LearnerLinks,
  startedAt: Instant,
): ClientServices {
  const { config, ports, storage, machine, isRunning } = context;
  const { ensemble, clients } = config;
  // `machine.server`, which processes client requests, is null while the member has no leader. Metrics and commands
  // read this empty substitute in the meantime.
  const idle = new ServerMachine({
    role: "read-only",
    server: memberServerOptionsOf(config),
    database: storage.storageFactory.createDatabase(),
    rng: ports.rng,
    startedAt,
    stats: machine.stats,
  });
  const quorum = new MemberView({
    peer: machine,
    config: ensemble,
    wantedRole: config.joining?.own.peerType,
    clientAddress: clients.port === null ? null : { host: clients.address ?? "0.0.0.0", port: clients.port },
    traffic: (link) => links.traffic(link),
    doubtfulSets: () => storage.setAside.doubtful.length,
  });
  context.metrics.registry.registerGaugeSets({
    unverified_voter: () => quorum.unverifiedVoters.map((sid) => [String(sid), 1]),
  });
  return createClientServices({
    ...context,
    machine: () => machine.server ?? idle,
    servesClients: () => machine.server !== null,
    quorum,
    hold: { isHolding: () => isRunning() && machine.isHolding, stats: machine.peerStats.holds },
  });
}

/** Moves the client port if a reconfig has changed it. A server that the reconfig removed keeps its port. */
export function moveClientPort(
  context: Pick<ServerContext, "config" | "clientsMoved">,
  before: Membership,
  after: Membership,
): void {
  const { serverId } = context.config.files;
  const [from, to] = [before, after].map((each) => memberOf(each, serverId)?.client);
  if (to === undefined || to === null || (from?.host === to.host && from.port === to.port)) return;
  context.clientsMoved({ host: isAnyAddress(to.host) ? null : to.host, port: to.port });
}
