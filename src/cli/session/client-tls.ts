import { readFileSync } from "node:fs";
import { decodeText } from "../../base/decode-text.ts";
import type { TlsOptions } from "../../client/options.ts";
import { negotiationOf } from "../../transport/tls/negotiation.ts";
import type { GivenProperties } from "./given-properties.ts";

const SSL = "zookeeper.ssl.";

/**
 * Translates Apache's client properties `zookeeper.ssl.*` into our client's TLS options.
 *
 * @param ignored called for each property that would make Java's client stricter and has no effect here
 * @throws CliError that names the property and where it was set
 */
export function tlsOptions(given: GivenProperties, ignored: (what: string) => void): TlsOptions {
  const flag = (name: string) => given.get(SSL + name)?.toLowerCase();
  const crl = fileOf(given, `${SSL}crl.location`);
  if (flag("crl") === "true" && crl === undefined) ignored(`${SSL}crl`);
  if (flag("ocsp") === "true") ignored(`${SSL}ocsp`);
  const [trusted, own] = [storeOf(given, `${SSL}trustStore`), storeOf(given, `${SSL}keyStore`)];
  const verified = flag("allowReverseDnsLookup") === "true" ? "nameOrAddress" : "verified";
  return {
    ...(trusted && { trustStore: trusted.bytes, trustStorePassphrase: trusted.password }),
    ...(own && { keyStore: own.bytes, passphrase: own.password }),
    ...(crl && { crl }),
    ...negotiation(given, ignored),
    server: flag("hostnameVerification") === "false" ? "anyName" : verified,
  };
}

function negotiation(given: GivenProperties, ignored: (what: string) => void): TlsOptions {
  const list = (name: string) => given.get(SSL + name)?.match(/[^,\s]+/g) ?? [];
  const cipherSuites = list("ciphersuites");
  try {
    const preferences = { protocol: null, enabledProtocols: list("enabledProtocols"), cipherSuites };
    const { minVersion, maxVersion } = negotiationOf(preferences, SSL, ignored);
    return {
      ...(minVersion === "TLSv1.3" && { minVersion }),
      ...(maxVersion === "TLSv1.2" && { maxVersion }),
      ...(cipherSuites.length > 0 && { cipherSuites }),
    };
  } catch {
    // The protocols have been checked with all other properties, so only the suites can be wrong.
    throw given.wrong(
      `${SSL}ciphersuites`,
      "a list with a suite of an enabled protocol, such as TLS_AES_128_GCM_SHA256",
    );
  }
}

function storeOf(
  given: GivenProperties,
  name: string,
): { bytes: Buffer; password: string | undefined } | undefined {
  const file = given.get(`${name}.location`);
  if (file === undefined) return undefined;
  // The format is detected from the contents. This only rejects unsupported types early.
  if (!/^(pem|crt|cer|key|p12|pfx|pkcs12|jks)$/i.test(given.get(`${name}.type`) ?? file.replace(/.*\./s, "")))
    throw given.wrong(
      `${name}.location`,
      "a store of type PEM, PKCS12 or JKS; specify which with .type, or convert it",
    );
  const bytes = fileOf(given, `${name}.location`)!;
  const passwordFile = fileOf(given, `${name}.passwordPath`);
  return { bytes, password: passwordFile ? decodeText(passwordFile).trim() : given.get(`${name}.password`) };
}

function fileOf(given: GivenProperties, key: string): Buffer | undefined {
  const file = given.get(key);
  try {
    return file === undefined ? undefined : readFileSync(file);
  } catch (error) {
    throw given.wrong(key, `a file that can be read (${(error as NodeJS.ErrnoException).code})`);
  }
}
