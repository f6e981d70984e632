/** What a store holds, whatever its format; all of it DER. */
export interface StoreEntries {
  /** Opens the private keys (PKCS#8). @throws Error that says what is wrong: with the password, most of the time */
  readonly openKeys: () => readonly Buffer[] | Promise<readonly Buffer[]>;
  /** All certificates: those of the keys, their issuers, and the trusted ones. */
  readonly certificates: readonly Buffer[];
  /** The certificates that the store marks as trusted. */
  readonly trusted: readonly Buffer[];
}

/** The store formats cannot distinguish a wrong password from damage. */
export const WRONG_PASSWORD = "the password is wrong, or the file is damaged";

/** Windows exports a chain in this format, which Apache does not read either. */
export function pkcs7Problem(encoding: "PEM" | "DER"): string {
  return `it is a PKCS#7 bundle; convert it: openssl pkcs7 -print_certs -inform ${encoding} -in FILE -out NEW.pem`;
}

/** A key that goes into a store. */
export interface NewKey {
  readonly alias: string;
  /** PKCS#8, DER. */
  readonly key: Buffer;
  /** The certificate of the key first, then its issuers. */
  readonly chain: readonly Buffer[];
}

/** A certificate to trust that goes into a store. */
export interface NewCertificate {
  readonly alias: string;
  readonly certificate: Buffer;
}

export type NewEntry = NewKey | NewCertificate;
