import { Secret } from "../base/secret.ts";
import type { JaasModule } from "./jaas.ts";

/** The contents of a JAAS section: the credentials of this process, and the users who may log in to it. */
export interface LoginSection {
  /** DIGEST-MD5: the passwords of the users who may log in, from `user_<name>="<password>"`. */
  readonly users: ReadonlyMap<string, Secret>;
  /** DIGEST-MD5: the credentials of this process, from `username` and `password`. */
  readonly own: { readonly username: string; readonly password: Secret } | undefined;
  readonly kerberos: KerberosLoginOptions | undefined;
  /** The class names of modules other than `DigestLoginModule` and `Krb5LoginModule`. */
  readonly foreignModules: readonly string[];
}

/** The options of a `Krb5LoginModule` that matter outside of Java. */
export interface KerberosLoginOptions {
  /** The file with the keys of `principal`. Undefined if the module names none or does not set `useKeyTab`. */
  readonly keyTab: string | undefined;
  readonly principal: string | undefined;
  /** Whether a ticket from `kinit` may be used. */
  readonly usesTicketCache: boolean;
  /** The ticket cache, if it is not the default one. */
  readonly ticketCache: string | undefined;
}

const USER = "user_";

/** Interprets the modules of a section. The Java package of their classes is ignored. */
export function readLoginSection(modules: readonly JaasModule[]): LoginSection {
  const users = new Map<string, Secret>();
  let own: LoginSection["own"];
  let kerberos: KerberosLoginOptions | undefined;
  const foreignModules: string[] = [];
  for (const { module, options } of modules) {
    for (const [key, value] of options)
      if (key.startsWith(USER)) users.set(key.slice(USER.length), new Secret(value));
    const username = options.get("username");
    const password = options.get("password");
    if (/(^|\.)Krb5LoginModule$/.test(module)) kerberos = readKerberos(options);
    // Kafka's installations often name its PlainLoginModule, which has the same options.
    else if (!/(^|\.)(Digest|Plain)LoginModule$/.test(module)) foreignModules.push(module);
    else if (username !== undefined && password !== undefined)
      own = { username, password: new Secret(password) };
  }
  return { users, own, kerberos, foreignModules };
}

/** The credentials with which a Kerberos module logs in to a server. A keytab is preferred, as it does not expire. */
export function userIdentityOf(login: KerberosLoginOptions): Omit<KerberosLoginOptions, "usesTicketCache"> {
  const { principal, keyTab, usesTicketCache, ticketCache } = login;
  return { principal, keyTab, ticketCache: usesTicketCache ? ticketCache : undefined };
}

function readKerberos(options: JaasModule["options"]): KerberosLoginOptions {
  const isOn = (key: string): boolean => options.get(key)?.toLowerCase() === "true";
  return {
    keyTab: isOn("useKeyTab") ? filePath(options.get("keyTab")) : undefined,
    principal: options.get("principal"),
    usesTicketCache: isOn("useTicketCache"),
    ticketCache: filePath(options.get("ticketCache")),
  };
}

/** Java takes URLs and MIT's `FILE:` names too. */
function filePath(name: string | undefined): string | undefined {
  return name?.replace(/^file:(?:\/\/(?=\/))?/i, "");
}
