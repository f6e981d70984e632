import { existsSync } from "node:fs";
import { hostname, userInfo } from "node:os";
import { dirname, join, resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { ownFile } from "../../base/own-file.ts";
import { knownVariables, type Variables } from "../../config/environment/assignments.ts";
import {
  applyEnvironmentFiles,
  environmentFilesIn,
  type HostEnvironment,
  type Purpose,
} from "../../config/environment/environment-files.ts";
import { jvmFlagsOf, scriptFlagsOf } from "../../config/environment/jvm-flags.ts";
import type { Output } from "../print/output.ts";

/** The settings derived from the command line and the environment variables of Apache's scripts (configuration 7). */
export interface ScriptEnvironment {
  /** The configuration file: as given, or in the configuration directory. */
  readonly configFile: string;
  readonly serverFlags: readonly string[];
  readonly variables: Variables;
  /** `ZOOPIDFILE`; null means `<dataDir>/zookeeper_server.pid`. */
  readonly pidFile: string | null;
  readonly logDir: string;
  /** `ZOO_LOG_FILE`: the name that is passed on as `zookeeper.log.file`. */
  readonly logFile: string;
  /** The file that receives a background server's standard output and standard error. */
  readonly outFile: string;
  /** `ZOO_DATADIR_AUTOCREATE_DISABLE`: do not start if the `version-2` directory is missing. */
  readonly requiresData: boolean;
  /** `ZK_SERVER_HEAP` in MiB, when the operator has set it. */
  readonly heapMiB: number | null;
  /** The JMX messages that Apache's scripts print first. They are only for compatibility: Menagerie has no JMX. */
  readonly jmxLines: readonly string[];
}

export type { Variables };

/** A subcommand ("verb") of `zkServer.sh`, such as `start`. It resolves with the exit code. */
export type ServerVerb = (context: {
  readonly environment: ScriptEnvironment;
  readonly output: Output;
}) => Promise<number>;

/** A parsed script invocation: `[--config DIR] VERB [cfgfile]`. */
export interface ScriptInvocation {
  readonly configDir: string | undefined;
  readonly verb: string | undefined;
  /** The optional second argument: a configuration file. */
  readonly configName: string | undefined;
}

/** Parses a script's arguments. As in `zkEnv.sh`, `--config` is recognised only if it comes first and has a value. */
export function parseCall(args: readonly string[]): ScriptInvocation {
  const hasConfig = args.length > 1 && args[0] === "--config";
  const rest = hasConfig ? args.slice(2) : args;
  return { configDir: hasConfig ? args[1] : undefined, verb: rest[0], configName: rest[1] };
}

/** The `bin` directory of this package, where the scripts are: the bundle is `dist/bin/zk-server.js`. */
function packageBinDirectory(): string {
  return join(dirname(fileURLToPath(ownFile())), "..", "..", "bin");
}

/**
 * Applies `zookeeper-env.sh` and `java.env` of the configuration directory, or if it has neither, those beside the
 * configuration file. Every command that needs a server's settings begins here.
 * @throws ConfigError
 */
export function hostEnvironment(
  call: Partial<ScriptInvocation>,
  variables: Variables,
  purpose: Purpose,
): HostEnvironment {
  const binDir = variables.ZOOBINDIR || packageBinDirectory();
  const configDir = call.configDir || variables.ZOOCFGDIR || defaultConfigDir(binDir);
  const directory =
    environmentFilesIn(configDir).length > 0
      ? configDir
      : dirname(scriptEnvironment(call, variables).configFile);
  const ofScripts = { ZOOBINDIR: binDir, ZOOBIN: binDir, ZOOKEEPER_PREFIX: `${binDir}/..` };
  return applyEnvironmentFiles(directory, { ...ofScripts, ...variables }, purpose);
}

/** The environment and all flags that a server with this file would have, for a command that starts none. */
export function inspectHost(
  configFile: string,
  variables: Variables,
): { readonly environment: HostEnvironment; readonly flags: readonly string[] } {
  const environment = hostEnvironment({ configName: resolve(configFile) }, variables, "inspect");
  return { environment, flags: jvmFlagsOf(knownVariables(environment.variables)) };
}

/** Resolves the settings from a script's arguments and environment variables. */
export function scriptEnvironment(call: Partial<ScriptInvocation>, variables: Variables): ScriptEnvironment {
  const binDir = variables.ZOOBINDIR || packageBinDirectory();
  const configDir = call.configDir || variables.ZOOCFGDIR || defaultConfigDir(binDir);
  const user = variables.USER || userName();
  const host = variables.HOSTNAME || hostname();
  const logDir = variables.ZOO_LOG_DIR || `${binDir}/../logs`;
  const heap = variables.ZK_SERVER_HEAP;
  return {
    configFile: locateConfig(configDir, call.configName || variables.ZOOCFG || "zoo.cfg"),
    serverFlags: scriptFlagsOf(variables),
    variables,
    pidFile: variables.ZOOPIDFILE || null,
    logDir,
    logFile: variables.ZOO_LOG_FILE || `zookeeper-${user}-server-${host}.log`,
    outFile: `${logDir}/zookeeper-${user}-server-${host}.out`,
    requiresData: Boolean(variables.ZOO_DATADIR_AUTOCREATE_DISABLE),
    heapMiB: heap !== undefined && /^[1-9]\d*$/.test(heap) ? Number(heap) : null,
    jmxLines: jmxLines(variables),
  };
}

/** For a script without a subcommand: its configuration file, and the arguments after `--config DIR`. */
export function configAndArgs(args: readonly string[], variables: Variables): [string, readonly string[]] {
  const { configDir } = parseCall(args);
  return [
    scriptEnvironment({ configDir }, variables).configFile,
    args.slice(configDir === undefined ? 0 : 2),
  ];
}

function defaultConfigDir(binDir: string): string {
  return existsSync(`${binDir}/../conf`) ? `${binDir}/../conf` : `${binDir}/../etc/zookeeper`;
}

/** A plain name is looked up in the configuration directory; anything with a directory part is taken as given. */
function locateConfig(configDir: string, name: string): string {
  return name.includes("/") || name.includes(sep) ? name : `${configDir}/${name}`;
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // A uid without a passwd entry, as in many containers.
    return "";
  }
}

/** The lines of `zkServer.sh` about JMX. */
function jmxLines(variables: Variables): string[] {
  const disabled = variables.JMXDISABLE;
  if (disabled && disabled !== "false") return ["JMX disabled by user request"];
  const lines = ["ZooKeeper JMX enabled by default"];
  if (!variables.JMXPORT) return lines;
  lines.push(
    `ZooKeeper remote JMX Port set to ${variables.JMXPORT}`,
    `ZooKeeper remote JMX authenticate set to ${variables.JMXAUTH || "false"}`,
    `ZooKeeper remote JMX ssl set to ${variables.JMXSSL || "false"}`,
    `ZooKeeper remote JMX log4j set to ${variables.JMXLOG4J || "true"}`,
  );
  if (variables.JMXHOSTNAME) lines.push(`ZooKeeper remote JMX Hostname set to ${variables.JMXHOSTNAME}`);
  return lines;
}
