import type { EventEmitter } from "node:events";
import { createServer, type Socket } from "node:net";
import { OUTPUT_BYTES_MAX } from "../../protocol/flow-control.ts";
import { ConnectionAdmission } from "../admission/connection-admission.ts";
import { SharedReader } from "../sockets/accepted-socket.ts";
import { kernelQueues } from "../sockets/kernel-queues.ts";
import { type BoundPort, listenAt } from "../sockets/listen.ts";
import { peerAddressText } from "../sockets/peer-address.ts";
import { acceptHandles, type TcpHandle } from "../sockets/tcp-handle.ts";
import { BacklogBudget } from "./backlog-budget.ts";
import {
  ClientConnection,
  type ClientHandler,
  type Encryption,
  type ListenerContext,
} from "./client-connection.ts";
import { type ClientPortTls, runHandshake } from "./client-handshakes.ts";
import type { DeliveringSocket } from "./client-socket.ts";
import { ConnectionCounts, type ConnectionLimits } from "./connection-counts.ts";
import { EncryptedSocket } from "./encrypted-socket.ts";
import { LeanSocket } from "./lean-socket.ts";

export interface ClientListenerOptions
  extends ConnectionLimits,
    Omit<ListenerContext, "reader" | "outputBytesMax"> {
  /** Name or address to listen on, at all addresses of the name; null means all of this machine, IPv4 and IPv6. */
  readonly host: string | null;
  /** 0 lets the system choose. */
  readonly port: number;
  /** Connections that may wait to be accepted; -1 means the system's maximum. */
  readonly backlog: number;
  /** `clientTcpKeepAlive`. */
  readonly hasTcpKeepAlive: boolean;
  /** Encrypts the connections; without it they are plain. */
  readonly tls?: ClientPortTls | undefined;
  /** Generates ids that are unique among all listeners of the process. */
  readonly nextConnectionId: () => number;
  /** Bytes that may wait for one client that does not read; by default {@link OUTPUT_BYTES_MAX}. */
  readonly outputBytesMax?: number;
  /** A connection was rejected by a limit. */
  readonly rejected: () => void;
  /** The listening socket broke after it had been bound. */
  readonly failed: (error: Error) => void;
}

/**
 * Node's 511 would overflow when many clients reconnect at once, and each that is dropped tries again only after a
 * second. The system lowers this to its own maximum.
 */
const BACKLOG_DEFAULT = 65_535;

/** A bound client port. */
export interface ClientListener {
  /** Its addresses, see {@link BoundPort.host}. */
  readonly host: string;
  readonly port: number;
  readonly connectionCount: number;
  /** Stops accepting connections and leaves existing ones open. Resolves when the port is free. */
  stop(): Promise<void>;
}

/**
 * Listens for clients.
 *
 * @throws the system's error (`EADDRINUSE`, `EACCES`, `EADDRNOTAVAIL`, …) when the port cannot be bound
 */
export async function listenForClients(options: ClientListenerOptions): Promise<ClientListener> {
  const counts = new ConnectionCounts(options);
  const { host, port, backlog, hasTcpKeepAlive, failed, outputBytesMax = OUTPUT_BYTES_MAX } = options;
  const handler = releasingOnClose(options.handler, counts);
  const { admission = new ConnectionAdmission(options.timer), backlogs = new BacklogBudget(0) } = options;
  const context: ListenerContext = {
    unacknowledged: ({ peerAddress, peerPort }, report) =>
      void kernelQueues(bound.port, peerAddress, peerPort, bound.host).then((queues) =>
        report(queues.unacknowledgedBytes),
      ),
    ...options,
    admission,
    backlogs,
    handler,
    reader: new SharedReader(),
    outputBytesMax,
  };
  const socketOptions = {
    pauseOnConnect: true,
    allowHalfOpen: true,
    noDelay: true,
    keepAlive: hasTcpKeepAlive,
  };
  const acceptHandle = (handle: TcpHandle): void => {
    handle.setNoDelay(true);
    if (hasTcpKeepAlive) handle.setKeepAlive(true, 0);
    accept(new LeanSocket(handle, context.reader.buffer), options, counts, context);
  };
  const bound = await listenAt({
    host,
    port,
    backlog: backlog < 0 ? BACKLOG_DEFAULT : backlog,
    create() {
      const server = createServer(socketOptions, (socket) => accept(socket, options, counts, context));
      return options.tls === undefined ? acceptHandles(server, acceptHandle) : server;
    },
    failed,
  });
  for (const why of bound.unbound) options.log.warn({ host }, `some clients cannot connect: ${why}`);
  return {
    host: bound.host,
    port: bound.port,
    get connectionCount() {
      return counts.total;
    },
    stop: () => bound.close(),
  };
}

function releasingOnClose(handler: ClientHandler, counts: ConnectionCounts): ClientHandler {
  return {
    opened: (connection) => handler.opened(connection),
    frame: (connection, bytes) => handler.frame(connection, bytes),
    command: (connection, word, argument) => handler.command(connection, word, argument),
    unread: (connection, unreadMs) => handler.unread?.(connection, unreadMs),
    closed(connection) {
      counts.release(connection.peerAddress);
      handler.closed(connection);
    },
  };
}

function accept(
  socket: Socket | LeanSocket,
  options: ClientListenerOptions,
  counts: ConnectionCounts,
  context: ListenerContext,
): void {
  context.admission?.accepted();
  const { remoteAddress } = socket;
  // The peer may have gone while the connection waited in the listen queue.
  if (remoteAddress === undefined) return void socket.destroy();
  const peerAddress = peerAddressText(remoteAddress);
  const rejection = counts.admit(peerAddress);
  if (rejection !== undefined) {
    options.log.warn({ peer: peerAddress }, `refused a connection: ${rejection}`);
    (socket as EventEmitter).on("error", () => {});
    socket.resetAndDestroy();
    options.rejected();
    return;
  }
  const open = (ready: Socket | DeliveringSocket, encryption?: Encryption): void => {
    const id = options.nextConnectionId();
    options.handler.opened(new ClientConnection(id, ready, peerAddress, context, encryption));
  };
  if (options.tls === undefined || socket instanceof LeanSocket) {
    open(socket);
    return;
  }
  const peer = `${peerAddress}:${socket.remotePort}`;
  runHandshake(socket, options.tls, context.admission, {
    opened: (ready, encryption) =>
      open(
        encryption && !("deliverTo" in ready)
          ? new EncryptedSocket(ready, context.backlogs!.copies, socket)
          : ready,
        encryption,
      ),
    rejected(reason, isRoutine) {
      counts.release(peerAddress);
      options.log[isRoutine ? "debug" : "warn"]({ peer }, `refused a TLS connection: ${reason}`);
    },
  });
}
