import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ConfiguredRole, type ServerLine, serverAddress } from "../ensemble/ensemble-files.ts";
import { freePort } from "../free-port.ts";
import { freeze } from "../processes/freeze.ts";
import { spawnChild } from "../processes/spawn-child.ts";
import { REPOSITORY } from "../repository/root.ts";
import { searchForSecrets } from "../security/secret-search.ts";
import { until } from "../until.ts";
import { type ApacheKind, javaCommand } from "./apache.ts";
import { fourLetterWord } from "./four-letter-word.ts";

export type ServerKind = "menagerie" | ApacheKind;

/** A server's role according to `srvr`, or "none" if it is not serving or does not respond. */
export type ServerMode = "leader" | "follower" | "observer" | "read-only" | "standalone" | "none";

/** Keys of zoo.cfg. `undefined` removes a key. */
export type ConfigEntries = Readonly<Record<string, string | number | boolean | undefined>>;

export interface ServerProcessOptions {
  /** The keys of zoo.cfg other than dataDir and clientPort. They override the defaults below. */
  readonly config?: Readonly<Record<string, string | number | boolean>> | undefined;
  /** Java system properties (`jute.maxbuffer`, `zookeeper.*`): -D for Apache, SERVER_JVMFLAGS for ours. */
  readonly systemProperties?: Readonly<Record<string, string>> | undefined;
  /** Default: `data` in the directory. */
  readonly dataDir?: string;
  /**
   * The directory of zoo.cfg and the log. Default: a temporary one, removed by {@link ServerProcess.dispose}. An existing
   * zoo.cfg is kept, because the previous server may have rewritten it in a reconfig.
   */
  readonly directory?: string;
  /** Another build of our server. Default {@link SERVER_PROGRAM}. */
  readonly program?: string | undefined;
  /** Replaces the whole command line. */
  readonly command?: (configFile: string) => readonly string[];
  /** A command that runs the server in its own process, such as `env` or `nsenter`, with its arguments. */
  readonly launcher?: readonly string[] | undefined;
  /** Sends the output to this process instead of a file. {@link ServerProcess.log} then begins at the last start. */
  readonly isPiped?: boolean;
  /** The address at which clients reach the server; default 127.0.0.1. */
  readonly host?: string | undefined;
  /** Default: a free port. */
  readonly port?: number;
  /** The certificates for four-letter words, if the port uses TLS. */
  readonly tls?: { readonly ca: string; readonly cert: string; readonly key: string };
  /** Its `server.N` line, if it is a member. */
  readonly line?: ServerLine;
  /** Only its own configuration lists this member until a reconfig adds it. */
  readonly isJoining?: boolean;
  readonly readyTimeoutMs?: number;
}

/** The built server. INTEROP_SERVER names another build. */
export const SERVER_PROGRAM = process.env.INTEROP_SERVER ?? join(REPOSITORY, "dist/bin/zk-server.js");

const READY_TIMEOUT_MS = 30_000;
const STOP_TIMEOUT_MS = 15_000;
const POLL_TIMEOUT_MS = 500;
const PROBE_TIMEOUT_MS = 1000;
const STALL_DEADLINE_MS = 10_000;
const CONFIG_DEFAULTS = {
  tickTime: 2000,
  "admin.enableServer": false,
  "4lw.commands.whitelist": "*",
  "history.admitAllClients": true,
};

/** A server process, ours or Apache's, standalone or a member. It keeps its ports and directories across restarts. */
export class ServerProcess implements AsyncDisposable {
  readonly host: string;
  readonly port: number;
  /** 0 for a standalone server. */
  readonly sid: number;
  readonly isJoining: boolean;
  readonly directory: string;
  readonly configFile: string;
  readonly logFile: string;
  kind: ServerKind;
  role: ConfiguredRole;
  dataDir: string;
  isPaused = false;
  /** Resolves with the exit code or the signal of the process that was started last. */
  exited: Promise<number | string> = Promise.resolve(0);
  readonly #options: ServerProcessOptions;
  #child: ChildProcess | undefined;
  #output = "";

