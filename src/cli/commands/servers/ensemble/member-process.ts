import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, fstatSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { sendFourLetterWord } from "../../../../transport/dialling/four-letter-client.ts";
import { PARENT_VARIABLE } from "../../../process/parent-watch.ts";
import type { LocalMember } from "./ensemble-directory.ts";

const POLL_TIMEOUT_MS = 2000;
const KILL_AFTER_MS = 10_000;

/** A server of a local ensemble in a process of its own. */
export class MemberProcess {
  readonly member: LocalMember;
  readonly #child: ChildProcess;
  /** Resolves when the process has exited, with a description of how it exited. */
  readonly ended: Promise<string>;
  #hasEnded = false;
  /** The offset in the log file at which this process's output starts. */
  readonly #logStart: number;

  /** @param command the command line that runs a server. The configuration file is appended to it. */
  constructor(member: LocalMember, command: readonly string[]) {
    this.member = member;
    const [program = process.execPath, ...args] = command;
    const log = openSync(this.logFile, "a");
    this.#logStart = fstatSync(log).size;
    this.#child = spawn(program, [...args, member.configFile], {
      stdio: ["ignore", log, log],
      env: { ...process.env, [PARENT_VARIABLE]: String(process.pid) },
    });
    closeSync(log);
    this.ended = new Promise((resolve) => {
      const end = (how: string): void => {
        this.#hasEnded = true;
        resolve(how);
      };
      this.#child.once("error", (error) => end(`could not be started: ${error.message}`));
      this.#child.once("exit", (code, signal) => {
        end(signal === null ? `has ended with exit code ${code}` : `was ended by ${signal}`);
      });
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  get logFile(): string {
    return join(this.member.directory, "server.log");
  }

  /**
   * Returns the mode that `srvr` reports (`leader`, `follower`, …), or undefined if the server is not serving. It
   * queries the client port, so it also works for a server that was restarted manually.
   */
  async role(): Promise<string | undefined> {
    try {
      const response = await sendFourLetterWord("127.0.0.1", this.member.clientPort, "srvr", POLL_TIMEOUT_MS);
      return /^Mode: (.+)$/m.exec(response)?.[1];
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === "ETIMEDOUT" ? "does not answer" : undefined;
    }
  }

  /** Sends SIGTERM, then SIGKILL if that takes too long, and waits for the process to exit. */
  async stop(): Promise<void> {
    if (this.#hasEnded) return;
    this.#child.kill("SIGTERM");
    const timeout = setTimeout(() => this.#child.kill("SIGKILL"), KILL_AFTER_MS);
    await this.ended;
    clearTimeout(timeout);
  }

  /** Returns the last `count` non-empty lines that this process has logged. */
  lastLines(count: number): string[] {
    const own = readFileSync(this.logFile).subarray(this.#logStart).toString("utf8").trimEnd();
    return own.match(/[^\n]+/g)?.slice(-count) ?? [];
  }
}
