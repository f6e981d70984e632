import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { ScriptEnvironment } from "./script-environment.ts";

/**
 * The argument that makes the program run as a server instead of a control script. It is the name of Apache's main
 * class, so that existing process checks such as `pgrep -f QuorumPeerMain` keep working.
 */
export const SERVER_MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";

/** Returns the JVM-style flags and the main class's arguments for a server in this environment. */
export function processLine(environment: ScriptEnvironment): {
  readonly flags: string[];
  readonly args: string[];
} {
  const { logDir, logFile, requiresData, serverFlags, configFile } = environment;
  const flags = [
    `-Dzookeeper.log.dir=${logDir}`,
    `-Dzookeeper.log.file=${logFile}`,
    ...(requiresData ? ["-Dzookeeper.datadir.autocreate=false"] : []),
    ...serverFlags,
  ];
  return { flags, args: [configFile] };
}

/** Returns the arguments that run a server in this environment: flags, main class and configuration file. */
export function serverArgs(environment: ScriptEnvironment): string[] {
  const { flags, args } = processLine(environment);
  return [...flags, SERVER_MAIN, ...args];
}

/**
 * Returns the command that precedes {@link serverArgs}: Node, its flags and the program. The program is always
 * `dist/bin/zk-server.js`. It is located relative to this code, which is bundled into `dist/bin` or `dist/chunks`.
 */
export function programArgs({ heapMiB }: ScriptEnvironment): string[] {
  return serverProgram(heapMiB === null ? [] : [`--max-old-space-size=${heapMiB}`]);
}

/** Returns the Node executable, the given Node flags and the path of the server program. */
export function serverProgram(nodeFlags: readonly string[] = []): string[] {
  const program = join(dirname(fileURLToPath(import.meta.url)), "..", "bin", "zk-server.js");
  return [process.execPath, ...nodeFlags, program];
}

/** Returns the path of this installation's `zkServer.sh` (`zkServer.cmd` on Windows), for use in messages. */
export function serverScript(): string {
  const name = process.platform === "win32" ? "zkServer.cmd" : "zkServer.sh";
  return join(dirname(serverProgram().at(-1)!), "..", "..", "bin", name);
}
