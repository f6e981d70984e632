import { javaRegex, javaReplacement } from "../../base/java-regex.ts";

/** `service/host@REALM` in its parts. */
interface Principal {
  readonly service: string;
  readonly host: string | undefined;
  readonly realm: string | undefined;
}

const PRINCIPAL = /^([^/@]*)(?:\/([^/@]*))?@([^/@]*)$/;

/** A name without `@` has only a service part. Returns undefined for a malformed name with `@`. */
function parsePrincipal(name: string): Principal | undefined {
  if (!name.includes("@")) return { service: name, host: undefined, realm: undefined };
  const [, service, host, realm] = PRINCIPAL.exec(name) ?? [];
  return service === undefined ? undefined : { service, host, realm };
}

/** One rule of `security.auth_to_local`. It returns the short name, or undefined if it does not apply. */
type Rule = (principal: Principal, defaultRealm: string | undefined) => string | undefined;

const RULE =
  /^\s*(?:DEFAULT|RULE:\[(\d+):([^\]]*)\](?:\(([^)]*)\))?(?:s\/([^/]*)\/([^/]*)\/(g)?)?)(?=\s|$|RULE:|DEFAULT)/;

/**
 * Maps Kerberos principals to short names by `security.auth_to_local`. The rules use the syntax of Hadoop and Apache
 * ZooKeeper (`RULE:[1:$1](hbase)s/h/H/`, `DEFAULT`). Patterns and replacements are Java's. The first matching
 * rule wins.
 */
export class PrincipalRules {
  readonly #rules: readonly Rule[];

  /** @throws Error that quotes the invalid rule */
  constructor(text: string) {
    const rules: Rule[] = [];
    for (let rest = text.trim(); rest !== "";) {
      const found = RULE.exec(rest);
      if (found === null) throw new Error(`Invalid rule: ${rest}`);
      rules.push(toRule(found));
      rest = rest.slice(found[0].length).trim();
    }
    this.#rules = rules;
  }

  /** Returns undefined if no rule matches, or if the result still contains `/` or `@`. */
  shortName(principal: Principal, defaultRealm: string | undefined): string | undefined {
    if (principal.realm === undefined) return principal.service;
    for (const rule of this.#rules) {
      const short = rule(principal, defaultRealm);
      if (short !== undefined) return /[/@]/.test(short) ? undefined : short;
    }
    return undefined;
  }
}

function toRule([, count, format, match, from, to, isGlobal]: RegExpExecArray): Rule {
  if (count === undefined)
    return ({ realm, service }, defaultRealm) => (realm === defaultRealm ? service : undefined);
  const matches = match === undefined ? undefined : javaRegex(match, "whole");
  const replaced = from === undefined ? undefined : javaRegex(from, isGlobal === "g" ? "all" : "first");
  const replacement = replaced === undefined ? "" : javaReplacement(to!, replaced);
  const isFormatValid = [...format!.matchAll(/\$(\d*)/g)].every(
    ([, at]) => at !== "" && Number(at) <= Number(count),
  );
  return ({ service, host, realm }) => {
    const parts = [realm!, service, ...(host === undefined ? [] : [host])];
    if (parts.length - 1 !== Number(count)) return undefined;
    // Apache gives up on a name that meets an invalid format. A result with "@" has that effect.
    if (!isFormatValid) return `${service}@${realm}`;
    const base = format!.replace(/\$(\d+)/g, (_all, at: string) => parts[Number(at)]!);
    if (matches?.test(base) === false) return undefined;
    return replaced === undefined ? base : base.replace(replaced, replacement);
  };
}

/** The settings that decide which parts of a principal appear in ACLs (configuration 5.1). */
export interface PrincipalNaming {
  readonly rules: PrincipalRules;
  /** The default realm of krb5.conf. The rule DEFAULT applies only to its principals. */
  readonly defaultRealm: string | undefined;
  /** `kerberos.removeHostFromPrincipal`. */
  readonly removesHost: boolean;
  /** `kerberos.removeRealmFromPrincipal`. */
  readonly removesRealm: boolean;
}

/** Returns the sasl id for an authenticated Kerberos principal or user name, or undefined if `name` is neither. */
export function aclNameOf(name: string, naming: PrincipalNaming): string | undefined {
  const principal = parsePrincipal(name);
  if (principal === undefined) return undefined;
  const short = naming.rules.shortName(principal, naming.defaultRealm);
  // As in Apache, a name that matches no rule is kept whole.
  if (short === undefined) return name;
  const { host, realm } = principal;
  const hostPart = host === undefined || naming.removesHost ? "" : `/${host}`;
  const realmPart = realm === undefined || naming.removesRealm ? "" : `@${realm}`;
  return `${short}${hostPart}${realmPart}`;
}
