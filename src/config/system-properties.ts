import { withoutUrlPasswords } from "../base/shown-path.ts";
import { noEffectOptions } from "./schema/no-effect-options.ts";
import { allOptions } from "./schema.ts";
import type { FileSettings } from "./settings.ts";

/** The text shown instead of a secret. */
const REDACTED = "***";

const SECRET_NAME = /pass(?!wordpath)|pwd|superdigest|secret|credential|token$/i;

/**
 * Returns the system properties that Apache would have after startup. They are the `-D` flags, overridden by every file
 * key that Apache does not parse itself, as `zookeeper.<key>` (configuration 1.2 #4).
 */
export function visibleProperties(
  file: FileSettings,
  flags: ReadonlyMap<string, string>,
): Map<string, string> {
  const isNamed = new Set(
    [...allOptions(), ...noEffectOptions].flatMap((each) => (each.isNamed ? each.key : [])),
  );
  const entries = new Map(flags);
  for (const { key, value } of file.values()) {
    if (!isNamed.has(key) && !key.startsWith("metricsProvider.")) entries.set(`zookeeper.${key}`, value);
  }
  return entries;
}

/** The result of {@link visibleProperties}, sorted and with secrets redacted. */
export function systemProperties(
  file: FileSettings,
  flags: ReadonlyMap<string, string>,
): Record<string, string> {
  const redacted = [...visibleProperties(file, flags)].map(
    ([name, value]) => [name, SECRET_NAME.test(name) ? REDACTED : withoutUrlPasswords(value)] as const,
  );
  return Object.fromEntries(redacted.sort(([a], [b]) => (a < b ? -1 : 1)));
}
