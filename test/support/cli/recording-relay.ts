import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { type SecureContext, TLSSocket } from "node:tls";

const TLS_HANDSHAKE = 0x16;

/** What a client has sent through a relay. */
export interface RelayedConnection {
  readonly isTls: boolean;
  /** The client has accepted the relay's certificate, and has sent data. */
  isTrusted: boolean;
  /** The common name of the client's certificate. */
  clientName: unknown;
  isClosed: boolean;
  /** Decrypted. */
  bytes: Buffer;
}

/** Forwards plain and TLS connections to a plain port on this machine, and records each in `connections`. */
export async function startRelay(
  port: number,
  secureContext: SecureContext,
  connections: RelayedConnection[],
) {
  const sockets = new Set<Duplex>();
  const relay = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    sockets.add(socket.on("error", () => {}));
    socket.once("data", (first: Buffer) => forward(socket.pause(), first));
  });

  function forward(socket: Socket, first: Buffer): void {
    socket.unshift(first);
    const isTls = first[0] === TLS_HANDSHAKE;
    const seen: RelayedConnection = {
      isTls,
      isTrusted: false,
      isClosed: false,
      clientName: undefined,
      bytes: Buffer.alloc(0),
    };
    connections.push(seen);
    for (const event of ["end", "close"]) socket.once(event, () => Object.assign(seen, { isClosed: true }));
    // Given the socket itself, TLS would read from its handle and miss the first bytes.
    const client = isTls
      ? new TLSSocket(Duplex.from({ readable: socket, writable: socket } as never), {
          isServer: true,
          secureContext,
          requestCert: true,
          rejectUnauthorized: false,
        })
      : socket;
    const server = connect({ port, host: "127.0.0.1", allowHalfOpen: true, noDelay: true });
    sockets.add(server);
    client.on("data", (bytes: Buffer) => {
      if (client instanceof TLSSocket && !seen.isTrusted)
        Object.assign(seen, { isTrusted: true, clientName: client.getPeerCertificate()?.subject?.CN });
      seen.bytes = Buffer.concat([seen.bytes, bytes]);
    });
    client.on("error", () => server.destroy()).on("close", () => server.destroy());
    server.on("error", () => socket.destroy());
    client.pipe(server).pipe(client);
  }

  await once(relay.listen(0, "127.0.0.1"), "listening");
  return {
    address: `127.0.0.1:${(relay.address() as AddressInfo).port}`,
    close(): void {
      relay.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** The frames that a client of the ZooKeeper protocol has sent. The first is its ConnectRequest. */
export function framesOf({ bytes }: RelayedConnection): Buffer[] {
  const frames: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += 4 + frames.at(-1)!.length)
    frames.push(bytes.subarray(at + 4, at + 4 + bytes.readInt32BE(at)));
  return frames;
}
