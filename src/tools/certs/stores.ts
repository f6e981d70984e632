import { type KeyObject, randomBytes, type X509Certificate } from "node:crypto";
import { writeJks } from "../../transport/tls/stores/jks.ts";
import { writePkcs12 } from "../../transport/tls/stores/pkcs12-write.ts";
import type { NewEntry } from "../../transport/tls/stores/store-entries.ts";

/** The server or client that a folder belongs to. */
export interface Holder {
  /** The name of the key in the stores. */
  readonly alias: string;
  readonly key: KeyObject;
  readonly certificate: X509Certificate;
  /** Opens the stores that are not PEM. */
  readonly password: string;
}

/**
 * Key derivation slows down the guessing of a password, and nobody can guess 192 random bits. Such a password gets the
 * fewest iterations that FIPS mode accepts. One that the operator has chosen instead gets the usual number.
 */
const RANDOM_PASSWORD_ITERATIONS = 1000;
const RANDOM_PASSWORD = /^(?=.*[a-z])(?=.*[A-Z])[\w-]{32}$/;

export function newPassword(): string {
  return randomBytes(24).toString("base64url");
}

/** The key store and the trust store in all three formats, by file name. */
export function storesOf(
  { alias, key, certificate, password }: Holder,
  authorities: readonly X509Certificate[],
  nowMs: number,
): Record<string, string | Buffer> {
  const own = { alias, key: key.export({ type: "pkcs8", format: "der" }), chain: [certificate.raw] };
  const trusted = authorities.map(({ raw }, at) => ({ alias: `authority${at || ""}`, certificate: raw }));
  const iterations = RANDOM_PASSWORD.test(password) ? RANDOM_PASSWORD_ITERATIONS : undefined;
  const binary = (name: string, entries: NewEntry[]) => ({
    [`${name}.p12`]: writePkcs12(entries, password, iterations),
    [`${name}.jks`]: writeJks(entries, password, nowMs),
  });
  return {
    // The trust stores are written first, so that the folder is always consistent.
    "truststore.pem": authorities.join(""),
    ...binary("truststore", trusted),
    // Java servers need the key and the certificate in one file. Other programs can use this file for both settings.
    "keystore.pem": `${pemOf(key)}${certificate}`,
    ...binary("keystore", [own]),
  };
}

export function pemOf(key: KeyObject): string {
  return key.export({ type: "pkcs8", format: "pem" }) as string;
}
