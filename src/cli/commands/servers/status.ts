import { NOT_SERVING } from "../../../admin/not-serving.ts";
import {
  fieldsInSrvr,
  NEXT_STEPS,
  safetyIn,
  safetyText,
  UNVERIFIED_VOTER,
  unverifiedVoterTexts,
} from "../../../admin/safety-report.ts";
import { ConfigError } from "../../../config/config-error.ts";
import { condition } from "../../../monitor/health/conditions.ts";
import { printable } from "../../../tools/printable.ts";
import { queryOverTls, sendFourLetterWord } from "../../../transport/dialling/four-letter-client.ts";
import { isServerOf, pidFileOf, readPid } from "../../installation/pid-file.ts";
import { runningServerOf, unknownServerWarning, verboseHolderOf } from "../../installation/running-server.ts";
import type { ScriptEnvironment, ServerVerb } from "../../installation/script-environment.ts";
import type { Output } from "../../print/output.ts";
import { type ClientPortAddress, locateClientPort } from "./client-port.ts";

const TIMEOUT_MS = 5000;

const tlsNote = (port: string, problem: string): string[] => [
  " ",
  `Note: We used secureClientPort (${port}) to establish connection, but we failed:`,
  `  ${problem}`,
  "  The command uses the server's own stores, unless CLIENT_JVMFLAGS names others with",
  "  -Dzookeeper.ssl.keyStore.location=FILE -Dzookeeper.ssl.trustStore.location=FILE.",
  " ",
];

/** `zkServer.sh status`: queries the server on the configured client port for its mode. */
export const status: ServerVerb = async ({ environment, output }) => {
  const { lines, found } = locateClientPort(environment.configFile);
  for (const line of lines) output.out(`${line}\n`);
  if (found === undefined) return 1;
  const { host, port, isSecure } = found;
  output.out(`Client port found: ${port}. Client address: ${host}. Client SSL: ${isSecure}.\n`);
  const response = await queryServer(found, environment).catch((error: Error) => {
    if (isSecure) output.out(`${tlsNote(port, error.message).join("\n")}\n`);
    return undefined;
  });
  const mode = response?.split("\n").find((line) => line.startsWith("Mode: "));
  const fields = fieldsInSrvr(response ?? "");
  const safety = safetyIn(fields);
  if (mode !== undefined) output.out(`${mode}\n`);
  if (safety !== undefined) output.out(`${printable(safetyText(safety))}\n`);
  else if (mode === undefined) output.out(`${await explain(response, found, environment, output)}\n`);
  if ("set_aside_doubtful" in fields)
    output.out(`It has set aside txns that may have been acknowledged. ${NEXT_STEPS.doubtful}\n`);
  for (const text of unverifiedVoterTexts(fields)) output.out(`${text} ${UNVERIFIED_VOTER.fix}\n`);
  return mode === undefined ? 1 : 0;
};

/** The server's response to `srvr`. Rejects when there is none. */
async function queryServer(
  { host, port, isSecure }: ClientPortAddress,
  environment: ScriptEnvironment,
): Promise<string> {
  if (!isSecure) return sendFourLetterWord(host, Number(port), "srvr", TIMEOUT_MS);
  const { statusTls } = await import("./status-tls.ts");
  return queryOverTls({ host, port: Number(port), tls: statusTls(environment) }, "srvr", TIMEOUT_MS);
}

/** Explains why there is no mode to report. Apache's script always says that the server is probably not running. */
async function explain(
  response: string | undefined,
  { host, port, isSecure }: ClientPortAddress,
  environment: ScriptEnvironment,
  output: Output,
): Promise<string> {
  if (response?.startsWith(NOT_SERVING))
    return `It is running, but does not serve: it waits for a quorum. ${condition("no-quorum").fix}`;
  if (response !== undefined && response !== "")
    return `${host}:${port} is in use, but not by a ZooKeeper server: stop it, or choose another clientPort.`;
  const running = await runningServer(environment, output);
  if (running === undefined) return "Error contacting service. It is probably not running.";
  if (isSecure) return `${running} is running, but ${host}:${port} did not answer over TLS.`;
  return `${running} is running, but ${host}:${port} is not open. It may still be reading its data: see ${environment.outFile}`;
}

/** Names the running server: by its pid file if that is readable, or else by the lock on its data directory. */
async function runningServer(environment: ScriptEnvironment, output: Output): Promise<string | undefined> {
  try {
    const pid = readPid(pidFileOf(environment));
    if (pid !== undefined && isServerOf(environment.configFile, pid)) return `Process ${pid}`;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
  }
  try {
    const running = await runningServerOf(environment.configFile, verboseHolderOf(output));
    return running && `${running.name[0]!.toUpperCase()}${running.name.slice(1)}`;
  } catch (error) {
    output.err(unknownServerWarning(error));
    return undefined;
  }
}
