import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { ConfigError } from "../../../config/config-error.ts";
import { respondingHolderOf } from "../../../storage/directory/directory-lock.ts";
import { fileProblem } from "../../installation/file-problems.ts";
import {
  isAlive,
  isServerOf,
  isShell,
  isZooKeeper,
  pidFileOf,
  readPid,
  removePidFile,
} from "../../installation/pid-file.ts";
import {
  type DirectoryHolder,
  runningServerOf,
  unknownServerWarning,
  verboseHolderOf,
} from "../../installation/running-server.ts";
import type { ServerVerb } from "../../installation/script-environment.ts";

const POLL_MS = 10;

/** How long to wait for the server to exit. If it takes longer, the operator should investigate. */
const TIMEOUT_MS = 60_000;

/** `zkServer.sh stop`: asks the server to shut down and waits until it has exited. */
export const stop: ServerVerb = async ({ environment, output }) => {
  output.out("Stopping zookeeper ... ");
  const pidFile = pidFileOf(environment);
  const findServer = (): Promise<DirectoryHolder | undefined> =>
    runningServerOf(environment.configFile, verboseHolderOf(output));
  if (!existsSync(pidFile)) {
    output.out(`no zookeeper to stop (could not find file ${pidFile})\n`);
    output.err(await findServer().then(othersServer, unknownServerWarning));
    return 0;
  }
  const pid = readPid(pidFile);
  const failed = (reason: string): number => {
    output.err(reason);
    output.out("FAILED TO STOP\n");
    return 1;
  };
  // A program that embeds a server, or a renamed executable, is recognised only by its lock on the data directory.
  const holdsData = async (): Promise<boolean> =>
    (await runningServerOf(environment.configFile, respondingHolderOf).catch(() => undefined))?.pid === pid;
  if (
    pid === undefined ||
    !(isServerOf(environment.configFile, pid, environment.pidFile) || (await holdsData()))
  ) {
    const reason =
      pid === undefined
        ? "it names no process"
        : `process ${pid} is ${isZooKeeper(pid) ? "the server of another configuration" : "not a server"}`;
    output.err(`${pidFile} is left over: ${reason}\n`);
    try {
      const running = await findServer();
      if (running !== undefined) return failed(othersServer(running));
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      // With ZOOPIDFILE, scripts can call `stop` without a readable configuration, and rely on Apache's exit code.
      output.out("nothing was stopped\n");
      output.err(unknownServerWarning(error));
      return 0;
    }
  } else if (isShell(pid)) {
    return failed(
      `process ${pid} is a shell that runs the server. Put the server's own pid into ${pidFile}\n`,
    );
  } else {
    try {
      process.kill(pid, "SIGTERM");
    } catch (error) {
      return failed(`process ${pid} cannot be stopped: ${(error as Error).message}\n`);
    }
    if (!(await hasEnded(pid)))
      return failed(`process ${pid} has not ended after ${TIMEOUT_MS / 1000} s; see its log\n`);
  }
  try {
    removePidFile(pidFile);
  } catch (error) {
    // A stale pid file is harmless, because its pid is verified before use.
    output.err(`${fileProblem(error) ?? String(error)}\n`);
  }
  output.out("STOPPED\n");
  return 0;
};

/**
 * Describes a running server that the pid file does not name. It may be managed by something else, such as systemd, so
 * it is reported but not stopped.
 */
function othersServer(running: DirectoryHolder | undefined): string {
  if (running === undefined) return "";
  const { directory, name, pid } = running;
  const command = pid === undefined ? "" : `, or with: kill ${pid}`;
  return `${directory} is in use by ${name}, which is not named in the pid file. Stop it where it was started${command}\n`;
}

async function hasEnded(pid: number): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < TIMEOUT_MS; waitedMs += POLL_MS) {
    if (!isAlive(pid)) return true;
    await sleep(POLL_MS);
  }
  return false;
}
