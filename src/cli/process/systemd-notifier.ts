import type { Log, Timer } from "../../base/ports.ts";
import { clearTimeout, setTimeout } from "../../base/real-time.ts";
import type { Variables } from "../installation/script-environment.ts";

const POLL_MS = 1000;
/** From this version on, `systemd-notify` waits until systemd has read its message. */
const FIRST_RELIABLE_VERSION = 246;
/** A message that may have been dropped is repeated at each of this many polls, and then once in that many. */
const EAGER_REPEATS = 30;

/** RHEL 8 always has the first, for its package manager. */
const PYTHONS = ["/usr/libexec/platform-python", "python3", "python"];
/** Sends its argument to systemd, and stays alive so that systemd can find the sender's unit. */
const SEND_AND_STAY = `import sys
del sys.path[0]  # no modules from the working directory
import os, socket, time
to = os.environ["NOTIFY_SOCKET"]
socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(sys.argv[1].encode(), "\\0" + to[1:] if to[0] == "@" else to)
time.sleep(2)`;

/** The system calls that {@link SystemdNotifier} uses. */
export interface NotifierSystem extends Pick<Timer, "after"> {
  /** Runs a program to its end, and resolves with its output. */
  run(program: string, args: readonly string[]): Promise<string>;
}

/**
 * Reports readiness and status to systemd, for units with `Type=notify`. Readiness does not depend on a quorum, or
 * `systemctl start` would block on the first member. Node.js has no Unix datagram sockets, so it runs `systemd-notify`.
 *
 * Before version 246, systemd drops a message whose sender has exited, and `systemctl start` would then wait forever.
 * There the message is also sent by a process that stays. If that is impossible, it is repeated.
 */
export class SystemdNotifier {
  readonly #variables: Variables;
  readonly #log: Log;
  readonly #isServing: () => boolean;
  readonly #system: NotifierSystem;
  #reported: string | undefined;
  #isReliable = false;
  /** Whether systemd has certainly received one message, and so knows that the server is ready. */
  #hasArrived = false;
  #polls = 0;
  #hasWarned = false;

  constructor(variables: Variables, log: Log, isServing: () => boolean, system = nodeSystem(variables)) {
    this.#variables = variables;
    this.#log = log;
    this.#isServing = isServing;
    this.#system = system;
  }

  /** Reports that the server is ready, and then each change of its status. Does nothing outside of systemd. */
  start(): void {
    if (!this.#variables.NOTIFY_SOCKET) return;
    void this.#system
      .run("systemd-notify", ["--version"])
      .catch(() => "")
      .then((text) => {
        this.#isReliable = Number(/^systemd (\d+)/.exec(text)?.[1]) >= FIRST_RELIABLE_VERSION;
        return this.#poll();
      });
  }

  async #poll(): Promise<void> {
    const status = this.#isServing() ? "Serving clients" : "Not serving clients; the log has the reason";
    const isRepeatDue = ++this.#polls <= EAGER_REPEATS || this.#polls % EAGER_REPEATS === 0;
    try {
      if (status !== this.#reported || (!this.#hasArrived && isRepeatDue)) await this.#notify(status);
      this.#reported = status;
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (!this.#hasWarned) this.#log.warn({}, `cannot notify systemd: ${message.trim()}`);
      this.#hasWarned = true;
      // A container can have the socket without the program. Any other failure may be temporary.
      if (code === "ENOENT") return;
    }
    this.#system.after(POLL_MS, () => void this.#poll());
  }

  async #notify(status: string): Promise<void> {
    await this.#system.run("systemd-notify", ["--ready", `--status=${status}`]);
    if (this.#isReliable || (status !== this.#reported && (await this.#sendAndStay(status))))
      this.#hasArrived = true;
  }

  async #sendAndStay(status: string): Promise<boolean> {
    for (const python of PYTHONS) {
      try {
        await this.#system.run(python, ["-E", "-S", "-c", SEND_AND_STAY, `READY=1\nSTATUS=${status}`]);
        return true;
      } catch {
        // This one is not installed, or cannot reach the socket.
      }
    }
    return false;
  }
}

function nodeSystem(variables: Variables): NotifierSystem {
  return {
    after(delayMs, callback) {
      const timeout = setTimeout(callback, delayMs).unref();
      return () => clearTimeout(timeout);
    },
    async run(program, args) {
      const { execFile } = await import("node:child_process");
      return new Promise((resolve, reject) => {
        execFile(program, args, { env: variables }, (error, output) =>
          error ? reject(error) : resolve(output),
        );
      });
    },
  };
}
