import { Buffer } from "node:buffer";
import { bufferOf, decodeText, isMisread, SAVE_AS_UTF8 } from "../base/decode-text.ts";
import { FileSyntaxError } from "./config-error.ts";

/** The realm of DIGEST-MD5 for clients, whatever the server's host (client-protocol 6.6). */
export const CLIENT_REALM = "zk-sasl-md5";

/** One user of a password file. */
export interface PasswordEntry {
  readonly user: string;
  readonly realm: string;
  /** MD5 of `user:realm:password`: 32 hexadecimal digits. */
  readonly secret: string;
}

const ENTRY = /^([^:]+):([^:]+):([0-9a-fA-F]{32})$/;

/**
 * Parses the file that `menagerie passwd` writes. Like a file of `htdigest`, it has a line `user:realm:hash` for each
 * user. Blank lines and lines that start with `#` are ignored.
 *
 * @throws {@link FileSyntaxError}
 */
export function parsePasswordFile(bytes: Uint8Array): PasswordEntry[] {
  const entries: PasswordEntry[] = [];
  decodeText(bytes)
    .split(/\r\n|\r|\n/)
    .forEach((text, at) => {
      const line = text.trim();
      if (line === "" || line.startsWith("#")) return;
      if (isMisread(line, bytes)) throw new FileSyntaxError(at + 1, "the file is not UTF-8", SAVE_AS_UTF8);
      const [, user, realm, secret] = ENTRY.exec(line) ?? [];
      if (user === undefined)
        throw new FileSyntaxError(at + 1, "is not user:realm:hash, as the command passwd writes it");
      entries.push({ user, realm: realm!, secret: secret!.toLowerCase() });
    });
  return entries;
}

/** The file with this entry in place of the user's old one. Everything else keeps its bytes. */
export function withPassword(bytes: Uint8Array, { user, realm, secret }: PasswordEntry): Buffer {
  const rest = withoutPassword(bytes, user, realm);
  const end = rest.length === 0 || rest.at(-1) === 0x0a ? "" : "\n";
  return Buffer.concat([rest, Buffer.from(`${end}${user}:${realm}:${secret}\n`)]);
}

/** The file without the user's entry. */
export function withoutPassword(bytes: Uint8Array, user: string, realm: string): Buffer {
  const lines = bufferOf(bytes)
    .toString("latin1")
    .split(/(?<=\n|\r(?!\n))/)
    .map((line) => Buffer.from(line, "latin1"));
  return Buffer.concat(lines.filter((line) => !decodeText(line).trimStart().startsWith(`${user}:${realm}:`)));
}
