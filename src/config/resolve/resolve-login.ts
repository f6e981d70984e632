import { createHash } from "node:crypto";
import { decodeText } from "../../base/decode-text.ts";
import { Secret } from "../../base/secret.ts";
import { shownPasswordPath, shownValueOf } from "../../base/shown-path.ts";
import { digestSecret } from "../../protocol/sasl/digest-md5.ts";
import type { AuthConfig, SaslLoginConfig } from "../config.ts";
import { ConfigError, type ConfigProblem, type NoticeCode, parseFile } from "../config-error.ts";
import { digestMd5Problem } from "../fips-limits.ts";
import { parseJaas } from "../jaas.ts";
import { defaultRealmIn } from "../kerberos-realm.ts";
import { type LoginSection, readLoginSection } from "../login-section.ts";
import { CLIENT_REALM, parsePasswordFile } from "../password-file.ts";
import type { ReadFile } from "../settings.ts";

/** The options that say where a login is described. */
export type LoginOptions = Pick<
  AuthConfig,
  "jaasFile" | "saslServerSection" | "saslPasswordFile" | "saslSuperPassword" | "kerberosConfigFile"
>;

type Warn = (key: string, message: string, code?: NoticeCode) => void;

const SUPER_USER = "super";

/**
 * Reads how clients log in by SASL from the JAAS file and the password file. Returns null if neither provides a login.
 *
 * @param warn is called for login modules and users that this server cannot use
 * @param properties the system properties, to which a JAAS file may refer
 * @throws {@link ConfigError} that names the file, the line and what to do
 */
export function resolveLogin(
  options: LoginOptions,
  readFile: ReadFile,
  warn: Warn,
  properties: ReadonlyMap<string, string>,
): SaslLoginConfig | null {
  const { jaasFile, saslServerSection, saslPasswordFile } = options;
  // As in Apache, a file without the section is not an error: it may be meant for other programs.
  const section =
    jaasFile === null ? undefined : readJaasSection(jaasFile, saslServerSection, readFile, properties);
  if (section === undefined && saslPasswordFile === null) return null;
  if (section !== undefined && section.foreignModules.length > 0) {
    const place = `${jaasFile}, section ${saslServerSection}`;
    warn(
      "java.security.auth.login.config",
      `${place}: no user can log in by ${section.foreignModules.join(" or ")}: this server knows DIGEST-MD5 and Kerberos only`,
      "sasl-without-users",
    );
  }
  const digestUsers = digestUsersOf(section, options, readFile, warn);
  const kerberos = section?.kerberos;
  if (kerberos === undefined) return { digestUsers };
  const defaultRealm =
    configuredRealm(options.kerberosConfigFile, readFile) ?? kerberos.principal?.split("@")[1];
  return { digestUsers, kerberos, defaultRealm };
}

function digestUsersOf(
  section: LoginSection | undefined,
  options: LoginOptions,
  readFile: ReadFile,
  warn: Warn,
): Map<string, Secret> {
  const { saslSuperPassword, saslPasswordFile } = options;
  const problem = section?.users.size ? digestMd5Problem("java.security.auth.login.config") : undefined;
  if (problem !== undefined) throw new ConfigError([problem]);
  const users = new Map<string, Secret>();
  for (const [user, password] of section?.users ?? []) {
    const taken = user === SUPER_USER ? (saslSuperPassword ?? password) : password;
    users.set(user, new Secret(hashed(user, taken.reveal())));
  }
  const entries = saslPasswordFile === null ? [] : passwords(saslPasswordFile, readFile);
  for (const { user, realm, secret } of entries)
    if (realm === CLIENT_REALM) users.set(user, new Secret(secret));
  const ignored = new Set(entries.map(({ user }) => user).filter((user) => !users.has(user)));
  if (ignored.size > 0)
    warn(
      "sasl.passwordFile",
      `${saslPasswordFile}: ${[...ignored].join(", ")} cannot log in, because the realm must be ${CLIENT_REALM}. Set each password again: menagerie passwd ${saslPasswordFile} NAME`,
      "sasl-other-realm",
    );
  return users;
}

function configuredRealm(file: string | null, readFile: ReadFile): string | undefined {
  if (file === null)
    return defaultRealmIn((process.env.KRB5_CONFIG || "/etc/krb5.conf").split(":"), readFile);
  if (readFile(file) === undefined) throw missing("java.security.krb5.conf", file);
  return defaultRealmIn([file], readFile);
}

/**
 * Reads one section of a JAAS file. Returns undefined if the file has no such section.
 *
 * @param properties the system properties, to which the file may refer
 * @throws {@link ConfigError} if the file is missing or malformed
 */
export function readJaasSection(
  file: string,
  name: string,
  readFile: ReadFile,
  properties?: ReadonlyMap<string, string>,
): LoginSection | undefined {
  const bytes = readFile(file);
  if (bytes === undefined) {
    const advice = /^\w{2,}:/.test(file) ? "Name a path, or a file: URL without a host" : undefined;
    throw missing("java.security.auth.login.config", file, advice);
  }
  const modules = parseFile(file, () => parseJaas(decodeText(bytes), properties)).get(name);
  return modules === undefined ? undefined : readLoginSection(modules);
}

function passwords(file: string, readFile: ReadFile): ReturnType<typeof parsePasswordFile> {
  const bytes = readFile(file);
  if (bytes === undefined) {
    const name = shownPasswordPath(file) === file ? file : "FILE";
    throw missing("sasl.passwordFile", file, `Make it: menagerie passwd ${name} NAME`);
  }
  return parseFile(file, () => parsePasswordFile(bytes));
}

function missing(key: string, value: string, advice?: string): ConfigError {
  const problem: ConfigProblem = { key, value: shownValueOf(key, value), reason: "there is no such file" };
  return new ConfigError([advice === undefined ? problem : { ...problem, advice }]);
}

/** Returns the MD5 of user, realm and password in hexadecimal. The server keeps this instead of the password. */
export function hashed(user: string, password: string, realm: string = CLIENT_REALM): string {
  const md5 = (bytes: Uint8Array): Uint8Array => createHash("md5").update(bytes).digest();
  return digestSecret(md5, user, realm, password).toHex();
}
