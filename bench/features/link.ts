import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";

/** A client of a four-letter command ends its side of the connection before it reads the answer. */
const SOCKET = { noDelay: true, allowHalfOpen: true };

/**
 * A relay to a local port that delays both directions, and counts round trips in series for any protocol. Bytes that a
 * client sends after a reply of round trip N has reached it belong to round trip N + 1.
 */
export class Link implements Disposable {
  /** The length of the longest chain of requests and replies so far. */
  roundTrips = 0;
  readonly #sockets = new Set<Socket>();
  readonly #server: Server;

  private constructor(port: number, roundTripMs: number) {
    this.#server = createServer(SOCKET, (client) => this.#relay(client, port, roundTripMs / 2));
  }

  static async open(port: number, roundTripMs: number): Promise<Link> {
    const link = new Link(port, roundTripMs);
    await once(link.#server.listen(0, "127.0.0.1"), "listening");
    return link;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Breaks all connections. */
  drop(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  [Symbol.dispose](): void {
    this.#server.close();
    this.drop();
  }

  #relay(client: Socket, port: number, delayMs: number): void {
    const server = connect({ port, host: "127.0.0.1", ...SOCKET });
    const later = (step: () => void): void => (delayMs > 0 ? void setTimeout(step, delayMs) : step());
    let arrived = 0;
    client.on("data", (bytes) => {
      const number = this.roundTrips + 1;
      later(() => {
        arrived = number;
        server.write(bytes);
      });
    });
    server.on("data", (bytes) => {
      const number = arrived;
      later(() => {
        this.roundTrips = Math.max(this.roundTrips, number);
        client.write(bytes);
      });
    });
    for (const [socket, other] of [
      [client, server],
      [server, client],
    ] as const) {
      this.#sockets.add(socket);
      socket.on("error", () => {});
      for (const event of ["end", "close"]) socket.on(event, () => later(() => other.end()));
    }
  }
}
