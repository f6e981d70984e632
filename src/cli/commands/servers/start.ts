import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, readFileSync } from "node:fs";
import type { Readable } from "node:stream";
import { respondingHolderOf } from "../../../storage/directory/directory-lock.ts";
import { isOutOfSpace } from "../../../storage/disk-errors.ts";
import { fileProblem } from "../../installation/file-problems.ts";
import { isServerOf, pidFileOf, readPid, removePidFile, writePid } from "../../installation/pid-file.ts";
import { runningServerOf } from "../../installation/running-server.ts";
import type { ScriptEnvironment, ServerVerb } from "../../installation/script-environment.ts";
import { uncreatedDirectory } from "../../installation/uncreated-directory.ts";
import { HANGUP_VARIABLE } from "../../process/end-on-signal.ts";
import { OUT_FILE_VARIABLE, openOutFile } from "../../process/out-file.ts";
import { READY_DESCRIPTOR, READY_DESCRIPTOR_VARIABLE } from "../../process/readiness.ts";
import { serverCommand } from "./server-command.ts";

/**
 * How long to wait for the server to become ready. If it is still alive after that, it is assumed to be recovering a
 * large data set. Apache's script checks after one second.
 */
const TIMEOUT_MS = 10_000;

/** Lines of the server's output that are shown when it did not come up. */
const SHOWN_LINES = 8;

/**
 * `zkServer.sh start`: starts a server in the background. It returns as soon as the server is serving or has exited,
 * whereas Apache's script always waits one second.
 */
export const start: ServerVerb = async ({ environment, output }) => {
  output.out("Starting zookeeper ... ");
  const pidFile = pidFileOf(environment);
  const running = readPid(pidFile);
  if (running !== undefined && isServerOf(environment.configFile, running, environment.pidFile)) {
    output.out(`already running as process ${running}.\n`);
    return 1;
  }
  // The server takes the lock itself, and reports a holder or an unreadable directory that this check misses.
  const other = await runningServerOf(environment.configFile, respondingHolderOf).catch(() => undefined);
  if (other !== undefined) {
    output.out(`already running as ${other.name}.\n`);
    output.err(`It uses ${other.directory}. If it is another server, give this one a dataDir of its own.\n`);
    return 1;
  }
  let outDescriptor: number;
  try {
    outDescriptor = openOutFile(environment);
  } catch (error) {
    output.out("FAILED TO START\n");
    output.err(`${(error as Error).message}. Set ZOO_LOG_DIR to a directory that can be written.\n`);
    return 1;
  }
  const server = launch(environment, outDescriptor);
  let isUp: boolean;
  try {
    await once(server, "spawn");
    const pid = server.pid ?? 0;
    // A simultaneous start may have written the file. Only the server that gets the data directory replaces that pid.
    const rival = readPid(pidFile);
    if (rival === undefined || !isServerOf(environment.configFile, rival, environment.pidFile))
      writePidIfRoom(pidFile, pid);
    isUp = await cameUp(server);
    if (isUp && readPid(pidFile) !== pid) writePid(pidFile, pid);
  } catch (error) {
    await end(server);
    output.out("FAILED TO WRITE PID\n");
    output.err(`${fileProblem(error) ?? String(error)}\n`);
    // By default the pid file is in dataDir.
    const uncreated = environment.pidFile ? undefined : uncreatedDirectory(environment.configFile);
    if (uncreated !== undefined) output.err(`${uncreated}\n`);
    return 1;
  }
  if (isUp) {
    output.out("STARTED\n");
    return 0;
  }
  if ([server.pid, undefined].includes(readPid(pidFile))) removePidFile(pidFile);
  output.out("FAILED TO START\n");
  // A server that crashes or is killed writes nothing about it.
  const cause = server.signalCode === null ? "" : `  the server was ended by ${server.signalCode}\n`;
  output.err(`${lastLines(environment.outFile)}${cause}see ${environment.outFile}\n`);
  return 1;
};

/** On a full disk, the server's purge may make room for a later attempt. */
function writePidIfRoom(pidFile: string, pid: number): void {
  try {
    writePid(pidFile, pid);
  } catch (error) {
    if (!isOutOfSpace(error)) throw error;
  }
}

function launch(environment: ScriptEnvironment, outDescriptor: number): ChildProcess {
  const [program = process.execPath, ...args] = serverCommand(environment);
  const server = spawn(program, args, {
    // Run the server in its own session, so that it outlives the terminal.
    detached: true,
    stdio: ["ignore", outDescriptor, outDescriptor, "pipe"],
    env: {
      ...process.env,
      [OUT_FILE_VARIABLE]: environment.outFile,
      [HANGUP_VARIABLE]: "ignore",
      [READY_DESCRIPTOR_VARIABLE]: String(READY_DESCRIPTOR),
    },
  });
  closeSync(outDescriptor);
  return server;
}

/** Stops the process, if it was spawned, and waits for it to exit, so that the user can start another immediately. */
async function end(server: ChildProcess): Promise<void> {
  if (!server.kill()) return;
  server.ref();
  await new Promise((resolve) => server.once("exit", resolve));
}

/**
 * Resolves with true if the server reports that it is ready or is still alive at the timeout, and false if it exits.
 */
function cameUp(server: ChildProcess): Promise<boolean> {
  const readiness = server.stdio[READY_DESCRIPTOR] as Readable;
  return new Promise((resolve) => {
    const decide = (isUp: boolean): void => {
      clearTimeout(timeout);
      readiness.destroy();
      server.unref();
      resolve(isUp);
    };
    const timeout = setTimeout(() => decide(true), TIMEOUT_MS);
    readiness.once("data", () => decide(true));
    server.once("exit", () => decide(false));
  });
}

function lastLines(path: string): string {
  const lines = readFileSync(path, "utf8").trimEnd().split("\n").slice(-SHOWN_LINES);
  return lines.map((line) => `  ${line}\n`).join("");
}
