import type { Socket } from "node:net";

/** The first byte of a TLS handshake. No plain greeting of ZooKeeper or HTTP begins with it. */
const HANDSHAKE_RECORD = 0x16;

/** Reading pauses beyond this. A real ClientHello is much smaller. */
const HELD_BYTES_MAX = 32 * 1024;

/**
 * Distinguishes TLS from a plain protocol by the first byte. It buffers what arrives and keeps reading, so that a peer
 * that gives up while it waits for its handshake is noticed.
 *
 * @returns a function that pauses the socket and puts the bytes back for the next reader
 */
export function holdFirstBytes(socket: Socket, detected: (isTls: boolean) => void): () => void {
  const held: Buffer[] = [];
  const hold = (bytes: Buffer): void => {
    held.push(bytes);
    if (socket.bytesRead > HELD_BYTES_MAX) socket.pause();
    if (held.length === 1) detected(bytes[0] === HANDSHAKE_RECORD);
  };
  socket.on("data", hold).resume();
  return () => {
    socket.pause().off("data", hold);
    if (held.length > 0) socket.unshift(Buffer.concat(held.splice(0)));
  };
}
