import type { Log } from "../base/ports.ts";
import type { Variables } from "./script-environment.ts";

const POLL_MS = 1000;

/**
 * Reports readiness and status to systemd, for units with `Type=notify`. Readiness does not depend on a quorum, or
 * `systemctl start` would block on the first member. Node.js has no Unix datagram sockets, so it runs `systemd-notify`.
 */
export class SystemdNotifier {
  readonly #variables: Variables;
  readonly #log: Log;
  readonly #isServing: () => boolean;
  #reported: string | undefined;
  #hasWarned = false;

  constructor(variables: Variables, log: Log, isServing: () => boolean) {
    this.#variables = variables;
    this.#log = log;
    this.#isServing = isServing;
  }

  /** Reports that the server is ready, and then each change of its status. Does nothing outside of systemd. */
  start(): void {
    if (this.#variables.NOTIFY_SOCKET) void this.#poll();
  }

  async #poll(): Promise<void> {
    const status = this.#isServing() ? "Serving clients" : "Not serving clients; the log has the reason";
    try {
      if (status !== this.#reported) await this.#notify(status);
      this.#reported = status;
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (!this.#hasWarned) this.#log.warn({}, `cannot notify systemd: ${message.trim()}`);
      this.#hasWarned = true;
      // A container can have the socket without the program. Any other failure may be temporary.
      if (code === "ENOENT") return;
    }
    setTimeout(() => void this.#poll(), POLL_MS).unref();
  }

  async #notify(status: string): Promise<void> {
    const { execFile } = await import("node:child_process");
    await new Promise<void>((resolve, reject) => {
      const args = ["--ready", `--status=${status}`];
      execFile("systemd-notify", args, { env: this.#variables }, (error) =>
        error ? reject(error) : resolve(),
      );
    });
  }
}
