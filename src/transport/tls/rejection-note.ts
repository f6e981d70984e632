import { rejectedByPeer } from "./rejection.ts";

/*
 * Node verifies a certificate after the handshake and cannot send the TLS alert that would say what is wrong with it.
 * On the client port the rejecting side sends this note in place of the alert, and closes. The note is a frame that
 * lacks its last byte. Other ZooKeeper programs therefore never parse it: they only see the connection close.
 */

const LENGTH_BYTES = 4;
const NOTE = /^TLS refused: ([A-Z_]{1,64})$/;
const NOTE_BYTES_MAX = 128;

/** The fatal alert "protocol version", by which a plain client can tell that the port speaks TLS. */
const TLS_ALERT = [0x15, 3, 3, 0, 2, 2, 70];

/** The last bytes for a peer that was rejected with `code`. */
export function rejectionNote(code: string): Buffer {
  if (code === "NOT_TLS") return Buffer.from(TLS_ALERT);
  const note = Buffer.from(`\0\0\0\0TLS refused: ${code}`, "latin1");
  note.writeInt32BE(note.length - LENGTH_BYTES + 1);
  return note;
}

/** The reason in the first bytes of an encrypted connection; undefined when they are not a note. */
export function readRejectionNote(bytes: Buffer): string | undefined {
  const code = NOTE.exec(bytes.toString("latin1", LENGTH_BYTES, NOTE_BYTES_MAX))?.[1];
  return code === undefined ? undefined : rejectedByPeer(code);
}
