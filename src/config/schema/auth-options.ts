import { type OptionSection, passThrough } from "../option.ts";
import { digestAlgorithm, list, orNull, principalRules, secret, text } from "../text-type.ts";
import { bool, offUnlessYes } from "../value-type.ts";

/** The options for authentication and authorization. Settings that combine several keys are in `authSwitches`. */
export const authOptions = {
  /** `yes` disables all ACL checks, which gives every client full access. */
  skipsAcl: passThrough({
    key: "skipACL",
    type: offUnlessYes(),
    default: false,
    importance: "should",
    since: "3.0",
  }),
  /** `super:<base64>`: the digest identity that bypasses all ACLs. */
  superDigest: passThrough({
    key: "DigestAuthenticationProvider.superDigest",
    type: orNull(secret()),
    default: null,
    defaultText: "no super user",
    importance: "must",
    since: "3.2",
  }),
  /** The hash algorithm of digest ids. It must be the same on all servers. */
  digestAlgorithm: passThrough({
    key: "DigestAuthenticationProvider.digestAlg",
    type: digestAlgorithm(),
    default: "SHA1",
    importance: "should",
    since: "3.7",
  }),
  /** The certificate subject that bypasses all ACLs. */
  x509SuperUser: passThrough({
    key: "X509AuthenticationProvider.superUser",
    type: orNull(text("name")),
    default: null,
    defaultText: "no super user",
    importance: "should",
    since: "3.5",
  }),
  /** The password of the DIGEST-MD5 user `super`. */
  saslSuperPassword: passThrough({
    key: "SASLAuthenticationProvider.superPassword",
    type: orNull(secret()),
    default: null,
    defaultText: "off",
    importance: "should",
    since: "3.4",
  }),
  /** A client whose SASL login fails stays connected, unauthenticated. */
  keepsSaslFailedClients: passThrough({
    key: "allowSaslFailedClients",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.4",
  }),
  /** An ACL id that matches every SASL user. If it is `anyone`, then `sasl:anyone:r` lets all SASL users read. */
  anySaslUser: passThrough({
    key: "letAnySaslUserDoX",
    type: orNull(text("name")),
    default: null,
    defaultText: "off",
    since: "3.4",
  }),
  /** The ensemble names that the `ensemble` authentication scheme accepts. */
  ensembleNames: passThrough<readonly string[] | null>({
    key: "ensembleAuthName",
    type: list(),
    default: null,
    defaultText: "anything",
    since: "3.6",
  }),
  /** Read the client's address from X-Forwarded-For in AdminServer requests. */
  trustsForwardedFor: passThrough({
    key: "IPAuthenticationProvider.usexforwardedfor",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.9.3",
  }),
  /** The JAAS section that the server uses to authenticate clients. */
  saslServerSection: passThrough({
    key: "sasl.serverconfig",
    type: text("name"),
    default: "Server",
    importance: "should",
    since: "3.4",
  }),
  /** The JAAS file with the login sections: a path or a `file:` URL. */
  jaasFile: passThrough({
    key: "java.security.auth.login.config",
    properties: ["java.security.auth.login.config"],
    type: orNull(text("path")),
    default: null,
    defaultText: "unset",
    importance: "should",
    since: "3.4",
  }),
  /** A file of SASL users, created by `menagerie passwd`. They are added to the users of the JAAS file. */
  saslPasswordFile: passThrough({
    key: "sasl.passwordFile",
    type: orNull(text("path")),
    default: null,
    defaultText: "unset",
    importance: "should",
    since: "Menagerie 0.1",
  }),
  /** Drop the host part of a Kerberos principal. */
  removesHostFromPrincipal: passThrough({
    key: "kerberos.removeHostFromPrincipal",
    type: bool(),
    default: false,
    since: "3.4",
  }),
  /** Drop the realm of a Kerberos principal. */
  removesRealmFromPrincipal: passThrough({
    key: "kerberos.removeRealmFromPrincipal",
    type: bool(),
    default: false,
    since: "3.4",
  }),
  /** The rules that map Kerberos principals to short names. */
  principalRules: passThrough({
    key: "security.auth_to_local",
    type: principalRules(),
    default: "DEFAULT",
    since: "3.4",
  }),
  /** The server's Kerberos realm. It can only be a system property, because zoo.cfg reserves `server.` for members. */
  realm: passThrough({
    key: "server.realm",
    properties: ["zookeeper.server.realm"],
    type: orNull(text("realm")),
    default: null,
    defaultText: "the client's",
    since: "3.5",
    effect: { kind: "none", reason: "as in Apache, krb5.conf determines the realm of a server's host" },
  }),
  /** The krb5.conf to use. */
  kerberosConfigFile: passThrough({
    key: "java.security.krb5.conf",
    properties: ["java.security.krb5.conf"],
    type: orNull(text("path")),
    default: null,
    defaultText: "`KRB5_CONFIG`, or /etc/krb5.conf",
    importance: "should",
    since: "3.4",
  }),
  /** The interval between renewals of the Kerberos login, which many guides set. */
  loginRenewal: passThrough({
    key: "jaasLoginRenew",
    type: orNull(text("ms")),
    default: null,
    defaultText: "unset",
    since: "3.4",
    effect: {
      kind: "none",
      reason: "Apache does not read it either; tickets are renewed whenever that is needed",
    },
  }),
} satisfies OptionSection;

/** The keys that `resolve-auth.ts` combines into lists of schemes and super users. */
export const authSwitches = {
  /** `false` disables the `digest` authentication scheme. */
  digestEnabled: passThrough({
    key: "DigestAuthenticationProvider.enabled",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.7",
  }),
  /** A SASL principal that bypasses all ACLs. Add more with `superUser.<suffix>`. */
  superUser: passThrough({
    key: "superUser",
    type: orNull(text("principal")),
    default: null,
    defaultText: "off",
    importance: "should",
    since: "3.4.14",
  }),
  /** A session must have authenticated with one of `enforce.auth.schemes` before it can send requests. */
  enforced: passThrough({
    key: "enforce.auth.enabled",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.7",
  }),
  /** The authentication schemes that satisfy `enforce.auth.enabled`. */
  enforcedSchemes: passThrough({
    key: "enforce.auth.schemes",
    type: list(),
    default: [],
    defaultText: "required when `enforce.auth.enabled` is true",
    importance: "should",
    since: "3.7",
  }),
  /** The same as `enforce.auth.enabled` with the scheme sasl. */
  requiresSasl: passThrough({
    key: "sessionRequireClientSASLAuth",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.6",
  }),
} satisfies OptionSection;

/** `authProvider.<any>`: every key with this prefix names a provider class. */
export const AUTH_PROVIDER_PREFIX = "authProvider.";

/** The documentation rows for keys that take any suffix. */
export const authFamilies = [
  {
    key: `${AUTH_PROVIDER_PREFIX}<any>`,
    since: "3.0",
    meaning:
      "An additional authentication scheme, named by the class of Apache's provider; the suffix is ignored.",
  },
  {
    key: "superUser.<any>",
    since: "3.6",
    meaning: "Additional SASL principals that bypass all ACLs.",
  },
] as const;
