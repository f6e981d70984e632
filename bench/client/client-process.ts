import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { connect } from "../../src/client/index.ts";
import type { BenchContext } from "../bench-context.ts";
import { bundled, REPOSITORY } from "../paths.ts";
import { apacheOf } from "../servers/apache.ts";

/** Apache's Java client, ours, and the npm packages `zookeeper` and `node-zookeeper-client`. */
export const LIBRARIES = ["apache", "menagerie", "native", "javascript"] as const;
/** One of the libraries, or the bare client. */
export type LibraryName = (typeof LIBRARIES)[number] | "ceiling";

const CHILDREN = 20;
/** How many locks a process can take concurrently. */
export const LOCKS = 20;
let processes = 0;

function commandOf({ scratch, options: { cpuProfile } }: BenchContext, library: LibraryName): string[] {
  if (library !== "apache") {
    const isProfiled = library === "menagerie" && cpuProfile !== undefined;
    const profile = isProfiled ? ["--cpu-prof", `--cpu-prof-dir=${resolve(cpuProfile, "client")}`] : [];
    return [process.execPath, ...profile, bundled("measure"), library];
  }
  const { classPath } = apacheOf("3.9");
  if (!existsSync(join(scratch, "ClientBench.class"))) {
    const source = join(REPOSITORY, "bench/client/ClientBench.java");
    execFileSync("javac", ["-cp", classPath, "-d", scratch, source], { stdio: "pipe" });
  }
  return ["java", "-Xmx2g", "-cp", `${scratch}:${classPath}`, "ClientBench"];
}

/** A process that uses one client library. measure.ts describes the lines that it reads and writes. */
export class ClientProcess implements AsyncDisposable {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  readonly #ended: Promise<unknown>;
  /** All processes have paths of the same length. */
  readonly #base = `/client-${String(processes++).padStart(3, "0")}`;
  readonly #preparedAddresses = new Set<string>();
  #errors = "";

  constructor(context: BenchContext, library: LibraryName) {
    const [program, ...args] = commandOf(context, library);
    this.#child = spawn(program!, [...args, this.#base]);
    this.#ended = once(this.#child, "close");
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    this.#child.stderr.on("data", (text) => (this.#errors += text));
    // If the process has exited, `measure` reports why.
    this.#child.stdin.on("error", () => {});
  }

  /** Creates the znodes that the library works on. */
  async #prepare(address: string): Promise<void> {
    await using zk = await connect(address);
    const numbered = (prefix: string, length: number) => Array.from({ length }, (_, i) => prefix + i);
    const paths = ["", "/made", "/list", ...numbered("/list/child-", CHILDREN), ...numbered("/lock-", LOCKS)];
    await Promise.all(paths.map((path) => zk.create(this.#base + path, { data: Buffer.alloc(100) })));
    this.#preparedAddresses.add(address);
  }

  get pid(): number {
    return this.#child.pid!;
  }

  /** Returns the calls per second, and the CPU time of the whole process per call in µs. */
  async measure(
    port: number,
    operation: string,
    inFlight: number,
    ms: number,
    callsMax = Number.MAX_SAFE_INTEGER,
  ): Promise<number[]> {
    const address = `127.0.0.1:${port}`;
    if (!this.#preparedAddresses.has(address)) await this.#prepare(address);
    this.#child.stdin.write(`${address} ${operation} ${inFlight} ${Math.ceil(ms)} ${callsMax}\n`);
    for (let line = await this.#lines.next(); !line.done; line = await this.#lines.next()) {
      // The native client also logs to its standard output.
      if (line.value.startsWith("measured ")) return line.value.split(" ").slice(1).map(Number);
    }
    await this.#ended;
    throw new Error(`a client ended:\n${this.#errors}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.stdin.end();
    await this.#ended;
  }
}
