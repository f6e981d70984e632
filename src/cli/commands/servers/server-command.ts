import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { ScriptEnvironment } from "../../installation/script-environment.ts";

/**
 * The argument that makes the program run as a server instead of a control script. It is the name of Apache's main
 * class, so that existing process checks such as `pgrep -f QuorumPeerMain` keep working.
 */
export const SERVER_MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";

/** Returns the JVM-style flags of a server in this environment. */
export function systemFlags({ logDir, logFile, serverFlags }: ScriptEnvironment): string[] {
  return [`-Dzookeeper.log.dir=${logDir}`, `-Dzookeeper.log.file=${logFile}`, ...serverFlags];
}

/** Returns the program and the arguments that run a server in this environment. */
export function serverCommand(environment: ScriptEnvironment): string[] {
  const { heapMiB, configFile } = environment;
  const program = serverProgram(heapMiB === null ? [] : [`--max-old-space-size=${heapMiB}`]);
  return [...program, ...systemFlags(environment), SERVER_MAIN, configFile];
}

/** Returns {@link serverCommand} with the redirections of `start`, ready for a shell. */
export function shellCommandLine(environment: ScriptEnvironment): string {
  const isWindows = process.platform === "win32";
  const quote = (arg: string): string => `"${isWindows ? arg : arg.replace(/["\\$`]/g, "\\$&")}"`;
  const command = serverCommand(environment).map(quote).join(" ");
  return `${command} > ${quote(environment.outFile)} 2>&1 < ${isWindows ? "NUL" : "/dev/null"}`;
}

/**
 * Returns the Node executable, the given Node flags and `dist/bin/zk-server.js`. That is located relative to this code,
 * which is bundled into `dist/bin` or `dist/lib`.
 */
export function serverProgram(nodeFlags: readonly string[] = []): string[] {
  const program = join(dirname(fileURLToPath(import.meta.url)), "..", "bin", "zk-server.js");
  return [process.execPath, ...nodeFlags, program];
}

/** Returns the path of this installation's `zkServer.sh` (`zkServer.cmd` on Windows), for use in messages. */
export function serverScript(): string {
  const name = process.platform === "win32" ? "zkServer.cmd" : "zkServer.sh";
  return join(dirname(serverProgram().at(-1)!), "..", "..", "bin", name);
}
