import type { ConfigNotice } from "./config.ts";
import { showHidden } from "./config-error.ts";
import { JVM_TLS_PROPERTIES } from "./jvm-tls.ts";
import { isFamilyKey, isSilentKey, nearestKey } from "./known-keys.ts";
import { withoutValue } from "./mistyped-flags.ts";
import { isEnsembleKey, placeOf } from "./option-reader.ts";
import { allOptions } from "./schema.ts";
import type { FileSettings, Setting } from "./settings.ts";

/** Returns notices about unknown and duplicate keys. They are accepted, as in Apache, but may well be typos. */
export function noticesAboutKeys(settings: FileSettings, used: ReadonlySet<string>): ConfigNotice[] {
  const notices = noticesAboutDuplicates(settings);
  for (const setting of settings.values()) {
    const { key } = setting;
    if (used.has(key) || isSilentKey(key) || isFamilyKey(key) || isEnsembleKey(key)) continue;
    notices.push(aboutUnknown(setting));
  }
  return notices;
}

/** `zkServer.sh` sets these itself. */
const LAUNCHER_PROPERTIES = ["zookeeper.log.dir", "zookeeper.log.file"];

/** Returns one notice that lists the known keys and the system properties that are set and have no effect. */
export function noticesAboutNoEffect(settings: FileSettings, properties: readonly string[]): ConfigNotice[] {
  const idleKeys = new Set<string>();
  const readProperties = new Set([...LAUNCHER_PROPERTIES, ...JVM_TLS_PROPERTIES]);
  for (const option of allOptions()) {
    if (option.effect.kind === "none") for (const key of [option.key, ...option.aliases]) idleKeys.add(key);
    else for (const property of option.properties) readProperties.add(property);
  }
  const names = [
    ...[...settings.keys()].filter((key) => idleKeys.has(key) || isSilentKey(key)),
    ...properties
      .filter((name) => !readProperties.has(name) && !isFamilyKey(name.replace(/^zookeeper\./, "")))
      .map((name) => withoutValue(`-D${name}`)),
  ];
  if (names.length === 0) return [];
  return [
    { level: "info", key: undefined, message: `accepted without effect: ${showHidden(names.join(" "))}` },
  ];
}

/** Returns a warning for each key that is set twice. `where` is a message prefix that can name the file. */
export function noticesAboutDuplicates(settings: FileSettings, where = ""): ConfigNotice[] {
  const notices: ConfigNotice[] = [];
  for (const { key, origin, overriddenLine } of settings.values()) {
    if (origin.kind !== "file" || overriddenLine === undefined) continue;
    const message = `${where}${key} is set twice, with different values: line ${origin.line} counts, line ${overriddenLine} does not`;
    notices.push({ level: "warn", key, message, code: "key-repeated" });
  }
  return notices;
}

/** Each line of a pasted PEM key is read as a setting. Names of options have no such mixture of digits and capitals. */
const BASE64_LINE = /^(?=.*[\d+/])(?=.*[A-Z])[A-Za-z\d+/]{32,}$/;

function aboutUnknown(setting: Setting): ConfigNotice {
  const { key } = setting;
  if (BASE64_LINE.test(key)) {
    const message = `${placeOf(setting)}this is no option, and looks like a part of a key. A setting names a key's file`;
    return { level: "info", key: undefined, message, code: "key-unknown" };
  }
  const shown = showHidden(key);
  const what = `${placeOf(setting)}${shown} is not an option of this server`;
  if (shown !== key) {
    const advice = "it contains an invisible character. Retype the line";
    return { level: "warn", key, message: `${what}: ${advice}`, code: "key-misspelled" };
  }
  const near = nearestKey(key);
  return near === undefined
    ? { level: "info", key, message: `${what}; it has no effect`, code: "key-unknown" }
    : { level: "warn", key, message: `${what}; did you mean ${near}?`, code: "key-misspelled" };
}
