import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface, type Interface } from "node:readline";
import { freeBasePort, freePort } from "../../support/free-port.ts";
import { Checkout } from "../../support/repository/checkout.ts";
import { until } from "../../support/until.ts";
import type { CommandStep, Step } from "./page-steps.ts";
import { otherPrograms, ownPrograms } from "./programs.ts";

/**
 * Commands that run until Ctrl-C. The reader continues in another terminal, and presses Ctrl-C before the next such
 * command.
 */
const SERVES = /^(npm install && )?(npm start|menagerie (server|ensemble)|zkServer start-foreground)\b/;

/** What to wait for if the page shows no output of a server. Its first line precedes the opening of its ports. */
const SERVING = "serving clients";

/** A line in which `menagerie ensemble` reports a server's new role. */
const EVENT_OF_A_SERVER = /^\d\d:\d\d:\d\d server \d+: /;

/** The ports that pages name. */
const PORTS = [
  "2181",
  "2182",
  "2183",
  "2184",
  "2281",
  "2282",
  "2283",
  "2888",
  "2889",
  "2890",
  "3888",
  "3889",
  "3890",
  "7443",
  "8080",
  "8443",
];

/** The timeout for a server that does not print what the page shows. */
const TIMEOUT_MS = 30_000;

/** Absolute paths in the pages. They are mapped into the reader's own directory. */
const SYSTEM_PATHS = /(?<![\w.])\/(?=(?:etc|var\/lib|var\/log|opt|srv|tmp)\/)/g;

/**
 * Simulates a reader of a page: runs its commands in order in one shell of a new checkout, and compares the output with
 * the page. Ports and absolute paths are remapped, so that pages can run concurrently.
 */
export class PageRunner implements AsyncDisposable {
  readonly #checkout: Checkout;
  readonly #ports: ReadonlyMap<string, string>;
  readonly #hosts: Readonly<Record<string, string>>;
  readonly #shell: ChildProcess;
  readonly #answers: Interface;
  #count = 0;

