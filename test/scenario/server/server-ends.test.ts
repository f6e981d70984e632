import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { JuteReader } from "../../../src/protocol/jute-reader.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { GetDataRequest, GetDataResponse, SetDataRequest } from "../../../src/protocol/records/proto.ts";
import { WireClient } from "../../support/clients/wire-client.ts";
import { freePort } from "../../support/repository/checkout.ts";
import { launchMainClass, type MainClassOptions, startMainClass } from "../../support/servers/main-class.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const CLIENTS = 8;
/** The writes that a client keeps in flight. */
const DEPTH = 16;

let dataDir: string;
let port: number;
const processes: ServerProcess[] = [];

beforeEach(async () => {
  dataDir = temporaryDirectory("ends");
  port = await freePort();
});
afterEach(async () => {
  for (const { child, exited } of processes.splice(0)) {
    child.kill("SIGKILL");
    await exited;
  }
  rmSync(dataDir, { recursive: true, force: true });
});

async function start(options?: MainClassOptions): Promise<ServerProcess> {
  const server = await startMainClass(port, dataDir, options);
  processes.push(server);
  return server;
}

/** The acknowledgements for a client's znode, which it sets to 1, 2, 3 … without waiting. */
interface Acknowledged {
  readonly path: string;
  value: number;
}

/** Writes to one znode until the connection breaks; resolves with the last acknowledged value. */
async function writeUntilBroken(path: string, acked: (count: number) => void): Promise<Acknowledged> {
  const client = await WireClient.connect(port);
  const last: Acknowledged = { path, value: 0 };
  await client.create(last.path, Buffer.from("0"));
  let sent = 0;
  const writeOne = async (): Promise<void> => {
    for (;;) {
      const value = ++sent;
      const data = Buffer.from(String(value).padEnd(200));
      const reply = await client.request(OpCode.setData, SetDataRequest, {
        path: last.path,
        data,
        version: -1,
      });
      expect(reply.err).toBe(0);
      last.value = Math.max(last.value, value);
      acked(1);
    }
  };
  await Promise.allSettled(Array.from({ length: DEPTH }, writeOne));
  return last;
}

/** Runs writers against the server, and stops it with `end` once `count` writes were acknowledged. */
async function writeAndEnd(
  count: number,
  end: () => Promise<unknown>,
  prefix = "/counter",
): Promise<readonly Acknowledged[]> {
  let total = 0;
  let reached: () => void = () => {};
  const enough = new Promise<void>((resolve) => {
    reached = resolve;
  });
  const writers = Array.from({ length: CLIENTS }, (_, index) =>
    writeUntilBroken(`${prefix}-${index}`, () => {
      if (++total === count) reached();
    }),
  );
  await enough;
  await end();
  return Promise.all(writers);
}

async function readCounter(client: WireClient, path: string): Promise<{ value: number; version: number }> {
  const reply = await client.request(OpCode.getData, GetDataRequest, { path, watch: false });
  expect(reply.err).toBe(0);
  const { data, stat } = GetDataResponse.read(new JuteReader(reply.body));
  return { value: Number(String(data)), version: stat.version };
}

/** Every acknowledged write is present, and the stored writes are in order. */
async function expectAcknowledged(written: readonly Acknowledged[]): Promise<void> {
  const client = await WireClient.connect(port);
  for (const { path, value } of written) {
    const found = await readCounter(client, path);
    expect(found.value).toBeGreaterThanOrEqual(value);
    expect(found.value).toBeLessThanOrEqual(value + DEPTH);
    expect(found.version).toBe(found.value);
  }
  client.destroy();
}

