import { describe, expect, test } from "vitest";
import { Secret } from "../../../src/base/secret.ts";
import type { Config } from "../../../src/config/config.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import type { Option } from "../../../src/config/option.ts";
import { allOptions, schema } from "../../../src/config/schema.ts";

const BASE = { dataDir: "/nonexistent" };

/** A valid non-default value for each type. */
function otherValue(option: Option<unknown>): string {
  const { name, range } = option.type;
  if (option.key === "admin.memberUrls") return "1=http://zk1:8080";
  if (option.key === "preferredLeaders") return "1, 2";
  if (option.key === "clientLimits") return "address * requests=7";
  switch (name) {
    case "bool":
      return option.default === false ? "true" : "false";
    case "yes/no":
      return option.default === true ? "no" : "yes";
    case "ratio":
      return "0.5";
    case "interval":
      return "7";
    case "choice":
      return range.split(", ").findLast((spelling) => spelling !== String(option.default)) ?? "";
    case "class":
    case "hash":
      return range.split(", ").at(-1) ?? "";
    case "rules":
      return "RULE:[1:$1]";
    case "limits":
      return "7d";
    case "int":
    case "long":
      return option === schema.clients.ioThreads ? "7" : "7777";
    default:
      return option.key === "ssl.metricsOnlySubject" ? "CN=zzz" : "zzz";
  }
}

/** Options that another option overrides, or that depend on other options. */
const TESTED_ELSEWHERE = new Set([
  "dataDir",
  "minSessionTimeout",
  "maxSessionTimeout",
  "electionAlg",
  "peerType",
  "standaloneEnabled",
  "dynamicConfigFile",
  "enforce.auth.enabled",
  "enforce.auth.schemes",
  "sessionRequireClientSASLAuth",
  "clientPortAddress",
  "secureClientPort",
  "secureClientPortAddress",
  "quorum.auth.serverRequireSasl",
  "quorum.auth.learnerRequireSasl",
  "server.realm",
  "java.security.auth.login.config",
  "sasl.passwordFile",
  ...Object.values(schema.joining).map(({ key }) => key),
]);

const single = allOptions().filter(({ key }) => !TESTED_ELSEWHERE.has(key));
const rows = single.map((option) => [option.key, option] as const);

/** With the secrets in plain text, because masked secrets all look the same. */
function withoutSources({ systemProperties: _properties, notices: _notices, ...rest }: Config): unknown {
  return revealed({ ...rest, admin: { ...rest.admin, givenSettings: undefined } });
}

function revealed(value: unknown): unknown {
  if (value instanceof Secret) return value.reveal();
  if (value instanceof RegExp) return String(value);
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, revealed(part)]));
}

const defaults = withoutSources(configFromEntries(BASE));

describe.each(rows)("%s", (key, option) => {
  const value = otherValue(option);
  const inFile = withoutSources(configFromEntries({ ...BASE, [key]: value }));

  test("in the file changes the configuration", () => {
    expect(inFile).not.toEqual(defaults);
  });

  test("has the same effect under its aliases", () => {
    for (const alias of option.aliases) {
      expect(withoutSources(configFromEntries({ ...BASE, [alias]: value }))).toEqual(inFile);
    }
    for (const property of option.properties) {
      expect(withoutSources(configFromEntries(BASE, [`-D${property}=${value}`]))).toEqual(inFile);
    }
  });

  test("in the file overrides the system property", () => {
    for (const property of option.properties) {
      const flag = `-D${property}=${option.type.name === "bool" ? String(option.default) : value}`;
      expect(withoutSources(configFromEntries({ ...BASE, [key]: value }, [flag]))).toEqual(inFile);
    }
  });
});

const numbers = single.filter(({ type }) => ["int", "long", "ratio"].includes(type.name));

describe.each(numbers.map((option) => [option.key, option] as const))("%s", (key, option) => {
  test("rejects a non-number, naming the key, value and range", () => {
    const attempt = () => configFromEntries({ ...BASE, [key]: "12abc" });
    expect(attempt).toThrow(`argument: ${key}=12abc: For input string: "12abc"`);
    if (option.type.range !== "") expect(attempt).toThrow(`(allowed: ${option.type.range})`);
  });

  test("never yields a value below its range", () => {
    const low = Number(/^(-?\d+)/.exec(option.type.range)?.[1] ?? "NaN");
    if (Number.isNaN(low)) return expect(option.type.range).toMatch(/^$|^[a-z]/);
    const lowest = option.type.parse(String(low), "property");
    expect(lowest).toEqual({
      ok: true,
      value: option.type.parse("-1", "named").ok && option.default === null ? null : expect.any(Number),
    });
    const below = option.type.parse(String(low - 1), "property");
    if (below.ok && key !== "snapshotSizeFactor") expect(below.value).toBe(lowest.ok && lowest.value);
  });
});
