import { setTimeout as sleep } from "node:timers/promises";
import { ConfigError } from "../../../../config/config-error.ts";
import { rememberMembers } from "../../../../monitor/remembered-members.ts";
import { CliError, CliExit } from "../../../frame/cli-error.ts";
import type { Invocation } from "../../../frame/definition.ts";
import { addressesOf } from "../../../frame/members.ts";
import type { Output } from "../../../print/output.ts";
import { serverStopSignals } from "../../../process/end-on-signal.ts";
import { serverVariableHint } from "../local-settings.ts";
import { SERVER_MAIN, serverProgram, serverScript } from "../server-command.ts";
import { chooseAdminPort, choosePorts, requireFree } from "./choose-ports.ts";
import {
  adminUrlOf,
  connectStringOf,
  findEnsemble,
  LocalEnsembleError,
  type LocalMember,
  makeEnsemble,
} from "./ensemble-directory.ts";
import type { LocalProxy } from "./local-proxy.ts";
import { MemberProcess } from "./member-process.ts";

/** The options of `menagerie ensemble`, as given on the command line. */
export interface EnsembleFlags {
  readonly dataDir: string;
  readonly basePort?: string;
  readonly proxy?: boolean;
  readonly proxyPort?: string;
}

const SIZE_MAX = 9;
const PORT_MAX = 65_535;
/** How often the servers are polled for their roles. */
const POLL_INTERVAL_MS = 250;
/** The status of a server whose original process has exited, unless a manually started one is serving on its port. */
const GONE = "serves nobody";
/** The number of log lines shown when a server exits unexpectedly. */
const SHOWN_LINES = 4;

/**
 * `menagerie ensemble N`: runs an ensemble of N server processes on this machine until Ctrl-C. The directories and
 * configuration files are created on the first run and reused afterwards. Resolves with the exit code.
 */
export async function ensemble({ args, flags, output }: Invocation<EnsembleFlags>): Promise<number> {
  const { dataDir: dir, basePort, proxy: hasProxy, proxyPort } = flags;
  let processes: MemberProcess[];
  let proxy: LocalProxy | undefined;
  try {
    if (dir === "") throw new LocalEnsembleError("--data-dir is empty: name a directory");
    const size = numberIn(args[0]!, 1, SIZE_MAX, "the number of servers");
    const port =
      basePort === undefined ? undefined : numberIn(basePort, 1, PORT_MAX - 1707 - SIZE_MAX, "--base-port");
    const listen = proxyPort === undefined ? undefined : numberIn(proxyPort, 0, PORT_MAX, "--proxy-port");
    const found = findEnsemble(dir, size);
    const members = found ?? (await newEnsemble(dir, size, port));
    const [first] = members;
    if (port !== undefined && first?.clientPort !== port) {
      throw new LocalEnsembleError(
        `the ensemble in ${dir} is on port ${first?.clientPort}: leave --base-port out, or make another one with --data-dir`,
      );
    }
    if (found !== undefined) await requireFree(dir, found);
    if (hasProxy || listen !== undefined)
      proxy = await (await import("./local-proxy.ts")).startLocalProxy(members, listen);
    processes = members.map((member) => new MemberProcess(member, [...serverProgram(), SERVER_MAIN]));
  } catch (error) {
    throw new CliError(problemIn(error, dir), CliExit.badConfiguration);
  }
  return run(processes, proxy, output);
}

async function newEnsemble(
  dir: string,
  size: number,
  clientPort: number | undefined,
): Promise<LocalMember[]> {
  const ports = await choosePorts(size, clientPort);
  return makeEnsemble(dir, size, ports, await chooseAdminPort(size, ports));
}

/**
 * Returns the message for an expected error.
 * @throws the error itself if it is unexpected
 */
function problemIn(error: unknown, dir: string): string {
  if (error instanceof LocalEnsembleError || error instanceof ConfigError) return error.message;
  if (error instanceof Error && "syscall" in error)
    return `the ensemble cannot be kept in ${dir}: ${error.message}. Choose another --data-dir`;
  throw error;
}

