import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import type { Log, LogLevel } from "../../../src/base/ports.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import type { RunningServer } from "../../../src/server/running-server.ts";
import { type ServerPorts, startServer } from "../../../src/server/start-server.ts";
import { searchForSecrets } from "../security/secret-search.ts";

export interface LogLine {
  readonly level: LogLevel;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly message: string;
}

/** A log that records its lines. */
export class RecordedLog implements Log {
  readonly lines: LogLine[] = [];
  readonly #onLine: () => void;

  debug = this.#recorder("debug");
  info = this.#recorder("info");
  warn = this.#recorder("warn");
  error = this.#recorder("error");
  fatal = this.#recorder("fatal");

  constructor(onLine: () => void = () => undefined) {
    this.#onLine = onLine;
  }

  messages(level: LogLevel): string[] {
    return this.lines.filter((line) => line.level === level).map((line) => line.message);
  }

  #recorder(level: LogLevel) {
    return (fields: object, message: string): void => {
      searchForSecrets("the log of a server", `${message} ${inspect(fields, { depth: 6 })}`);
      this.lines.push({ level, fields: { ...fields }, message });
      this.#onLine();
    };
  }
}

/** A fresh temporary directory; the caller removes it. */
export function temporaryDirectory(purpose: string): string {
  return mkdtempSync(join(tmpdir(), `menagerie-${purpose}-`));
}

export interface InProcessServer {
  readonly server: RunningServer;
  readonly port: number;
  readonly dataDir: string;
  readonly log: RecordedLog;
  /** Stops this server, which is then unusable, and starts another on the same data. */
  restart(entries?: Readonly<Record<string, string>>): Promise<InProcessServer>;
}

const DEFAULTS = {
  clientPort: "0",
  clientPortAddress: "127.0.0.1",
  tickTime: "2000",
  // A slow-disk warning reflects the test machine, not the server.
  "fsync.warningthresholdms": "1000000",
  "4lw.commands.whitelist": "*",
  "history.admitAllClients": "true",
};

const running = new Set<RunningServer>();
const directories = new Set<string>();

/** An in-process server on an ephemeral port. {@link stopInProcessServers} stops and removes everything. */
export async function startInProcessServer(
  entries: Readonly<Record<string, string>> = {},
  ports: ServerPorts = {},
): Promise<InProcessServer> {
  const dataDir = entries.dataDir ?? temporaryDirectory("server");
  if (entries.dataDir === undefined) directories.add(dataDir);
  const log = new RecordedLog();
  const server = await startServer(configFromEntries({ ...DEFAULTS, ...entries, dataDir }), {
    log,
    ...ports,
  });
  running.add(server);
  return {
    server,
    port: server.clientPort!,
    dataDir,
    log,
    async restart(changed = {}) {
      await server.close();
      return startInProcessServer({ ...entries, ...changed, dataDir }, ports);
    },
  };
}

/** For afterEach. */
export async function stopInProcessServers(): Promise<void> {
  await Promise.all([...running].map((server) => server.close()));
  running.clear();
  for (const directory of directories) rmSync(directory, { recursive: true, force: true });
  directories.clear();
}
