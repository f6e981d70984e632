import { spawn } from "node:child_process";
import { isLoopback } from "../../base/hosts.ts";
import type { Secret } from "../../base/secret.ts";
import { shellWords } from "../../base/shell-words.ts";
import type { Variables } from "../../config/environment/assignments.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import type { HostFiles } from "./directory/ensemble-files.ts";
import { HOST_SCRIPT } from "./directory/ensemble-plan.ts";

/** ssh has not reached a host, or has lost it. */
export class HostUnreachableError extends RolloutStoppedError {}

interface Result {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

const SSH_OPTIONS = ["-T", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=10"];
const SSH_FAILED = 255;
const SUDO_WITH_PASSWORD = "sudo -S -k -p ''";
/** Skips to the first empty line, so that a password which sudo has not read is never taken for a command. */
const READER = `sh -c 'while IFS= read -r line && [ -n "$line" ]; do :; done; exec sh -s'`;

/** Runs the host script as root over ssh, or directly for a host on this machine. It throws RolloutStoppedError. */
export class HostShell {
  readonly #variables: Variables;
  readonly #timeoutMs: number;
  readonly #askPassword: (host: string) => Promise<Secret | undefined>;
  readonly #access = new Map<string, { readonly sudo: string; readonly password?: Secret }>();
  #lastPassword: Secret | undefined;

  constructor(
    variables: Variables,
    timeoutMs: number,
    askPassword: (host: string) => Promise<Secret | undefined>,
  ) {
    this.#variables = variables;
    this.#timeoutMs = timeoutMs;
    this.#askPassword = askPassword;
  }

  /** Runs the script among `files` in a private, temporary folder. Resolves with the lines of its output. */
  async run(host: string, files: HostFiles, args: readonly string[]): Promise<string[]> {
    if (!this.#access.has(host)) this.#access.set(host, await this.#findAccess(host));
    const { sudo, password } = this.#access.get(host)!;
    // Because of the braces, the shell runs nothing unless all of it has arrived.
    const input = [
      ...(password === undefined ? [] : [password.reveal()]),
      "",
      `{ set -e; umask 077; trap '' HUP PIPE; folder=$(mktemp -d); trap 'rm -rf "$folder"' EXIT`,
      'cd "$folder"; mkdir tls quorum-tls',
      ...Object.entries(files).map(([name, text]) => `echo '${btoa(text)}' | base64 -d >${shellWords(name)}`),
      `sh ${shellWords(HOST_SCRIPT, ...args)} </dev/null; }\n`,
    ];
    const { code, out, err } = await this.#execute(host, `${sudo} ${READER}`, input.join("\n"));
    if (code !== 0)
      throw new RolloutStoppedError(
        `${host}: ${err || `the step "${args[0]}" has failed with exit code ${code}.`}`,
      );
    return out.split("\n");
  }

  async #findAccess(host: string): Promise<{ sudo: string; password?: Secret }> {
    if (isLoopback(host)) return { sudo: "" };
    let result = await this.#execute(host, "id -u; sudo -n -k true", "");
    if (/^0$/m.test(result.out)) return { sudo: "" };
    if (result.code === 0) return { sudo: "sudo -n" };
    for (const next of result.code === 1
      ? [async () => this.#lastPassword, () => this.#askPassword(host)]
      : []) {
      const password = await next();
      if (password === undefined) continue;
      result = await this.#execute(host, `${SUDO_WITH_PASSWORD} true`, `${password.reveal()}\n`);
      if (result.code !== 0) continue;
      this.#lastPassword = password;
      return { sudo: SUDO_WITH_PASSWORD, password };
    }
    throw new RolloutStoppedError(`sudo has failed on ${host}: ${result.err.split("\n").at(-1)}`);
  }

  #execute(host: string, command: string, input: string): Promise<Result> {
    const [program, ...args] = isLoopback(host)
      ? ["sh", "-c", command]
      : ["ssh", ...SSH_OPTIONS, host, command];
    return new Promise((resolve, reject) => {
      const child = spawn(program!, args, {
        env: this.#variables,
        timeout: this.#timeoutMs,
        killSignal: "SIGKILL",
      });
      let [out, err] = ["", ""];
      child.stdout.setEncoding("utf8").on("data", (text) => {
        out += text;
      });
      child.stderr.setEncoding("utf8").on("data", (text) => {
        err += text;
      });
      // The exit code reports a program that has ended before it read its input.
      child.stdin.on("error", () => {}).end(input);
      child.once("error", (error) =>
        reject(new RolloutStoppedError(`${program} cannot be run: ${error.message}`)),
      );
      child.once("exit", () => {
        if (child.killed)
          reject(new RolloutStoppedError(`${host} did not finish within ${this.#timeoutMs / 1000} s.`));
      });
      child.once("close", (code) => {
        // ssh ends the lines of its own messages with CR LF.
        err = err.replaceAll("\r\n", "\n");
        if (code === SSH_FAILED) reject(new HostUnreachableError(`${host} cannot be reached: ${err.trim()}`));
        else resolve({ code, out, err: err.trim() });
      });
    });
  }
}
