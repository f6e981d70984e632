import { execFileSync } from "node:child_process";
import { constants, openSync, readFileSync, readSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { WireClient } from "../../support/clients/wire-client.ts";
import { freePort } from "../../support/repository/checkout.ts";
import { startMainClass } from "../../support/servers/main-class.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

/** With names this long, these writes log more than a server buffers for a stalled reader. */
const WRITES = 900;
const BATCH = 300;
const NAME = "n".repeat(2000);

const directories: string[] = [];
const processes: ServerProcess[] = [];

afterEach(async () => {
  for (const { child, exited } of processes.splice(0)) {
    child.kill("SIGKILL");
    await exited;
  }
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true, force: true });
});

/** Reads what has been written to a pipe since the last call. */
type Reader = () => string;

async function start(port: number, prelude = ":"): Promise<ServerProcess> {
  const dataDir = temporaryDirectory("log");
  directories.push(dataDir);
  const server = await startMainClass(port, dataDir, {
    // A slow-disk warning would be counted among the lost lines.
    flags: ["-Dzookeeper.audit.enable=true", "-Dzookeeper.fsync.warningthresholdms=1000000"],
    prelude,
  });
  processes.push(server);
  return server;
}

/** The last lines of a start follow the first connections, and must not be among the lost ones. */
function untilStarted(read: Reader): Promise<unknown> {
  return until("the start is logged", () => read().includes("open ports: "), 20_000);
}

/** Node gives its children sockets, as systemd gives them to services. */
async function behindSocket(port: number): Promise<Reader> {
  const server = await start(port);
  await untilStarted(() => server.log());
  server.child.stdout?.pause();
  return () => {
    server.child.stdout?.resume();
    return server.log();
  };
}

async function behindPipe(port: number): Promise<Reader> {
  const directory = temporaryDirectory("pipe");
  directories.push(directory);
  const pipe = join(directory, "log");
  execFileSync("mkfifo", [pipe]);
  const descriptor = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  await start(port, `exec >'${pipe}'`);
  const buffer = Buffer.alloc(1 << 16);
  let text = "";
  const read = (): string => {
    try {
      for (let bytes = 1; bytes > 0;) {
        bytes = readSync(descriptor, buffer);
        text += buffer.toString("latin1", 0, bytes);
      }
    } catch (error) {
      // Nothing more for now.
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
    }
    return text;
  };
  await untilStarted(read);
  return read;
}

it.each([
  ["socket", behindSocket],
  ["pipe", behindPipe],
])(
  "a server whose log on %s is not read keeps serving, and later reports how much was dropped",
  async (_kind, open) => {
    const port = await freePort();
    const read = await open(port);
    const client = await WireClient.connect(port);
    let written = 0;
    const write = async (): Promise<number> => (await client.create(`/${NAME}${written++}`)).err;
    while (written < WRITES) {
      const errors = await Promise.all(Array.from({ length: BATCH }, write));
      expect(errors.filter((err) => err !== 0)).toEqual([]);
    }
    const lost = await until(
      "the number of lost lines",
      async () => {
        await write();
        const [, count] = /- (\d+) lines of this log are lost/.exec(read()) ?? [];
        return count === undefined ? undefined : Number(count);
      },
      20_000,
    );
    await write();
    const logged = (): number =>
      read().match(/ operation=create\t.*result=success\n|\toperation=create\t.*result=success\n/g)?.length ??
      0;
    await expect.poll(() => logged() + lost, { timeout: 20_000 }).toBe(written);
    expect(lost).toBeGreaterThan(0);
  },
);

it("a server whose log is not read still shuts down gracefully", async () => {
  const port = await freePort();
  await behindSocket(port);
  const client = await WireClient.connect(port);
  for (let batch = 0; batch < 3; batch++) {
    await Promise.all(Array.from({ length: BATCH }, (_, n) => client.create(`/${NAME}${batch}-${n}`)));
  }
  expect(await exitOf(processes[0]!)).toBe(0);
});

it.each<[string, (server: ServerProcess) => unknown]>([
  ["uncaught error", ({ child }) => child.kill("SIGUSR2")],
  [
    "the transaction log cannot be written",
    ({ port }) =>
      WireClient.connect(port)
        .then((client) => client.create("/a", Buffer.alloc(900_000)))
        .catch(() => {}),
  ],
])("a log file has the fatal line of a running server: %s", async (line, fail) => {
  const directory = temporaryDirectory("file");
  directories.push(directory);
  const file = join(directory, "log");
  const injected = "--import data:text/javascript,process.on('SIGUSR2',()=>{throw(Error())})";
  const server = await start(
    await freePort(),
    `ulimit -f 512; export NODE_OPTIONS="${injected}"; exec >'${file}'`,
  );
  await untilStarted(() => readFileSync(file, "utf8"));
  await fail(server);
  expect(await server.exited).toBe(1);
  expect(readFileSync(file, "utf8").match(/ FATAL .*/g)).toEqual([expect.stringContaining(line)]);
});

/** Its streams stay open until they have been read. */
function exitOf({ child }: ServerProcess): Promise<number | null> {
  const exited = new Promise<number | null>((resolve) => child.once("exit", resolve));
  child.kill("SIGTERM");
  return exited;
}
