import { shownValueOf, withoutUrlPasswords } from "../base/shown-path.ts";
import type { ConfigNotice } from "./config.ts";
import type { NoticeCode } from "./config-error.ts";
import { type ConfigProblem, type ProblemCode, showHidden } from "./config-error.ts";
import { nearestKey } from "./known-keys.ts";
import type { Option, OptionSection, ValuesOf } from "./option.ts";
import type { FileSettings, Setting } from "./settings.ts";
import { commentWarning, hasComment, locationWarning, pathWarning } from "./value-warnings.ts";

/** Some values take a time to parse that grows with the square of their length. */
const VALUE_LENGTH_MAX = 65_536;

/** Reads options from the raw settings. It collects all errors and warnings, so that an operator sees them at once. */
export class OptionReader {
  readonly problems: ConfigProblem[] = [];
  readonly notices: ConfigNotice[] = [];
  /** File keys that some option has read. */
  readonly usedKeys = new Set<string>();
  /** The missing features that settings require. Each gets a single notice that lists all its keys. */
  readonly #missing = new Map<string, { readonly at: number; readonly keys: string }>();
  readonly #file: FileSettings;
  readonly #properties: ReadonlyMap<string, string>;

  constructor(file: FileSettings, properties: ReadonlyMap<string, string>) {
    this.#file = file;
    this.#properties = properties;
  }

  /** Reads all options of one section. */
  section<Rows extends OptionSection>(rows: Rows): ValuesOf<Rows> {
    const values = Object.entries(rows).map(([field, option]) => [field, this.read(option)]);
    return Object.fromEntries(values) as ValuesOf<Rows>;
  }

  /**
   * Returns an option's value, or its default if it is unset. An invalid value is recorded and the default returned.
   */
  read<T>(option: Option<T>): T {
    const written = this.find(option);
    if (written === undefined) return option.default;
    if (written.value.length > VALUE_LENGTH_MAX) {
      this.reject(
        { ...written, value: `${written.value.slice(0, 20)}…` },
        `has more than ${VALUE_LENGTH_MAX} characters`,
        { isSecret: option.type.isSecret },
      );
      return option.default;
    }
    const setting = unquoted(option, written);
    this.#warnOfMissingFeature(option, setting);
    const isFromFile = setting.origin.kind !== "flag";
    if (setting.value === "" && takesDefaultIfEmpty(option)) {
      this.warn(setting.key, `${setting.key} is empty: the default ${defaultOf(option)} is used`);
      return option.default;
    }
    // Apache's metrics provider reads its own switches, and takes any text but "true" for false.
    const isLenient = option.type.name === "bool" && option.key.startsWith("metricsProvider.");
    const isStrict = option.isNamed && isFromFile && !isLenient;
    const parsed = option.type.parse(setting.value, isStrict ? "named" : "property");
    if (!parsed.ok) {
      const reason = parsed.reason.replace("$KEY", () => setting.key);
      const { range: allowed, isSecret } = option.type;
      this.reject(setting, reason, { allowed, isSecret, advice: parsed.advice });
      return option.default;
    }
    if (parsed.correction !== undefined) {
      this.warn(setting.key, `${setting.key}=${setting.value} ${parsed.correction}`);
    }
    this.#logValueWarnings(option, setting);
    return parsed.value;
  }

  /** Finds an option's setting: the file's key or one of its aliases, or else a system property. */
  find(option: Option<unknown>): Setting | undefined {
    let found: Setting | undefined;
    for (const key of [option.key, ...option.aliases]) {
      const setting = this.#file.get(key);
      if (setting === undefined || isEnsembleKey(key)) continue;
      this.usedKeys.add(key);
      found ??= setting;
    }
    if (found !== undefined) return found;
    for (const property of option.properties) {
      const value = this.#properties.get(property);
      if (value !== undefined) return { key: property, value: value.trim(), origin: { kind: "flag" } };
    }
    return undefined;
  }

  reject(
    setting: Setting,
    reason: string,
    { code, allowed, advice, isSecret = false }: RejectionDetails = {},
  ): void {
    const now = hasComment(setting.value) ? COMMENT_ADVICE : advice;
    this.problems.push({
      reason,
      ...(code && { code }),
      key: setting.key,
      origin: setting.origin,
      ...(isSecret ? {} : { value: setting.value }),
      ...(allowed === undefined ? {} : { allowed }),
      ...(now === undefined ? {} : { advice: now }),
    });
  }

