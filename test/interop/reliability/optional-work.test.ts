// Each kind of optional work hangs on one of two voters, so every write and election needs that server.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { EXIT_MAX_MS } from "../../../src/cli/process/bounded-exit.ts";
import { connect } from "../../../src/client/index.ts";
import {
  integer,
  NULL,
  octetString,
  oidValue,
  sequence,
  tagged,
} from "../../../src/transport/tls/stores/asn1-write.ts";
import { DATA } from "../../../src/transport/tls/stores/pkcs12.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import type { ServerProcess, ServerProcessOptions } from "../../support/servers/server-process.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const DEADLINE_MS = 60_000;
/** Node's default, which an embedded server has. */
const THREADS = 4;
/** How a clean stop ends while a thread still hangs. */
const HUNG_EXIT = "execve" in process ? 0 : "SIGTERM";

interface HungWork {
  readonly name: string;
  /** The calls that hang; see hung-calls.c. */
  readonly calls: string;
  readonly config?: (directory: string) => ServerProcessOptions["config"];
  /** Causes such calls, if the server does not make them by itself. */
  readonly provoke?: (server: ServerProcess, directory: string) => unknown;
  /** Whether the calls hang before the server starts. */
  readonly hangsAtStart?: boolean;
  /** Called once a call hangs. */
  readonly proceed?: (directory: string) => void;
  /** By default {@link HUNG_EXIT}. */
  readonly exit?: number;
}

const backups = (directory: string) => ({ "backup.to": join(directory, "share"), "backup.interval": "1s" });

function tls(directory: string) {
  const store = join(directory, "store.pem");
  writeFileSync(store, new TestCa().issue("server"));
  return {
    "client.portUnification": true,
    "client.certReload": true,
    "ssl.keyStore.location": store,
    "ssl.clientAuth": "none",
  };
}

/** A PKCS#12 store whose integrity key takes hours to derive. */
const ENDLESS_STORE = sequence(
  integer(3),
  sequence(oidValue(DATA), tagged(0, octetString(sequence()))),
  sequence(
    sequence(sequence(oidValue("1.3.14.3.2.26"), NULL), octetString(Buffer.alloc(20_000))),
    octetString(Buffer.alloc(8)),
    integer(5_000_000),
  ),
);

const WORK: readonly HungWork[] = [
  {
    name: "the listing of a backup share",
    calls: "stat */share/99999999-*",
    config: backups,
    provoke(_server, directory) {
      mkdirSync(join(directory, "share"), { recursive: true });
      for (let part = 100; part < 250; part++)
        writeFileSync(join(directory, `share/99999999-00000000-00000${part}-00000000.zkbackup`), "");
    },
  },
  {
    name: "the creation of a backup directory",
    calls: "mkdir */share",
    config: backups,
    provoke: (_server, directory) =>
      existsSync(join(directory, "share")) && renameSync(join(directory, "share"), join(directory, "old")),
  },
  {
    name: "the flush of a backup",
    calls: "flush */share/*",
    config: backups,
    provoke: (server) => write(server),
  },
  {
    name: "history",
    calls: "* */history*",
    provoke({ address }) {
      for (let query = 0; query < THREADS; query++) void runMenagerie(["history", "/", "--server", address]);
    },
  },
  {
    name: "the sizes of files",
    calls: "stat */version-2/stray",
    provoke(server) {
      writeFileSync(join(server.dataDir, "version-2/stray"), "");
      for (let call = 0; call < THREADS; call++) server.sendCommand("dirs").catch(() => {});
    },
  },
  { name: "name lookups", calls: "lookup *" },
  { name: "a certificate reload", calls: "open */store.pem", config: tls },
  {
    name: "a key derivation",
    calls: "open */store.pem",
    config: tls,
    proceed(directory) {
      writeFileSync(join(directory, "store.pem"), ENDLESS_STORE);
      rmSync(join(directory, "calls"));
    },
    exit: 0,
  },
  {
    name: "the audit log",
    calls: "write stdout",
    config: () => ({ "audit.enable": true }),
    provoke: (server) => write(server),
  },
  { name: "the server's log", calls: "write stdout", provoke: ({ child }) => child.kill("SIGQUIT") },
  { name: "the log of a start", calls: "write stdout", hangsAtStart: true },
];

let scratch: string;
beforeAll(() => {
  scratch = temporaryDirectory("optional-work");
  const source = join(REPOSITORY, "test/interop/reliability/hung-calls.c");
  execFileSync("cc", ["-shared", "-fPIC", "-o", join(scratch, "hung-calls.so"), source, "-ldl"]);
});
afterAll(() => rmSync(scratch, { recursive: true }));

function launcherFor(calls: string, seen: string): string[] {
  const preload = [
    `LD_PRELOAD=${join(scratch, "hung-calls.so")}`,
    `HUNG_CALLS=${calls}`,
    `HUNG_CALLS_SEEN=${seen}`,
  ];
  return ["env", ...preload, `UV_THREADPOOL_SIZE=${THREADS}`, "UV_USE_IO_URING=0"];
}

/** Makes some writes, and returns the epoch of the last. */
async function write(server: ServerProcess): Promise<bigint> {
  await using client = await connect(server.address);
  for (let count = 0; count < 10; count++) await client.create("/a-", { mode: "persistent-sequential" });
  return (await server.zxid()) >> 32n;
}

test.concurrent.each(WORK)("a server writes, elects and stops despite a hang in $name", async (work) => {
  const directory = mkdtempSync(join(scratch, "run-"));
  const calls = join(directory, "calls");
  const seen = join(directory, "seen");
  const launcher = launcherFor(calls, seen);
  const member = { kind: "menagerie", host: "localhost" } as const;
  if (work.hangsAtStart) symlinkSync(work.calls, calls);
  await using ensemble = await EnsembleProcesses.start({
    members: [member, { ...member, launcher, config: work.config?.(directory) }],
    config: { tickTime: 2000, "request_throttler.shutdownTimeout": 0 },
  });
  const server = ensemble.member(2);
  if (!work.hangsAtStart) symlinkSync(work.calls, calls);
  await work.provoke?.(server, directory);
  await until("a call hangs", () => existsSync(seen), DEADLINE_MS);
  work.proceed?.(directory);

  const epoch = await write(server);
  await ensemble.kill(1);
  await until("the leader steps down", async () => (await server.serverMode()) === "none", DEADLINE_MS);
  ensemble.launch(1);
  await ensemble.awaitServing();
  expect(await write(server)).toBeGreaterThan(epoch);

  await server.stop(DEADLINE_MS);
  expect(await server.exited).toBe(work.exit ?? HUNG_EXIT);
  expect(server.log()).not.toContain("cannot reload");
  if (work.config === backups) expect(server.log()).toContain("the shutdown abandons it");
});

test.concurrent("an exit keeps its code during a name lookup that outlasts the wait for the pool", async () => {
  const directory = mkdtempSync(join(scratch, "run-"));
  const calls = join(directory, "calls");
  const seen = join(directory, "seen");
  const member = { kind: "menagerie", host: "localhost" } as const;
  const launcher = [...launcherFor(calls, seen), `HUNG_CALLS_MS=${3 * EXIT_MAX_MS}`];
  await using ensemble = await EnsembleProcesses.start({
    members: [member, { ...member, launcher }],
    config: { "request_throttler.shutdownTimeout": DEADLINE_MS },
  });
  symlinkSync("lookup *", calls);
  await until("a call hangs", () => existsSync(seen), DEADLINE_MS);
  await ensemble.member(2).stop(DEADLINE_MS);
  expect(await ensemble.member(2).exited).toBe(0);
});
