import { existsSync } from "node:fs";
import { reportFileProblems } from "./file-problems.ts";
import type { Output } from "./output.ts";
import {
  parseCall,
  type ScriptEnvironment,
  scriptEnvironment,
  type Variables,
} from "./script-environment.ts";
import type { ServerVerb } from "./server-verb.ts";
import { dataDirectoriesOf } from "./static-config.ts";

/** The subcommands of `zkServer.sh`. Each is in its own file and is loaded on demand. */
const VERBS: Readonly<Record<string, () => Promise<ServerVerb>>> = {
  start: async () => (await import("./commands/start.ts")).start,
  "start-foreground": async () => (await import("./commands/start-foreground.ts")).startForeground,
  stop: async () => (await import("./commands/stop.ts")).stop,
  version: async () => (await import("./commands/version.ts")).version,
  restart: async () => (await import("./commands/restart.ts")).restart,
  status: async () => (await import("./commands/status.ts")).status,
  "print-cmd": async () => (await import("./commands/print-cmd.ts")).printCmd,
};

/** Whether an argument is a subcommand of `zkServer.sh`. */
export function isServerVerb(arg: string | undefined): boolean {
  return arg !== undefined && Object.hasOwn(VERBS, arg);
}

/** Subcommands that run without first checking that the configuration file and the data exist. */
const NEEDS_NO_CONFIG = new Set(["version", "print-cmd", "start-foreground"]);

/**
 * Implements `zkServer.sh` and `zkServer`: `[--config DIR] VERB [cfgfile]`. Resolves with the exit code. The messages
 * and exit codes match Apache's (command-line 1.1).
 */
export async function callZkServer(
  args: readonly string[],
  variables: Variables,
  output: Output,
  caller: "script" | "menagerie" = "script",
): Promise<number> {
  const call = parseCall(args);
  const environment = scriptEnvironment(call, variables);
  if (
    caller === "menagerie" &&
    !NEEDS_NO_CONFIG.has(call.verb ?? "") &&
    !existsSync(environment.configFile)
  ) {
    const other = call.verb === "status" ? " To query a running server, use: menagerie status" : "";
    output.err(
      `${environment.configFile}: no such file. Name one, as in: menagerie server ${call.verb} ./zoo.cfg.${other}\n`,
    );
    return 1;
  }
  for (const line of [
    ...(caller === "script" ? environment.jmxLines : []),
    `Using config: ${environment.configFile}`,
  ])
    output.err(`${line}\n`);
  const load = isServerVerb(call.verb) ? VERBS[call.verb ?? ""] : undefined;
  if (load === undefined) {
    const name = variables.ZOOSCRIPT || "zkServer";
    output.err(
      `Usage: ${name} [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd}\n`,
    );
    return 0;
  }
  return reportFileProblems(output, async () => {
    const rejection = NEEDS_NO_CONFIG.has(call.verb ?? "") ? undefined : failToRun(environment);
    if (rejection !== undefined) {
      output[rejection.stream](`${rejection.text}\n`);
      return 1;
    }
    const verb = await load();
    return verb({ environment, output });
  });
}

interface Rejection {
  readonly stream: "out" | "err";
  readonly text: string;
}

/**
 * Returns an error if the configuration file or a required data directory is missing. Without a configuration, Apache's
 * script continues with an empty `dataDir` and writes its pid file to the root of the file system.
 */
function failToRun({ configFile, requiresData }: ScriptEnvironment): Rejection | undefined {
  if (!existsSync(configFile)) {
    return {
      stream: "err",
      text: `${configFile}: no such file. Copy conf/zoo_sample.cfg there and set dataDir.`,
    };
  }
  if (!requiresData) return undefined;
  const { dataDir, dataLogDir } = dataDirectoriesOf(configFile);
  const missing = (kind: string, directory: string): Rejection => ({
    stream: "out",
    text: `ZooKeeper ${kind} directory is missing at ${directory} fix the path or run initialize`,
  });
  if (!existsSync(`${dataDir ?? ""}/version-2`)) return missing("data", dataDir ?? "");
  if (dataLogDir !== null && !existsSync(`${dataLogDir}/version-2`)) return missing("txnlog", dataLogDir);
  return undefined;
}