  /** Whether one of these keys was reported as invalid. Callers use it to avoid reporting follow-up errors. */
  hasRejected(...keys: readonly string[]): boolean {
    return this.problems.some(({ key }) => key !== undefined && keys.includes(key));
  }

  /** Records that a key is missing, and names a line that was probably meant to set it. */
  missing(key: string, problem: ConfigProblem): void {
    if (this.hasRejected(key)) return;
    const near = [...this.#file.values()].find((other) => other.key !== key && nearestKey(other.key) === key);
    const advice = `This line has ${near?.key}: write ${key}`;
    this.problems.push(near === undefined ? problem : { ...problem, origin: near.origin, advice });
  }

  warn(key: string | undefined, message: string, code?: NoticeCode): void {
    this.notices.push({ level: "warn", key, message: withoutUrlPasswords(message), ...(code && { code }) });
  }

  /** A suspicious value is used as written, as in Apache, but it gets a warning. */
  #logValueWarnings({ type }: Option<unknown>, setting: Setting): void {
    const warn = (text: string | undefined, code?: NoticeCode): void => {
      if (text !== undefined) this.warn(setting.key, showHidden(`${placeOf(setting)}${text}`), code);
    };
    const { key, value, written = value } = setting;
    const shown = shownValueOf(key, written.trim());
    if (type.name === "path" && shown !== written.trim()) {
      // The usual warnings quote the value.
      if (pathWarning(setting) ?? commentWarning(setting, true))
        warn(`${key} is not a usual path ${shown}`, "path-misread");
      return;
    }
    if (type.name === "path") warn(pathWarning(setting), "path-misread");
    if (type.name === "path or URL") warn(pathWarning(setting) ?? locationWarning(setting), "path-misread");
    warn(commentWarning(setting, type.isSecret), "comment-in-value");
    warn(setting.remark);
  }

  #warnOfMissingFeature(option: Option<unknown>, setting: Setting): void {
    if (option.effect.kind !== "later") return;
    const { feature } = option.effect;
    const reported = this.#missing.get(feature);
    const keys = reported === undefined ? setting.key : `${reported.keys}, ${setting.key}`;
    const message = `${keys} ${reported === undefined ? "has" : "have"} no effect: ${feature} is not part of this release yet`;
    const at = reported?.at ?? this.notices.length;
    this.notices[at] = { level: "warn", key: setting.key, message };
    this.#missing.set(feature, { at, keys });
  }
}

/** Removes the quotes around a location. Apache's options keep them, because Apache may have stored data there. */
function unquoted({ type, since }: Option<unknown>, setting: Setting): Setting {
  if (!since.startsWith("Menagerie") || !/path|URL/.test(type.name)) return setting;
  const value = /^["'“‘](.*)["'”’]$/.exec(setting.value)?.[1];
  if (value === undefined) return setting;
  return {
    ...setting,
    value,
    remark: `the quotes around the value of ${setting.key} are ignored. Leave them out`,
  };
}

const COMMENT_ADVICE = "A comment cannot follow a value: write the comment on a line of its own";

/** Optional details of an error about a setting. */
export interface RejectionDetails {
  readonly code?: ProblemCode | undefined;
  readonly allowed?: string | undefined;
  readonly advice?: string | undefined;
  /** The value must not be shown. */
  readonly isSecret?: boolean;
}

/** `line 4: `, in front of a notice. */
export function placeOf({ origin }: Setting): string {
  return origin.kind === "file" && origin.line !== undefined ? `line ${origin.line}: ` : "";
}

/** Keys of the ensemble lines; the match is by prefix, as in Apache. */
export function isEnsembleKey(key: string): boolean {
  return key.startsWith("server.") || key.startsWith("group") || key.startsWith("weight");
}

/** Templates write `key=` for an unset variable. Apache rejects that only for the keys that it parses itself. */
function takesDefaultIfEmpty({ isNamed, type }: Option<unknown>): boolean {
  if (isNamed) return false;
  return ["int", "long", "ratio", "choice", "interval"].includes(type.name) && !type.parse("", "property").ok;
}

/** The default as the documentation writes it. */
function defaultOf(option: Option<unknown>): string {
  return option.defaultText ?? String(option.default);
}
