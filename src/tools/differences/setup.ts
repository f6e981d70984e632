import type { Config, ConfigNotice, TlsStoresConfig } from "../../config/config.ts";
import { ConfigError, type ConfigProblem } from "../../config/config-error.ts";
import type { Variables } from "../../config/environment/assignments.ts";
import type { LoginSection } from "../../config/login-section.ts";
import { checkFlags } from "../../config/mistyped-flags.ts";
import { OptionReader } from "../../config/option-reader.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import { resolveConfig } from "../../config/resolve/resolve-config.ts";
import { allOptions } from "../../config/schema.ts";
import { type FileSettings, type JvmFlags, parseJvmFlags, type ReadFile } from "../../config/settings.ts";
import type { ServerDetails } from "../../monitor/health/read-server.ts";
import type { CertificateFacts } from "../doctor/config/read-certificates.ts";

/** A key store and its trust store that are in use. */
export interface StoresInUse extends CertificateFacts {
  /** The start of their keys: `ssl.` or `ssl.quorum.`. */
  readonly prefix: string;
  readonly settings: TlsStoresConfig;
  readonly hasRevocationList: boolean;
  /** Why Menagerie cannot read them, if that is so. */
  readonly error?: string;
}

/** What is known about how one server is set up. What could not be read is empty. */
export interface Setup {
  readonly settings: FileSettings;
  readonly flags: JvmFlags;
  /** The system properties without `zookeeper.`, overridden by the keys of the file. */
  readonly values: ReadonlyMap<string, string>;
  /** The values that no option accepts. */
  readonly invalidValues: readonly ConfigProblem[];
  /** What the options say about the values that they accept. */
  readonly notices: readonly ConfigNotice[];
  /** All errors of the configuration loader. Some only mean that a file is on another machine. */
  readonly loadErrors: readonly ConfigProblem[];
  /** The hosts of the server lines, without wildcard addresses. */
  readonly memberHosts: readonly string[];
  readonly variables: Variables;
  /** True if the environment files may set further flags. */
  readonly hasUnknownFlags?: boolean | undefined;
  /** The settings around zoo.cfg that the server does not apply, as sentences. */
  readonly ignored: readonly string[];
  /** The JAAS sections that are in use, by name. */
  readonly logins: ReadonlyMap<string, LoginSection>;
  readonly stores: readonly StoresInUse[];
  /** The bytes of zoo.cfg and of the JAAS file, each as one character. */
  readonly configText: string;
  readonly jaasText: string;
  readonly epoch: number;
  /** What could not be read, and why. */
  readonly gaps: readonly string[];
}

/** Builds a set-up from settings and JVM flags. It opens files only through `readFile`. */
export function setupOf(
  settings: FileSettings,
  tokens: readonly string[] = [],
  readFile: ReadFile = () => undefined,
): Setup {
  const { words, problems } = checkFlags(tokens);
  const flags = parseJvmFlags(words);
  const reader = new OptionReader(settings, flags.properties);
  for (const option of allOptions()) reader.read(option);
  const values = new Map([
    ...[...flags.properties].map(([name, value]) => [name.replace(/^zookeeper\./, ""), value] as const),
    ...[...settings.values()].map(({ key, value }) => [key, value] as const),
  ]);
  const { config, loadErrors } = load(settings, flags, readFile);
  // A copy of zoo.cfg cannot be loaded without its myid, but it still has the server lines.
  const hosts =
    config?.ensemble.membership?.servers.flatMap(({ addresses }) => addresses.map(({ host }) => host)) ??
    [...settings.values()].flatMap(({ key, value }) =>
      key.startsWith("server.") ? (/^\[[^\]]+\]|^[^:]+/.exec(value)?.[0] ?? []) : [],
    );
  return {
    settings,
    flags,
    values,
    invalidValues: reader.problems,
    notices: reader.notices,
    loadErrors: [...problems, ...loadErrors],
    memberHosts: hosts.filter((host) => !isAnyAddress(host)),
    variables: {},
    ignored: [],
    logins: new Map(),
    stores: [],
    configText: "",
    jaasText: "",
    epoch: 0,
    gaps: [],
  };
}

function load(
  settings: FileSettings,
  flags: JvmFlags,
  readFile: ReadFile,
): { config?: Config; loadErrors: readonly ConfigProblem[] } {
  try {
    return { config: resolveConfig({ configFile: null, settings, flags, readFile }), loadErrors: [] };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { loadErrors: error.problems };
  }
}

/** The set-up that a running server reports. The files that it names are on its machine, so they are not opened. */
export function serverSetup({ settings, jvmProperties }: ServerDetails): Setup {
  return setupOf(
    settings,
    [...jvmProperties].map(([name, value]) => `-D${name}=${value}`),
  );
}
