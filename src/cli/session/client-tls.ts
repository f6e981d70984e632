import { decodeText, isMisread } from "../../base/decode-text.ts";
import type { TlsOptions } from "../../client/options.ts";
import { NAMED_CONTENTS } from "../../transport/dialling/dial-options.ts";
import { negotiationOf } from "../../transport/tls/negotiation.ts";
import { readCredentialFile } from "./credential-file.ts";
import type { ProvidedProperties } from "./provided-properties.ts";

const SSL = "zookeeper.ssl.";

/**
 * Translates Apache's client properties `zookeeper.ssl.*` into our client's TLS options.
 *
 * @param ignored called for each property that would make Java's client stricter and has no effect here
 * @throws CliError that names the property and where it was set
 */
export function tlsOptions(provided: ProvidedProperties, ignored: (what: string) => void): TlsOptions {
  const trusted = storeOf(provided, `${SSL}trustStore`);
  const own = storeOf(provided, `${SSL}client.keyStore`) ?? storeOf(provided, `${SSL}keyStore`);
  const verified = provided.is(`${SSL}allowReverseDnsLookup`, true) ? "nameOrAddress" : "verified";
  return {
    ...((trusted || own) && NAMED_CONTENTS),
    ...(trusted && {
      trustStore: trusted.bytes,
      trustStoreFile: trusted.file,
      trustStorePassphrase: trusted.password,
    }),
    ...(own && { keyStore: own.bytes, keyStoreFile: own.file, passphrase: own.password }),
    ...revocationOptions(provided),
    ...negotiation(provided, ignored),
    server: provided.is(`${SSL}hostnameVerification`, false) ? "anyName" : verified,
  };
}

/**
 * The revocation list of the properties. We query no responder and download no list.
 * @throws CliError if the properties ask for either, because a revoked certificate would then be accepted
 */
export function revocationOptions(provided: ProvidedProperties): Pick<TlsOptions, "crl"> {
  const location = `${SSL}crl.location`;
  const crl = fileOf(provided, location);
  if (provided.is(`${SSL}ocsp`, true))
    throw provided.wrong(`${SSL}ocsp`, `false, because OCSP is not supported. Name a list in ${location}`);
  if (provided.is(`${SSL}crl`, true) && crl === undefined)
    throw provided.wrong(`${SSL}crl`, `false, unless ${location} names the list`);
  return crl === undefined ? {} : { crl };
}

function negotiation(provided: ProvidedProperties, ignored: (what: string) => void): TlsOptions {
  const list = (name: string) => provided.get(SSL + name)?.match(/[^,\s]+/g) ?? [];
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
    throw provided.wrong(
      `${SSL}ciphersuites`,
      "a list with a suite of an enabled protocol, such as TLS_AES_128_GCM_SHA256",
    );
  }
}

function storeOf(
  provided: ProvidedProperties,
  name: string,
): { file: string; bytes: Buffer; password: string | undefined } | undefined {
  const file = provided.get(`${name}.location`);
  if (file === undefined) return undefined;
  // The format is detected from the contents. This only rejects unsupported types early.
  if (
    !/^(pem|crt|cer|key|p12|pfx|pkcs12|jks)$/i.test(provided.get(`${name}.type`) ?? file.replace(/.*\./s, ""))
  )
    throw provided.wrong(
      `${name}.location`,
      "a store of type PEM, PKCS12 or JKS; specify which with .type, or convert it",
    );
  const bytes = fileOf(provided, `${name}.location`)!;
  const passwordFile = fileOf(provided, `${name}.passwordPath`);
  if (passwordFile && isMisread(decodeText(passwordFile), passwordFile))
    throw provided.wrong(`${name}.passwordPath`, "a file that is saved as UTF-8");
  return {
    file,
    bytes,
    password: passwordFile ? decodeText(passwordFile).trim() : provided.get(`${name}.password`),
  };
}

function fileOf(provided: ProvidedProperties, key: string): Buffer | undefined {
  const file = provided.get(key);
  try {
    return file === undefined ? undefined : readCredentialFile(file);
  } catch (error) {
    throw provided.wrong(key, `a file that can be read (${(error as NodeJS.ErrnoException).code})`);
  }
}
