import { existsSync, type FSWatcher, mkdirSync, rmSync, watch, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Config } from "../../../src/config/config.ts";
import { configFromEntries, loadConfig } from "../../../src/config/load.ts";
import type { RunningServer } from "../../../src/server/running-server.ts";
import { type ServerPorts, startServer } from "../../../src/server/start-server.ts";
import { ChangeNotifier } from "../data/changes.ts";
import { freePort } from "../free-port.ts";
import { RecordedLog, temporaryDirectory } from "./test-server.ts";

interface Member {
  readonly dataDir: string;
  readonly clientPort: number;
  readonly line: string;
  server: RunningServer | undefined;
  log: RecordedLog;
}

const DEFAULTS = {
  tickTime: "500",
  initLimit: "20",
  syncLimit: "10",
  // A busy test machine must cause no election.
  "leaderChange.detectionTime": "0",
  // A slow-disk warning reflects the test machine, not the server.
  "fsync.warningthresholdms": "1000000",
  "admin.enableServer": "false",
  "4lw.commands.whitelist": "*",
  "history.admitAllClients": "true",
  preAllocSize: "64",
};

/** Members of an ensemble in this process, over real sockets and directories. Ids are 1 to `size`. */
export class InProcessEnsemble {
  readonly #entries: Readonly<Record<string, string>>;
  readonly #root = temporaryDirectory("ensemble");
  readonly #members = new Map<number, Member>();
  readonly #changes = new ChangeNotifier();
  readonly #watchers: FSWatcher[] = [];

  private constructor(entries: Readonly<Record<string, string>>) {
    this.#entries = entries;
  }

  /** Chooses ports and directories, but starts nothing. */
  static async create(
    size: number,
    entries: Readonly<Record<string, string>> = {},
  ): Promise<InProcessEnsemble> {
    const ensemble = new InProcessEnsemble(entries);
    for (let id = 1; id <= size; id++) {
      const dataDir = join(ensemble.#root, String(id));
      mkdirSync(dataDir);
      writeFileSync(join(dataDir, "myid"), `${id}\n`);
      const clientPort = await freePort();
      const line = `127.0.0.1:${await freePort()}:${await freePort()}:participant;127.0.0.1:${clientPort}`;
      ensemble.#members.set(id, { dataDir, clientPort, line, server: undefined, log: new RecordedLog() });
      ensemble.#watchers.push(watch(dataDir, ensemble.#changes.note));
    }
    return ensemble;
  }

  get ids(): number[] {
    return [...this.#members.keys()];
  }

  async start(...ids: number[]): Promise<void> {
    await Promise.all((ids.length === 0 ? this.ids : ids).map((id) => this.startWith(id)));
  }

  async stop(id: number): Promise<void> {
    const member = this.member(id);
    await member.server?.close();
    member.server = undefined;
  }

  /** Wipes a stopped member's disk, except for `myid`. */
  wipe(id: number): void {
    rmSync(join(this.member(id).dataDir, "version-2"), { recursive: true });
  }

  /** Stops all and removes their directories. */
  async end(): Promise<void> {
    await Promise.all(this.ids.map((id) => this.stop(id)));
    for (const watcher of this.#watchers) watcher.close();
    rmSync(this.#root, { recursive: true, force: true });
  }

  member(id: number): Member {
    const member = this.#members.get(id);
    if (member === undefined) throw new Error(`there is no server ${id}`);
    return member;
  }

  server(id: number): RunningServer {
    const { server } = this.member(id);
    if (server === undefined) throw new Error(`server ${id} does not run`);
    return server;
  }

  /** Each running server's role by id, or `looking` if it is not serving. */
  roles(): Record<number, string> {
    const roles: Record<number, string> = {};
    for (const [id, { server }] of this.#members) {
      if (server !== undefined) roles[id] = server.view.isServing() ? server.view.serverState() : "looking";
    }
    return roles;
  }

  /** Rechecks whenever a server logs a line or changes a file. A failure shows the actual state. */
  async until(what: string, condition: () => boolean, deadlineMs = 20_000): Promise<void> {
    const failure = (): string => `not within ${deadlineMs} ms: ${what}; ${this.describe()}`;
    await this.#changes.until(condition, deadlineMs, failure);
  }

  /** Waits until every running server is serving, and resolves with the leader's id. */
  async untilServing(): Promise<number> {
    await this.until("all serve", () => {
      const roles = Object.values(this.roles());
      return !roles.includes("looking") && roles.filter((role) => role === "leader").length === 1;
    });
    return Number(Object.entries(this.roles()).find(([, role]) => role === "leader")![0]);
  }

  describe(): string {
    const logs = [...this.#members].map(([id, { log }]) => {
      const lines = log.lines
        .slice(-12)
        .map(({ level, message, fields }) => `    ${level} ${message} ${JSON.stringify(fields)}`);
      return `  server ${id}:\n${lines.join("\n")}`;
    });
    return `${JSON.stringify(this.roles())}\n${logs.join("\n")}`;
  }

  /** Starts a member, optionally with other operating system adapters or configuration keys. */
  async startWith(
    id: number,
    ports: ServerPorts = {},
    entries: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const member = this.member(id);
    const config = this.#configOf(member, entries);
    member.log = new RecordedLog(this.#changes.note);
    member.server = await startServer(config, { log: member.log, ...ports });
  }

  /** Starts a member with the code of a release. */
  async startRelease(
    id: number,
    release: { configFromEntries: typeof configFromEntries; startServer: typeof startServer },
  ): Promise<void> {
    const member = this.member(id);
    const config = release.configFromEntries(this.#entriesOf(member));
    member.log = new RecordedLog(this.#changes.note);
    member.server = await release.startServer(config, { log: member.log });
  }

  #entriesOf({ dataDir }: Member, more: Readonly<Record<string, string>> = {}): Record<string, string> {
    const lines = Object.fromEntries([...this.#members].map(([sid, { line }]) => [`server.${sid}`, line]));
    return { ...DEFAULTS, ...lines, ...this.#entries, ...more, dataDir };
  }

  /** With reconfig the server modifies its configuration files, so they are written only once. */
  #configOf(member: Member, more: Readonly<Record<string, string>>): Config {
    const entries = this.#entriesOf(member, more);
    if (this.#entries.reconfigEnabled !== "true") return configFromEntries(entries);
    const file = join(member.dataDir, "zoo.cfg");
    if (!existsSync(file)) {
      const text = Object.entries(entries).map(([key, value]) => `${key}=${value}\n`);
      writeFileSync(file, text.join(""));
    }
    return loadConfig(file);
  }
}
