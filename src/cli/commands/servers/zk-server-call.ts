import { existsSync } from "node:fs";
import { VERSION_LINE } from "../../../base/version.ts";
import { knownVariables } from "../../../config/environment/assignments.ts";
import { enterEnvironment, serveIn } from "../../installation/enter-environment.ts";
import { reportFileProblems } from "../../installation/file-problems.ts";
import {
  hostEnvironment,
  parseCall,
  type ScriptInvocation,
  type ServerVerb,
  scriptEnvironment,
  type Variables,
} from "../../installation/script-environment.ts";
import { dataDirectoriesOf } from "../../installation/static-config.ts";
import type { Output } from "../../print/output.ts";
import { shellCommandLine, systemFlags } from "./server-command.ts";

/** The subcommands of `zkServer.sh`, in the order of its usage. They load their code on demand. */
const VERBS: Readonly<Record<string, ServerVerb>> = {
  start: async (context) => (await import("./start.ts")).start(context),
  // This process becomes the server, and there is no pid file.
  "start-foreground": async ({ environment, output }) =>
    (await import("./run-server.ts")).runServer(systemFlags(environment), [environment.configFile], output),
  stop: async (context) => (await import("./stop.ts")).stop(context),
  async version({ output }) {
    output.out(`${VERSION_LINE}\n`);
    return 0;
  },
  // No delay is needed, because `stop` waits until the process has exited.
  restart: async (context) => (await VERBS.stop!(context)) || VERBS.start!(context),
  status: async (context) => (await import("./status.ts")).status(context),
  async "print-cmd"({ environment, output }) {
    output.out(`${shellCommandLine(environment)}\n`);
    return 0;
  },
};

type Caller = "script" | "menagerie";

/** Whether an argument is a subcommand of `zkServer.sh`. */
export function isServerVerb(arg: string | undefined): boolean {
  return arg !== undefined && Object.hasOwn(VERBS, arg);
}

/** Subcommands that run without first checking that the configuration file and the data exist. */
const NEEDS_NO_CONFIG = new Set(["version", "print-cmd", "start-foreground"]);

/**
 * Implements `zkServer.sh` and `zkServer`: `[--config DIR] VERB [cfgfile]`. Resolves with the exit code. The messages
 * and exit codes match Apache's (command-line 1.1).
 * @param properties further `-D` flags, which override those of the environment
 */
export function callZkServer(
  args: readonly string[],
  provided: Variables,
  output: Output,
  caller: Caller = "script",
  properties: readonly string[] = [],
): Promise<number> {
  const call = parseCall(args);
  const starts = ["start", "start-foreground", "restart"].includes(call.verb ?? "");
  return reportFileProblems(output, () => {
    const host = hostEnvironment(call, provided, starts || call.verb === "print-cmd" ? "start" : "inspect");
    const variables = knownVariables(host.variables);
    const JVMFLAGS = [variables.JVMFLAGS ?? "", ...properties].join(" ");
    const run = (): Promise<number> => runVerb(call, { ...variables, JVMFLAGS }, output, caller);
    if (!starts || provided !== process.env) return run();
    if (call.verb === "start-foreground") return serveIn(host, output, run);
    enterEnvironment(host, output);
    return run();
  });
}

async function runVerb(
  call: ScriptInvocation,
  variables: Variables,
  output: Output,
  caller: Caller,
): Promise<number> {
  const environment = scriptEnvironment(call, variables);
  const { configFile, jmxLines } = environment;
  const { verb = "" } = call;
  const needsConfig = !NEEDS_NO_CONFIG.has(verb);
  const lacksConfig = needsConfig && !existsSync(configFile);
  if (caller === "menagerie" && lacksConfig) {
    const other = verb === "status" ? " To query a running server, use: menagerie status" : "";
    output.err(`${configFile}: no such file. Name one, as in: menagerie server ${verb} ./zoo.cfg.${other}\n`);
    return 1;
  }
  if (caller === "script") for (const line of jmxLines) output.err(`${line}\n`);
  output.err(`Using config: ${configFile}\n`);
  if (!isServerVerb(verb)) {
    const name = variables.ZOOSCRIPT || "zkServer";
    output.err(`Usage: ${name} [--config <conf-dir>] {${Object.keys(VERBS).join("|")}}\n`);
    return 0;
  }
  // Apache's script would continue with an empty `dataDir`, and write its pid file to the root of the file system.
  if (lacksConfig) {
    output.err(`${configFile}: no such file. Copy conf/zoo_sample.cfg there and set dataDir.\n`);
    return 1;
  }
  const missing = needsConfig && environment.requiresData ? missingDirectory(configFile) : undefined;
  if (missing === undefined) return VERBS[verb]!({ environment, output });
  output.out(`ZooKeeper ${missing} fix the path or run initialize\n`);
  return 1;
}

function missingDirectory(configFile: string): string | undefined {
  const { dataDir, dataLogDir } = dataDirectoriesOf(configFile);
  if (!existsSync(`${dataDir ?? ""}/version-2`)) return `data directory is missing at ${dataDir ?? ""}`;
  if (dataLogDir === null || existsSync(`${dataLogDir}/version-2`)) return undefined;
  return `txnlog directory is missing at ${dataLogDir}`;
}
