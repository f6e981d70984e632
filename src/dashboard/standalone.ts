import { createFastify } from "../admin/http/create-fastify.ts";
import { ADMIN_LIMITS_DEFAULT } from "../admin/http/limits.ts";
import { valuePreviewOf } from "../admin/value-preview.ts";
import type { Client } from "../client/index.ts";
import { type ConnectOptions, connectLazily } from "../client/index.ts";
import { type MemberEndpoints, memberAt } from "../monitor/remote-member.ts";
import { zxidText } from "../protocol/zxid.ts";
import { commandFlagsOf } from "./command-flags.ts";
import { absence } from "./failure.ts";
import { dashboard } from "./plugin.ts";
import type { ZnodeChange } from "./shared/api.ts";
import type { DashboardSite } from "./site.ts";
import { WatchedChanges } from "./tree/watched-changes.ts";

const READS_MAX = 50;
const DATA_BYTES_MAX = 65_536;

const TIMEOUT_MS = 60_000;
/** No ZooKeeper server shares this process, so Node's and fastify's more generous defaults apply. */
const HTTP_LIMITS = {
  ...ADMIN_LIMITS_DEFAULT,
  headerBytesMax: 16 * 1024,
  bodyBytesMax: 1024 * 1024,
  connectionsMax: Number.POSITIVE_INFINITY,
  headerTimeoutMs: TIMEOUT_MS,
  uploadTimeoutMs: TIMEOUT_MS,
};

/** The options of `menagerie dashboard`. */
export interface StandaloneOptions extends Pick<DashboardSite, "isReadOnly" | "log"> {
  readonly servers: readonly MemberEndpoints[];
  /** The current members of their ensemble. By default they are `servers`. */
  readonly members?: DashboardSite["members"];
  readonly address: string;
  /** 0 lets the system choose. */
  readonly port: number;
  readonly allowedHosts: readonly string[];
  /** Options for all sessions, such as TLS. */
  readonly client: ConnectOptions;
}

/** A dashboard that is listening. */
export interface RunningDashboard {
  readonly port: number;
  /** Stops listening and ends its sessions. */
  close(): Promise<void>;
}

/** Serves the dashboard for servers that run elsewhere. Rejects with the system's error if it cannot listen. */
export async function startDashboard(options: StandaloneOptions): Promise<RunningDashboard> {
  const app = await createFastify(HTTP_LIMITS, TIMEOUT_MS);
  await app.register(dashboard, { site: await siteOf(options) });
  await app.listen({ host: options.address, port: options.port });
  return { port: (app.server.address() as { port: number }).port, close: () => app.close() };
}

async function siteOf(options: StandaloneOptions): Promise<DashboardSite> {
  const named = options.servers.map((server) => memberAt(server, options.client));
  let members = (await options.members?.()) ?? named;
  const connectString = (): string => members.map(({ address }) => address).join(",");
  const changes = new WatchedChanges();
  return {
    isEmbedded: false,
    isReadOnly: options.isReadOnly,
    log: options.log,
    async members() {
      members = (await options.members?.()) ?? named;
      const isSecure = Boolean(options.client.tls);
      return members.map((member) => ({ ...member, commandFlags: commandFlagsOf(member.address, isSecure) }));
    },
    allowedHosts: async () => [options.address, ...options.allowedHosts],
    callerOf: (request) => ({
      address: request.socket.remoteAddress ?? "",
      // The servers see this machine, whoever the visitor is.
      key: "",
      hasCertificate: false,
      // A tunnel or another user of this machine looks like the operator, and would edit with this process's rights.
      isLocal: false,
      needsLogin: false,
      rejection: undefined,
      connect: (own) => connectLazily(connectString(), { ...options.client, ...own }),
    }),
    async changes(client, after, withValues) {
      const page = await changes.since(client, after);
      return withValues ? { ...page, changes: await withCurrentValues(client, page.changes) } : page;
    },
  };
}

/** Watch events carry no data. So this reads the newest changed znodes, and adds each value that is still current. */
async function withCurrentValues(client: Client, changes: readonly ZnodeChange[]): Promise<ZnodeChange[]> {
  const latest = new Map(changes.map((change) => [change.path, change]));
  const wanted = new Set([...latest.values()].filter(({ kind }) => kind !== "deleted").slice(-READS_MAX));
  const withValue = async (change: ZnodeChange): Promise<ZnodeChange> => {
    const found = await client.getAcl(change.path).catch(absence);
    if (typeof found === "string" || found.stat.dataLength > DATA_BYTES_MAX) return change;
    const result = await client.get(change.path).catch(absence);
    // Servers before 3.9 send no zxid with an event, so a newer value cannot be ruled out there.
    if (typeof result === "string" || (change.zxid !== null && change.zxid !== zxidText(result.stat.mzxid)))
      return change;
    return { ...change, value: valuePreviewOf(result.data) };
  };
  return Promise.all(changes.map((change) => (wanted.has(change) ? withValue(change) : change)));
}
