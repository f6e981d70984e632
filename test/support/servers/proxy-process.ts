import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { spawnChild } from "../processes/spawn-child.ts";
import { REPOSITORY } from "../repository/root.ts";
import { until } from "../until.ts";
import { fourLetterWord } from "./four-letter-word.ts";

const START_MS = 60_000;

/** With INTEROP_PROXY=1, the suites that support it reach our servers through `menagerie proxy`. */
export const USES_PROXY = process.env.INTEROP_PROXY === "1";

/** `menagerie proxy` of the last build, in a process of its own. */
export class ProxyProcess implements AsyncDisposable {
  port = 0;
  /** Everything that it has printed. */
  log = "";
  readonly #args: readonly string[];
  #child!: ChildProcess;

  private constructor(args: readonly string[]) {
    this.#args = args;
  }

  static async start(servers: string, ...flags: string[]): Promise<ProxyProcess> {
    const proxy = new ProxyProcess(["--server", servers, ...flags]);
    await proxy.launch();
    return proxy;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  get pid(): number {
    return this.#child.pid!;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Starts the process, on the same port as before if it has run already. */
  async launch(): Promise<void> {
    const program = [process.execPath, join(REPOSITORY, "dist/bin/menagerie.js"), "proxy"];
    const child = spawnChild([...program, "--listen", this.address, ...this.#args]);
    this.#child = child;
    const logStart = this.log.length;
    for (const stream of [child.stdout, child.stderr]) stream!.on("data", (text) => (this.log += text));
    const port = (): string | undefined => /listens on \S+:(\d+)/.exec(this.log.slice(logStart))?.[1];
    await until("the proxy listens", () => !this.isRunning || port() !== undefined, START_MS);
    if (!this.isRunning) throw new Error(`the proxy has exited\n${this.log}`);
    this.port = Number(port());
  }

  /** A number of its `srvr`, such as `Moves`. */
  async figure(name: string): Promise<number> {
    return Number(new RegExp(`^${name}: (\\d+)$`, "m").exec(await fourLetterWord(this.port, "srvr"))?.[1]);
  }

  /** The number of sessions on each serving server. */
  async spread(): Promise<number[]> {
    const lines = (await fourLetterWord(this.port, "srvr")).matchAll(/is serving; sessions: (\d+)$/gm);
    return [...lines].map(([, sessions]) => Number(sessions));
  }

  /** Sends a signal, and resolves with the exit code. */
  async end(signal: "SIGTERM" | "SIGKILL"): Promise<number | null> {
    if (this.isRunning) {
      this.#child.kill(signal);
      await once(this.#child, "exit");
    }
    return this.#child.exitCode;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end("SIGKILL");
  }
}
