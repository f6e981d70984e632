import { shownValueOf } from "../../base/shown-path.ts";
import { FileSyntaxError } from "../../config/config-error.ts";
import { type Property, readProperties } from "../../config/properties.ts";
import { parseJvmFlags, splitFlags } from "../../config/settings.ts";
import { hasComment } from "../../config/value-warnings.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { isKnownProperty, meantProperty, wantedOf } from "./property-schemas.ts";

/** The file of `-client-configuration`. */
export interface PropertiesFile {
  readonly name: string;
  readonly bytes: Uint8Array;
}

interface Provided {
  readonly value: string;
  /** Where the property was set, such as `client.properties line 3`. */
  readonly place: string;
  readonly isInFile: boolean;
}

/** The client properties passed to the shell, with their origins. The properties file overrides system properties. */
export class ProvidedProperties {
  readonly #provided = new Map<string, Provided>();

  /** @throws {@link CliError} for a file that cannot be read as properties */
  constructor(flags: string, file: PropertiesFile | undefined) {
    for (const [key, value] of parseJvmFlags(splitFlags(flags)).properties)
      this.#provided.set(key, { value, place: "system property", isInFile: false });
    if (file === undefined) return;
    for (const { key, value, line } of propertiesOf(file))
      this.#provided.set(key.trim(), {
        value: value.trim(),
        place: `${file.name} line ${line}`,
        isInFile: true,
      });
  }

  /** Returns a property's value, or undefined if it is unset or empty. */
  get(key: string): string | undefined {
    return this.#provided.get(key)?.value || undefined;
  }

  /** Whether a boolean property is set to this value, in any case. */
  is(key: string, value: boolean): boolean {
    return this.get(key)?.toLowerCase() === String(value);
  }

  /**
   * Validates all properties, including those that this invocation does not use.
   * @param ignored called for unknown names in the file. Unknown flags are not reported, since other programs share
   *   them.
   * @throws {@link CliError} that lists every problem
   */
  check(ignored: (what: string) => void): void {
    const problems: string[] = [];
    for (const [key, { value, place, isInFile }] of this.#provided) {
      // Templates write `key=` for an unset variable. That must not turn off encryption, though.
      const isUnset = value === "" && key !== "zookeeper.client.secure" && wantedOf(key, value) !== undefined;
      if (isUnset) ignored(`${key} (${place}): it is empty`);
      const wanted = isUnset ? undefined : wantedOf(key, value);
      if (wanted !== undefined) problems.push(this.wrong(key, wanted).message);
      if (isKnownProperty(key)) continue;
      const meant = meantProperty(key);
      if (meant !== undefined) problems.push(`${place}: there is no ${key}: did you mean ${meant}?`);
      else if (isInFile) ignored(`${key} (${place})`);
    }
    if (problems.length > 0) throw new CliError(problems.join("\n"), CliExit.badConfiguration);
    this.#reportUnusedStores(ignored);
  }

  /** Warns if the file names a key store or trust store without enabling TLS, which the user probably expects. */
  #reportUnusedStores(ignored: (what: string) => void): void {
    if (this.#provided.has("zookeeper.client.secure")) return;
    for (const [key, { place, isInFile }] of this.#provided)
      if (isInFile && /^zookeeper\.ssl\.\w+Store\.location$/.test(key))
        ignored(`${key} (${place}): TLS needs zookeeper.client.secure=true`);
  }

  /** Builds the error for an invalid value. `wanted` describes the valid values. */
  wrong(key: string, wanted: string): CliError {
    const { value, place } = this.#provided.get(key)!;
    const advice = hasComment(value) ? ". Write the comment on a line of its own" : "";
    const text = `${place}: ${key} is "${shownValueOf(key, value)}": it must be ${wanted}${advice}`;
    return new CliError(text, CliExit.badConfiguration);
  }
}

function propertiesOf({ name, bytes }: PropertiesFile): Property[] {
  try {
    return readProperties(bytes);
  } catch (error) {
    if (!(error instanceof FileSyntaxError)) throw error;
    const { line, message, advice } = error;
    throw new CliError(
      `${name} line ${line}: ${message.replace(/\.?$/, ".")} ${advice}`,
      CliExit.badConfiguration,
    );
  }
}
