import { createServer, type Socket } from "node:net";
import type { Log } from "../../base/ports.ts";
import type { TlsAcceptor } from "../tls/tls-acceptor.ts";
import { type BoundPort, listenAt } from "./listen.ts";

/** What {@link openSocketPort} needs. */
export interface SocketPortOptions {
  /** What the log calls the port. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** Connections beyond this number are closed when they arrive. */
  readonly connectionsMax: number;
  /** With it, the port accepts only TLS. */
  readonly tls: TlsAcceptor | undefined;
  /** Accepts plain connections beside TLS. */
  readonly isUnified?: boolean;
  readonly log: Log;
  readonly accepted: (socket: Socket) => void;
}

/** Opens a port whose sockets are handed to another protocol, such as HTTP. Closing it also ends its connections. */
export async function openSocketPort(options: SocketPortOptions): Promise<BoundPort> {
  const { name, host, port, connectionsMax, tls, log, accepted } = options;
  const sockets = new Set<Socket>();
  const arrived = (socket: Socket): void => {
    const peer = socket.remoteAddress;
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
    if (sockets.size > connectionsMax) socket.destroy();
    else if (tls === undefined) accepted(socket);
    else {
      tls.accept(socket, {
        succeeded: accepted,
        ...(options.isUnified && { plain: accepted }),
        failed: (reason, { code }) =>
          log[code === "NO_BYTES" ? "debug" : "warn"](
            { peer },
            `the ${name} refused a connection: ${reason}`,
          ),
      });
    }
  };
  const bound = await listenAt({
    host,
    port,
    create: () => createServer({ pauseOnConnect: true }, arrived),
    failed: (error) => log.error({ port }, `the ${name} failed: ${error.message}`),
  });
  return {
    ...bound,
    close() {
      for (const socket of sockets) socket.destroy();
      return bound.close();
    },
  };
}
