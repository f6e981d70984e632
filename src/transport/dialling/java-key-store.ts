import type { ConnectionOptions } from "node:tls";
import { readStores } from "../tls/stores/read-store.ts";

/** The contents of Java key stores and trust stores, in JKS, PKCS#12 or PEM format. */
export interface JavaStores {
  /** The client's key and certificates, opened by `passphrase`. The first valid key for a client is used. */
  readonly keyStore?: Uint8Array | undefined;
  /** Certificates to trust, beside those of `ca`. */
  readonly trustStore?: Uint8Array | undefined;
  readonly trustStorePassphrase?: string | undefined;
}

type StoreNames = { readonly [Name in "keyStoreFile" | "trustStoreFile"]?: string | undefined };

/**
 * TLS options with the contents of the stores in their place.
 * @throws StoreError that says which store it is, and what is wrong with it
 */
export async function withJavaStores({
  keyStore,
  trustStore,
  trustStorePassphrase,
  keyStoreFile = "the key store",
  trustStoreFile = "the trust store",
  ...tls
}: ConnectionOptions & JavaStores & StoreNames): Promise<ConnectionOptions> {
  const stores = {
    keyStore: keyStore && { name: keyStoreFile, bytes: keyStore, password: tls.passphrase },
    trustStore: trustStore && { name: trustStoreFile, bytes: trustStore, password: trustStorePassphrase },
  };
  const { ca, ...own } = await readStores(stores, Date.now(), "client");
  return {
    ...tls,
    // The key has been decrypted, so it needs no passphrase.
    ...(keyStore === undefined ? {} : { ...own, passphrase: undefined }),
    ...(ca === undefined ? {} : { ca: [tls.ca ?? [], ca].flat() }),
  };
}
