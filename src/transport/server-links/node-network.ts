import { Buffer } from "node:buffer";
import {
  connect as connectTcp,
  createServer,
  isIP,
  type LookupFunction,
  type OnReadOpts,
  type Socket,
} from "node:net";
import { hostAndPort } from "../../base/hosts.ts";
import type { NetLink, NetLinkHandler, NetListener, Network, PeerDialOptions } from "../../base/ports.ts";
import { clearTimeout, setTimeout } from "../../base/real-time.ts";
import { dialErrorCode } from "../dialling/socket-link.ts";
import { SharedReader } from "../sockets/accepted-socket.ts";
import { SERVER_ADDRESSES, usableAddresses } from "../sockets/address-cache.ts";
import { cannotListen, listenAt } from "../sockets/listen.ts";
import { peerAddressText } from "../sockets/peer-address.ts";
import { type Connect, dialWithFallback } from "./fallback-dial.ts";
import type { LinkEncryption, SocketReady } from "./link-encryption.ts";
import { NodeLink } from "./node-link.ts";

/** The size of the read buffer. All dialed plain links share one, since reads never overlap. */
const READ_BYTES = 64 * 1024;

/** The idle time before a keep-alive. The kernel's default is two hours, and firewalls forget a link within minutes. */
const KEEP_ALIVE_MS = 30_000;

type Serve = (link: NetLink) => NetLinkHandler;

/** TCP between servers, optionally with TLS. Nagle's algorithm is off, and names go through {@link SERVER_ADDRESSES}. */
export function createNodeNetwork(encryption?: LinkEncryption): Network {
  return new NodeNetwork(encryption);
}

/** Whether `network` uses real sockets, which TLS needs. */
export function isNodeNetwork(network: Network): boolean {
  return network instanceof NodeNetwork;
}

class NodeNetwork implements Network {
  readonly #reader = new SharedReader();
  readonly #buffer = Buffer.allocUnsafeSlow(READ_BYTES);
  readonly #encryption: LinkEncryption | undefined;
  readonly #boundHosts = new Set<string | null>();

  constructor(encryption: LinkEncryption | undefined) {
    this.#encryption = encryption;
  }

