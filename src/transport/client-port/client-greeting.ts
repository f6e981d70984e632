import type { Buffer } from "node:buffer";
import type { FrameReader } from "../../protocol/frame.ts";
import { readRejectionNote } from "../tls/rejection-note.ts";

const WORD_BYTES = 4;
/** The first two bytes of a TLS handshake. */
const TLS_HELLO = 0x1603;
const SPEAKS_TLS = "this port is plain; use secureClientPort, or set client.portUnification=true";

/** The four-letter words that may come in place of the first frame (client-protocol 1.4). */
export interface FourLetterWordParser {
  /** The word that the first four bytes spell, read as a big-endian signed int; undefined when they are a length. */
  wordOf(code: number): string | undefined;
  /** Bytes that belong to the command and follow the word: 8 for `stmk`, else 0. */
  argumentBytesOf(word: string): number;
}

/** What the first bytes of a connection are. */
export type Greeting =
  | { readonly kind: "incomplete" | "frames" }
  | { readonly kind: "command"; readonly word: string; readonly argument: Buffer }
  | { readonly kind: "tlsMismatch"; readonly reason: string };

/**
 * Classifies the bytes in `frames`. Only a complete command is removed from them.
 * @param decrypted the latest read, if the connection has TLS
 */
export function readGreeting(
  frames: FrameReader,
  decrypted: Buffer | undefined,
  { words, frameBytesMax }: { readonly words: FourLetterWordParser; readonly frameBytesMax: number },
): Greeting {
  const first = frames.peekInt();
  if (first === undefined) return { kind: "incomplete" };
  const isHello = first >>> 16 === TLS_HELLO && first > frameBytesMax;
  const reason = decrypted ? readRejectionNote(decrypted) : isHello ? SPEAKS_TLS : undefined;
  if (reason !== undefined) return { kind: "tlsMismatch", reason };
  const word = words.wordOf(first);
  if (word === undefined) return { kind: "frames" };
  const length = WORD_BYTES + words.argumentBytesOf(word);
  const bytes = frames.takeRest();
  if (bytes.length >= length) return { kind: "command", word, argument: bytes.subarray(WORD_BYTES, length) };
  frames.push(bytes);
  return { kind: "incomplete" };
}
