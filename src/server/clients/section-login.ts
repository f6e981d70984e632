// Turns a section of a JAAS file into SASL exchanges. A Krb5LoginModule means GSSAPI, anything else DIGEST-MD5.
import { createHash } from "node:crypto";
import type { Rng } from "../../base/ports.ts";
import { ConfigError } from "../../config/config-error.ts";
import { type KerberosLoginOptions, type LoginSection, userIdentityOf } from "../../config/login-section.ts";
import { digestSecret } from "../../protocol/sasl/digest-md5.ts";
import { DigestMd5Acceptor } from "../../protocol/sasl/digest-md5-acceptor.ts";
import { createDigestMd5Initiator } from "../../protocol/sasl/digest-md5-initiator.ts";
import type { SaslInitiator } from "../../protocol/sasl/mechanism.ts";
import type { AsyncSaslAcceptor, AsyncSaslInitiator } from "../../transport/kerberos/async-sasl.ts";
import type { KerberosService } from "../../transport/kerberos/kerberos-service.ts";

/** What a login needs besides its section. */
export interface SectionLoginOptions {
  /** The two parts of DIGEST-MD5's `digest-uri`. */
  readonly digestService: string;
  readonly digestRealm: string;
  /** The krb5.conf to use, or null for the system's. */
  readonly kerberosConfigFile: string | null;
  readonly rng: Rng;
}

/** Starts the server's side of exchanges. */
export interface SaslAcceptors {
  readonly mechanism: "DIGEST-MD5" | "GSSAPI";
  /** With Kerberos, the server's own principals. */
  readonly principals?: readonly string[];
  begin(): AsyncSaslAcceptor;
  close(): void;
}

/** Starts the client's side of exchanges. */
export interface SaslInitiators {
  readonly mechanism: "DIGEST-MD5" | "GSSAPI";
  /** @param servicePrincipal the server's `service/host`, which only Kerberos uses */
  begin(servicePrincipal: string): AsyncSaslInitiator;
  close(): void;
}

export const md5 = (bytes: Uint8Array): Uint8Array => createHash("md5").update(bytes).digest();

/** Prepares to accept the logins that a section allows. @throws {@link ConfigError} */
export async function openAcceptors(
  section: LoginSection,
  options: SectionLoginOptions,
): Promise<SaslAcceptors> {
  if (section.kerberos !== undefined) {
    const kerberos = await checked(await kerberosServiceOf(section.kerberos, options.kerberosConfigFile));
    const { principals } = kerberos;
    return { mechanism: "GSSAPI", principals, begin: () => kerberos.begin(), close: () => kerberos.close() };
  }
  const { digestService: service, digestRealm: realm, rng } = options;
  const secrets = new Map<string, Uint8Array>();
  for (const [user, password] of section.users)
    secrets.set(user, digestSecret(md5, user, realm, password.reveal()));
  const begin = (): AsyncSaslAcceptor => {
    const exchange = new DigestMd5Acceptor({
      service,
      realm,
      secretOf: (user) => secrets.get(user),
      md5,
      rng,
    });
    return { respond: async (token) => exchange.respond(token) };
  };
  return { mechanism: "DIGEST-MD5", begin, close() {} };
}

/** Prepares to log in with the credentials of a section. @throws {@link ConfigError} */
export async function openInitiators(
  section: LoginSection,
  options: SectionLoginOptions,
): Promise<SaslInitiators> {
  if (section.kerberos !== undefined) {
    const { KerberosUser } = await import("../../transport/kerberos/kerberos-user.ts");
    const configFile = options.kerberosConfigFile ?? undefined;
    const user = await checked(new KerberosUser({ ...userIdentityOf(section.kerberos), configFile }));
    return { mechanism: "GSSAPI", begin: (service) => user.begin(service), close: () => user.close() };
  }
  if (section.own === undefined)
    throw unusable(
      "a section that logs in needs a DigestLoginModule with username and password, or a Krb5LoginModule",
    );
  const { username, password } = section.own;
  const shared = {
    digestUri: `${options.digestService}/${options.digestRealm}`,
    username,
    md5,
    rng: options.rng,
  };
  const begin = (): AsyncSaslInitiator =>
    asAsync(createDigestMd5Initiator({ ...shared, password: password.reveal() }), username);
  return { mechanism: "DIGEST-MD5", begin, close() {} };
}

function asAsync(exchange: SaslInitiator, username: string): AsyncSaslInitiator {
  let isComplete = false;
  return {
    start: async () => exchange.initial,
    async respond(token) {
      const next = exchange.respond(token);
      isComplete = next === undefined;
      return next;
    },
    get isComplete() {
      return isComplete;
    },
    explainRejection: () =>
      `the server refused the user ${JSON.stringify(username)}: wrong password or unknown user`,
    close() {},
  };
}

/** Loads the Kerberos code, which other servers do without. @throws {@link ConfigError} without a principal */
export async function kerberosServiceOf(
  { principal, keyTab }: KerberosLoginOptions,
  configFile: string | null,
): Promise<KerberosService> {
  if (principal === undefined)
    throw unusable(
      'the Krb5LoginModule of a server needs a principal, such as principal="zookeeper/HOST@REALM"',
    );
  const { KerberosService } = await import("../../transport/kerberos/kerberos-service.ts");
  return new KerberosService({ principal, keyTab, configFile: configFile ?? undefined });
}

/** Returns a Kerberos login if it is usable. Otherwise closes it and throws a {@link ConfigError}. */
export async function checked<T extends Pick<KerberosService, "checkSetup" | "close">>(login: T): Promise<T> {
  try {
    await login.checkSetup();
    return login;
  } catch (error) {
    login.close();
    throw unusable((error as Error).message);
  }
}

function unusable(reason: string): ConfigError {
  return new ConfigError([{ key: "java.security.auth.login.config", reason }]);
}
