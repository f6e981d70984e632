import type { ServerState } from "../../admin/admin-view.ts";
import type { Instant } from "../../base/ports.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import { ServerMachine } from "../../core/pipeline/server-machine.ts";
import { type Membership, memberOf } from "../../core/quorum/membership.ts";
import type { Input } from "../../core/ready.ts";
import type { Peer } from "../../core/zab/peer.ts";
import { type ClientServices, createClientServices } from "../clients/client-services.ts";
import type { SnapshotWorker } from "../disk/snapshot-worker.ts";
import type { ServerContext } from "../server-context.ts";
import type { LearnerLinks } from "./learner-links.ts";
import { memberServerOptionsOf } from "./member-options.ts";
import { MemberView } from "./member-view.ts";

/** What the client side needs from the rest of a member. */
export interface MemberClientsOptions {
  readonly machine: Peer;
  readonly startedAt: Instant;
  readonly links: LearnerLinks;
  readonly snapshots: SnapshotWorker;
  readonly step: (input: Input) => void;
}

/** Connects a member to its clients and to the commands of operators. */
export function connectMemberClients(context: ServerContext, options: MemberClientsOptions): ClientServices {
  const { machine, links, snapshots, step } = options;
  const { ensemble, clients } = context.config;
  const idle = createIdleServer(context, options);
  const quorum = new MemberView({
    peer: machine,
    config: ensemble,
    wantedRole: context.config.joining?.own.peerType,
    clientAddress: clients.port === null ? null : { host: clients.address ?? "0.0.0.0", port: clients.port },
    traffic: (link) => links.traffic(link),
    doubtfulSets: () => context.storage.setAside.doubtful.length,
  });
  return createClientServices({
    ...context,
    machine: () => machine.server ?? idle,
    stats: machine.stats,
    serverState: () => (machine.server ?? idle).role satisfies ServerState,
    quorum,
    isServing: () => context.isServing() && machine.server !== null,
    step,
    snapshots,
  });
}

/** A member without a leader has no server. Metrics and commands read this empty one in the meantime. */
function createIdleServer(
  { config, ports, storage }: ServerContext,
  { machine, startedAt }: MemberClientsOptions,
): ServerMachine {
  return new ServerMachine({
    role: "read-only",
    server: memberServerOptionsOf(config),
    database: storage.storageFactory.createDatabase(),
    rng: ports.rng,
    startedAt,
    stats: machine.stats,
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
