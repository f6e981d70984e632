import { type ChildProcess, execFile, spawn } from "node:child_process";
import { createInterface, type Interface } from "node:readline";
import { ChangeNotifier } from "../../support/data/changes.ts";
import { peers } from "./peers.ts";

/** One line typed into zkCli, and how many watch events are expected because of it. */
export type CliStep = string | readonly [line: string, events: number];

export interface CliResult {
  readonly line: string;
  /** All output, without the watcher blocks and run-specific values. */
  readonly printed: readonly string[];
  /** `WatchedEvent …` lines, sorted: they come from another thread. */
  readonly events: readonly string[];
}

const TIMEOUT_MS = 30_000;
const JAVA_OPTIONS = [
  "-XX:+UseSerialGC",
  "-XX:TieredStopAtLevel=1",
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
];
const MAIN = "org.apache.zookeeper.ZooKeeperMain";

/** Masks times, ports and versions. Zxids are kept, because two fresh servers use the same ones. */
export function maskCli(line: string): string {
  return line
    .replace(/^([cm]time) = .*/, "$1 = T")
    .replace(/127\.0\.0\.1:\d+/g, "SERVER")
    .replace(/0x10[0-9a-f]{13}/g, "SESSION")
    .replace(/^Connecting to .*/, "Connecting to SERVER");
}

/** Apache's own zkCli, without the line editor. */
function apacheCommand(): readonly string[] {
  return ["java", ...JAVA_OPTIONS, "-cp", peers().zkCliClassPath, MAIN];
}

/** A zkCli, by default Apache's own (3.8, without the line editor), driven line by line. */
export class ZkCli {
  readonly #child: ChildProcess;
  readonly #lines: string[] = [];
  readonly #changes = new ChangeNotifier();
  #isClosed = false;
  readonly exited: Promise<number | null>;

  private constructor(child: ChildProcess, output: Interface) {
    this.#child = child;
    output.on("line", (line) => {
      this.#lines.push(line);
      this.#changes.note();
    });
    this.exited = new Promise((resolve) => {
      child.once("close", (code) => {
        resolve(code);
        this.#changes.note();
      });
    });
  }

  /** Starts it and waits for the connection. Its stderr goes where its stdout goes, so the order is kept. */
  static async start(
    address: string,
    options: readonly string[] = [],
    command: readonly string[] = apacheCommand(),
  ): Promise<ZkCli> {
    const args = [...command, "-server", address, ...options];
    const child = spawn("sh", ["-c", 'exec "$@" 2>&1', "sh", ...args], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    const cli = new ZkCli(child, createInterface({ input: child.stdout }));
    // Different threads print the banner and the event, in either order.
    for (const wanted of [/JLine support is/, /state:(SyncConnected|ConnectedReadOnly)/])
      await cli.#until((lines) => lines.some((line) => wanted.test(line)));
    cli.#lines.length = 0;
    return cli;
  }

  async #until(isEnough: (lines: readonly string[]) => boolean): Promise<void> {
    const failure = (): string => `zkCli did not get that far:\n${this.#lines.join("\n")}`;
    const hasEnded = (): boolean => this.#child.exitCode !== null;
    await this.#changes.until(() => isEnough(this.#lines) || hasEnded(), TIMEOUT_MS, failure);
    if (!isEnough(this.#lines)) throw new Error(failure());
  }

  /** Types a line and waits until it has run and its events have arrived. */
  async type(step: CliStep): Promise<CliResult> {
    const [line, events] = typeof step === "string" ? [step, 0] : step;
    // Commands run sequentially, so the output of `printwatches` marks the end of the previous line's output.
    const markers = line.trim() === "printwatches" ? 2 : 1;
    this.#child.stdin!.write(`${line}\nprintwatches\n`);
    const isMarker = (text: string): boolean => /^printwatches is (on|off)$/.test(text);
    const isEvent = (text: string): boolean => text.startsWith("WatchedEvent ");
    // Without a connection, even `printwatches` is followed by an error message.
    if (/^(close|connect)\b/.test(line)) this.#isClosed = line === "close";
    await this.#until((lines) => {
      const tail = lines.slice(lines.findLastIndex(isMarker) + 1);
      const isComplete = !this.#isClosed || tail.includes("Not connected");
      return isComplete && lines.filter(isMarker).length >= markers && lines.filter(isEvent).length >= events;
    });
    const lines = this.#lines.splice(0).map(maskCli);
    lines.splice(lines.findLastIndex(isMarker), 1);
    const isNoise = (text: string): boolean =>
      text === "WATCHER::" || isEvent(text) || (events > 0 && text === "");
    const printed = lines.filter((text) => !isNoise(text));
    return {
      line,
      // whoami shows a hash set.
      printed: line === "whoami" ? printed.sort() : printed,
      events: lines.filter(isEvent).sort(),
    };
  }

  /** Types `quit` and returns the exit code. */
  async quit(): Promise<number | null> {
    this.#child.stdin!.write("quit\n");
    return this.exited;
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }
}

export interface OneShot {
  readonly printed: readonly string[];
  readonly exitCode: number;
}

/** Runs the Debian package's `zkCli.sh -server ADDRESS args…`, and returns the output of both streams. */
export function zkCliScript(address: string, args: readonly string[]): Promise<OneShot> {
  const script = "/usr/share/zookeeper/bin/zkCli.sh";
  return new Promise((resolve, reject) => {
    const shellArgs = ["-c", 'exec "$@" 2>&1', "sh", script, "-server", address, ...args];
    const env = { ...process.env, CLIENT_JVMFLAGS: "-XX:TieredStopAtLevel=1" };
    execFile("sh", shellArgs, { env, timeout: TIMEOUT_MS }, (error, stdout) => {
      if (error !== null && typeof error.code !== "number") return reject(error);
      // Another thread prints the connection's event, sometimes in the middle of a line.
      const text = stdout.replace(/\n(WATCHER::|WatchedEvent .*type:None.*)\n/g, "");
      const lines = text.split("\n").map(maskCli);
      const isNoise = /^(SLF4J|log4j|$)/;
      resolve({ printed: lines.filter((line) => !isNoise.test(line)), exitCode: Number(error?.code ?? 0) });
    });
  });
}
