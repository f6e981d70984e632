import { EventEmitter } from "node:events";
import type { NetLink, Network } from "../../src/base/ports.ts";
import type { ClientLink, ClientLinkHandler, ClientPorts } from "../../src/client/client-ports.ts";
import { OUTPUT_BYTES_MAX } from "../../src/protocol/flow-control.ts";
import type { ServerSystem } from "../../src/server/server-run.ts";
import { ClientConnection } from "../../src/transport/client-port/client-connection.ts";
import type { ConnectionEnd } from "./connection-end.ts";
import { TcpSocket } from "./tcp/tcp-socket.ts";
import type { VirtualIoThread } from "./virtual-io-thread.ts";

type Listen = ServerSystem["listen"];
type AcceptedSocket = ConstructorParameters<typeof ClientConnection>[1];

/** The connect timeout of a client's operating system, in ms. */
const CONNECT_MS = 10_000;

/**
 * Provides a server's client port by running the production connection code over simulated streams.
 * @param thread takes the connections whose kernels are simulated
 */
export function listenOn(network: Network, thread?: VirtualIoThread): Listen {
  return async (options) => {
    let count = 0;
    const links = new WeakMap<ClientConnection, NetLink>();
    const context = {
      ...options,
      handler: options.handler,
      reader: { adopt: adoptSocket },
      outputBytesMax: options.outputBytesMax ?? OUTPUT_BYTES_MAX,
      unacknowledged(connection: ClientConnection, report: (bytes: number) => void) {
        options.timer.after(1, () => report((links.get(connection) as ConnectionEnd).unacknowledgedBytes));
      },
    };
    const listener = await network.listen({ host: options.host, port: options.port }, (link) => {
      const socket: EventEmitter = link instanceof TcpSocket ? link : new VirtualSocket(link);
      count++;
      socket.once("close", () => count--);
      const id = options.nextConnectionId();
      const connection = new ClientConnection(
        id,
        thread !== undefined && link instanceof TcpSocket
          ? thread.accept(id, link)
          : (socket as AcceptedSocket),
        // ACLs need an IP address, but virtual machines have only names.
        "127.0.0.1",
        context as unknown as ConstructorParameters<typeof ClientConnection>[3],
      );
      links.set(connection, link);
      options.handler.opened(connection);
      return {
        received: (bytes) => void socket.emit("data", bytes),
        closed: () => void socket.emit("close"),
      };
    });
    return {
      host: options.host ?? "0.0.0.0",
      port: listener.port,
      get connectionCount() {
        return count;
      },
      stop: () => listener.close(),
    };
  };
}

function adoptSocket(accepted: EventEmitter, onBytes: (bytes: Buffer) => void): EventEmitter {
  // As with the shared read buffer in production, these bytes are overwritten after the call.
  accepted.on("data", (bytes: Uint8Array) =>
    onBytes(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)),
  );
  return accepted;
}

/** The subset of a Node socket that a client connection uses. */
class VirtualSocket extends EventEmitter {
  readonly remotePort: number;
  readonly #link: NetLink;

  constructor(link: NetLink) {
    super();
    this.#link = link;
    this.remotePort = Number(link.remote.slice(link.remote.lastIndexOf(":") + 1));
  }

  get writableLength(): number {
    return this.#link.bufferedBytes;
  }

  write(bytes: Uint8Array): boolean {
    // Copy the bytes, because the writer may reuse its buffer.
    this.#link.write(Buffer.from(bytes));
    const isTaken = this.#link.bufferedBytes === 0;
    if (!isTaken) this.#link.whenDrained(() => this.emit("drain"));
    return isTaken;
  }

  pause(): void {
    this.#link.pause();
  }

  resume(): void {
    this.#link.resume();
  }

  destroy(): void {
    this.#link.destroy();
  }

  resetAndDestroy(): void {
    this.#link.destroy();
  }

  end(): void {
    this.#link.close();
  }

  destroySoon(): void {
    this.#link.close();
  }
}

/** Creates the `dial` function that connects a production client to the simulated network. */
export function dialOn(network: Network): ClientPorts["dial"] {
  return ({ host, port }, handler) => new ClientSideLink(network, host, port, handler);
}

class ClientSideLink implements ClientLink {
  readonly #cancelDial: () => void;
  readonly #handler: ClientLinkHandler;
  #link: NetLink | undefined;
  #hasEnded = false;

  constructor(network: Network, host: string, port: number, handler: ClientLinkHandler) {
    this.#handler = handler;
    this.#cancelDial = network.dial(
      { to: { host, port }, timeoutMs: CONNECT_MS },
      (link) => {
        this.#link = link;
        handler.opened();
        return {
          received: (bytes) => {
            if (!this.#hasEnded) handler.received(bytes);
          },
          closed: (reason) => this.#end("lost", reason),
        };
      },
      (reason) => this.#end(reason.includes("refuses") ? "refused" : "timeout", reason),
    );
  }

  write(bytes: Uint8Array): void {
    if (!this.#hasEnded) this.#link?.write(Buffer.from(bytes));
  }

  close(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    if (this.#link === undefined) this.#cancelDial();
    else this.#link.close();
  }

  #end(kind: "lost" | "refused" | "timeout", message: string): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#handler.closed({ kind, message });
  }
}
