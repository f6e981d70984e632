import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FlushDelay } from "../../../test/support/servers/flush-delay.ts";
import { ServerProcess } from "../../../test/support/servers/server-process.ts";
import type { BadMachine, MachineFaults } from "../../faults/bad-machine.ts";
import type { DrilledProduct } from "../products.ts";

/** The directory with which every server begins. */
export const USUAL_DIRECTORY = "data";

/** Apache never responds on a connection that arrives during its startup, so a poll gives up and is repeated. */
const POLL_TIMEOUT_MS = 1500;
/** Logging is a large part of Apache's work in a drill, so it logs only errors unless DRILL_APACHE_LOG names a level. */
const SMALL_JVM = [
  "_JAVA_OPTIONS=-Xms16m -Xmx1g -XX:-UsePerfData -XX:ActiveProcessorCount=1",
  `-Dorg.slf4j.simpleLogger.defaultLogLevel=${process.env.DRILL_APACHE_LOG ?? "error"}`,
].join(" ");

export interface DrillPorts {
  readonly client: number;
  readonly quorum: number;
  readonly election: number;
  readonly admin: number;
}

interface ServerPlace {
  readonly id: number;
  readonly myid: number;
  readonly directory: string;
  readonly disk: string;
  readonly host: string;
  readonly name: string;
  readonly ports: DrillPorts;
  readonly machine: BadMachine;
  readonly launcher: readonly string[];
  readonly product: DrilledProduct;
}

/** One machine and its server. Changes to the product, the configuration and the files apply at the next start. */
export class DrillServer extends ServerProcess {
  readonly id: number;
  /** The id in its `server.N` line. It differs from {@link id} only in another ensemble. */
  readonly myid: number;
  readonly ports: DrillPorts;
  /** Holds every data directory of this machine. An acknowledged write is searched for in all files below it. */
  readonly disk: string;
  product: DrilledProduct;
  properties: Readonly<Record<string, string>> = {};
  /** Additional environment variables. */
  environment: Readonly<Record<string, string>> = {};
  /** They override those of the usual small JVM. */
  jvmOptions: readonly string[] = [];
  /** A program that runs the server, such as `nohup`. */
  wrapper: readonly string[] = [];
  /** Whether the operator counts on it. Only members get load, and only they are judged at the end. */
  isMember = true;
  /** Whether the operator has started it and not stopped it. It may have exited since. */
  isWanted = false;
  /** Whether its process has started and not yet responded to a poll. */
  isStarting = false;
  /** Whether it reported a safety halt at the last poll. */
  isHalted = false;
  /** Whether it reported at the last poll that it waits for an absent voter. */
  isWaiting = false;
  readonly #place: ServerPlace;
  #faults: MachineFaults = {};
  /** The lengths of its log at which it became foreign and ceased to be, in turn. */
  readonly #foreignBounds: number[] = [];

  constructor(place: ServerPlace) {
    const { id, host, ports, directory, disk } = place;
    const line = { sid: id, role: "participant", host, ...ports } as const;
    super(place.product.kind, { line, host, directory, dataDir: disk }, ports.client);
    this.#place = place;
    this.id = id;
    this.myid = place.myid;
    this.ports = ports;
    this.disk = disk;
    this.product = place.product;
    this.useDirectory(USUAL_DIRECTORY);
  }

  /** The directory of the logs, snapshots and epoch files. */
  get files(): string {
    return join(this.dataDir, "version-2");
  }

  /** Whether the operator has given it the data of another ensemble, or the identity of another server. */
  get isForeign(): boolean {
    return this.#foreignBounds.length % 2 === 1;
  }

  set isForeign(isForeign: boolean) {
    if (isForeign !== this.isForeign) this.#foreignBounds.push(this.log().length);
  }

  /** The parts of its log that it wrote while it was foreign. */
  foreignLog(): string {
    const bounds = this.#foreignBounds;
    return bounds.map((start, at) => (at % 2 === 0 ? this.log().slice(start, bounds[at + 1]) : "")).join("");
  }

  /** Its `server.N` line, without the client address. */
  line(role = this.role): string {
    return `server.${this.myid}=${this.#place.name}:${this.ports.quorum}:${this.ports.election}:${role}`;
  }

