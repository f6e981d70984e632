import { type ChildProcess, spawn } from "node:child_process";
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { until } from "../../support/until.ts";

const CACHE = join(import.meta.dirname, "../../../.cache/applications");
const JVM_FLAGS = [
  "-Xmx384m",
  "-XX:+UseSerialGC",
  "-XX:TieredStopAtLevel=1",
  "-Djava.net.preferIPv4Stack=true",
];
/** Kills the JVM if the test run is killed, on systems that support this. */
const LAUNCHER = existsSync("/usr/bin/setpriv") ? ["/usr/bin/setpriv", "--pdeathsig", "KILL"] : [];

/** For each step of an application. Generous, because JVMs are slow on a busy machine. */
export const DEADLINE_MS = 180_000;

/** A JVM on the class path that install.mjs built for an application. */
export class JavaProcess {
  readonly #child: ChildProcess;
  readonly #logFile: string;
  readonly #closed: Promise<void>;
  readonly #lines: AsyncIterator<string>;
  #isRunning = true;

  /** Runs in `directory`, and logs to `java.log` there. */
  constructor(application: string, directory: string, args: readonly string[]) {
    this.#logFile = join(directory, "java.log");
    const classPath = `${join(CACHE, `${application}-classes`)}:${join(CACHE, application, "*")}`;
    const [command, ...commandArgs] = [...LAUNCHER, "java", ...JVM_FLAGS, "-cp", classPath, ...args];
    this.#child = spawn(command!, commandArgs, { cwd: directory });
    const log = (chunk: string | Buffer): void => appendFileSync(this.#logFile, chunk);
    log("");
    this.#child.stderr!.on("data", log);
    this.#child.stdin!.on("error", (error) => log(`${error}\n`));
    this.#child.on("error", (error) => log(`${error}\n`));
    this.#lines = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]();
    this.#closed = new Promise((resolve) => {
      this.#child.once("close", () => {
        this.#isRunning = false;
        resolve();
      });
    });
  }

  /** Writes a line to stdin and resolves with the next line of stdout. Concurrent calls are answered in order. */
  async request(line: string): Promise<string> {
    this.#child.stdin!.write(`${line}\n`);
    const answer = await this.#lines.next();
    if (answer.done) throw new Error(`the JVM exited\n${this.logTail()}`);
    return answer.value;
  }

  /** Resolves when the log contains `text`; fails at once if the JVM exits before. */
  async logged(text: string): Promise<void> {
    const isLogged = (): boolean => this.log().includes(text);
    await until(`the JVM logs "${text}"`, () => !this.#isRunning || isLogged(), DEADLINE_MS);
    if (!this.#isRunning) throw new Error(`the JVM exited\n${this.logTail()}`);
  }

  log(): string {
    return readFileSync(this.#logFile, "utf8");
  }

  logTail(): string {
    return `--- ${this.#logFile}\n${this.log().slice(-4000)}`;
  }

  /** Orderly shutdown. */
  async stop(): Promise<void> {
    this.#child.kill("SIGTERM");
    await until("the JVM exits", () => !this.#isRunning, DEADLINE_MS);
  }

  kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    return this.#closed;
  }
}
