import { decodeText } from "../base/decode-text.ts";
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
      const [, user, realm, secret] = ENTRY.exec(line) ?? [];
      if (user === undefined)
        throw new FileSyntaxError(at + 1, "is not user:realm:hash, as the command passwd writes it");
      entries.push({ user, realm: realm!, secret: secret!.toLowerCase() });
    });
  return entries;
}

/** The file's text with this entry in place of the user's old one; everything else stays as it is. */
export function withPassword(text: string, { user, realm, secret }: PasswordEntry): string {
  const rest = withoutPassword(text, user, realm);
  const end = rest === "" || rest.endsWith("\n") ? "" : "\n";
  return `${rest}${end}${user}:${realm}:${secret}\n`;
}

/** The file's text without the user's entry. */
export function withoutPassword(text: string, user: string, realm: string): string {
  const isOther = (line: string): boolean => !line.trimStart().startsWith(`${user}:${realm}:`);
  return text
    .split(/(?<=\n|\r(?!\n))/)
    .filter(isOther)
    .join("");
}
