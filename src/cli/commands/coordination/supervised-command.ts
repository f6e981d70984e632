import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { closeSync, openSync } from "node:fs";
import { constants } from "node:os";
import { clearTimeout, performance, setTimeout, sleep } from "../../../base/real-time.ts";
import {
  hangupDisposition,
  listProcesses,
  type RunningProcess,
  sendSignal,
  withDescendants,
} from "../../../tools/process-tree.ts";
import { CliError } from "../../frame/cli-error.ts";
import type { Variables } from "../../installation/script-environment.ts";
import { HANGUP_VARIABLE, stopSignals } from "../../process/end-on-signal.ts";
import { isUnkillable } from "./other-users.ts";
import { hasOurOutput, hasVariable } from "./process-traits.ts";
import { startWatchdog } from "./watchdog.ts";

const IS_WINDOWS = process.platform === "win32";
const POLL_MS = 20;
/** After this long, a wait for processes is reported, and they are listed less often. */
const LONG_WAIT_MS = 1000;
const SLOW_POLL_MS = 200;
/** The signals that ask the command to end. Others, such as SIGHUP, may ask it to reload. */
const ENDING_SIGNALS: readonly NodeJS.Signals[] = ["SIGTERM", "SIGINT", "SIGQUIT", "SIGKILL"];

/** The signals that are passed on to the command, and that end this process while there is none. */
export function forwardedSignals(variables: Variables): NodeJS.Signals[] {
  if (IS_WINDOWS) return stopSignals(variables);
  // To the main process of a container or a systemd unit, SIGHUP is a request to reload.
  const isService = process.pid === 1 || variables.SYSTEMD_EXEC_PID === String(process.pid);
  return [
    ...stopSignals(isService ? { [HANGUP_VARIABLE]: "stop", ...variables } : variables),
    "SIGQUIT",
    "SIGUSR2",
  ];
}

/** Without a controlling terminal there are no hangups, so a SIGHUP is somebody's request. */
export function hasControllingTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    return false;
  }
}