  private constructor(
    checkout: Checkout,
    ports: ReadonlyMap<string, string>,
    hosts: Readonly<Record<string, string>>,
    node: string,
  ) {
    this.#checkout = checkout;
    this.#ports = ports;
    this.#hosts = hosts;
    const home = checkout.path("home");
    const programs = checkout.path("home/.programs");
    mkdirSync(programs, { recursive: true });
    const texts = { ...otherPrograms(node), ...ownPrograms(checkout.root, ports, node) };
    for (const [name, text] of Object.entries(texts)) {
      writeFileSync(join(programs, name), text);
      chmodSync(join(programs, name), 0o755);
    }
    this.#shell = spawn("bash", ["--norc"], {
      cwd: checkout.root,
      env: {
        PATH: `${programs}:${dirname(node)}:${process.env.PATH}`,
        HOME: home,
        USER: "me",
        HOSTNAME: "host",
      },
      stdio: ["pipe", "pipe", "inherit"],
    });
    this.#answers = createInterface(this.#shell.stdout!);
    // Each long-running program gets its own process group, which includes its children.
    this.#shell.stdin!.write("set -m\n");
  }

  /** Takes the local addresses of the page's hosts: `{ "zk1:2181": "localhost:2181" }`. `node` runs all commands. */
  static async create(hosts: Readonly<Record<string, string>>, node: string): Promise<PageRunner> {
    const checkout = await Checkout.create();
    const ports = new Map<string, string>();
    for (const port of PORTS) ports.set(port, String(await freePort()));
    // `menagerie ensemble` derives the client, quorum, admin and election ports of all its servers from the first.
    const base = await freeBasePort([0, 707, 1007, 1707].flatMap((first) => [first, first + 1, first + 2]));
    for (const i of [0, 1, 2]) ports.set(String(2181 + i), String(base + i));
    for (const i of [0, 1, 2]) ports.set(String(3188 + i), String(base + 1007 + i));
    return new PageRunner(checkout, ports, hosts, node);
  }

  /** The local address that replaces one in the page, such as `localhost:2181`. */
  address(inPage: string): string {
    return this.#here(inPage);
  }

  /** Reads a file that the page's commands have written. */
  read(path: string): string {
    return this.#checkout.read(path);
  }

  /** @throws if a command fails, or its output differs from the page. */
  async runSteps(steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      if (step.kind === "command") await this.#type(step);
      else this.#write(this.#here(step.path), this.#here(step.text));
    }
  }

  async #type(step: CommandStep): Promise<void> {
    const command = this.#here(step.command.replace("node dist/bin/menagerie.js", "menagerie"));
    const output = this.#checkout.path(`home/.output-${this.#count++}`);
    const typed = step.typed.length === 0 ? "/dev/null" : `${output}-typed`;
    if (step.typed.length > 0) this.#write(typed, this.#here(`${step.typed.join("\n")}\n`));
    if (SERVES.test(command)) {
      await this.#pressCtrlC();
      const pid = await this.#runInShell(`{ ${command}\n} <${typed} >${output} 2>&1 & echo $!`);
      await this.#untilShown(step, output, Number(pid));
      return;
    }
    const code = await this.#runInShell(`{ ${command}\n} <${typed} >${output} 2>&1; echo $?`);
    const messages = readFileSync(output, "utf8");
    if (code !== "0") throw new Error(`exit code ${code} of: ${command}\n${messages}`);
    const missing = this.#firstMissing(step, messages);
    if (missing !== undefined) throw new Error(`${command}\ndoes not print: ${missing}\nbut:\n${messages}`);
  }

  async #untilShown(step: CommandStep, output: string, pid: number): Promise<void> {
    const messages = (): string => (existsSync(output) ? readFileSync(output, "utf8") : "");
    const missing = (): string | undefined => {
      if (step.shown.length > 0) return this.#firstMissing(step, messages());
      return messages().includes(SERVING) ? undefined : SERVING;
    };
    const hasEnded = async (): Promise<boolean> =>
      (await this.#runInShell(`kill -0 ${pid} 2>/dev/null; echo $?`)) !== "0";
    // The error below is more informative than a timeout.
    await until("the output", () => missing() === undefined || hasEnded(), TIMEOUT_MS).catch(() => {});
    if (missing() !== undefined)
      throw new Error(`${step.command}\ndoes not print: ${missing()}\nbut:\n${messages()}`);
  }

  /** The first expected line that is missing, in the page's order. Extra output is allowed. */
  #firstMissing({ shown }: CommandStep, messages: string): string | undefined {
    const lines = this.#asInPages(messages).split("\n").map(withoutFigures);
    let from = 0;
    return shown.find((line) => {
      const at = lines.indexOf(withoutFigures(line), from);
      // Several servers report concurrently, so their lines are unordered. Each must still appear once.
      if (EVENT_OF_A_SERVER.test(line)) lines.splice(at, 1);
      else from = at + 1;
      return at === -1;
    });
  }

  #runInShell(command: string): Promise<string> {
    const answer = once(this.#answers, "line").then(([line]) => line as string);
    this.#shell.stdin!.write(`${command}\n`);
    return answer;
  }

  #write(path: string, text: string): void {
    const whole = path.startsWith("/") ? path : this.#checkout.path(path);
    mkdirSync(dirname(whole), { recursive: true });
    writeFileSync(whole, text);
  }

  /** Replaces a page's hosts, ports and paths with the local ones. */
  #here(text: string): string {
    let moved = text.replaceAll(SYSTEM_PATHS, `${this.#checkout.path("system")}/`);
    for (const [there, here] of Object.entries(this.#hosts)) moved = moved.replaceAll(there, here);
    return moved.replaceAll(/(?<!\d)\d{4}(?!\d)/g, (port) => this.#ports.get(port) ?? port);
  }

  #asInPages(text: string): string {
    const system = this.#checkout.path("system");
    let page = text.replaceAll(`${system}/`, "/").replaceAll(this.#checkout.root, "/home/me");
    for (const [there, here] of this.#ports) page = page.replaceAll(here, there);
    return page;
  }

  async #pressCtrlC(): Promise<void> {
    await this.#runInShell('for job in $(jobs -p); do kill -INT -- "-$job"; done; wait; echo');
  }

  /** Stops whatever the page has left running. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pressCtrlC();
    this.#shell.stdin!.end();
    for (const file of readdirSync(this.#checkout.root, { recursive: true }) as string[]) {
      if (!file.endsWith("zookeeper_server.pid")) continue;
      try {
        process.kill(Number(this.#checkout.read(file)), "SIGKILL");
      } catch {
        // It has already exited.
      }
    }
    this.#checkout.remove();
  }
}

/** Process ids, times and sizes differ between runs. */
function withoutFigures(line: string): string {
  return line.trim().replaceAll(/0x[0-9a-f]+|\d[\d:.,]*/g, "0");
}
