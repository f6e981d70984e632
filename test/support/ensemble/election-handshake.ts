import type { Socket } from "node:net";

/** protocolVersion (8), sid (8), length of the addresses (4): quorum-protocol 1.3. */
const HEADER_BYTES = 20;

/**
 * Forwards a member's election traffic, but rewrites the callback address to the local `replyPort`. The larger sid
 * dials the smaller one at the address in its initial message (quorum-protocol 1.2).
 */
export function redirectReplies(from: Socket, replyPort: number, take: (bytes: Buffer) => void): void {
  let seen = Buffer.alloc(0);
  let hasHandshake = false;
  from.on("data", (bytes: Buffer) => {
    if (hasHandshake) {
      take(bytes);
      return;
    }
    seen = Buffer.concat([seen, bytes]);
    if (seen.length < HEADER_BYTES) return;
    const length = seen.readInt32BE(16);
    if (seen.length < HEADER_BYTES + length) return;
    hasHandshake = true;
    const address = Buffer.from(`127.0.0.1:${replyPort}`);
    const header = Buffer.from(seen.subarray(0, HEADER_BYTES));
    header.writeInt32BE(address.length, 16);
    // One write: Apache reads the address with a single read call.
    take(Buffer.concat([header, address, seen.subarray(HEADER_BYTES + length)]));
  });
}