function numberIn(text: string, min: number, max: number, what: string): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  throw new LocalEnsembleError(`${what} is "${text}": it must be ${min} to ${max}`);
}

/** Reports the servers' status until the user stops them or all have exited. Resolves with the exit code. */
async function run(
  processes: readonly MemberProcess[],
  proxy: LocalProxy | undefined,
  output: Output,
): Promise<number> {
  const members = processes.map(({ member }) => member);
  rememberMembers(addressesOf(connectStringOf(members)), process.env);
  output.out(`Connect clients to ${connectStringOf(members)}\n`);
  if (proxy !== undefined)
    output.out(`Or to the proxy at ${proxy.address}, to stay connected when a server stops\n`);
  for (const { member, pid } of processes) {
    output.out(`server ${member.sid}: process ${pid}, everything in ${member.directory}\n`);
  }
  const dashboards = members.flatMap(({ adminPort }) => (adminPort ? `${adminUrlOf(adminPort)}/` : []));
  output.out(
    dashboards.length > 0
      ? `Dashboard: ${dashboards.join(" or ")}\n`
      : `To see it in a browser: menagerie dashboard ${connectStringOf(members)}\n`,
  );
  output.out(serverVariableHint(connectStringOf(members)));
  output.out("Ctrl-C stops all of them.\n");
  const end = { isRequested: false, hasEnded: false };
  const stopped = new Promise<void>((resolve) => {
    for (const signal of serverStopSignals(process.env)) {
      process.on(signal, () => {
        end.isRequested = true;
        resolve();
      });
    }
  });
  const watched = processes.map((each) => watch(each, output, end));
  await Promise.race([stopped, Promise.all(processes.map(({ ended }) => ended))]);
  end.hasEnded = true;
  await proxy?.stop();
  await Promise.all(processes.map((each) => each.stop()));
  const othersRan = await Promise.all(watched);
  output.out(othersRan.includes(true) ? "The others have ended.\n" : "All servers have ended.\n");
  return end.isRequested ? 0 : 1;
}

/**
 * Prints a line whenever a server changes its role or exits unexpectedly. It keeps polling after an exit, because the
 * user may restart the server manually. Resolves with true if such a restarted server is still running.
 */
async function watch(
  server: MemberProcess,
  output: Output,
  end: { readonly isRequested: boolean; readonly hasEnded: boolean },
): Promise<boolean> {
  const { sid, configFile } = server.member;
  const print = (what: string): void => output.out(`${timeOfDay()} server ${sid}: ${what}\n`);
  let before: string | undefined;
  let isOther = false;
  const reported = server.ended.then((how) => {
    if (end.isRequested) return;
    print(how);
    before = GONE;
    const lines = server.lastLines(SHOWN_LINES);
    for (const line of lines) output.out(`  ${line}\n`);
    if (lines.length === 0) output.out(`  nothing is in ${server.logFile}: is the disk full?\n`);
    output.out(`  to start it again: ${serverScript()} start ${configFile}\n`);
  });
  while (!end.hasEnded) {
    const hadEnded = server.hasEnded;
    const now = (await server.role()) ?? (hadEnded ? GONE : "looking for a leader");
    if (end.hasEnded) break;
    // If the process exited during the poll, the response is out of date, so ignore it.
    if (hadEnded === server.hasEnded) {
      isOther = hadEnded && now !== GONE;
      if (now !== before) print(now);
      before = now;
    }
    await Promise.race([sleep(POLL_INTERVAL_MS), ...(server.hasEnded ? [] : [server.ended])]);
  }
  await reported;
  if (isOther)
    print(`keeps running, because it was started manually; to stop it: ${serverScript()} stop ${configFile}`);
  return isOther;
}

function timeOfDay(): string {
  return new Date().toTimeString().slice(0, 8);
}
