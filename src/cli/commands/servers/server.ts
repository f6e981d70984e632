import { resolve } from "node:path";
import type { Config } from "../../../config/config.ts";
import { ConfigError } from "../../../config/config-error.ts";
import { knownVariables } from "../../../config/environment/assignments.ts";
import { jvmFlagsOf, scriptFlagsOf } from "../../../config/environment/jvm-flags.ts";
import { configFromEntries } from "../../../config/load.ts";
import type { RunningServer } from "../../../server/running-server.ts";
import { ExitCode } from "../../../server/startup/exit-code.ts";
import { openPortsLine } from "../../../server/startup/open-ports.ts";
import { CliError } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import { serveIn } from "../../installation/enter-environment.ts";
import { reportFileProblems } from "../../installation/file-problems.ts";
import { hostEnvironment, type Variables } from "../../installation/script-environment.ts";
import { isFree } from "./free-port.ts";
import { LOCAL_SETTINGS, serverVariableHint } from "./local-settings.ts";
import { runServer, serve } from "./run-server.ts";
import { callZkServer, isServerVerb } from "./zk-server-call.ts";

/** The options of `menagerie server`. All except `define` apply only to `--quickstart`. */
export interface ServerFlags {
  readonly quickstart?: true;
  readonly port?: string;
  readonly address?: string;
  readonly dataDir?: string;
  readonly adminPort?: string;
  readonly define: readonly string[];
}

const ADMIN_PORT = "8080";

/**
 * `menagerie server`: runs a server in the foreground, configured by a file, by `port datadir …` or by `--quickstart`.
 * It also accepts the subcommands of `zkServer.sh`. Resolves with the exit code.
 */
export async function server({
  args,
  flags: options,
  variables,
  output,
}: Invocation<ServerFlags>): Promise<number> {
  const isQuickstart = options.quickstart !== undefined && args.length === 0;
  const [misplaced] = isQuickstart ? [] : providedOptions(options);
  if (misplaced !== undefined) {
    const [key, option] = misplaced;
    throw new CliError(
      `${option} works only with --quickstart and no other arguments. With a configuration file, set ${key} in it`,
      ExitCode.invalidInvocation,
    );
  }
  const properties = options.define.map((property) => `-D${property}`);
  if (isServerVerb(args[0])) return callZkServer(args, variables, output, "menagerie", properties);
  const flagsOf = (source: Variables): string[] => [...scriptFlagsOf(source), ...properties];
  if (isQuickstart) return quickstart(options, jvmFlagsOf(variables, flagsOf(variables)));
  if (args.length === 0) output.err("Name a configuration file, or pass --quickstart to run without one.\n");
  if (args.length !== 1) return runServer(flagsOf(variables), args, output);
  return reportFileProblems(output, () => {
    const host = hostEnvironment({ configName: resolve(args[0]!) }, variables, "start");
    const run = (): Promise<number> => runServer(flagsOf(knownVariables(host.variables)), args, output);
    return variables === process.env ? serveIn(host, output, run) : run();
  });
}

/** Maps the configuration key of each quickstart option that was given to the option's name. */
function providedOptions({ port, address, dataDir, adminPort }: ServerFlags): Map<string, string> {
  const all = [
    ["--port", port, "clientPort"],
    ["--address", address, "clientPortAddress"],
    ["--data-dir", dataDir, "dataDir"],
    ["--admin-port", adminPort, "admin.serverPort"],
  ] as const;
  return new Map(all.filter(([, value]) => value !== undefined).map(([option, , key]) => [key, option]));
}

/** Runs a server for experiments. By default it accepts only local connections and keeps its data in `./data`. */
async function quickstart(options: ServerFlags, flags: readonly string[]): Promise<number> {
  const { port = "2181", address = "localhost", dataDir = "./data", adminPort } = options;
  const defaults: Readonly<Record<string, string>> = {
    "admin.enableServer": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": adminPort ?? (await defaultAdminPort(port)),
    "log.threshold": "WARN",
    ...(/^(localhost|127(\.\d+){3}|::1)$/.test(address) && LOCAL_SETTINGS),
    answerOversizeRequests: "true",
    enforceQuota: "true",
  };
  // An entry overrides a system property, as in zoo.cfg, so leave out the defaults that the user has set with -D.
  const isProperty = (key: string) => flags.some((flag) => flag.startsWith(`-Dzookeeper.${key}=`));
  const unset = Object.entries(defaults).filter(([key]) => !isProperty(key));
  try {
    const entries = { clientPort: port, clientPortAddress: address, dataDir, tickTime: "2000" };
    const config = configFromEntries({ ...entries, ...Object.fromEntries(unset) }, flags);
    return await serve(config, async (started) => {
      await started.ready();
      const isEnding = config.admin.isEnabled && started.adminPort === null;
      if (isEnding) return "";
      const hint = address === "localhost" ? serverVariableHint(`127.0.0.1:${started.clientPort}`) : "";
      return `${greeting(config, started)}\n${openPortsLine(config, started)}\n${hint}`;
    });
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const names = providedOptions(options);
    const problems = error.problems.map((problem) =>
      problem.key === undefined ? problem : { ...problem, key: names.get(problem.key) ?? problem.key },
    );
    throw new CliError(new ConfigError(problems).message, ExitCode.invalidInvocation);
  }
}

async function defaultAdminPort(clientPort: string): Promise<string> {
  return clientPort !== ADMIN_PORT && (await isFree(Number(ADMIN_PORT))) ? ADMIN_PORT : "0";
}

function greeting({ clients, admin, files }: Config, { clientPort, adminPort }: RunningServer): string {
  const isLocal = clients.address === "localhost";
  const host =
    isLocal || clients.address === null || clients.address === "0.0.0.0" ? "127.0.0.1" : clients.address;
  const http = `http://${admin.address}:${adminPort}/`;
  const parts = [
    `Ready: connect ZooKeeper clients to ${host}:${clientPort}`,
    ...(adminPort === null ? [] : [`, look at ${http}`]),
    `; data in ${files.dataDir}, Ctrl-C stops.`,
  ];
  if (isLocal)
    parts.push(
      "\nOnly this machine can connect. To let others in, pass --address 0.0.0.0 (to npm start, after --).",
    );
  return parts.join("");
}
