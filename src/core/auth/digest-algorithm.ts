import { createHash } from "node:crypto";

/** Java's hash algorithms by their standard names, each with Node's name and Java's aliases. */
const JAVA_DIGESTS: readonly (readonly [name: string, nodeName: string, ...aliases: string[]])[] = [
  ["MD5", "md5"],
  ["SHA-1", "sha1", "SHA", "SHA1", "1.3.14.3.2.26"],
  ["SHA-224", "sha224", "SHA224", "2.16.840.1.101.3.4.2.4"],
  ["SHA-256", "sha256", "SHA256", "2.16.840.1.101.3.4.2.1"],
  ["SHA-384", "sha384", "SHA384", "2.16.840.1.101.3.4.2.2"],
  ["SHA-512", "sha512", "SHA512", "2.16.840.1.101.3.4.2.3"],
  ["SHA-512/224", "sha512-224", "SHA512/224", "2.16.840.1.101.3.4.2.5"],
  ["SHA-512/256", "sha512-256", "SHA512/256", "2.16.840.1.101.3.4.2.6"],
  ["SHA3-224", "sha3-224", "2.16.840.1.101.3.4.2.7"],
  ["SHA3-256", "sha3-256", "2.16.840.1.101.3.4.2.8"],
  ["SHA3-384", "sha3-384", "2.16.840.1.101.3.4.2.9"],
  ["SHA3-512", "sha3-512", "2.16.840.1.101.3.4.2.10"],
];

/** Java's standard names of the algorithms. */
export const DIGEST_ALGORITHMS: readonly string[] = JAVA_DIGESTS.map(([name]) => name);

const NODE_NAMES: ReadonlyMap<string, string> = new Map(
  JAVA_DIGESTS.flatMap(([name, nodeName, ...aliases]) =>
    [name, ...aliases].map((each): [string, string] => [each, nodeName]),
  ),
);

/**
 * Translates an algorithm name of `MessageDigest.getInstance` to Node's name, ignoring case as Java does. Algorithms
 * that Java only has through extra providers (`RIPEMD160`, `SM3`) use Node's names. Returns undefined if the algorithm
 * is unknown, missing from Node (`MD2`) or disabled (`MD5` in FIPS mode).
 */
export function nodeDigestName(javaName: string): string | undefined {
  const known = NODE_NAMES.get(javaName.toUpperCase().replace(/^OID\./, ""));
  const name = known ?? javaName.toLowerCase();
  // Newer versions of Node.js accept a name with trailing spaces. Java does not.
  if (/\s/.test(name)) return undefined;
  try {
    createHash(name).digest();
    return name;
  } catch {
    return undefined;
  }
}
