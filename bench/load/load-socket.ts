import {
  type ConnectionOptions,
  connect as connectTls,
  createSecureContext,
  type SecureContext,
} from "node:tls";
import { HandleSocket, type SocketListener } from "./handle-socket.ts";
import type { SecureJob } from "./jobs.ts";

/** A connection with or without TLS. */
export type LoadSocket = Pick<HandleSocket, "write" | "destroy" | "reset">;

const decrypted = Buffer.alloc(64 * 1024);
const contexts = new Map<number, SecureContext>();

/** Makes this process use TLS for later connections to `port`. */
export function securePort({ port, keyStore, trustStore }: SecureJob): void {
  contexts.set(port, createSecureContext({ key: keyStore, cert: keyStore + trustStore, ca: trustStore }));
}

/** No TLS session is resumed, so every handshake is a full one. */
function openSecure(port: number, secureContext: SecureContext, listener: SocketListener): LoadSocket {
  const onread = { buffer: decrypted, callback: (count: number) => listener.received(decrypted, count) };
  const socket = connectTls({ port, host: "127.0.0.1", onread, secureContext } as ConnectionOptions);
  let failure: Error | undefined;
  socket.setNoDelay(true);
  socket.on("error", (error) => (failure = error));
  socket.on("close", () => listener.closed(failure));
  return {
    write: (bytes, length) => socket.write(Buffer.from(bytes.subarray(0, length))),
    destroy: (error) => socket.destroy(error),
    reset: () => socket.resetAndDestroy(),
  };
}

/** Connects to a local port. */
export function openSocket(port: number, listener: SocketListener): LoadSocket {
  const context = contexts.get(port);
  return context === undefined ? new HandleSocket(port, listener) : openSecure(port, context, listener);
}