describe("every acknowledged write survives a restart", () => {
  it("when the process was killed under load", async () => {
    const first = await start();
    const written = await writeAndEnd(1500, () => first.end("SIGKILL"));
    await start();
    await expectAcknowledged(written);
  });

  it("when it was killed repeatedly while rolling logs and writing snapshots", async () => {
    const flags = ["-Dzookeeper.snapCount=100", "-Dzookeeper.preAllocSize=64"];
    const written: Acknowledged[] = [];
    for (let round = 0; round < 4; round++) {
      const server = await start({ flags });
      await expectAcknowledged(written);
      written.push(...(await writeAndEnd(250, () => server.end("SIGKILL"), `/round-${round}`)));
    }
    await start({ flags });
    await expectAcknowledged(written);
  });

  it.each([
    ["SIGKILL", "SIGKILL"],
    ["SIGTERM", 0],
  ] as const)("when %s arrived while a snapshot was deferred", async (signal, code) => {
    const flags = ["-Dzookeeper.snapCount=20", "-Dzookeeper.snapshot.restTime=3600000"];
    const first = await start({ flags });
    const client = await WireClient.connect(port);
    await client.create("/large", Buffer.alloc(900_000));
    for (let i = 0; i < 20; i++) await client.create(`/small-${i}`, Buffer.alloc(0));
    client.destroy();
    await until("the first snapshot is written", () => first.log().includes("snapshot written"), 30_000);
    const written = await writeAndEnd(600, async () => expect(await first.end(signal)).toBe(code));
    const names = readdirSync(`${dataDir}/version-2`);
    expect(names.filter((name) => name.startsWith("log."))).toHaveLength(2);
    // The snapshot of the empty tree, and the first one that was due.
    expect(names.filter((name) => name.startsWith("snapshot."))).toHaveLength(2);
    await start({ flags });
    await expectAcknowledged(written);
  });

  it.each(["SIGTERM", "SIGINT"] as const)(
    "when it was stopped by %s under load, with exit code 0",
    async (signal) => {
      const first = await start();
      let code: number | string = "";
      const written = await writeAndEnd(600, async () => {
        code = await first.end(signal);
      });
      expect(code).toBe(0);
      await start();
      await expectAcknowledged(written);
    },
  );
});

describe("a full disk", () => {
  it("stops the process with one clear line and code 1, and no lost write is acknowledged", async () => {
    // To a write, a file size limit looks like a full disk.
    const server = await start({ prelude: "ulimit -f 1024", flags: ["-Dzookeeper.preAllocSize=64"] });
    let code: number | string = "";
    const written = await writeAndEnd(1, async () => {
      code = await server.exited;
    });
    expect(code).toBe(1);
    const fatal = server
      .log()
      .split("\n")
      .filter((line) => line.includes(" FATAL "));
    expect(fatal).toHaveLength(1);
    expect(fatal[0]).toMatch(/the transaction log cannot be written: .*log\.1.*EFBIG/);
    await start();
    await expectAcknowledged(written);
  });
});

describe("an unexpected error", () => {
  it.each([
    ["exception", "throw(new(Error)('boom'))"],
    ["rejection", "Promise.reject(new(Error)('boom'))"],
  ])("stops the process with one line and code 1: an uncaught %s", async (_, fail) => {
    // Injected into the process once the server has installed its handlers for such errors.
    const isServer = "process.listenerCount('uncaughtException')>0";
    const code = `t=setInterval(()=>{if(${isServer}){clearInterval(t);${fail}}},20)`;
    const prelude = `export NODE_OPTIONS="--import data:text/javascript,globalThis.${code}"`;
    const server = launchMainClass([String(port), dataDir], { prelude });
    processes.push(server);
    expect(await server.exited).toBe(1);
    const fatal = server
      .log()
      .split("\n")
      .filter((line) => line.includes(" FATAL "));
    expect(fatal).toHaveLength(1);
    expect(fatal[0]).toContain("boom");
  });
});

describe("a failed start", () => {
  it("a directory in use gives code 3 and names its user", async () => {
    const first = await start();
    const second = launchMainClass([String(await freePort()), dataDir]);
    expect(await second.exited).toBe(3);
    expect(second.log()).toContain(`process ${first.child.pid}`);
    expect(second.log()).toContain("Unable to access datadir, exiting abnormally\n");
  });

  it("a port in use gives code 1 and advice", async () => {
    await start();
    const other = temporaryDirectory("ends");
    const second = launchMainClass([String(port), other]);
    expect(await second.exited).toBe(1);
    expect(second.log()).toContain(`cannot listen on *:${port}: the port is in use`);
    rmSync(other, { recursive: true });
  });

  it("a damaged log gives code 1 and the position, and the file is unchanged", async () => {
    const first = await start();
    await writeAndEnd(500, () => first.end("SIGKILL"));
    const log = `${dataDir}/version-2/log.1`;
    const damaged = readFileSync(log);
    damaged[2000]! ^= 0xff;
    writeFileSync(log, damaged);
    const second = launchMainClass([String(port), dataDir]);
    expect(await second.exited).toBe(1);
    expect(second.log()).toContain(log);
    expect(second.log()).toMatch(/ FATAL .*(checksum|damaged|corrupt)/i);
    expect(readFileSync(log).equals(damaged)).toBe(true);
  });

  it("a directory that cannot be created gives code 3", async () => {
    const server = launchMainClass([String(port), "/dev/null/data"]);
    expect(await server.exited).toBe(3);
  });
});
