import { Secret } from "../../base/secret.ts";
import { type Option, type OptionSection, type OptionSpec, passThrough } from "../option.ts";
import { choice, list, orNull, secret, text } from "../text-type.ts";
import { bool, integer } from "../value-type.ts";

type TlsStoreType = "JKS" | "PEM" | "PKCS12" | "BCFKS";

const STORE_TYPES: Readonly<Record<string, TlsStoreType>> = {
  jks: "JKS",
  pem: "PEM",
  pkcs12: "PKCS12",
  bcfks: "BCFKS",
};

const STORE_META = { importance: "must", since: "3.5.5" } as const;
const ROLE_META = { importance: "rarely", since: "3.10" } as const;

/** The keys that begin with `ssl.` (clients) or `ssl.quorum.` (between servers, and the AdminServer). */
function tlsStoresOptions(prefix: string, verifiesClientName: boolean) {
  const row = <T>(spec: OptionSpec<T>): Option<T> =>
    passThrough({ ...spec, key: `${prefix}${spec.key}` } as OptionSpec<T>);
  const path = (key: string) =>
    row({ key, type: orNull(text("path")), default: null, defaultText: "unset", ...STORE_META });
  const password = (key: string) =>
    row({ key, type: secret(), default: new Secret(""), defaultText: '""', ...STORE_META });
  const storeType = (key: string) =>
    row<TlsStoreType | null>({
      key,
      type: choice(STORE_TYPES),
      default: null,
      defaultText: "by its contents",
      ...STORE_META,
      effect: { kind: "none", reason: "the format of a store is detected from its contents" },
    });
  const flag = (key: string, value: boolean, since: string, importance: "must" | "should" | "rarely") =>
    row({ key, type: bool(), default: value, since, importance });
  return {
    /** The key store with the server's key and certificate. */
    keyStoreLocation: path("keyStore.location"),
    /** The password of the key store. */
    keyStorePassword: password("keyStore.password"),
    /** A UTF-8 file with the store's password; a trailing newline is ignored. It overrides the password option. */
    keyStorePasswordPath: { ...path("keyStore.passwordPath"), importance: "should", since: "3.8" },
    /** The format of the store. */
    keyStoreType: storeType("keyStore.type"),
    /** The CAs to trust. A port that asks for certificates does not open without them. */
    trustStoreLocation: path("trustStore.location"),
    /** The password of the trust store. */
    trustStorePassword: password("trustStore.password"),
    /** A UTF-8 file with the store's password; a trailing newline is ignored. It overrides the password option. */
    trustStorePasswordPath: { ...path("trustStore.passwordPath"), importance: "should", since: "3.8" },
    /** The format of the store. */
    trustStoreType: storeType("trustStore.type"),
    /** The key store for the connections that this server opens. If unset, `keyStore.location` is used. */
    clientKeyStoreLocation: { ...path("client.keyStore.location"), ...ROLE_META },
    /** The password of that key store. */
    clientKeyStorePassword: { ...password("client.keyStore.password"), ...ROLE_META },
    /** A file with that password. It overrides the password option. */
    clientKeyStorePasswordPath: { ...path("client.keyStore.passwordPath"), ...ROLE_META },
    /** The format of the store. */
    clientKeyStoreType: { ...storeType("client.keyStore.type"), ...ROLE_META },
    /** The CAs for the connections that this server accepts. If unset, `trustStore.location` is used. */
    serverTrustStoreLocation: { ...path("server.trustStore.location"), ...ROLE_META },
    /** The password of that trust store. */
    serverTrustStorePassword: { ...password("server.trustStore.password"), ...ROLE_META },
    /** A file with that password. It overrides the password option. */
    serverTrustStorePasswordPath: { ...path("server.trustStore.passwordPath"), ...ROLE_META },
    /** The format of the store. */
    serverTrustStoreType: { ...storeType("server.trustStore.type"), ...ROLE_META },
    /** The newest protocol to use: `TLSv1.2` or `TLSv1.3`. `enabledProtocols` takes precedence. */
    protocol: row({
      key: "protocol",
      type: orNull(text("name")),
      default: null,
      defaultText: "TLSv1.3",
      importance: "should",
      since: "3.5.5",
    }),
    /** The protocols that may be negotiated. */
    enabledProtocols: row({
      key: "enabledProtocols",
      type: list(),
      default: [],
      defaultText: "those of the protocol",
      ...STORE_META,
    }),
    /** The cipher suites in order of preference, as Java or OpenSSL names. */
    cipherSuites: row({
      key: "ciphersuites",
      type: list(),
      default: [],
      defaultText: "the library's",
      importance: "should",
      since: "3.5.5",
    }),
    /** Whether the connecting side must present a certificate. */
    clientAuth: row<"none" | "want" | "need">({
      key: "clientAuth",
      type: choice({ none: "none", want: "want", need: "need" }),
      default: "need",
      importance: "must",
      since: "3.5.7",
    }),
    /** Verify the host name in a server's certificate. `false` also disables `clientHostnameVerification`. */
    verifiesServerName: flag("hostnameVerification", true, "3.5.5", "must"),
    /** Require a connecting peer's certificate to contain the peer's address, or a name that resolves to it. */
    verifiesClientName: flag("clientHostnameVerification", verifiesClientName, "3.9.4", "should"),
    /** Also accept a certificate for the server's address, or for a name that resolves to it (without PTR lookups). */
    allowsReverseDns: flag("allowReverseDnsLookup", false, "3.9.5", "should"),
    /**
     * Reject revoked certificates. The lists come from `crl.location` or a PEM trust store; they are not downloaded.
     */
    checksCrl: flag("crl", false, "3.5.5", "rarely"),
    /** A file with a revocation list for each CA, as PEM or DER. Setting it enables the revocation check. */
    crlLocation: { ...path("crl.location"), importance: "rarely", since: "Menagerie 0.1" },
    /** Node cannot verify OCSP responses, so the server does not start with `true`. Use `crl.location`. */
    checksOcsp: flag("ocsp", false, "3.5.5", "rarely"),
    /** Also accept certificates with SHA-1 signatures or RSA keys of 1024 bits, as Java does. Use it only to migrate. */
    allowsWeakCertificates: flag("allowWeakCertificates", false, "Menagerie 0.1", "rarely"),
    /** How long a unified port waits for the first byte before it treats a connection as plain. */
    handshakeDetectionTimeoutMs: row({
      key: "handshakeDetectionTimeoutMillis",
      type: integer("ms", { floor: 1 }),
      default: 5000,
      importance: "should",
      since: "3.5.5",
    }),
  } satisfies OptionSection;
}

export const clientTlsOptions = tlsStoresOptions("ssl.", false);
export const quorumTlsOptions = tlsStoresOptions("ssl.quorum.", true);

/** What both kinds of TLS share. */
export const tlsOptions = {
  /** The scheme that maps certificates to ids. The server does not start with any value other than `x509`. */
  authProvider: passThrough({
    key: "ssl.authProvider",
    type: text("scheme"),
    default: "x509",
    since: "3.5",
  }),
  /** The subject of a certificate that may only read metrics. The client ports and the AdminServer reject it. */
  metricsOnlySubject: passThrough({
    key: "ssl.metricsOnlySubject",
    type: orNull(text("name")),
    default: null,
    defaultText: "unset",
    since: "Menagerie 0.11",
  }),
  /** Makes Apache avoid DIGEST-MD5 and its own host name verification. */
  isFips: passThrough({
    key: "fips-mode",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.8.2",
    effect: { kind: "none", reason: "Node's own flag --enable-fips decides which algorithms may be used" },
  }),
} satisfies OptionSection;
