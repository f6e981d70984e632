import type { SettingInfo } from "../../admin/insights.ts";
import { withoutUrlPasswords } from "../../base/shown-path.ts";
import type { Config, GivenSetting } from "../../config/config.ts";
import type { Option, OptionSection } from "../../config/option.ts";
import { schema } from "../../config/schema.ts";
import { AUTOMATIC } from "../../config/value-type.ts";
import type { Rule } from "../../core/access/rules/rule.ts";
import { parseLimitRules } from "../../core/pipeline/fairness/limit-rules.ts";

/**
 * Lists every option with its value, its source and its default. Secrets are hidden.
 *
 * @param membership the lines of the committed configuration, which a reconfig may have changed since the start
 * @param limits the rules of `clientLimits`, which `set_client_limits` may have replaced since the start
 */
export function settingsInEffect(
  config: Config,
  membership: readonly string[] = [],
  limits: readonly Rule[] = parseLimitRules(config.requests.clientLimits),
): SettingInfo[] {
  const textOf = (rules: readonly Rule[]): string => rules.map(({ text }) => text).join("; ");
  const isReplaced = textOf(limits) !== textOf(parseLimitRules(config.requests.clientLimits));
  const options = optionSettings(config).map(
    (setting): SettingInfo =>
      setting.key === "clientLimits" && isReplaced
        ? { ...setting, value: textOf(limits), source: "entry", origin: "set_client_limits" }
        : setting,
  );
  return [...options, ...membership.flatMap(membershipSetting)];
}

function membershipSetting(line: string): SettingInfo[] {
  const [, key, value] = /^((?:server|group|weight)\.\d+)=(.*)$/.exec(line) ?? [];
  if (key === undefined || value === undefined) return [];
  return [
    { key, section: "membership", value, default: null, source: "file", origin: "membership", range: "" },
  ];
}

function optionSettings(config: Config): SettingInfo[] {
  const sections = config as unknown as Record<string, Record<string, unknown> | undefined>;
  return Object.entries<OptionSection>(schema).flatMap(([section, options]) =>
    Object.entries(options).map(([field, option]) => {
      const provided = config.admin.givenSettings?.[option.key];
      const value = valueText(option, provided, sections[section]?.[field]);
      return {
        key: option.key,
        section,
        value: value && withoutUrlPasswords(value),
        default: option.type.isSecret ? null : (option.defaultText ?? written(option, option.default)),
        source: provided?.origin.kind ?? "default",
        origin: provided === undefined ? null : originText(provided),
        range: option.type.range.trim(),
      };
    }),
  );
}

/** @param resolved the field of the configuration, which may have been derived from other options */
function valueText(
  option: Option<unknown>,
  provided: GivenSetting | undefined,
  resolved: unknown,
): string | null {
  if (option.type.isSecret) return provided === undefined ? null : "***";
  if (provided === undefined) return written(option, resolved ?? option.default);
  const isNamed = option.isNamed && provided.origin.kind !== "flag";
  const parsed = option.type.parse(provided.text ?? "", isNamed ? "named" : "property");
  if (!parsed.ok) return written(option, resolved ?? option.default);
  const value = resolved ?? parsed.value;
  const isAsWritten = parsed.correction === undefined && String(value) === String(parsed.value);
  return isAsWritten ? provided.text : written(option, value);
}

/** Converts a value back to the way it is written in zoo.cfg. */
function written({ type }: Option<unknown>, value: unknown): string | null {
  if (value === null || value === undefined) return null;
  if (value instanceof RegExp) return value.source;
  if (type.name === "yes/no") return value ? "yes" : "no";
  if (type.name === "class" || type.name === "choice") {
    const spelling = type.range.split(", ").find((each) => {
      const parsed = type.parse(each, "property");
      return parsed.ok && parsed.value === value;
    });
    return spelling ?? String(value);
  }
  if (value === AUTOMATIC && type.parse("auto", "property").ok) return "auto";
  if (typeof value !== "number" || value <= 0) return String(value);
  // Some options are written in KiB or hours but kept in bytes or milliseconds. Parsing two numbers gives the factor.
  const low = type.parse("100", "named");
  const high = type.parse("101", "named");
  const factor = low.ok && high.ok ? Number(high.value) - Number(low.value) : 1;
  return String(value / (factor || 1));
}

function originText({ key, origin }: GivenSetting): string | null {
  if (origin.kind === "flag") return `-D${key}`;
  if (origin.kind === "entry") return null;
  return origin.line === undefined ? origin.file : `${origin.file}:${origin.line}`;
}
