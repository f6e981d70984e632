import { once } from "node:events";
import type { Server } from "node:net";
import { hostAndPort } from "../../base/hosts.ts";
import { SERVER_ADDRESSES, usableAddresses } from "./address-cache.ts";

export interface ListenOptions {
  /** A name or an address; null is every address of this machine. */
  readonly host: string | null;
  /** 0 lets the system choose. */
  readonly port: number;
  /** Connections that may wait to be accepted; undefined is the platform's default. */
  readonly backlog?: number | undefined;
  /** Creates the server for one address. */
  readonly create: () => Server;
  /** A server broke after it had been bound. */
  readonly failed: (error: Error) => void;
  /** All addresses of a name, the likeliest first; by default the system's. */
  readonly resolve?: (host: string) => Promise<readonly string[]>;
}

/** A port that is open, at one or more addresses. */
export interface BoundPort {
  /** The addresses, separated by commas; `::` is all of this machine, IPv4 included. */
  readonly host: string;
  readonly port: number;
  /** A sentence for each address of the name that cannot be bound. */
  readonly unbound: readonly string[];
  /** Accepts nothing more. Resolves when the port is free. */
  close(): Promise<void>;
}

/** A port that the system chose for one address may be taken at another. This limits the retries. */
const CHOICES_MAX = 10;

/**
 * Listens at every address of a name, because a client may choose any of them. As in Java, `0.0.0.0` includes IPv6.
 *
 * @throws the system's error when no address can be bound
 */
export async function listenAt(options: ListenOptions): Promise<BoundPort> {
  const { host, port, resolve = SERVER_ADDRESSES.refresh } = options;
  const addresses = host === null || isEvery(host) ? [undefined] : usableAddresses(await resolve(host));
  for (let choice = 1; ; choice++) {
    const attempt = await bindEach(options, addresses);
    const isTaken = attempt.errors.some(({ code }) => code === "EADDRINUSE");
    if (port !== 0 || !isTaken || choice === CHOICES_MAX) return attempt.bound;
    await attempt.bound.close();
  }
}

async function bindEach(
  { port: wanted, backlog, create, failed }: ListenOptions,
  addresses: readonly (string | undefined)[],
): Promise<{ readonly bound: BoundPort; readonly errors: readonly NodeJS.ErrnoException[] }> {
  const servers: Server[] = [];
  const errors: NodeJS.ErrnoException[] = [];
  const unbound: string[] = [];
  let port = wanted;
  for (const address of addresses) {
    const server = create();
    try {
      // The workers of `node:cluster` would otherwise share one port, even port 0.
      await once(server.listen({ host: address, port, backlog, exclusive: true }), "listening");
      server.on("error", failed);
      servers.push(server);
      port = addressOf(server).port;
    } catch (error) {
      errors.push(error as NodeJS.ErrnoException);
      unbound.push(cannotListen(address ?? "*", port, error as NodeJS.ErrnoException));
    }
  }
  if (servers.length === 0) throw errors[0]!;
  const host = servers.map((server) => addressOf(server).address).join(",");
  const close = async (): Promise<void> => {
    // The port is free as soon as close() returns. Its callback would also wait for every open connection.
    for (const server of servers) server.close();
  };
  return { bound: { host, port, unbound, close }, errors };
}

function addressOf(server: Server): { readonly address: string; readonly port: number } {
  return server.address() as { address: string; port: number };
}

function isEvery(host: string): boolean {
  return host === "0.0.0.0" || host === "::" || host === "0:0:0:0:0:0:0:0";
}

const BIND_PROBLEMS: Readonly<Record<string, string>> = {
  EADDRINUSE: "the port is in use",
  EACCES: "the port needs privileges",
  EADDRNOTAVAIL: "it is not an address of this machine",
  ENOTFOUND: "the name cannot be resolved",
  EAI_AGAIN: "the name cannot be resolved",
};

/** The message for a port that cannot be opened. */
export function cannotListen(host: string, port: number, error: NodeJS.ErrnoException): string {
  return `cannot listen on ${hostAndPort(host, port)}: ${BIND_PROBLEMS[error.code ?? ""] ?? error.message}`;
}
