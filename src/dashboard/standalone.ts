import { dialOptions } from "../client/connect.ts";
import { type ConnectOptions, connectLazily, formatAddress, type ServerAddress } from "../client/index.ts";
import { askFourLetterWord, askOverTls } from "../transport/four-letter-client.ts";
import { LIMITS } from "./limits.ts";
import { dashboard } from "./plugin.ts";
import type { Member, Site } from "./site.ts";
import { WatchedChanges } from "./tree/watched-changes.ts";

/** A server's client address, and the command URL of its AdminServer if it has one. */
export interface RemoteServer extends ServerAddress {
  readonly adminUrl: string | undefined;
}

/** What `menagerie dashboard` was told. */
export interface StandaloneOptions extends Pick<Site, "isReadOnly" | "log"> {
  readonly servers: readonly RemoteServer[];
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
  const { default: fastify } = await import("fastify");
  const app = fastify({
    forceCloseConnections: true,
    connectionTimeout: 60_000,
    requestTimeout: 60_000,
    // The build leaves fastify's schema compilers out.
    schemaController: { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } },
  });
  await app.register(dashboard, { site: siteOf(options) });
  await app.listen({ host: options.address, port: options.port });
  return { port: (app.server.address() as { port: number }).port, close: () => app.close() };
}

function noSchemas(): never {
  throw new Error("routes of the dashboard have no schemas");
}

function siteOf(options: StandaloneOptions): Site {
  const members = options.servers.map((server) => memberAt(server, options.client));
  const connectString = members.map(({ address }) => address).join(",");
  const changes = new WatchedChanges();
  return {
    isEmbedded: false,
    isReadOnly: options.isReadOnly,
    log: options.log,
    members: async () => members,
    allowedHosts: async () => [options.address, ...options.allowedHosts],
    callerOf: (request) => ({
      address: request.socket.remoteAddress ?? "",
      // The servers see this machine, whoever the visitor is.
      key: "",
      hasCertificate: false,
      rejection: undefined,
      connect: (own) => connectLazily(connectString, { ...options.client, ...own }),
    }),
    changes: (client, after) => changes.since(client, after),
  };
}

/** The two ways to ask a server that runs elsewhere. */
export function memberAt(server: RemoteServer, { tls }: ConnectOptions): Member {
  const { host, port } = server;
  const address = formatAddress({ host, port });
  return {
    name: address,
    address,
    serverId: undefined,
    async command(command) {
      if (server.adminUrl === undefined) throw new Error("its AdminServer is not known");
      return fetchText(`${server.adminUrl}/${command}`);
    },
    word: (word) =>
      tls === undefined
        ? askFourLetterWord(host, port, word, LIMITS.memberTimeoutMs)
        : askOverTls({ host, port, tls: dialOptions(tls) }, word, LIMITS.memberTimeoutMs),
  };
}

async function fetchText(url: string): Promise<string> {
  // A redirect could lead to an address that nobody has configured.
  const response = await fetch(url, {
    redirect: "error",
    signal: AbortSignal.timeout(LIMITS.memberTimeoutMs),
  });
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of response.body ?? []) {
    bytes += piece.length;
    if (bytes > LIMITS.memberAnswerBytesMax)
      throw new Error(`${url} sent more than ${LIMITS.memberAnswerBytesMax} bytes`);
    pieces.push(piece);
  }
  return Buffer.concat(pieces).toString();
}
