import { Buffer } from "node:buffer";
import { type AuthResult, type AuthScheme, NO_IDS } from "./auth-scheme.ts";

/** The znode that holds the key. A client must send a multiple of that number. */
export const KEY_PATH = "/key";

const JAVA_INT = /^[+-]?\d+$/;
const INT_MAX = 2 ** 31 - 1;
const INT_MIN = -(2 ** 31);

/** The result of Java's `Integer.parseInt` for `text`; undefined where it throws. */
function parseInteger(text: string): number | undefined {
  const value = JAVA_INT.test(text) ? Number(text) : Number.NaN;
  return value >= INT_MIN && value <= INT_MAX ? value : undefined;
}

/**
 * Scheme `key`, which is ZooKeeper's example of a provider that reads the tree. Every client that sends a multiple of
 * the number in `/key` gets the identity `key:`. While that znode is missing or empty, any value is accepted, so that
 * it can be created.
 */
export class KeyScheme implements AuthScheme {
  readonly name = "key";
  readonly isAuthenticated = true;
  readonly #readKey: () => Uint8Array | null;

  /** @param readKey the data of {@link KEY_PATH}; null = there is none */
  constructor(readKey: () => Uint8Array | null) {
    this.#readKey = readKey;
  }

  isValid(): boolean {
    return true;
  }

  matches(id: string, aclId: string): boolean {
    return id === aclId;
  }

  authenticate(auth: Uint8Array | null): AuthResult {
    if (auth === null) return { outcome: "failed", reason: "no number was sent" };
    const key = this.#readKey();
    if (key !== null && !isMultiple(auth, key)) {
      return { outcome: "failed", reason: `the key is not a multiple of the number in ${KEY_PATH}` };
    }
    return { outcome: "accepted", ids: [{ scheme: this.name, id: "" }] };
  }

  idsAtAccept(): typeof NO_IDS {
    return NO_IDS;
  }

  userName(id: string): string {
    return id;
  }
}

function isMultiple(auth: Uint8Array, key: Uint8Array): boolean {
  const divisor = parseInteger(Buffer.from(key).toString("utf8"));
  const value = parseInteger(Buffer.from(auth).toString("utf8"));
  if (divisor === undefined || value === undefined) return false;
  return divisor === 0 || value % divisor === 0;
}
