import type { OptionSection } from "../../config/option.ts";
import { schema } from "../../config/schema.ts";
import type { OptionValues } from "./option-values.ts";

type Readers = Readonly<Record<string, (options: OptionValues) => number | boolean>>;

/** The timeouts that all members should share. */
export const TIMEOUTS: Readers = {
  tickTime: ({ sessions }) => sessions.tickTimeMs,
  initLimit: ({ ensemble }) => ensemble.initLimitTicks,
  syncLimit: ({ ensemble }) => ensemble.syncLimitTicks,
  minSessionTimeout: ({ sessions }) => sessions.timeoutMinMs,
  maxSessionTimeout: ({ sessions }) => sessions.timeoutMaxMs,
};

/** The options that decide whether a server accepts a request. */
export const FEATURES: Readers = {
  "jute.maxbuffer": ({ requests }) => requests.juteMaxBufferBytes,
  extendedTypesEnabled: ({ tree }) => tree.hasExtendedTypes,
  enforceQuota: ({ tree }) => tree.enforcesQuota,
  skipACL: ({ auth }) => auth.skipsAcl,
};

/** These sections, types and keys describe one machine or its role. Every other option must agree, including new ones. */
const OWN_SECTIONS = ["files", "joining", "log", "logThresholds", "observersPersist"];
const OWN_KEYS = /(Port|Address|Host|Hosts|Urls)$|^(peerType|dynamicConfigFile|quorumListenOnAllIPs)$/;

const SHARED_OPTIONS = Object.entries<OptionSection>(schema)
  .flatMap(([section, options]) => (OWN_SECTIONS.includes(section) ? [] : Object.values(options)))
  .filter(({ key, effect }) => effect.kind === "now" && !OWN_KEYS.test(key));

/** Whether members may differ in this option. */
export function isHostSpecific(key: string): boolean {
  return Object.values<OptionSection>(schema)
    .flatMap(Object.values)
    .some((option) => option.key === key && !SHARED_OPTIONS.includes(option));
}

/** The options that are compared between members. */
const COMPARED = new Map(SHARED_OPTIONS.map((option) => [option.key, option]));

/** Whether the members' values of this option are compared even if none of them sets it. */
export function isAlwaysCompared(key: string): boolean {
  return key in TIMEOUTS || key in FEATURES;
}

/**
 * A value in a form that does not depend on its spelling, or undefined if members need not share it. Files may be in
 * different places, so a path only has to be set. Of a secret, servers report no more than that.
 */
export function comparableValue(key: string, text: string | null | undefined): string | undefined {
  const type = COMPARED.get(key)?.type;
  if (type === undefined) return undefined;
  if (!text) return "(not set)";
  if (type.isSecret) return "(a secret)";
  if (type.name === "path") return "(a file)";
  const parsed = type.parse(text, "property");
  if (!parsed.ok || parsed.value instanceof RegExp) return text;
  const { value } = parsed;
  return Array.isArray(value)
    ? value.toSorted().join()
    : typeof value === "object"
      ? JSON.stringify(value)
      : String(value);
}

/**
 * The comparable values of the other settings that all members should share.
 *
 * @param textOf the value that a server reports
 */
export function otherSharedSettings(textOf: (key: string) => string | null | undefined): Map<string, string> {
  const keys = [...COMPARED.keys()].filter((key) => !isAlwaysCompared(key));
  return new Map(keys.map((key) => [key, comparableValue(key, textOf(key))!]));
}
