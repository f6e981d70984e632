import { Buffer } from "node:buffer";
import type { Rng } from "../../base/ports.ts";
import { type DigestFields, digestProof, digestSecret, type Md5, NONCE_COUNT } from "./digest-md5.ts";
import { parseDirectives, quoted, readText } from "./directives.ts";
import type { SaslInitiator } from "./mechanism.ts";

const CNONCE_BYTES = 24;

/** The options of the client's side. */
export interface DigestInitiatorOptions {
  /** The server's name in the exchange, such as `zookeeper/zk-sasl-md5`. It does not depend on the host. */
  readonly digestUri: string;
  readonly username: string;
  readonly password: string;
  readonly md5: Md5;
  readonly rng: Rng;
  /** A fixed client nonce for tests. By default it is random. */
  readonly cnonce?: string;
}

/**
 * SASL DIGEST-MD5 (RFC 2831) as the client: waits for the challenge, responds to it, and checks that the server knows
 * the password too.
 */
export function createDigestMd5Initiator(options: DigestInitiatorOptions): SaslInitiator {
  const { digestUri, username, password, md5, rng } = options;
  const cnonce = options.cnonce ?? rng.bytes(CNONCE_BYTES).toBase64();
  let expected: string | undefined;
  return {
    initial: new Uint8Array(0),
    respond(token) {
      const directives = parseDirectives(token);
      const fields = typeof directives === "string" ? new Map<string, string>() : directives;
      if (expected !== undefined) {
        if (fields.get("rspauth") === expected) return undefined;
        return new Error("the server's answer to the SASL exchange is wrong: it does not know the password");
      }
      const nonce = fields.get("nonce");
      if (nonce === undefined || (fields.get("algorithm") ?? "md5-sess") !== "md5-sess")
        return new Error(
          "the server's SASL challenge is not DIGEST-MD5: use the mechanism that it is configured for",
        );
      const realm = readText(fields.get("realm") ?? "", fields.has("charset"));
      const secret = digestSecret(md5, username, realm, password);
      const shared: DigestFields = { nonce, cnonce, digestUri };
      expected = digestProof(md5, "", secret, shared);
      const response = digestProof(md5, "AUTHENTICATE", secret, shared);
      return Buffer.from(responseText(username, realm, shared, response), "utf8");
    },
  };
}

/** Writes the fields in the same order as Java's client. */
function responseText(username: string, realm: string, fields: DigestFields, response: string): string {
  return [
    "charset=utf-8",
    `username=${quoted(username)}`,
    `realm=${quoted(realm)}`,
    `nonce="${fields.nonce}"`,
    `nc=${NONCE_COUNT}`,
    `cnonce="${fields.cnonce}"`,
    `digest-uri="${fields.digestUri}"`,
    "maxbuf=65536",
    `response=${response}`,
    "qop=auth",
  ].join(",");
}
