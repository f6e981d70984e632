import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { buildSync } from "esbuild";
import { REPOSITORY } from "../repository/root.ts";

/** What a client probe counts, in the order of its report. The second and third apply to Curator only. */
export const COUNTS = [
  "disconnects",
  "Curator SUSPENDED",
  "latches lost",
  "failed calls",
  "lost or doubled writes",
  "missed events",
] as const;

const ANSWER_TIMEOUT_MS = 90_000;
const SOURCES = join(REPOSITORY, "test/support/probes");
const PEERS = join(REPOSITORY, ".cache/interop");

/** What one session has observed since the last report. */
export interface ProbeReport {
  readonly library: string;
  /** The client ports that the session may use. */
  readonly ports: readonly number[];
  readonly pauseMs: number;
  readonly counts: readonly number[];
}

/** One library's process. client-probe.ts describes the lines that it reads and writes. */
class ProbeProcess {
  readonly library: string;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  #errors = "";

  constructor(library: string, program: string, ...args: string[]) {
    this.library = library;
    this.#child = spawn(program, args, { env: { ...process.env, PYTHONPATH: join(PEERS, "python") } });
    // A client probe that waits for a server does not notice the end of its input.
    const kill = (): void => this.kill();
    process.once("exit", kill);
    this.#child.once("exit", () => process.off("exit", kill));
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    this.#child.stderr.on("data", (text) => (this.#errors += text));
    // If the process has exited, `send` reports why.
    for (const each of [this.#child, this.#child.stdin]) each.on("error", (error) => (this.#errors += error));
  }

  async send(command: string): Promise<string> {
    this.#child.stdin.write(`${command}\n`);
    const timer = setTimeout(() => this.kill(), ANSWER_TIMEOUT_MS);
    const { done, value } = await this.#lines.next();
    clearTimeout(timer);
    if (done) throw new Error(`the ${this.library} client did not answer "${command}"\n${this.#errors}`);
    return value;
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }
}

function compiledC(scratch: string): string {
  const program = join(scratch, "client-probe");
  const source = join(SOURCES, "client_probe.c");
  execFileSync("cc", ["-O1", "-DTHREADED", "-o", program, source, "-lzookeeper_mt", "-lpthread"], {
    stdio: "pipe",
  });
  return program;
}

/** Apache's Java client, Curator with a LeaderLatch, kazoo and our client, each in a process that outlives its sessions. */
export class ClientProbes implements AsyncDisposable {
  readonly #processes: readonly ProbeProcess[];
  readonly #portsByPath = new Map<string, readonly number[]>();

  /**
   * @param scratch a directory for the compiled programs
   * @param isThorough adds the C client, persistent watches, a CuratorCache, Curator's ensemble tracker, and the
   *   session moves of our client
   */
  constructor(scratch: string, isThorough = false) {
    if (!["maven", "python"].every((name) => existsSync(join(PEERS, name))))
      throw new Error("Curator and kazoo are not installed; run: npm run test:interop -- --install-only");
    const classPath = `${scratch}:${PEERS}/maven/*`;
    execFileSync("javac", ["-cp", classPath, "-d", scratch, join(SOURCES, "ClientProbe.java")], {
      stdio: "pipe",
    });
    const ours = join(scratch, "client-probe.mjs");
    const entryPoints = [join(SOURCES, "client-probe.ts")];
    buildSync({ entryPoints, outfile: ours, bundle: true, platform: "node", format: "esm" });
    // The optimizing compiler would compete with the servers for the processors.
    const flags = [
      "-XX:TieredStopAtLevel=1",
      "-XX:+UseSerialGC",
      "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
    ];
    this.#processes = [
      ...["java", "curator"].map(
        (name) =>
          new ProbeProcess(name, "java", ...flags, "-cp", classPath, "ClientProbe", name, `${isThorough}`),
      ),
      new ProbeProcess("kazoo", "python3", join(SOURCES, "client_probe.py")),
      new ProbeProcess("menagerie", process.execPath, ours, `${isThorough}`),
      ...(isThorough ? [new ProbeProcess("c", compiledC(scratch))] : []),
    ];
  }

  /** Opens one session of each library on any of these servers, and starts its load. */
  open(ports: readonly number[]): Promise<void> {
    return this.openAt(ports.map((port) => `127.0.0.1:${port}`).join());
  }

  /** The same with a connect string, and optionally another one for our client. */
  async openAt(servers: string, ourServers = servers): Promise<void> {
    const ports = servers.split(",").map((address) => Number(address.split(":")[1]));
    await Promise.all(
      this.#processes.map((each) => {
        const path = `/${each.library}-${this.#portsByPath.size}`;
        this.#portsByPath.set(path, ports);
        return each.send(`open ${path} ${each.library === "menagerie" ? ourServers : servers}`);
      }),
    );
  }

  /** Waits until every session works, and returns what each has observed since the last call. */
  async report(): Promise<ProbeReport[]> {
    const reports = this.#processes.map(async (each) =>
      (await each.send("report")).split(";").map((text) => {
        const [path, ...figures] = text.split(" ");
        const [pauseMs, ...counts] = figures.map(Number);
        if (counts.length !== COUNTS.length) throw new Error(`the ${each.library} client reported "${text}"`);
        return { library: each.library, ports: this.#portsByPath.get(path!)!, pauseMs: pauseMs!, counts };
      }),
    );
    return (await Promise.all(reports)).flat();
  }

  async closeSessions(): Promise<void> {
    await Promise.all(this.#processes.map((each) => each.send("close")));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const each of this.#processes) each.kill();
  }
}
