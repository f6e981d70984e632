import type { Secret } from "../base/secret.ts";
import type { KerberosLoginOptions } from "./login-section.ts";
import type { ValuesOf } from "./option.ts";
import type { authOptions } from "./schema/auth-options.ts";
import type { certificateIdentityOptions } from "./schema/certificate-identity-options.ts";
import type { clientTlsOptions, tlsOptions } from "./schema/tls-options.ts";

/** The settings for authentication and authorization. */
export interface AuthConfig extends ValuesOf<typeof authOptions> {
  /**
   * The schemes that clients may use, in the order of registration: the built-in ones and those of `authProvider.*`.
   * `ip` and `world` are always present, and so is `digest` unless it is disabled.
   */
  readonly schemes: readonly AuthSchemeName[];
  /** `superUser` and `superUser.<suffix>`: SASL principals. */
  readonly saslSuperUsers: readonly string[];
  /**
   * A connection must authenticate with one of these schemes before any other request. The list comes from
   * `enforce.auth.schemes` or `sessionRequireClientSASLAuth`. If it is empty, nothing is required.
   */
  readonly requiredSchemes: readonly string[];
  /** The logins from the JAAS file and the password file, or null if neither provides any. */
  readonly saslLogin: SaslLoginConfig | null;
}

/** How clients log in by SASL. */
export interface SaslLoginConfig {
  /** DIGEST-MD5: each user's MD5 of `user:realm:password` in hexadecimal. The hash alone is enough to log in. */
  readonly digestUsers: ReadonlyMap<string, Secret>;
  /** GSSAPI: the server's principal and keytab. It is absent without a `Krb5LoginModule`. */
  readonly kerberos?: KerberosLoginOptions;
  /** The Kerberos realm to which the rule `DEFAULT` of `security.auth_to_local` applies. */
  readonly defaultRealm?: string | undefined;
}

/** An authentication scheme with a built-in provider. */
export type AuthSchemeName = "world" | "ip" | "digest" | "x509" | "sasl" | "ensemble" | "key";

/** TLS for clients (`ssl.*`) and between servers (`ssl.quorum.*`, also the admin server). */
export interface TlsConfig extends ValuesOf<typeof tlsOptions> {
  readonly client: TlsStoresConfig;
  readonly quorum: TlsStoresConfig;
  readonly identity: ValuesOf<typeof certificateIdentityOptions>;
}

/** A key store, a trust store, and how they are used. */
export interface TlsStoresConfig extends ValuesOf<typeof clientTlsOptions> {}
