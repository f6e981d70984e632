import { isLoopback } from "../../base/hosts.ts";
import type { Secret } from "../../base/secret.ts";
import { shellWords } from "../../base/shell-words.ts";
import type { Variables } from "../../config/environment/assignments.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import type { HostFiles } from "./directory/ensemble-files.ts";
import { HOST_SCRIPT } from "./directory/ensemble-plan.ts";
import { tagged } from "./host-state.ts";
import { type CommandResult, ShellSession } from "./shell-session.ts";

const SUDO_WITH_PASSWORD = "sudo -S -k -p ''";
const SWALLOWED_INPUT =
  "Some versions of sudo, such as sudo-rs before 0.2.7, discard the input behind the password. Upgrade sudo there, or allow it without a password.";
/** Skips to the first empty line, so that a password which sudo has not read is never taken for a command. */
const READER = `sh -c 'while IFS= read -r line && [ -n "$line" ]; do :; done; exec sh -s "$1"' - $$`;

/** Runs the host script as root over ssh, or directly for a host on this machine. It throws RolloutStoppedError. */
export class HostShell {
  readonly #variables: Variables;
  readonly #timeoutMs: number;
  readonly #askPassword: (host: string) => Promise<Secret | undefined>;
  readonly #access = new Map<string, { readonly sudo: string; readonly password?: Secret }>();
  readonly #sessions = new Map<string, ShellSession>();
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
      `sh ${shellWords(HOST_SCRIPT, ...args)} --session="$1" </dev/null; }\n`,
    ];
    const { code, out, err } = await this.#execute(host, `${sudo} ${READER}`, input.join("\n"));
    if (code !== 0)
      throw new RolloutStoppedError(
        `${host}: ${err || `the step "${args[0]}" has failed with exit code ${code}.`}`,
      );
    const lines = out.split("\n");
    // A shell that receives no script exits with 0 too.
    if (!tagged(lines, "end").includes(args[0]!))
      throw new RolloutStoppedError(
        `${host}: the step "${args[0]}" has not reported its end, so it may not have run.${password === undefined ? "" : ` ${SWALLOWED_INPUT}`}${err && `\n${err}`}`,
      );
    return lines;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#sessions.values()].map((session) => session.close()));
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

  /** `printf` is built into the shell, so no list of processes shows the input. A lost connection is opened again. */
  #execute(host: string, command: string, input: string): Promise<CommandResult> {
    if (!this.#sessions.get(host)?.isOpen) this.#sessions.set(host, new ShellSession(host, this.#variables));
    return this.#sessions
      .get(host)!
      .run(`printf %s ${shellWords(input)} 2>/dev/null | ${command}`, this.#timeoutMs);
  }
}