/** The exit code that a shell reports for a process that a signal has ended. */
export function exitCodeOfSignal(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

export interface SupervisionOptions {
  /** Is told of processes that outlive the program. */
  readonly onWarning?: (text: string) => void;
  /** Whether a program that exits by itself may leave any process running, because no lock has to cover it. */
  readonly allowsBackground?: boolean;
  /** Whether even the processes that have detached themselves must end before the command counts as ended. */
  readonly awaitsServices?: boolean;
}

/**
 * A program and the processes that it starts. The program leads a session of its own, by which those are found even if
 * their parent has died, or if they have formed another process group, as `timeout` does.
 */
export class SupervisedCommand {
  /**
   * Resolves with the program's exit code once its other processes have ended too, so that a lock can pass on. Rejects
   * with a CliError if the program cannot be started.
   */
  readonly exitCode: Promise<number>;
  readonly #child: ChildProcess;
  readonly #options: SupervisionOptions;
  /** The program's session, and those that its descendants have been seen to create. */
  #sessions: ReadonlySet<number>;
  /** The ending signals that have been sent. */
  readonly #sent = new Set<NodeJS.Signals>();
  /** An environment variable that only its processes have. It finds those that have left both session and parent. */
  readonly #marker: string | undefined;
  #hasEnded = false;

  constructor([program = "", ...args]: readonly string[], env: Variables, options: SupervisionOptions = {}) {
    if (program === "") throw new CliError("Cannot run a command with an empty name.");
    const watchdog = startWatchdog();
    this.#options = options;
    if (options.awaitsServices) this.#marker = `MENAGERIE_RUN_${randomBytes(8).toString("hex")}`;
    const marked = this.#marker === undefined ? env : { ...env, [this.#marker]: "1" };
    this.#child = spawn(program, args, { env: marked, stdio: "inherit", detached: !IS_WINDOWS });
    const { pid } = this.#child;
    this.#sessions = new Set(pid === undefined ? [] : [pid]);
    if (pid === undefined) watchdog?.end();
    else watchdog?.write(`${pid}\n`);
    this.exitCode = exitCodeOf(this.#child).then(async (code) => {
      if (!IS_WINDOWS) await this.#awaitRemaining();
      this.#hasEnded = true;
      watchdog?.end("\n");
      return code;
    });
  }

  /** False if the program is missing or cannot be run. */
  get hasStarted(): boolean {
    return this.#child.pid !== undefined;
  }

  /** Whether the program catches or ignores SIGHUP. */
  get handlesHangup(): boolean {
    return this.#child.pid !== undefined && hangupDisposition(this.#child.pid) !== "default";
  }

  /** Names the processes that belong to another user, if there are any. */
  get unkillable(): string | undefined {
    if (IS_WINDOWS || !this.hasStarted) return undefined;
    const others = this.#processes().filter(({ pid }) => isUnkillable(pid));
    return others.length === 0 ? undefined : describe(others);
  }

  /** Sends SIGTERM, and SIGKILL to whatever is left after `graceMs`. Resolves when all processes have ended. */
  async stop(graceMs: number): Promise<void> {
    this.signal("SIGTERM");
    const timer = setTimeout(() => this.signal("SIGKILL"), graceMs);
    await this.exitCode.finally(() => clearTimeout(timer));
  }

  /** Sends an ending signal to all processes, and any other to the program's process group. */
  signal(signal: NodeJS.Signals): void {
    const { pid, exitCode } = this.#child;
    if (pid === undefined || this.#hasEnded) return;
    if (IS_WINDOWS) {
      // Windows has no signals, and its console passes Ctrl-C to the command itself.
      if (exitCode === null && signal !== "SIGINT") spawnSync("taskkill", ["/pid", `${pid}`, "/t", "/f"]);
      return;
    }
    // List first: if the signal ends a parent, nothing links its children in other sessions to the command any more.
    const groups = new Set([pid, ...this.#processes().map(({ group }) => group)]);
    const isEnding = ENDING_SIGNALS.includes(signal);
    if (isEnding) this.#sent.add(signal);
    for (const group of isEnding ? groups : [pid]) sendSignal(-group, signal);
  }

  async #awaitRemaining(): Promise<void> {
    const { onWarning, allowsBackground } = this.#options;
    const { signalCode, spawnfile } = this.#child;
    const wasInterrupted = this.#sent.size > 0 || signalCode !== null;
    if (!wasInterrupted && allowsBackground) return;
    // The background jobs of a shell ignore SIGINT and SIGQUIT, so they have not been asked to end yet.
    if (wasInterrupted && !this.#sent.has("SIGTERM")) this.signal("SIGTERM");
    const beganMs = performance.now();
    let isReported = false;
    for (let awaited = this.#awaited(); awaited.length > 0; awaited = this.#awaited()) {
      if (this.#sent.has("SIGKILL")) this.signal("SIGKILL");
      if (!isReported && performance.now() - beganMs >= LONG_WAIT_MS) {
        const advice = wasInterrupted ? "" : " To leave a service running, pass --wait-for command.";
        onWarning?.(
          `${spawnfile} has exited. Waiting for what it has started: ${describe(awaited)}.${advice}`,
        );
        isReported = true;
      }
      await sleep(isReported ? SLOW_POLL_MS : POLL_MS);
    }
    const services = this.#processes().filter(({ session }) => session === this.#child.pid);
    if (services.length > 0)
      onWarning?.(
        `${spawnfile} has left ${describe(services)} running in the background, which the lock no longer covers.`,
      );
  }

  /** The processes that must end before the command counts as ended. After an ending signal, that is all of them. */
  #awaited(): RunningProcess[] {
    const awaitsAll = this.#sent.size > 0 || this.#options.awaitsServices;
    const list = (): RunningProcess[] =>
      this.#processes().filter((each) => awaitsAll || !this.#isService(each));
    const awaited = list();
    // A listing is not atomic, and misses a process that forks and exits meanwhile. The next one has its child.
    return awaited.length > 0 ? awaited : list();
  }

  /**
   * A deployment script may start a service, and waiting for that would hold the lock for ever. A service is a process
   * that was detached in one of the usual ways: by `setsid`, by `nohup`, or by redirecting its standard output.
   */
  #isService({ pid, session }: RunningProcess): boolean {
    return session !== this.#child.pid || hangupDisposition(pid) === "ignored" || !hasOurOutput(pid);
  }

  #processes(): RunningProcess[] {
    const pid = this.#child.pid!;
    const all = listProcesses();
    if (all === undefined)
      return sendSignal(-pid, 0) ? [{ pid, parent: process.pid, group: pid, session: pid }] : [];
    const marker = this.#marker;
    const found = withDescendants(
      all,
      (each) => this.#sessions.has(each.session) || (marker !== undefined && hasVariable(each.pid, marker)),
    );
    // Other sessions are forgotten once they are empty, because an unrelated process may get their number.
    this.#sessions = new Set([pid, ...found.map(({ session }) => session)]);
    return found;
  }
}

function exitCodeOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve, reject) => {
    child.once("exit", (code, signal) => resolve(code ?? exitCodeOfSignal(signal!)));
    child.once("error", ({ code }: NodeJS.ErrnoException) =>
      reject(
        new CliError(
          `Cannot run ${child.spawnfile}: ${code === "ENOENT" ? "not found" : code}`,
          code === "ENOENT" ? 127 : 126,
        ),
      ),
    );
  });
}

function describe(processes: readonly RunningProcess[]): string {
  return `${processes.length === 1 ? "process" : "processes"} ${processes.map(({ pid }) => pid).join(", ")}`;
}