  /** Its `server.N` line as reconfig needs it. */
  fullLine(role = this.role): string {
    return `${this.line(role)};${this.address}`;
  }

  /** Replaces the `server.N` lines. Without any, it is a standalone server. */
  listServers(lines: readonly string[]): void {
    const peerType = this.role === "observer" && lines.length > 0 ? "observer" : undefined;
    const servers = Object.fromEntries(lines.map((line) => line.split("=")));
    this.configure({ clientPort: this.port, ...servers, peerType }, /^(server\.|dynamicConfigFile$)/);
  }

  /** Points `dataDir` at a directory of its disk. A new one gets a `myid` file. */
  useDirectory(name: string): void {
    this.dataDir = join(this.disk, name);
    this.configure({ dataDir: this.dataDir });
    if (existsSync(this.dataDir)) return;
    mkdirSync(this.dataDir);
    this.writeMyid(this.myid);
  }

  writeMyid(id: number): void {
    writeFileSync(join(this.dataDir, "myid"), `${id}\n`);
  }

  /** Deletes the files of `version-2` whose names match. */
  deleteFiles(pattern: RegExp): void {
    for (const name of existsSync(this.files) ? readdirSync(this.files) : [])
      if (pattern.test(name)) rmSync(join(this.files, name), { recursive: true });
  }

  /** Leaves only `myid` in `dataDir`, as on a new disk. */
  empty(): void {
    this.isForeign = false;
    for (const name of readdirSync(this.dataDir))
      if (name !== "myid") rmSync(join(this.dataDir, name), { recursive: true });
  }

  /** Replaces `version-2` with a copy of that directory. */
  replaceFiles(source: string): void {
    this.isForeign = false;
    rmSync(this.files, { recursive: true, force: true });
    copyFiles(source, this.files);
  }

  get flushDelay(): FlushDelay {
    return this.#place.machine.flushDelay;
  }

  get flushMs(): number {
    return this.#faults.diskDelayMs ?? 0;
  }

  /** Adds faults of its clock, disk or name service, with immediate effect. */
  impair(faults: MachineFaults): void {
    this.#faults = { ...this.#faults, ...faults };
    this.#place.machine.set(this.#faults);
  }

  /** Starts the process without waiting, unless it runs. */
  override launch(): void {
    this.isWanted = true;
    if (this.isRunning) return;
    this.isStarting = true;
    const { kind, checkout } = this.product;
    const variables = Object.entries(this.environment).map(([name, value]) => `${name}=${value}`);
    this.become(kind);
    super.launch({
      systemProperties: this.properties,
      launcher: [
        ...this.#place.launcher,
        ...this.#place.machine.launcher,
        [SMALL_JVM, ...this.jvmOptions].join(" "),
        ...variables,
        ...this.wrapper,
      ],
      ...(checkout === undefined ? {} : { program: join(checkout, "dist/bin/zk-server.js") }),
    });
  }

  override end(signal: NodeJS.Signals): Promise<number | string> {
    this.isWanted = false;
    return super.end(signal);
  }

  /** The response to a four-letter word, or "" if there is none. */
  async poll(word: string, timeoutMs = POLL_TIMEOUT_MS): Promise<string> {
    return this.isRunning && !this.isPaused ? this.sendCommand(word, timeoutMs).catch(() => "") : "";
  }

  /** Its role according to `srvr`: "none" if it responds but does not serve, and undefined if it does not respond. */
  async mode(): Promise<string | undefined> {
    const response = await this.poll("srvr");
    if (response !== "") this.isStarting = false;
    this.isHalted = /halted/.test(response);
    this.isWaiting = /^Safety state: waiting$/m.test(response);
    return response === ""
      ? undefined
      : (/^Mode: (leader|follower|observer|standalone)/m.exec(response)?.[1] ?? "none");
  }
}

/** Copies a directory, without the lock socket of a running or crashed server. A missing one gives an empty copy. */
export function copyFiles(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const entry of existsSync(from) ? readdirSync(from, { withFileTypes: true }) : []) {
    if (entry.isDirectory()) copyFiles(join(from, entry.name), join(to, entry.name));
    else if (entry.isFile()) cpSync(join(from, entry.name), join(to, entry.name));
  }
}
