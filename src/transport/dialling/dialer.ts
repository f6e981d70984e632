import { connect as connectTcp, type Socket } from "node:net";
import type { DialOptions, TlsConnectionOptions } from "./dial-options.ts";
import { type LinkHandler, SocketLink } from "./socket-link.ts";

const READ_BYTES = 64 * 1024;
/**
 * All connections read into this buffer, which is safe because reads never overlap. With a buffer for each attempt, a
 * reconnect storm would need twice the CPU time, for the garbage collector.
 */
let readBuffer: Buffer | undefined;

/**
 * Opens a connection. The name is resolved again each time, so a server that moved is found. Its addresses are tried in
 * the order of the lookup, until one accepts (Node's happy eyeballs).
 */
export function dial(options: DialOptions, handler: LinkHandler): SocketLink {
  const link = new SocketLink(handler);
  if (options.tls === undefined) link.adopt(dialPlain(options, link));
  else void dialTls(options, options.tls, link);
  return link;
}

function dialPlain({ host, port, lookup }: DialOptions, link: SocketLink): Socket {
  readBuffer ??= Buffer.allocUnsafeSlow(READ_BYTES);
  const socket = connectTcp({
    host,
    port,
    noDelay: true,
    keepAlive: true,
    ...(lookup === undefined ? {} : { lookup }),
    onread: {
      buffer: readBuffer,
      callback: (length, buffer) => {
        link.received(length === buffer.length ? buffer : buffer.subarray(0, length));
        return true;
      },
    },
  });
  socket.once("connect", () => link.opened());
  return socket;
}

/** node:tls is loaded only by those who use it: it doubles the time that a program takes to start. */
async function dialTls(options: DialOptions, tls: TlsConnectionOptions, link: SocketLink): Promise<void> {
  const { connectTls, clientTlsOf } = await import("./dialer-tls.ts");
  try {
    const stores = await clientTlsOf(tls);
    const { admission } = options;
    if (admission !== undefined && !link.isDone)
      await new Promise((start) => link.whenDone(admission.enqueue({ kind: "dial", start })));
    if (!link.isDone) link.adopt(connectTls(options, stores, link));
  } catch (error) {
    link.failed({
      kind: "tls",
      message: `cannot use the TLS options: ${(error as Error).message}`,
      cause: error,
    });
  }
}
