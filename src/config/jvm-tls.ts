import { Secret } from "../base/secret.ts";
import type { TlsStoresConfig } from "./config.ts";
import type { OptionReader } from "./option-reader.ts";
import type { clientTlsOptions } from "./schema/tls-options.ts";

const TRUST_STORE = "javax.net.ssl.trustStore";
const TRUST_STORE_PASSWORD = "javax.net.ssl.trustStorePassword";
const CHECKS_REVOCATION = "com.sun.net.ssl.checkRevocation";

/** The JVM's own system properties that {@link readTlsStores} honours. */
export const JVM_TLS_PROPERTIES: readonly string[] = [TRUST_STORE, TRUST_STORE_PASSWORD, CHECKS_REVOCATION];

/**
 * Reads one family of `ssl.*` keys. As in Apache, the JVM's trust store and revocation switch apply where the keys are
 * not set. Ignoring them would admit certificates that Apache rejects with the same configuration.
 */
export function readTlsStores(
  options: typeof clientTlsOptions,
  properties: ReadonlyMap<string, string>,
  reader: OptionReader,
): TlsStoresConfig {
  const stores = reader.section(options);
  const inheritsCrl =
    reader.find(options.checksCrl) === undefined &&
    properties.get(CHECKS_REVOCATION)?.toLowerCase() === "true";
  if (inheritsCrl) {
    const { key } = options.checksCrl;
    reader.notices.push({ level: "info", key, message: `-D${CHECKS_REVOCATION}=true means ${key}=true` });
  }
  const trustStoreLocation = stores.trustStoreLocation === null && properties.get(TRUST_STORE);
  return {
    ...stores,
    checksCrl: stores.checksCrl || inheritsCrl,
    ...(trustStoreLocation && {
      trustStoreLocation,
      trustStorePassword: new Secret(properties.get(TRUST_STORE_PASSWORD) ?? ""),
      trustStorePasswordPath: null,
    }),
  };
}
