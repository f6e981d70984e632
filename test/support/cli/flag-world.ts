import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import timers from "node:timers/promises";
import tls from "node:tls";
import { expect } from "vitest";
import { pauseTimer } from "../../../src/base/real-time.ts";
import { PROGRAM } from "../../../src/cli/definitions/index.ts";
import { flagNames, takesValue } from "../../../src/cli/frame/definition.ts";
import { commandPath } from "../../../src/cli/frame/run-command-line.ts";
import type { Client } from "../../../src/client/index.ts";
import { replaceUntilRestored } from "../replace.ts";
import { until } from "../until.ts";
import { type FlagServers, SUPER_AUTH, startStandalone } from "./flag-servers.ts";
import { type RelayedConnection, startRelay } from "./recording-relay.ts";
import { runMenagerie } from "./run-menagerie.ts";

const DEADLINE_MS = 50_000;
/** Pauses of this length and longer are recorded and skipped. */
const LONG_PAUSE_MS = 500;
/** How long a run without its flag may take where only the flag makes a command end. It never fails a test. */
const HANG_MS = 200;
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
let worlds = 0;

interface RunOptions {
  readonly input?: string;
  /** What the user answers to each question. Without it, nobody can be asked. */
  readonly answer?: string;
  readonly variables?: Record<string, string>;
  /** Standard input and output are a terminal, whose user presses q after the first screen with this text. */
  readonly terminal?: { readonly quitsAt?: string };
}

/** What one run of a flag's case works with. With `dropped`, that flag is removed from its command's lines. */
export class FlagWorld {
  /** A znode of its own, with the data `data`. */
  readonly path = `/case${worlds++}`;
  /** An empty directory. */
  readonly dir: string;
  readonly superAuth = SUPER_AUTH;
  /** Further environment variables of every command. */
  readonly variables: Record<string, string> = {};
  /** What has passed through the relays. */
  readonly connections: RelayedConnection[] = [];
  /** The long pauses that commands have asked for, in milliseconds. */
  readonly pauses: number[] = [];
  /** The server in MENAGERIE_SERVER. */
  server: { readonly address: string; readonly clientPort: number; readonly adminPort: number };
  zk: Client;
  hasDropped = false;
  readonly #servers: FlagServers;
  readonly #dropped: { readonly command: string; readonly flag: string } | undefined;
  readonly #cleanups: (() => unknown)[] = [];

  constructor(servers: FlagServers, dropped?: { command: string; flag: string }) {
    this.#servers = servers;
    this.#dropped = dropped;
    this.server = servers.standalone;
    this.zk = servers.standalone.zk;
    this.dir = fs.mkdtempSync(join(servers.root, "case-"));
  }

