import { adminCallers } from "../detectors/admin.ts";
import { javaClass, javaProvider, jvmLookups, loginModule } from "../detectors/java.ts";
import { fipsMode, jaasUrl, jaasVariable, principalRules, ticketCache } from "../detectors/login.ts";
import {
  addressOnlyCertificate,
  constrainedAuthority,
  nameOnlyCertificate,
  onlineRevocation,
  weakCertificate,
} from "../detectors/tls.ts";
import { type Difference, whenSet } from "../difference.ts";

/** The differences in TLS, logins and permissions. */
export const SECURITY_ROWS: readonly Difference[] = [
  {
    case: "a JAAS section with both a keytab and `useTicketCache`",
    apache: "tries the ticket cache first",
    menagerie: "uses the keytab",
    why: "a keytab does not expire",
    check: ticketCache,
  },
  {
    case: "a pattern in `security.auth_to_local` that has [no exact translation](guides/sasl.md#principal-names-in-acls)",
    apache: "used",
    menagerie: "refuses to start",
    why: "a rule must not fail to match silently",
    check: principalRules,
  },
  {
    case: "a JAAS file named by a URL other than `file:`, or `~/.java.login.config`",
    apache: "read",
    menagerie: "refuses to start with such a URL, and ignores `~/.java.login.config`",
    why: "only local files that are named explicitly are supported",
    check: jaasUrl,
  },
  {
    case: "`${name}` in a JAAS file, without such a property",
    apache: "an error",
    menagerie: "kept as text",
    why: "it may be part of a password",
    check: jaasVariable,
  },
  {
    case: "a certificate signed with SHA-1, or with an RSA key below 2,048 bits",
    apache: "accepted",
    menagerie: "[rejected](guides/tls.md#certificate-validation), unless `allowWeakCertificates` is set",
    why: "such certificates can be forged",
    check: weakCertificate,
  },
  {
    case: "a CA with name or policy constraints that has expired, or has issued weak certificates",
    apache: "trusted",
    menagerie: "[its certificates are rejected](guides/tls.md#certificate-validation)",
    why: "only OpenSSL checks the constraints, and it has stricter rules",
    check: constrainedAuthority,
  },
  {
    case: "`ssl.ocsp=true`, or `ssl.crl=true` without a list",
    apache: "queries the responder, or downloads the list",
    menagerie: "refuses to start, and names `ssl.crl.location`",
    why: "Node does neither, and ignoring the key would admit revoked certificates",
    check: onlineRevocation,
  },
  {
    case: "a peer is known only by its address, and its certificate contains only names",
    apache: "uses a reverse DNS lookup, if that is enabled",
    menagerie: "resolves the certificate's names",
    why: "the owner of an address controls its reverse DNS record",
    check: nameOnlyCertificate,
  },
  {
    case: "a server is contacted by name, and its certificate contains only addresses",
    apache: "accepted unless `fips-mode` is on",
    menagerie: "accepted with `allowReverseDnsLookup=true`",
    why: "otherwise DNS decides who is trusted",
    check: addressOnlyCertificate,
  },
  {
    case: "`fips-mode`",
    apache: "limits protocols, logins and host name checks",
    menagerie: "no effect",
    why: "Node's `--enable-fips` selects the algorithms; enforcing the option would lock out existing DIGEST-MD5 clients",
    check: fipsMode,
  },
  {
    case: "BCFKS stores; an `ssl.authProvider` other than `x509`; `ssl.context.supplier.class`",
    apache: "loads Java classes",
    menagerie: "refuses to start, and reports the alternative",
    why: "there is no JVM",
    check: javaProvider,
  },
  {
    case: "a reloaded trust store lacks one of its CAs",
    apache: "keeps that CA's connections open",
    menagerie: "closes them",
    why: "a leaked key would keep its access, and a forgotten client would fail only at its next reconnection",
    check: whenSet("retired-ca", /^(client\.certReload|sslQuorumReloadCertFiles)=true$/i),
  },
  {
    case: "TLS session resumption",
    apache: "allowed",
    menagerie: "never",
    why: "a resumed session skips the checks for expiry and revocation",
    check: whenSet("client-tls", /^(secureClientPort=\d|client\.portUnification=true$)/i),
  },
  {
    case: "an encrypted connection in `cons`, `stat` and the audit log",
    apache: "looks like a plain one",
    menagerie:
      "[has further fields](guides/tls.md#check-which-connections-are-encrypted) at the end of its line",
    why: "operators must see who still uses a plain port",
    check: whenSet("client-tls", /^(secureClientPort=\d|client\.portUnification=true$)/i),
  },
  {
    case: "who may run `snapshot`, `restore` and `shed_connections`",
    apache: "`world:anyone` on `/` is enough",
    menagerie:
      "a super user, or a caller named in that ACL; `admin.admitAllCallers=true` removes this restriction",
    why: "arbitrary credentials must not be enough to download or replace all data, or to disconnect all clients",
    check: adminCallers,
  },
  {
    case: "`Authorization: x509`",
    apache: "the certificate must also pass `ssl.trustStore`",
    menagerie: "`ssl.quorum.trustStore` alone decides",
    why: "the handshake has verified it",
    check: whenSet("admin-certificates", /^admin\.needClientAuth=true$/i),
  },
  {
    case: "`X-Forwarded-For` at the AdminServer",
    apache: "3.9.0–3.9.2 trust it",
    menagerie: "trusted only if configured; the last entry counts, as in 3.9.6",
    why: "CVE-2024-51504",
    check: whenSet("forwarded-for", /^IPAuthenticationProvider\.usexforwardedfor=true$/i),
  },
  {
    case: "a custom Java class: `authProvider.*`, `audit.impl.class`, `serverCnxnFactory`, `watchManagerName`",
    apache: "is loaded",
    menagerie: "is ignored",
    why: "there is no JVM",
    check: javaClass,
  },
  {
    case: "a JAAS login module other than those for DIGEST-MD5 and Kerberos",
    apache: "is loaded",
    menagerie: "is ignored, apart from its `user_` options",
    why: "there is no JVM",
    check: loginModule,
  },
  {
    case: "`java.security.krb5.realm`, `java.security.krb5.kdc`, `jdk.net.hosts.file`",
    apache: "the JVM uses them to find the KDC and the other members",
    menagerie: "ignored; krb5.conf and the system's resolver apply",
    why: "there is no JVM",
    check: jvmLookups,
  },
];
