import type { Config, QuorumSaslLogins } from "./config.ts";
import type { ConfigProblem } from "./config-error.ts";
import type { OptionReader } from "./option-reader.ts";

/** Loading node:crypto takes 5 ms, so the shell must not import it with this module. */
const getFips = (): number => process.getBuiltinModule("node:crypto").getFips();

const NO_MD5 = {
  reason: "DIGEST-MD5 needs MD5, which Node.js lacks in FIPS mode",
  advice: "Use Kerberos or certificates instead, or turn FIPS mode off",
};
const NO_SCRYPT = {
  reason: "encryption needs scrypt, which Node.js lacks in FIPS mode",
  advice: "Remove this setting and let the storage encrypt the backups, or turn FIPS mode off",
};

/** Why DIGEST-MD5 cannot work in this process, if it cannot. */
export function digestMd5Problem(key?: string): ConfigProblem | undefined {
  return getFips() ? { ...(key !== undefined && { key }), ...NO_MD5 } : undefined;
}

/**
 * Names the settings that cannot work in FIPS mode. A server can serve without them, so they are warnings. The exception
 * is a user's password in a JAAS file, which a server must hash in order to start.
 */
export function checkFipsLimits(
  { auth, backup, joining }: Config,
  { server, learner }: QuorumSaslLogins,
  reader: OptionReader,
): void {
  if (!getFips()) return;
  const warn = (key: string, effect: string, { reason, advice } = NO_MD5): void =>
    reader.warn(key, `${key} cannot work, so ${effect}: ${reason}. ${advice}`);
  if (auth.saslPasswordFile !== null) warn("sasl.passwordFile", "every login with a password is rejected");
  if (server?.kerberos === undefined && server?.users.size)
    reader.problems.push({ key: "quorum.auth.enableSasl", ...NO_MD5 });
  else if ([server, learner].some((section) => section !== null && section.kerberos === undefined))
    warn("quorum.auth.enableSasl", "logins between servers fail");
  if (joining?.authFile && joining.authScheme === "sasl")
    warn("member.authScheme", "this server cannot add itself to an ensemble");
  if (backup.location !== null && backup.passwordFile !== null && backup.intervalMs !== 0)
    warn("backup.passwordFile", "every scheduled backup fails", NO_SCRYPT);
}
