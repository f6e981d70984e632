import { readSync, writeSync } from "node:fs";
import type { Socket } from "node:net";
import { USES_NODE_INTERNALS } from "../../base/node-internals.ts";

/** Returns the file descriptor of a connected socket, or -1 if it cannot be written to, as with TLS or on Windows. */
export function descriptorOf(socket: Socket): number {
  if (!USES_NODE_INTERNALS || "encrypted" in socket) return -1;
  return (socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
}

/**
 * Gives bytes straight to the operating system if nothing waits before them, which spares the stream's objects and
 * callbacks. Returns how many it took. The caller must write the rest to the stream.
 */
export function writeDirectly(socket: Socket, fd: number, bytes: Uint8Array): number {
  // Once the socket is destroyed, its descriptor may belong to something else. It is no longer `writable` then.
  if (fd < 0 || !socket.writable || socket.writableLength > 0 || socket.writableCorked > 0) return 0;
  return tryWrite(fd, bytes);
}

/** Returns how many of the bytes an open socket's descriptor has taken without waiting. */
export function tryWrite(fd: number, bytes: Uint8Array): number {
  try {
    return writeSync(fd, bytes, 0, bytes.length, null);
  } catch {
    // The socket is full or broken. The stream will find out which, and wait or report it.
    return 0;
  }
}

/**
 * Reads from an open socket's descriptor without waiting. Returns the number of bytes, which is 0 at the end of the
 * input, or undefined if none have arrived. Throws if the connection is broken.
 */
export function tryRead(fd: number, into: Uint8Array): number | undefined {
  try {
    return readSync(fd, into, 0, into.length, null);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EAGAIN") return undefined;
    throw error;
  }
}