  async listen(
    { host, port, backlog, hasTcpKeepAlive = false }: Parameters<Network["listen"]>[0],
    accepted: Serve,
  ): Promise<NetListener> {
    const options = {
      pauseOnConnect: true,
      allowHalfOpen: true,
      noDelay: true,
      ...keepAliveOf(hasTcpKeepAlive),
    };
    const handshakes = new Set<() => void>();
    const listener = await listenAt({
      host,
      port,
      backlog,
      // The first port waits for the name service. A leader's port must not.
      resolve: this.#boundHosts.has(host) ? SERVER_ADDRESSES.resolve : SERVER_ADDRESSES.refresh,
      create: () => createServer(options, (socket) => this.#accept(socket, handshakes, accepted)),
      // An error of a bound listener, such as a lack of descriptors, costs one connection. The peer will dial again.
      failed() {},
    }).catch((error: NodeJS.ErrnoException) => {
      throw new Error(cannotListen(host ?? "*", port, error), { cause: error });
    });
    this.#boundHosts.add(host);
    return {
      ...listener,
      close() {
        for (const cancel of handshakes) cancel();
        return listener.close();
      },
    };
  }

  dial(options: PeerDialOptions, opened: Serve, failed: (reason: string) => void): () => void {
    const { host, port } = options.to;
    const remote = hostAndPort(host, port);
    const encryption = this.#encryption;
    if (encryption?.dialsTls !== true) return this.#dialPlain(options, remote, opened, failed);
    const connected = (socket: Socket, isFallback: boolean): void => {
      giveUp = encryption.connect(
        socket,
        { host, remote, isFallback },
        this.#linkMaker(remote, opened),
        failed,
      );
    };
    let giveUp = connectToPeer(options, {}, connected, failed);
    return () => giveUp();
  }

  async refreshName(host: string): Promise<void> {
    await SERVER_ADDRESSES.refresh(host);
  }

  #dialPlain(
    options: PeerDialOptions,
    remote: string,
    opened: Serve,
    failed: (reason: string) => void,
  ): () => void {
    let link: NodeLink | undefined;
    const callback = (length: number, buffer: Uint8Array): boolean => {
      link?.received(buffer.subarray(0, length));
      return true;
    };
    const connected = (socket: Socket): void => {
      link = new NodeLink(socket, remote);
      link.serve(opened(link));
    };
    return connectToPeer(options, { onread: { buffer: this.#buffer, callback } }, connected, failed);
  }

  #accept(socket: Socket, handshakes: Set<() => void>, accepted: Serve): void {
    const { remoteAddress, remotePort = 0 } = socket;
    // The peer may have gone while the connection waited in the backlog.
    if (remoteAddress === undefined) return void socket.destroy();
    const remote = hostAndPort(peerAddressText(remoteAddress), remotePort);
    const ready = this.#linkMaker(remote, accepted);
    if (this.#encryption === undefined) ready(socket);
    else this.#encryption.accept(socket, remote, handshakes, ready);
  }

  #linkMaker(remote: string, serve: Serve): SocketReady {
    return (socket, certificate) => {
      const adopted = this.#reader.adopt(socket, (bytes) => link.received(bytes));
      const link: NodeLink = new NodeLink(adopted, remote, certificate);
      link.serve(serve(link));
    };
  }
}

function keepAliveOf(keepAlive: boolean): { keepAlive: boolean; keepAliveInitialDelay: number } {
  return { keepAlive, keepAliveInitialDelay: KEEP_ALIVE_MS };
}

const lookup: LookupFunction = (name, { all }, done) => {
  SERVER_ADDRESSES.resolve(name).then(
    (addresses) => {
      const found = usableAddresses(addresses).map((address) => ({ address, family: isIP(address) }));
      if (all) done(null, found);
      else done(null, found[0]!.address, found[0]!.family);
    },
    (error) => done(error, []),
  );
};

function after(delayMs: number, callback: () => void): () => void {
  const timeout = setTimeout(callback, delayMs);
  return () => clearTimeout(timeout);
}

function connectToPeer(
  options: PeerDialOptions,
  reading: { readonly onread?: OnReadOpts },
  connected: (socket: Socket, isFallback: boolean) => void,
  failed: (reason: string) => void,
): () => void {
  const connect: Connect<Socket> = (host, ...callbacks) =>
    connectWithin({ ...options, to: { ...options.to, host } }, reading, ...callbacks);
  return dialWithFallback(options, { connect, timer: { after } }, connected, failed);
}

/** Opens a TCP connection. Returns a function that gives the attempt up, unless it has succeeded already. */
function connectWithin(
  { to: { host, port }, timeoutMs, hasTcpKeepAlive = false }: PeerDialOptions,
  reading: { readonly onread?: OnReadOpts },
  connected: (socket: Socket) => void,
  failed: (reason: string, isRefused?: boolean) => void,
): () => void {
  const where = hostAndPort(host, port);
  const socket = connectTcp({
    host,
    port,
    lookup,
    noDelay: true,
    ...keepAliveOf(hasTcpKeepAlive),
    ...reading,
  });
  let hasEnded = false;
  const abandon = (reason?: string, isRefused = false): void => {
    if (hasEnded) return;
    hasEnded = true;
    clearTimeout(timeout);
    socket.destroy();
    if (reason !== undefined) failed(reason, isRefused);
  };
  const timeout = setTimeout(() => abandon(`${where} did not answer within ${timeoutMs} ms`), timeoutMs);
  socket.on("error", (error) => abandon(explain(error, where), dialErrorCode(error) === "ECONNREFUSED"));
  socket.once("close", () => abandon(explain(undefined, where)));
  socket.once("connect", () => {
    hasEnded = true;
    clearTimeout(timeout);
    connected(socket);
  });
  return () => abandon();
}

/** Explains why a dial failed. */
function explain(error: Error | undefined, where: string): string {
  switch (error && dialErrorCode(error)) {
    case "ECONNREFUSED":
      return `${where} refuses connections`;
    case "ENOTFOUND":
    case "EAI_AGAIN":
      return `the name of ${where} cannot be resolved`;
    case "EHOSTUNREACH":
    case "ENETUNREACH":
      return `${where} is unreachable`;
    default:
      return `${where} cannot be reached: ${error?.message ?? "the connection was closed"}`;
  }
}
