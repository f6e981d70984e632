// What the ACL of / means for the rules. The dashboard's pages use this file too, so it must not depend on Node.js.

interface ACL {
  readonly perms: number;
  readonly id: { readonly scheme: string | null; readonly id: string | null };
}

const ADMIN = 16;
const ALL = 31;

/** Who stands above the rules, besides super users. The names have no password hashes. */
export interface RuleAuthorities {
  /** The administrators, to whom no rule applies. */
  readonly exempt: readonly string[];
  /** Those who may change the ACL of `/`, and so can make themselves administrators. */
  readonly managers: readonly string[];
}

/** Whether an entry names a login. An address is shared by every program on its hosts. */
export function namesLogin({ id }: ACL): boolean {
  return id.scheme !== "world" && id.scheme !== "ip";
}

/** Whether these entries together grant all permissions. */
export function grantsAll(entries: readonly ACL[]): boolean {
  return (entries.reduce((sum, { perms }) => sum | perms, 0) & ALL) === ALL;
}

export function ruleAuthoritiesOf(rootAcl: readonly ACL[]): RuleAuthorities {
  const merged = new Map<string, ACL>();
  for (const { id, perms } of rootAcl) {
    const key = `${id.scheme}:${id.id}`;
    merged.set(key, { id, perms: perms | (merged.get(key)?.perms ?? 0) });
  }
  const namesOf = (isWanted: (entry: ACL) => boolean): string[] => [
    ...new Set(
      [...merged]
        .filter(([, entry]) => isWanted(entry))
        .map(([key]) => key.replace(/^(digest:[^:]*):.*/s, "$1")),
    ),
  ];
  return {
    exempt: namesOf((entry) => namesLogin(entry) && grantsAll([entry])),
    managers: namesOf(({ perms }) => (perms & ADMIN) !== 0),
  };
}

/** Two sentences that name them. */
export function authoritiesText({ exempt, managers }: RuleAuthorities): string {
  const list = (names: readonly string[]): string => [...names, "super users"].join("; ");
  return `Exempt from all rules: ${list(exempt)}. Can change the rules: ${list(managers)}.`;
}