  constructor(kind: ServerKind, options: ServerProcessOptions, port: number) {
    this.kind = kind;
    this.#options = options;
    this.host = options.host ?? "127.0.0.1";
    this.port = port;
    this.sid = options.line?.sid ?? 0;
    this.role = options.line?.role ?? "participant";
    this.isJoining = options.isJoining ?? false;
    this.directory = options.directory ?? mkdtempSync(join(tmpdir(), `interop-${kind}-`));
    this.dataDir = options.dataDir ?? join(this.directory, "data");
    this.configFile = join(this.directory, "zoo.cfg");
    this.logFile = join(this.directory, "server.log");
    mkdirSync(this.dataDir, { recursive: true });
    if (!existsSync(this.configFile))
      this.configure({ ...CONFIG_DEFAULTS, ...options.config, dataDir: this.dataDir, clientPort: port });
  }

  /** `host:port` for clients. */
  get address(): string {
    return `${this.host}:${this.port}`;
  }

  /** What a client of {@link address} needs, if that port has TLS. */
  get tls(): ServerProcessOptions["tls"] {
    return this.#options.tls;
  }

  get child(): ChildProcess {
    if (this.#child === undefined) throw new Error(`${this.kind} has never run`);
    return this.#child;
  }

  get pid(): number {
    return this.child.pid!;
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** `server.N=…` for a reconfig, in its own role or another. */
  serverLine(role: ConfiguredRole = this.role): string {
    return `server.${this.sid}=${serverAddress({ ...this.#options.line!, role })}`;
  }

  /** What its processes have logged so far. */
  log(): string {
    return existsSync(this.logFile) ? readFileSync(this.logFile, "utf8") : this.#output;
  }

  /** Edits zoo.cfg in place, because the server may have rewritten it. Keys that match `removed` are deleted. */
  configure(entries: ConfigEntries, removed?: RegExp): void {
    const lines = existsSync(this.configFile) ? readFileSync(this.configFile, "utf8").split("\n") : [];
    const isKept = (key: string): boolean => key !== "" && !(key in entries) && !removed?.test(key);
    const kept = lines.filter((line) => isKept(line.split("=")[0]!));
    const added = Object.entries(entries).flatMap(([key, value]) =>
      value === undefined ? [] : `${key}=${value}`,
    );
    writeFileSync(this.configFile, `${[...kept, ...added].join("\n")}\n`);
  }

  /** The next start is of this kind, on the same directories. */
  become(kind: ServerKind): void {
    if (this.isRunning) throw new Error(`server ${this.sid} runs`);
    this.kind = kind;
  }

  /** Starts the process and resolves when it serves. */
  async start(): Promise<void> {
    this.launch();
    const isDecided = async (): Promise<boolean> =>
      !this.isRunning || (await this.sendCommand("srvr", POLL_TIMEOUT_MS)).includes("Mode: ");
    const isInTime = await until(
      "it serves",
      isDecided,
      this.#options.readyTimeoutMs ?? READY_TIMEOUT_MS,
    ).catch(() => false);
    if (isInTime && this.isRunning) return;
    await this.kill();
    throw new Error(
      `${this.kind} ${isInTime ? "ended while starting" : "was not ready in time"}\n${this.log().slice(-4000)}`,
    );
  }

  /** Starts the process without waiting, because a member serves only once it has a quorum. */
  launch(overrides: Pick<ServerProcessOptions, "systemProperties" | "program" | "launcher"> = {}): void {
    if (this.isRunning) throw new Error(`${this.kind} runs already`);
    const {
      systemProperties = {},
      program = SERVER_PROGRAM,
      launcher = [],
    } = { ...this.#options, ...overrides };
    const flags = Object.entries(systemProperties).map(([key, value]) => `-D${key}=${value}`);
    const command =
      this.#options.command?.(this.configFile) ??
      (this.kind === "menagerie"
        ? [process.execPath, program, "start-foreground", this.configFile]
        : javaCommand(this.kind, this.configFile, flags));
    const output = this.#options.isPiped ? "pipe" : openSync(this.logFile, "a");
    const child = spawnChild([...launcher, ...command], {
      cwd: this.directory,
      env: { ZOO_LOG_DIR: this.directory, SERVER_JVMFLAGS: flags.join(" "), JVMFLAGS: "" },
      stdio: ["ignore", output, output],
    });
    if (output !== "pipe") closeSync(output);
    this.#output = "";
    for (const stream of [child.stdout, child.stderr]) stream?.on("data", (text) => (this.#output += text));
    this.#child = child;
    this.exited = once(child, "close").then(([code, signal]) => code ?? signal);
  }

  /** Sends a signal, and resolves like {@link exited}. */
  end(signal: NodeJS.Signals): Promise<number | string> {
    this.#child?.kill(signal);
    return this.exited;
  }

  /** A graceful stop: SIGTERM, and SIGKILL after the timeout. */
  async stop(timeoutMs = STOP_TIMEOUT_MS): Promise<void> {
    this.resume();
    const timer = setTimeout(() => this.kill(), timeoutMs);
    await this.end("SIGTERM");
    clearTimeout(timer);
  }

  /** Simulates a crash with SIGKILL. */
  async kill(): Promise<void> {
    await this.end("SIGKILL");
    this.isPaused = false;
  }

  /** Pauses the process, as a long stall of its machine would. Its connections stay open. */
  pause(): void {
    freeze(this.pid);
    this.isPaused = true;
  }

  resume(): void {
    if (this.isPaused) this.child.kill("SIGCONT");
    this.isPaused = false;
  }

  /** The response to a four-letter word. */
  sendCommand(word: string, timeoutMs?: number): Promise<string> {
    return fourLetterWord(this.port, word, timeoutMs, this.host, this.#options.tls);
  }

  /**
   * Its role. A silent server is asked again until `deadlineMs`, because it may only be stalled. A longer timeout would
   * not do, because Apache never responds on a connection that arrives during startup.
   */
  async serverMode(deadlineMs = STALL_DEADLINE_MS): Promise<ServerMode> {
    if (!this.isRunning || this.isPaused) return "none";
    // A refused or reset connection has an error code, and a timeout has none.
    const ask = () => this.sendCommand("srvr", PROBE_TIMEOUT_MS).catch(({ code }) => (code ? "" : undefined));
    const answer = await until<string>("srvr is answered", ask, deadlineMs).catch(() => "");
    return (/^Mode: (\S+)/m.exec(answer)?.[1] as ServerMode | undefined) ?? "none";
  }

  /** Last zxid that it has processed. */
  async zxid(): Promise<bigint> {
    return BigInt(/^Zxid: (0x[0-9a-f]+)/m.exec(await this.sendCommand("srvr"))![1]!);
  }

  /** A value of `mntr` as text, or undefined if it is absent. */
  async monitored(name: string): Promise<string | undefined> {
    return new RegExp(`^${name}\\t(.*)$`, "m").exec(await this.sendCommand("mntr"))?.[1];
  }

  /** Kills the process and removes the temporary files, but not a dataDir or directory that the caller provided. */
  async dispose(): Promise<void> {
    await this.kill();
    if (this.kind === "menagerie") searchForSecrets("the log of a server", this.log());
    if (this.#options.directory === undefined && process.env.INTEROP_KEEP === undefined)
      rmSync(this.directory, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.dispose();
  }
}

/** Starts a server and waits until it serves. Call {@link ServerProcess.dispose} at the end. */
export async function startServerProcess(
  kind: ServerKind,
  options: ServerProcessOptions = {},
): Promise<ServerProcess> {
  const server = new ServerProcess(kind, options, options.port ?? (await freePort()));
  try {
    await server.start();
  } catch (error) {
    await server.dispose();
    throw error;
  }
  return server;
}