  /** Runs a case, and then stops everything that it has started. */
  async try(flagCase: (t: FlagWorld) => Promise<unknown>): Promise<void> {
    const { start } = pauseTimer;
    pauseTimer.start = (callback, ms) => {
      if (ms >= LONG_PAUSE_MS) this.pauses.push(ms);
      start(callback, ms >= LONG_PAUSE_MS ? 20 : ms);
    };
    this.after(() => (pauseTimer.start = start));
    try {
      await this.zk.create(this.path, { data: "data" });
      await flagCase(this);
    } finally {
      for (const cleanup of this.#cleanups.toReversed()) await cleanup();
    }
  }

  get pem() {
    return this.#servers.pem;
  }

  /** Runs a command line, which is split at spaces outside single quotes. */
  run(line: string, options: RunOptions = {}) {
    return this.start(line, options).result;
  }

  /** Resolves with the output of a command that must succeed. */
  async ok(line: string, options?: RunOptions): Promise<string> {
    const { code, out, err } = await this.run(line, options);
    expect(code, `${line}\n${out}${err}`).toBe(0);
    return out;
  }

  /** Resolves with the values that a command with `--json` prints. */
  async json(line: string, options?: RunOptions) {
    const lines = (await this.ok(line, options)).split("\n").filter(Boolean);
    return lines.map((each) => JSON.parse(each));
  }

  /** Starts a command in this process. It is stopped at the end of the case. */
  start(line: string, { input = "s3cr3t\n", answer, variables, terminal }: RunOptions = {}) {
    const text = { out: "", err: "" };
    const before = new Set<unknown>(SIGNALS.flatMap((signal) => process.listeners(signal)));
    const listeners = (signal: NodeJS.Signals) =>
      process.listeners(signal).filter((each) => !before.has(each));
    const restoreStreams = captureStreams(text, input, terminal);
    const { PATH } = process.env;
    const result = runMenagerie(this.#argsOf(line), {
      variables: {
        MENAGERIE_SERVER: this.server.address,
        ZOOCFGDIR: this.#servers.root,
        EDITOR: "true",
        PATH,
        ...this.variables,
        ...variables,
      },
      output: { out: (more) => (text.out += more), err: (more) => (text.err += more) },
      readInput: async () => Buffer.from(input),
      prompt: async () => (answer === undefined ? undefined : async () => answer),
    })
      .then(({ code }) => ({ code, ...text }))
      .finally(() => {
        restoreStreams();
        for (const signal of SIGNALS) for (const each of listeners(signal)) process.off(signal, each);
      });
    return this.#running(text, result, () => {
      const signal = listeners("SIGTERM").length > 0 ? "SIGTERM" : "SIGINT";
      for (const listener of listeners(signal)) listener(signal);
      for (const listener of signal === "SIGTERM" ? listeners("SIGINT") : []) listener("SIGINT");
    });
  }

  /** Starts the built program, for a command that takes over its process. It is killed at the end of the case. */
  spawn(line: string) {
    const text = { out: "", err: "" };
    const program = join(process.cwd(), "dist/bin/menagerie.js");
    const child = spawn(process.execPath, [program, ...this.#argsOf(line)], { cwd: this.dir, env: {} });
    child.stdout.on("data", (more) => (text.out += more));
    child.stderr.on("data", (more) => (text.err += more));
    const result = once(child, "close").then(([code]) => ({ code: code as number, ...text }));
    return this.#running(text, result, () => child.kill("SIGKILL"));
  }

  /** Waits for something that never happens without the flag. */
  ends<T>(promise: Promise<T>): Promise<T> {
    if (this.#dropped === undefined) return promise;
    return Promise.race([promise, timers.setTimeout(HANG_MS).then(() => Promise.reject(new Error("hang")))]);
  }

  /** Writes a file in `dir`, and returns its path. */
  file(name: string, content: string | Uint8Array): string {
    fs.writeFileSync(join(this.dir, name), content);
    return join(this.dir, name);
  }

  /** Returns the address of a relay to this port, which accepts TLS too and records in `connections`. */
  async relay(port: number): Promise<string> {
    const relay = await startRelay(port, this.#servers.secureContext, this.connections);
    this.after(relay.close);
    return relay.address;
  }

  /** Makes the CA of the relays count as one of the system's. */
  trustingTestCa(): this {
    const create = tls.createSecureContext;
    const ca = this.#servers.caPem;
    this.after(
      replaceUntilRestored(tls, "createSecureContext", (options?: tls.SecureContextOptions) =>
        create({ ...options, ca: options?.ca ?? ca }),
      ),
    );
    return this;
  }

  /** Continues with a new standalone server, for a case that changes the root or all data. */
  async useOwnServer(entries: Record<string, string> = {}): Promise<void> {
    const server = await startStandalone(entries);
    this.after(server.close);
    [this.server, this.zk] = [server, server.zk];
  }

  /** Continues with server 1 of the shared ensemble of three voters. `zk` stays with the standalone server. */
  async useEnsemble() {
    const ensemble = await this.#servers.ensemble();
    const leader = await ensemble.untilServing();
    const { clientPort, adminPort } = ensemble.server(1);
    this.server = { address: `127.0.0.1:${clientPort}`, clientPort: clientPort!, adminPort: adminPort! };
    return { leader, ports: ensemble.ids.map((id) => ensemble.member(id).clientPort) };
  }

  /** Like `useEnsemble`, but another follower is stopped for the time of the case. */
  async useDegradedEnsemble(): Promise<void> {
    const stopped = (await this.useEnsemble()).leader === 2 ? 3 : 2;
    const ensemble = await this.#servers.ensemble();
    await ensemble.stop(stopped);
    this.after(() => ensemble.start(stopped).then(() => ensemble.server(stopped).ready()));
  }

  after(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup);
  }

  #running<Result>(text: { out: string; err: string }, result: Promise<Result>, interrupt: () => void) {
    let hasEnded = false;
    const end = () => (hasEnded = true);
    result.then(end, end);
    const stop = async () => {
      // The command may not be listening for the signal yet.
      while (!hasEnded) {
        interrupt();
        await Promise.race([result, timers.setTimeout(50)]);
      }
      return result;
    };
    this.after(() => stop().catch(() => {}));
    const printed = async (pattern: RegExp): Promise<RegExpExecArray> => {
      await until(`the command prints ${pattern}`, () => hasEnded || pattern.test(text.out), DEADLINE_MS, 5);
      expect(text.out, text.err).toMatch(pattern);
      return pattern.exec(text.out)!;
    };
    return { text, result, printed, stop };
  }

  /** Only the last occurrence is dropped, so that an earlier one can keep a command from its default port or file. */
  #argsOf(line: string): string[] {
    const args = [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
    const [, ...commands] = commandPath(PROGRAM, args);
    if (commands.map(({ name }) => name).join(" ") !== this.#dropped?.command) return args;
    const flag = commands.at(-1)!.flags!.find((each) => flagNames(each).includes(this.#dropped!.flag))!;
    const at = args.findLastIndex((arg) => flagNames(flag).includes(arg));
    this.hasDropped ||= at >= 0;
    return at < 0 ? args : args.toSpliced(at, takesValue(flag) ? 2 : 1);
  }
}

/** Some commands use the streams of their process, and not those of their context. */
function captureStreams(text: { out: string; err: string }, input: string, terminal: RunOptions["terminal"]) {
  const { writeSync } = fs;
  const restoreWrites = replaceUntilRestored(
    fs,
    "writeSync",
    (descriptor: number, bytes: Buffer, ...rest: []) => {
      if (descriptor > 2) return writeSync(descriptor, bytes, ...rest);
      text[descriptor === 1 ? "out" : "err"] += bytes;
      return bytes.length;
    },
  );
  const stdin = Object.assign(new PassThrough(), { isTTY: terminal !== undefined, setRawMode: () => stdin });
  const restores = [restoreWrites, replaceUntilRestored(process, "stdin", stdin)];
  if (terminal === undefined) stdin.end(input);
  else {
    const screen = Object.assign(new PassThrough(), { isTTY: true });
    screen.on("data", (more) => String(more).includes(terminal.quitsAt ?? "") && stdin.write("q"));
    restores.push(replaceUntilRestored(process, "stdout", screen));
  }
  const umask = process.umask();
  return (): void => {
    for (const restore of restores) restore();
    process.umask(umask);
  };
}
