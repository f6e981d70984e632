import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { constants } from "node:os";
import type { Writable } from "node:stream";
import { performance, sleep } from "../../../base/real-time.ts";
import { CliError } from "../../frame/cli-error.ts";
import type { Variables } from "../../installation/script-environment.ts";
import { HANGUP_VARIABLE, stopSignals } from "../../process/end-on-signal.ts";

const IS_WINDOWS = process.platform === "win32";
const POLL_MS = 20;

/** The signals that are passed on to the command. Node.js keeps SIGUSR1 for its debugger. */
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

/**
 * Starts a helper that kills the process group if this process dies, for example by SIGKILL, because its lock then
 * expires. It reads the group's id from the returned stream, and a second line dismisses it.
 */
function startWatchdog(): Writable | undefined {
  if (IS_WINDOWS) return undefined;
  const script = 'read group && { read done || kill -s KILL -- "-$group"; }';
  const helper = spawn("/bin/sh", ["-c", script], { stdio: ["pipe", "ignore", "ignore"], detached: true });
  // An image without a shell has no watchdog.
  return helper.on("error", () => {}).stdin.on("error", () => {});
}

/** A command in a process group of its own, so that stopping it also stops the processes that it has started. */
export class SupervisedCommand {
  /** Rejects with a CliError if the program cannot be started. */
  readonly exitCode: Promise<number>;
  readonly #child: ChildProcess;

  constructor([program = "", ...args]: readonly string[], env: Variables) {
    const watchdog = startWatchdog();
    this.#child = spawn(program, args, { env, stdio: "inherit", detached: !IS_WINDOWS });
    if (this.#child.pid === undefined) watchdog?.end();
    else watchdog?.write(`${this.#child.pid}\n`);
    this.#child.once("exit", () => watchdog?.end("\n"));
    this.exitCode = new Promise((resolve, reject) => {
      this.#child.once("exit", (code, signal) => resolve(code ?? exitCodeOfSignal(signal!)));
      this.#child.once("error", ({ code }: NodeJS.ErrnoException) =>
        reject(
          new CliError(
            `Cannot run ${program}: ${code === "ENOENT" ? "not found" : code}`,
            code === "ENOENT" ? 127 : 126,
          ),
        ),
      );
    });
  }

  /** Whether the command catches or ignores SIGHUP, which is the lowest bit of each mask. Only Linux tells. */
  get handlesHangup(): boolean {
    try {
      return /^Sig(Cgt|Ign):.*[13579bdf]$/m.test(readFileSync(`/proc/${this.#child.pid}/status`, "utf8"));
    } catch {
      return false;
    }
  }

  /** Sends SIGTERM, and SIGKILL to whatever is left after `graceMs`. Resolves when the command has exited. */
  async stop(graceMs: number): Promise<void> {
    const deadline = performance.now() + graceMs;
    this.signal("SIGTERM");
    while (this.signal(0) && performance.now() < deadline) await sleep(POLL_MS);
    this.signal("SIGKILL");
    await this.exitCode;
  }

  /** Sends a signal to all its processes, and returns whether one was there to receive it. */
  signal(signal: NodeJS.Signals | 0): boolean {
    const { pid, exitCode } = this.#child;
    if (pid === undefined) return false;
    if (IS_WINDOWS) {
      // Windows has no signals, and its console passes Ctrl-C to the command itself.
      if (exitCode === null && signal !== 0 && signal !== "SIGINT")
        spawnSync("taskkill", ["/pid", `${pid}`, "/t", "/f"]);
      return false;
    }
    try {
      return process.kill(-pid, signal);
    } catch {
      return false;
    }
  }
}
