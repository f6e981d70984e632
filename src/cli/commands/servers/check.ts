import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { wallMs } from "../../../base/real-time.ts";
import { shellWords } from "../../../base/shell-words.ts";
import { oneLineJson } from "../../../base/text.ts";
import type { Config } from "../../../config/config.ts";
import { ConfigError } from "../../../config/config-error.ts";
import { knownVariables } from "../../../config/environment/assignments.ts";
import { rejectIgnoredProtections } from "../../../config/environment/ignored-settings.ts";
import { jvmFlagsOf } from "../../../config/environment/jvm-flags.ts";
import { fullPath } from "../../../config/full-path.ts";
import { loadConfig } from "../../../config/load.ts";
import { SILENT_LOG } from "../../../server/start-server.ts";
import { checkStart } from "../../../server/startup/check-start.ts";
import { trustProblems } from "../../../server/startup/check-trust.ts";
import { ExitCode, ServerFailure } from "../../../server/startup/exit-code.ts";
import { CONFIG_FILE, QUORUM_CERTS } from "../../../tools/apply/directory/ensemble-plan.ts";
import { SETTINGS_FILE } from "../../../tools/apply/directory/saved-plan.ts";
import {
  ACCEPT_ADVICE,
  acceptError,
  differencesBeyondStart,
} from "../../../tools/differences/find-differences.ts";
import { printable } from "../../../tools/printable.ts";
import {
  hostEnvironment,
  type ScriptInvocation,
  scriptEnvironment,
  type Variables,
} from "../../installation/script-environment.ts";
import type { Output } from "../../print/output.ts";

interface CheckCall extends Pick<ScriptInvocation, "configDir" | "configName"> {
  readonly accept?: readonly string[];
  readonly strict?: boolean | undefined;
}

/** `menagerie check --json`: prints the output of `check` as one object. */
export async function checkAsJson(call: CheckCall, variables: Variables, output: Output): Promise<number> {
  const messages: string[] = [];
  const errors: string[] = [];
  const into = (lines: string[]) => (text: string | Uint8Array) =>
    void lines.push(...String(text).trimEnd().split("\n"));
  const exitCode = await check(call, variables, { out: into(messages), err: into(errors) });
  output.out(`${oneLineJson({ valid: exitCode === 0, messages, errors })}\n`);
  return exitCode;
}

/**
 * `menagerie check [--config DIR] [cfgfile]`: validates a configuration without starting a server. It prints the
 * notices and errors that a server would, and resolves with the exit code that the server would use. It also
 * fails for TLS settings with which the server would start but not serve. It reports the differences from Apache that
 * affect the set-up, and with `strict` fails if one of them would break it, or if the server would log an error.
 */
export async function check(call: CheckCall, variables: Variables, output: Output): Promise<number> {
  const { accept = [] } = call;
  const mistake = acceptError(accept);
  if (mistake !== undefined) {
    output.err(`${mistake}\n`);
    return ExitCode.invalidInvocation;
  }
  // Without --config, treat the name as a path, as `menagerie server` does.
  const { configDir, configName } = call;
  const isPath = configDir === undefined && configName !== undefined;
  const located = isPath ? { configName: fullPath(configName) } : call;
  const environment = hostEnvironment(located, variables, "inspect");
  const known = knownVariables(environment.variables);
  const { configFile } = scriptEnvironment(located, known);
  if (isSharedByHosts(configFile)) {
    const command = shellWords("menagerie", "apply", "--dry-run", "--dir", dirname(configFile));
    output.err(
      `${configFile} has only the settings that the hosts share. To check each host's files with the package that it has, run ${command}\n`,
    );
    return ExitCode.invalidInvocation;
  }
  const sources = { variables, nowMs: wallMs(), environment };
  const { found, gaps } = await differencesBeyondStart(configFile, sources, accept);
  const blockers = found
    .filter(
      ({ impact, text }) => impact !== "note" && !(environment.fatal && text.startsWith(environment.fatal)),
    )
    .map(({ text }) => `${call.strict ? "error" : "warn"}: ${printable(text)}\n`);
  try {
    if (environment.fatal !== undefined)
      throw new ServerFailure(ExitCode.invalidInvocation, environment.fatal);
    const config = loadConfig(configFile, jvmFlagsOf(known));
    rejectIgnoredProtections(config, known, jvmFlagsOf(known));
    for (const notice of config.notices) output.out(`${levelOf(notice)}: ${notice.message}\n`);
    const fault = config.notices.find((notice) => levelOf(notice) === "error");
    if (call.strict && fault !== undefined)
      throw new ServerFailure(ExitCode.invalidInvocation, `${configFile} has an error: ${fault.message}`);
    const warn = (_fields: object, message: string): void => output.out(`warn: ${message}\n`);
    await checkStart(config, { ...SILENT_LOG, warn });
    for (const { kind, message } of await trustProblems(config, sources.nowMs)) {
      if (kind !== "unusual") throw new ServerFailure(ExitCode.invalidInvocation, printable(message));
      warn({}, printable(message));
    }
    for (const { impact, text } of found) if (impact === "note") output.out(`info: ${printable(text)}\n`);
    for (const gap of gaps) output.out(`warn: not examined: ${printable(gap)}\n`);
    if (blockers.length > 0) {
      output.err(
        `${blockers.join("")}${configFile} would not work as on Apache ZooKeeper. ${ACCEPT_ADVICE}\n`,
      );
      if (call.strict) return ExitCode.invalidInvocation;
    }
    output.out(`${configFile} can be used: ${summary(config)}\n`);
    return ExitCode.ok;
  } catch (error) {
    if (!(error instanceof ConfigError || error instanceof ServerFailure)) throw error;
    output.err(`${error.message}\n${blockers.join("")}`);
    return error instanceof ServerFailure ? error.exitCode : ExitCode.invalidInvocation;
  }
}

/** `init` writes such a file. The advice to give it a `dataDir` would override that of every host. */
function isSharedByHosts(file: string): boolean {
  const isBeside = (name: string): boolean => existsSync(join(dirname(file), name));
  return basename(file) === CONFIG_FILE && [SETTINGS_FILE, QUORUM_CERTS].every(isBeside);
}

/** Like Apache, a server logs a lone `server.N` line as an error. But it is a common way to run one server, and works. */
function levelOf({ level, code }: Config["notices"][number]): string {
  return code === "single-server-line" ? "warn" : level;
}

function summary({ ensemble, files, clients }: Config): string {
  const { isDistributed, membership } = ensemble;
  const who = isDistributed ? `server ${files.serverId} of ${membership?.servers.length ?? 0}` : "one server";
  const where = `${clients.address === null ? "" : `${clients.address}, `}port ${clients.port}`;
  const ports = [
    ...(clients.port === null ? [] : [`clients on ${where}`]),
    ...(clients.securePort === null ? [] : [`TLS clients on port ${clients.securePort}`]),
  ];
  return `${who}, ${ports.join(", ") || "no port for clients"}, data in ${files.dataDir}`;
}
