import { reasonFor } from "../../base/setting-problem.ts";
import type { LinkFailure } from "./ready.ts";

/** The server closed the connection instead of replying to the ConnectRequest. */
export const REJECTED: LinkFailure = { kind: "rejected", ...reasonFor({ code: "HANDSHAKE_REJECTED" }) };

/** The same, from a server that `RollbackCheck` has found to lack what the client has seen. */
export const ROLLED_BACK: LinkFailure = { kind: "rejected", ...reasonFor({ code: "ROLLED_BACK" }) };

/** First byte of a TLS record that carries an alert. */
const TLS_ALERT = 0x15;
const TLS_HANDSHAKE = 0x16;

/** Explains an invalid frame length. The four length bytes often reveal that the peer speaks TLS or a text protocol. */
export function garbageFailure(length: number, limitBytes: number): LinkFailure {
  const bytes = [length >>> 24, (length >>> 16) & 0xff, (length >>> 8) & 0xff, length & 0xff];
  if ((bytes[0] === TLS_ALERT || bytes[0] === TLS_HANDSHAKE) && bytes[1] === 3) {
    return { kind: "protocol", ...reasonFor({ code: "TLS_EXPECTED" }) };
  }
  const isText = bytes.every((byte) => byte >= 0x20 && byte < 0x7f);
  if (isText) {
    const text = String.fromCharCode(...bytes);
    return {
      kind: "protocol",
      message: `does not speak ZooKeeper's protocol: its answer begins with "${text}". Is it the right port?`,
    };
  }
  return { kind: "protocol", ...reasonFor({ code: "REPLY_TOO_LARGE", bytes: length, limitBytes }) };
}

/** The failure for a frame that cannot be decoded as the expected record. */
export function undecodableFailure(detail: string): LinkFailure {
  return {
    kind: "protocol",
    message: `sent something that is not ZooKeeper's protocol (${detail}). Is it the right port?`,
  };
}

export const OUT_OF_ORDER: LinkFailure = { kind: "protocol", message: "answered out of order" };
