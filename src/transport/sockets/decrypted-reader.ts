import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { USES_NODE_INTERNALS } from "../../base/node-internals.ts";
import type { OnBytes } from "../client-port/client-socket.ts";

/** Enough for a usual request. Each connection has its own buffer, because TLS can deliver outside of a read. */
const REQUEST_BYTES = 4 * 1024;
/** The most that one TLS record holds. */
export const RECORD_BYTES: number = 16 * 1024;

type SocketInternals = Record<symbol, unknown> & {
  readonly _handle?: { useUserBuffer?(buffer: Buffer): void };
};

/**
 * Reads a TLS socket into one reused buffer, which saves an allocation and a pass through the stream for
 * each request. `onBytes` may still get the rest of the current read after the socket is paused. A `data` listener gets
 * only the first read, which may be a rejection note.
 *
 * Node has this mode (`onread`) for TLS sockets that it dials, and no option for accepted ones. So this sets the fields
 * that the option would set. If a version of Node lacks them, or data has arrived already, it uses `data` events.
 */
export function readDecrypted(socket: Socket, onBytes: OnBytes, bufferBytes: number = REQUEST_BYTES): Socket {
  const internals = socket as unknown as SocketInternals;
  const symbols = Object.getOwnPropertySymbols(socket);
  const [bufferKey, callbackKey] = ["kBuffer", "kBufferCb"].map((name) =>
    symbols.find(({ description }) => description === name),
  );
  if (
    !USES_NODE_INTERNALS ||
    !bufferKey ||
    !callbackKey ||
    !internals._handle?.useUserBuffer ||
    socket.readableLength > 0
  )
    return socket.on("data", onBytes).resume();
  const buffer = Buffer.allocUnsafeSlow(bufferBytes);
  let isFirst = true;
  internals[bufferKey] = buffer;
  internals[callbackKey] = (length: number): boolean => {
    const bytes = buffer.subarray(0, length);
    if (isFirst) socket.emit("data", bytes);
    isFirst = false;
    onBytes(bytes);
    return true;
  };
  internals._handle.useUserBuffer(buffer);
  return socket.resume();
}
