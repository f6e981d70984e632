import { type ConnectionOptions, connect as connectTls, createSecureContext } from "node:tls";
import { HandleSocket, type SocketListener } from "./handle-socket.ts";
import type { SecureJob } from "./jobs.ts";

/** A connection with or without TLS. */
export type LoadSocket = Pick<HandleSocket, "write" | "destroy" | "reset">;

const decrypted = Buffer.alloc(64 * 1024);
const SUITE = { minVersion: "TLSv1.3", ciphers: "TLS_AES_256_GCM_SHA384" } as const;
const secured = new Map<number, ConnectionOptions>();

/** Makes this process use TLS for later connections to `port`. */
export function securePort({ host, port, tls }: SecureJob): void {
  secured.set(port, { host, port, secureContext: createSecureContext({ ...tls, ...SUITE }) });
}

/** No TLS session is resumed, so every handshake is a full one. */
function openSecure(options: ConnectionOptions, listener: SocketListener): LoadSocket {
  const onread = { buffer: decrypted, callback: (count: number) => listener.received(decrypted, count) };
  const socket = connectTls({ ...options, onread } as ConnectionOptions);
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
  const options = secured.get(port);
  return options === undefined ? new HandleSocket(port, listener) : openSecure(options, listener);
}
