import { Buffer } from "node:buffer";
import type { Rng } from "../../base/ports.ts";
import { type DigestFields, digestProof, type Md5, NONCE_COUNT } from "./digest-md5.ts";
import { parseDirectives, quoted, readText } from "./directives.ts";
import type { SaslAcceptor, SaslStep } from "./mechanism.ts";

/** This gives 40 characters in base64, the same length as Java's nonce. */
const NONCE_BYTES = 30;

/** The longest valid response (RFC 2831, 2.1.2). */
const RESPONSE_BYTES_MAX = 4096;

/** The options of the server's side. */
export interface DigestAcceptorOptions {
  /** First part of the digest-uri: `zookeeper`. */
  readonly service: string;
  /** The name of the server, which is its realm too. */
  readonly realm: string;
  /** Returns a user's secret (`digestSecret`), or undefined for an unknown user. */
  readonly secretOf: (user: string) => Uint8Array | undefined;
  readonly md5: Md5;
  readonly rng: Rng;
}

/** SASL DIGEST-MD5 (RFC 2831) with `qop=auth`, as the server: challenge, response, proof. */
export class DigestMd5Acceptor implements SaslAcceptor {
  readonly #options: DigestAcceptorOptions;
  readonly #nonce: string;
  #phase: "new" | "challenged" | "done" = "new";

  constructor(options: DigestAcceptorOptions) {
    this.#options = options;
    this.#nonce = options.rng.bytes(NONCE_BYTES).toBase64();
  }

  /** The first token may hold anything, as with Java. */
  respond(token: Uint8Array): SaslStep {
    if (this.#phase === "done") return rejected("the exchange is over, and its nonce is used up");
    if (this.#phase === "challenged") {
      this.#phase = "done";
      return this.#verify(token);
    }
    this.#phase = "challenged";
    const { realm } = this.#options;
    const fields = [
      `realm=${quoted(realm)}`,
      `nonce="${this.#nonce}"`,
      "charset=utf-8",
      "algorithm=md5-sess",
    ];
    return { kind: "challenge", token: Buffer.from(fields.join(","), "utf8") };
  }

  #verify(token: Uint8Array): SaslStep {
    if (token.length > RESPONSE_BYTES_MAX)
      return rejected(`the response has ${token.length} bytes, more than ${RESPONSE_BYTES_MAX}`);
    const fields = parseDirectives(token);
    if (typeof fields === "string") return rejected(`the response cannot be read: ${fields}`);
    const charset = fields.get("charset");
    const user = readText(fields.get("username") ?? "", charset !== undefined);
    const problem = this.#mismatch(fields);
    if (problem !== undefined) return rejected(`${problem} (user ${JSON.stringify(user)})`);
    const { md5, secretOf } = this.#options;
    const secret = secretOf(user);
    const shared: DigestFields = {
      nonce: this.#nonce,
      cnonce: fields.get("cnonce")!,
      digestUri: fields.get("digest-uri")!,
      authzid: fields.get("authzid"),
    };
    // The proof is computed for unknown users too, so that timing does not reveal which users exist.
    const expected = digestProof(md5, "AUTHENTICATE", secret ?? new Uint8Array(16), shared);
    const isRight = isSameText(expected, fields.get("response")!);
    if (secret === undefined) return rejected(`there is no user ${JSON.stringify(user)}`);
    if (!isRight) return rejected(`wrong password for user ${JSON.stringify(user)}`);
    return {
      kind: "accepted",
      token: Buffer.from(`rspauth=${digestProof(md5, "", secret, shared)}`),
      user,
    };
  }

  /** Describes a field of the response that is missing or does not match the challenge. */
  #mismatch(fields: ReadonlyMap<string, string>): string | undefined {
    const { realm, service } = this.#options;
    const uri = `${service}/${realm}`;
    for (const key of ["username", "nonce", "cnonce", "digest-uri", "response"])
      if ((fields.get(key) ?? "") === "") return `the response has no ${key}`;
    const isUtf8 = fields.has("charset");
    const wanted: readonly (readonly [key: string, value: string, isNeeded: boolean])[] = [
      ["charset", "utf-8", false],
      ["realm", realm, true],
      ["nonce", this.#nonce, true],
      ["nc", NONCE_COUNT, false],
      ["qop", "auth", false],
      ["digest-uri", uri, true],
    ];
    for (const [key, value, isNeeded] of wanted) {
      const found = fields.get(key);
      if (found === undefined && !isNeeded) continue;
      const text = readText(found ?? "", isUtf8);
      if (key === "charset" ? text.toLowerCase() !== value : text !== value)
        return `the response is for ${key} ${JSON.stringify(text)}, not ${JSON.stringify(value)}`;
    }
    return undefined;
  }
}

function rejected(reason: string): SaslStep {
  return { kind: "rejected", reason };
}

/** Compares in constant time. */
function isSameText(a: string, b: string): boolean {
  if (a.length !== b.length) return false;
  let difference = 0;
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i);
  return difference === 0;
}
