import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { fourLetterWord, Subject, type SubjectKind, type SubjectOptions } from "../servers/apache.ts";
import { until } from "../until.ts";
import { type ConfiguredRole, type ServerLine, serverAddress } from "./ensemble-files.ts";

/** A member's role according to `srvr`, or "none" if it is not serving or does not respond. */
export type ServerMode = "leader" | "follower" | "observer" | "read-only" | "standalone" | "none";

export interface MemberOptions extends Pick<SubjectOptions, "host" | "launcher"> {
  readonly kind: SubjectKind;
  /** Default "participant". */
  readonly role?: ConfiguredRole;
  /** Only its own configuration lists it until a reconfig adds it. {@link EnsembleProcesses.startAll} skips it. */
  readonly isJoining?: boolean;
  /** Additional keys for its zoo.cfg. */
  readonly config?: SubjectOptions["config"];
  readonly systemProperties?: SubjectOptions["systemProperties"];
}

/** The timeout of one status poll, which is retried. */
const PROBE_TIMEOUT_MS = 1000;
const STALL_DEADLINE_MS = 10_000;

/** One server of an ensemble; its kind may change, its sid, ports and directories stay. */
export class ProcessMember {
  readonly sid: number;
  readonly role: ConfiguredRole;
  readonly clientPort: number;
  readonly dataDir: string;
  readonly directory: string;
  readonly isJoining: boolean;
  isPaused = false;
  readonly #line: ServerLine;
  readonly #subjectOptions: SubjectOptions;
  #subject: Subject;

  constructor(
    line: ServerLine,
    { kind, isJoining }: MemberOptions,
    directory: string,
    options: SubjectOptions,
  ) {
    this.#line = line;
    this.isJoining = isJoining ?? false;
    this.sid = line.sid;
    this.role = line.role;
    this.clientPort = line.client;
    this.directory = directory;
    this.dataDir = options.dataDir!;
    this.#subjectOptions = { ...options, directory };
    this.#subject = this.#subjectOf(kind);
  }

  #subjectOf(kind: SubjectKind): Subject {
    return new Subject(kind, this.#subjectOptions, this.clientPort);
  }

  get kind(): SubjectKind {
    return this.#subject.kind;
  }

  /** `host:port` for clients. */
  get address(): string {
    return this.#subject.address;
  }

  /** `server.N=…` for a reconfig, in its own role or another. */
  serverLine(role: ConfiguredRole = this.role): string {
    return `server.${this.sid}=${serverAddress({ ...this.#line, role })}`;
  }

  get pid(): number {
    return this.#subject.pid;
  }

  get isRunning(): boolean {
    return this.#subject.isRunning;
  }

  /** The log output so far of its servers, of any kind. */
  log(): string {
    return existsSync(this.#subject.logFile) ? this.#subject.log() : "";
  }

  /** Starts the process without waiting. */
  launch(): void {
    this.#subject.launch();
  }

  /** Orderly end. */
  stop(): Promise<void> {
    this.resume();
    return this.#subject.stop();
  }

  /** SIGKILL. */
  async kill(): Promise<void> {
    await this.#subject.kill();
    this.isPaused = false;
  }

  /** Pauses the process with SIGSTOP. Its connections stay open. */
  pause(): void {
    this.#subject.pause();
    this.isPaused = true;
  }

  resume(): void {
    if (this.isPaused) this.#subject.resume();
    this.isPaused = false;
  }

  /** The next start is of this kind, on the same directories. The member must be stopped. */
  become(kind: SubjectKind): void {
    if (this.isRunning) throw new Error(`server ${this.sid} runs`);
    this.#subject = this.#subjectOf(kind);
  }

  /** Sets keys of its zoo.cfg for the next start. */
  configure(entries: Readonly<Record<string, string>>): void {
    const { configFile } = this.#subject;
    const kept = readFileSync(configFile, "utf8")
      .split("\n")
      .filter((line) => !(line.split("=")[0]! in entries));
    const added = Object.entries(entries).map(([key, value]) => `${key}=${value}`);
    writeFileSync(configFile, [...added, ...kept].join("\n"));
  }

  /** The response to a four-letter word. */
  sendCommand(word: string, timeoutMs?: number): Promise<string> {
    return fourLetterWord(this.clientPort, word, timeoutMs, this.#line.host);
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
}
