import { posix } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { decodeText, isMisread } from "../../base/decode-text.ts";
import { Secret } from "../../base/secret.ts";
import { type EffectiveSettings, HIDDEN, isSecretKey, SHARED_OPTIONS } from "./effective-settings.ts";

/** A setting that differs between an Apache server and its replacement. */
export interface SettingChange {
  readonly key: string;
  /** False for what a migration commonly does on purpose: an added setting, or a file in another place. */
  readonly isLoss: boolean;
  /** It contains no secret. */
  readonly text: string;
}

/** The result of {@link compareSettings}. */
export interface SettingsComparison {
  readonly changes: readonly SettingChange[];
  /** Apache's settings of which the replacement's value is unknown. */
  readonly unverified: readonly string[];
}

/** What to do about a loss. */
export const RESTORE_ADVICE =
  "Put the setting into zoo.cfg, or into SERVER_JVMFLAGS in the java.env beside it.";

/**
 * Compares every setting that is known of an Apache server with its replacement's, by meaning and not by spelling.
 * @param accepted the keys whose change is no loss
 */
export function compareSettings(
  apache: EffectiveSettings,
  replacement: EffectiveSettings,
  accepted: readonly string[] = [],
): SettingsComparison {
  const changes: SettingChange[] = [];
  const unverified: string[] = [];
  for (const [key, value] of Object.entries(apache.values)) {
    const before = textOf(apache, key);
    const after = textOf(replacement, key);
    if (after === undefined && value !== null) unverified.push(key);
    if (before === undefined || after === undefined || isSame(key, before, after)) continue;
    const hasMoved = isPath(key) && Boolean(after);
    const shown = (text: string | null): string =>
      text === null ? "unset" : isSecretKey(key) ? "set" : `"${text}"`;
    const now = shown(before) === shown(after) ? "different" : shown(after);
    changes.push({
      key,
      isLoss: value !== null && !hasMoved && !accepted.includes(key),
      text: `${key} is ${shown(before)} in Apache, and ${now} in Menagerie.`,
    });
  }
  return { changes, unverified };
}

/** Whether both values of a setting are known and equal. */
export function agreeOn(key: string, one: EffectiveSettings, other: EffectiveSettings): boolean {
  const a = textOf(one, key);
  const b = textOf(other, key);
  return a !== undefined && b !== undefined && isSame(key, a, b);
}

/** Servers report the defaults that depend on other settings as values. */
function textOf({ values, hasProperties }: EffectiveSettings, key: string): string | null | undefined {
  const text = values[key];
  if (text === undefined) return hasProperties && !SHARED_OPTIONS.has(key) ? null : undefined;
  if (key === "dataDir" || key === "dataLogDir")
    return (text ?? values.dataDir)?.replace(/[\\/]version-2$/, "");
  const ticks = { minSessionTimeout: 2, maxSessionTimeout: 20 }[key];
  if (ticks === undefined || (text ?? "-1") !== "-1") return text;
  return String(ticks * Number(meaningOf("tickTime", values.tickTime ?? null)));
}

function isSame(key: string, a: string | null, b: string | null): boolean {
  if (a === HIDDEN || b === HIDDEN) return a !== null && b !== null;
  return isDeepStrictEqual(meaningOf(key, a), meaningOf(key, b));
}

function meaningOf(key: string, written: string | null): unknown {
  // Apache reads zoo.cfg as ISO-8859-1.
  const utf8 = written && /^[\0-\xff]*$/.test(written) && decodeText(Buffer.from(written, "latin1"));
  const text = utf8 && !isMisread(utf8) ? utf8 : written;
  if (text && isPath(key)) return posix.join(text, ".");
  const option = SHARED_OPTIONS.get(key);
  if (option === undefined) return text;
  const parsed = text === null ? undefined : option.type.parse(text, option.isNamed ? "named" : "property");
  const value = parsed?.ok ? parsed.value : text || option.default;
  if (value instanceof Secret) return value.reveal();
  return Array.isArray(value) ? new Set(value) : value;
}

function isPath(key: string): boolean {
  return SHARED_OPTIONS.get(key)?.type.name.startsWith("path") ?? false;
}
