import { dirname, join } from "node:path";
import type { Config } from "../config.ts";
import { ConfigError } from "../config-error.ts";
import { JVM_TLS_PROPERTIES } from "../jvm-tls.ts";
import { isFamilyKey } from "../known-keys.ts";
import { loadSettings } from "../load.ts";
import { asksForProtection } from "../protections.ts";
import { allOptions } from "../schema.ts";
import { parseJvmFlags } from "../settings.ts";
import { applyAssignments, UNKNOWN, type Variables } from "./assignments.ts";
import { environmentFilesIn, isApplied, shellText } from "./environment-files.ts";
import { FLAG_VARIABLES, flagFileOf, splitQuoted } from "./jvm-flags.ts";

/** The variables through which other start scripts, such as Debian's and Kafka's, pass flags to the JVM. */
const FOREIGN_VARIABLE =
  /^(?!.*CLIENT)(JAVA|JVM|KAFKA|ZOO|ZK|SERVER|EXTRA|PULSAR)\w*(OPTS|OPTIONS|ARGS|FLAGS)$/;

const MOVE_ADVICE = "Move the flags to SERVER_JVMFLAGS in the java.env of the configuration directory";

/** Kafka's brokers set these for their ZooKeeper client in the same variables. No TLS port opens without stores. */
const CLIENT_TLS_PROPERTY = /^zookeeper\.ssl\.(?!quorum\.)/;
const STORE_PROPERTY = /^zookeeper\.ssl\.(key|trust)Store\./;

/** A variable with flags that this server does not apply. */
interface IgnoredVariable {
  /** Its name, and its file if it has one. */
  readonly place: string;
  /** Such as `-Dzookeeper.snapCount`. */
  readonly lost: readonly string[];
  /** All its properties, with their values. */
  readonly properties: ReadonlyMap<string, string>;
}

/**
 * One sentence for each place with settings that another start script would apply, and this server does not. They name
 * no values, which may be secret.
 * @param flags those that are in effect
 * @throws ConfigError if the configuration file cannot be read
 */
export function ignoredSettings(
  configFile: string | null,
  variables: Variables,
  flags: readonly string[],
): string[] {
  const found = flags.flatMap((flag) => flagFileOf(flag) ?? []).map(unreadable);
  const onUnreadable = (file: string): void => void found.push(unreadable(file));
  for (const { place, lost } of ignoredVariables(configFile, variables, flags, onUnreadable))
    found.push(`${place} is not applied, so the server runs without ${lost.join(" ")}. ${MOVE_ADVICE}.`);
  return [...new Set(found)];
}

/** @throws ConfigError if one of the {@link ignoredSettings} asks for a protection */
export function rejectIgnoredProtections(
  { files, tls }: Config,
  variables: Variables,
  flags: readonly string[],
): void {
  const harmless = tls.client.keyStoreLocation === null ? CLIENT_TLS_PROPERTY : STORE_PROPERTY;
  for (const { place, lost, properties } of ignoredVariables(files.configFile, variables, flags, () => {})) {
    const names = [...properties]
      .filter(([name, value]) => !harmless.test(name) && asksForProtection(name, value))
      .map(([name]) => `-D${name}`)
      .filter((flag) => lost.includes(flag))
      .join(" ");
    const reason = `${place} is not applied, so the server would lack the protection of ${names}`;
    if (names !== "") throw new ConfigError([{ reason, advice: MOVE_ADVICE }]);
  }
}

function* ignoredVariables(
  configFile: string | null,
  variables: Variables,
  flags: readonly string[],
  onUnreadable: (file: string) => void,
): Generator<IgnoredVariable> {
  const among = (source: Variables, file?: string): IgnoredVariable[] =>
    Object.entries(source).flatMap(([name, text]) => {
      if (FLAG_VARIABLES.includes(name) ? file === undefined : !FOREIGN_VARIABLE.test(name)) return [];
      const lost = lostFlags(splitQuoted(text), flags, configFile);
      if (lost.length === 0) return [];
      const { properties } = parseJvmFlags(splitQuoted(text));
      return { place: file === undefined ? name : `${name} in ${file}`, lost, properties };
    });
  yield* among(variables);
  for (const directory of new Set([configFile && dirname(configFile), variables.ZOOCFGDIR])) {
    if (!directory) continue;
    for (const file of environmentFilesIn(directory)) {
      const text = shellText(file);
      if (text === undefined) onUnreadable(file);
      else if (!isApplied(directory, variables)) yield* among(applyAssignments(text, {}), file);
    }
    // Debian's service reads these two.
    const defaults = /^\/etc\/zookeeper(\/|$)/.test(directory) ? ["/etc/default/zookeeper"] : [];
    for (const file of [join(directory, "environment"), ...defaults])
      yield* among(applyAssignments(shellText(file) ?? "", {}), file);
  }
}

function unreadable(file: string): string {
  return `${file} cannot be read, so its settings are not applied. Let the server's user read it.`;
}

/** The names of the wanted flags that would change the server, and that nothing else sets. */
function lostFlags(wanted: readonly string[], flags: readonly string[], configFile: string | null): string[] {
  const { properties, ignored } = parseJvmFlags(wanted);
  const inEffect = parseJvmFlags(flags).properties;
  const lost = [...properties].filter(([name, value]) => {
    const key = name.replace(/^zookeeper\./, "");
    const isRead =
      isFamilyKey(key) ||
      JVM_TLS_PROPERTIES.includes(name) ||
      allOptions().some(({ effect, properties }) => effect.kind !== "none" && properties.includes(name));
    const isSet = value.includes(UNKNOWN) ? inEffect.has(name) : inEffect.get(name) === value;
    // A key of the file overrides the property in Apache too.
    return isRead && !isSet && !(configFile !== null && loadSettings(configFile).has(key));
  });
  const agents = ignored.filter((flag) => flag.startsWith("-javaagent:") && !flags.includes(flag));
  return [
    ...lost.map(([name]) => `-D${name}`),
    ...agents.map((flag) => flag.split("=")[0]!.replaceAll(UNKNOWN, "…")),
  ];
}
