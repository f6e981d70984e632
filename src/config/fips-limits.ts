import type { Config, QuorumSaslLogins } from "./config.ts";
import type { ConfigProblem } from "./config-error.ts";

/** Loading node:crypto takes 5 ms, so the shell must not import it with this module. */
const getFips = (): number => process.getBuiltinModule("node:crypto").getFips();

/** Why DIGEST-MD5 cannot work in this process, if it cannot. */
export function digestMd5Problem(key?: string): ConfigProblem | undefined {
  if (!getFips()) return undefined;
  return {
    ...(key !== undefined && { key }),
    reason: "DIGEST-MD5 needs MD5, which Node.js lacks in FIPS mode",
    advice: "Use Kerberos or certificates instead, or turn FIPS mode off",
  };
}

/** The settings that cannot work in FIPS mode. The logins of clients are checked where their passwords are hashed. */
export function fipsProblems({ backup, joining }: Config, logins: QuorumSaslLogins): ConfigProblem[] {
  if (!getFips()) return [];
  const problems: ConfigProblem[] = [];
  if ([logins.server, logins.learner].some((section) => section !== null && section.kerberos === undefined))
    problems.push(digestMd5Problem("quorum.auth.enableSasl")!);
  if (joining?.authFile && joining.authScheme === "sasl")
    problems.push(digestMd5Problem("member.authScheme")!);
  if (backup.location !== null && backup.passwordFile !== null && backup.intervalMs !== 0)
    problems.push({
      key: "backup.passwordFile",
      reason: "encrypted backups need scrypt, which Node.js lacks in FIPS mode",
      advice: "Remove this setting and let the storage encrypt the backups, or turn FIPS mode off",
    });
  return problems;
}
