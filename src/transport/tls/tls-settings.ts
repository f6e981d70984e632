import { Secret } from "../../base/secret.ts";

/** The values of the keys `ssl.*` (clients) or `ssl.quorum.*` (between servers, and the AdminServer). */
export interface TlsSettings {
  /** Our key and its certificate. */
  readonly keyStoreLocation: string | null;
  readonly keyStorePassword: Secret;
  /** A file that holds the password. It takes precedence over `keyStorePassword`. */
  readonly keyStorePasswordPath: string | null;
  /** The CAs to trust; null means those that come with Node. */
  readonly trustStoreLocation: string | null;
  readonly trustStorePassword: Secret;
  readonly trustStorePasswordPath: string | null;
  /** Replaces the key store when we dial. */
  readonly clientKeyStoreLocation?: string | null;
  readonly clientKeyStorePassword?: Secret;
  readonly clientKeyStorePasswordPath?: string | null;
  /** Replaces the trust store when we accept. */
  readonly serverTrustStoreLocation?: string | null;
  readonly serverTrustStorePassword?: Secret;
  readonly serverTrustStorePasswordPath?: string | null;
  /** The subject of a client certificate that this port rejects. */
  readonly metricsOnlySubject?: string | null;
  /** The newest protocol to use, by Java's name. `enabledProtocols` takes precedence. */
  readonly protocol: string | null;
  readonly enabledProtocols: readonly string[];
  /** Java's or OpenSSL's names, the preferred one first; empty means the default. */
  readonly cipherSuites: readonly string[];
  /** Whether the connecting side must present a certificate. */
  readonly clientAuth: "none" | "want" | "need";
  /** Whether the certificate of a server that we dial must be issued for the dialed host. */
  readonly verifiesServerName: boolean;
  /** Whether the certificate of a connecting peer must be issued for its host. Needs `verifiesServerName`. */
  readonly verifiesClientName: boolean;
  /** Whether a dialed server may also be matched by its address; see `host-verification.ts`. */
  readonly allowsReverseDns: boolean;
  readonly checksCrl: boolean;
  /** A file of revocation lists. Setting it implies `checksCrl`. */
  readonly crlLocation: string | null;
  readonly checksOcsp: boolean;
  /** Whether SHA-1 signatures and RSA keys of 1024 bits are accepted, as in Java. */
  readonly allowsWeakCertificates?: boolean;
  /** How long a unified port waits for the first byte before it treats a connection as plain. */
  readonly handshakeDetectionTimeoutMs: number;
}

/** The defaults of the keys `ssl.*`, for callers that have only some of the keys. */
export const DEFAULT_TLS_SETTINGS: TlsSettings = {
  keyStoreLocation: null,
  keyStorePassword: new Secret(""),
  keyStorePasswordPath: null,
  trustStoreLocation: null,
  trustStorePassword: new Secret(""),
  trustStorePasswordPath: null,
  protocol: null,
  enabledProtocols: [],
  cipherSuites: [],
  clientAuth: "need",
  verifiesServerName: true,
  verifiesClientName: false,
  allowsReverseDns: false,
  checksCrl: false,
  crlLocation: null,
  checksOcsp: false,
  handshakeDetectionTimeoutMs: 5000,
};

/** Returns the contents of a file, or rejects when it cannot be read. */
export type ReadTlsFile = (path: string) => Promise<Uint8Array>;

/** The settings with the stores for accepted connections. Without a separate store, it is the same object. */
export function acceptingSettings<T extends TlsSettings>(settings: T): T {
  if (!settings.serverTrustStoreLocation) return settings;
  return {
    ...settings,
    trustStoreLocation: settings.serverTrustStoreLocation,
    trustStorePassword: settings.serverTrustStorePassword ?? new Secret(""),
    trustStorePasswordPath: settings.serverTrustStorePasswordPath ?? null,
  };
}

/** The settings with the stores for dialed connections. Without a separate store, it is the same object. */
export function diallingSettings<T extends TlsSettings>(settings: T): T {
  if (!settings.clientKeyStoreLocation) return settings;
  return {
    ...settings,
    keyStoreLocation: settings.clientKeyStoreLocation,
    keyStorePassword: settings.clientKeyStorePassword ?? new Secret(""),
    keyStorePasswordPath: settings.clientKeyStorePasswordPath ?? null,
  };
}

/** Each key store in use between members, paired with the trust store by which the other side verifies it. */
export function verifiedPairs<T extends TlsSettings>(settings: T): T[] {
  return [...new Set([settings, acceptingSettings(diallingSettings(settings))])];
}
