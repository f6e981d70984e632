import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Option } from "../../../src/config/option.ts";
import { schema } from "../../../src/config/schema.ts";

// Catches an option that is parsed and documented, but that nothing reads. What each option does has its own test.

const SOURCE = join(import.meta.dirname, "../../../src");

/** Options that end up in another field of the configuration: that one must be read. */
const CARRIED_BY: Readonly<Record<string, string>> = {
  "DigestAuthenticationProvider.enabled": "schemes",
  "enforce.auth.enabled": "requiredSchemes",
  "enforce.auth.schemes": "requiredSchemes",
  sessionRequireClientSASLAuth: "requiredSchemes",
  "snapshot.minInterval": "snapshotRestMs",
  superUser: "saslSuperUsers",
  "SASLAuthenticationProvider.superPassword": "saslLogin",
  "sasl.serverconfig": "saslLogin",
  "sasl.passwordFile": "saslLogin",
  "java.security.auth.login.config": "saslLogin",
  "quorum.auth.learnerRequireSasl": "saslLogins",
  "quorum.auth.learner.saslLoginContext": "saslLogins",
  "quorum.auth.server.saslLoginContext": "saslLogins",
  "member.address": "own",
  "member.id": "own",
  "member.role": "own",
  syncEnabled: "observersPersist",
  "observer.syncEnabled": "observersPersist",
  "log.threshold": "level",
  "console.threshold": "level",
};

/** The names that the code uses for a section of the schema, where they differ from the section's own. */
const HELD_AS: Readonly<Record<string, readonly string[]>> = {
  authSwitches: ["auth"],
  logThresholds: ["log"],
  clientTls: ["tlsPreferences", "preferences"],
  quorumTls: ["tlsPreferences", "preferences"],
  certificateIdentity: ["identity", "rule"],
  quorumSasl: ["sasl"],
};

/** Returns every property that the code reads, as `field` and, where the object has a name, as `object.field`. */
function readsIn(source: string): string[] {
  const code = source.replace(/\/\*[\s\S]*?\*\/|\/\/.*|"(?:[^"\\\n]|\\.)*"/g, "");
  const typeOf = new Map([...code.matchAll(/(\w+): (\w+)Config\b/g)].map(([, name, type]) => [name!, type!]));
  const read = (object: string, field: string): string[] =>
    [object.replace(/Config$/, ""), typeOf.get(object)]
      .flatMap((name) => (name ? [`${name[0]!.toLowerCase()}${name.slice(1)}.${field}`] : []))
      .concat(field);
  const accesses = [...code.matchAll(/\.(?<=(\w*)[?!)\]]*(?<!\.)\.)(\w+)\b(?! = )/g)];
  const patterns = [...code.matchAll(/\{([^{}]*)\}(?: =\s+(?:[\w#]+\.)*#?|: )(\w+)/g)];
  return [
    ...accesses.flatMap(([, object, field]) => read(object!, field!)),
    ...patterns.flatMap(([, fields, object]) =>
      fields!.split(",").flatMap((field) => read(object!, /\w*/.exec(field.trim())![0])),
    ),
  ];
}

const reads = new Set(
  readdirSync(SOURCE, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts") && !/^config[\\/]/.test(name))
    .flatMap((name) => readsIn(readFileSync(join(SOURCE, name), "utf8"))),
);

const options = Object.entries(schema).flatMap(([section, rows]) =>
  (Object.entries(rows) as [string, Option<unknown>][]).map(([field, { key, effect }]) => ({
    key,
    section,
    field: CARRIED_BY[key] ?? field,
    hasEffect: effect.kind === "now",
  })),
);

/** Many objects have a `port` or an `isEnabled`, so such a field counts only if it is read from its own section. */
function isRead({ section, field }: { section: string; field: string }): boolean {
  const isCommon = !/[A-Z]/.test(field) || field === "isEnabled";
  if (!isCommon) return reads.has(field);
  return (HELD_AS[section] ?? [section]).some((name) => reads.has(`${name}.${field}`));
}

test.each(options.filter(({ hasEffect }) => hasEffect))(
  "$key has an effect, so the server reads $field",
  (option) => {
    expect(isRead(option)).toBe(true);
  },
);

test("a declaration, an assignment, a comment or a string is not a read", () => {
  const source =
    'interface A { readonly port: number }\nconst a = { port: 1, level };\na.port = 2; // b.port\n"c.port";';
  expect(readsIn(source)).toEqual([]);
});

test("a common field of another section does not count", () => {
  expect(isRead({ section: "admin", field: "port" })).toBe(true);
  expect(isRead({ section: "audit", field: "port" })).toBe(false);
  expect(isRead({ section: "tree", field: "level" })).toBe(false);
});
