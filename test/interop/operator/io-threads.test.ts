// CI also repeats the TLS scenarios with I/O threads (scripts/test-variant.mjs).
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { readdirSync, writeFileSync } from "node:fs";
import { connect as connectTcp, type Socket } from "node:net";
import os from "node:os";
import { join } from "node:path";
import type { Worker } from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import { automaticThreads } from "../../../src/server/clients/thread-plan.ts";
import { machineMemoryBytes } from "../../../src/server/memory/machine-memory.ts";
import { usableProcessors } from "../../../src/server/usable-processors.ts";
import { MAIN_THREAD_CLIENTS } from "../../../src/transport/io-threads/client-threads.ts";
import { freePort } from "../../support/free-port.ts";
import { replace } from "../../support/replace.ts";
import { firstFailure, secureServer, testCa, tlsAs } from "../../support/security/secure-server.ts";
import { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";

async function start(entries = {}, files = {}) {
  const workers: Worker[] = [];
  const note = (worker: Worker) => workers.push(worker);
  process.on("worker", note);
  const started = await secureServer({ ioThreads: "2", ...entries }, files);
  process.off("worker", note);
  await started.expectMetric("io_threads", 2);
  const client = async (pem: string) => {
    const zk = await connect(started.secure, { tls: tlsAs(pem) });
    onTestFinished(() => zk.close());
    return zk;
  };
  return { ...started, workers, client };
}

const pemOf = (name: string) => testCa.issue(name, { use: "client" });

test("clients that connect and read at the same time have their own identities and values", async () => {
  const { client, sendCommand } = await start();
  const work = async (name: string) => {
    const zk = await client(pemOf(name));
    expect(JSON.stringify(await zk.whoAmI())).toContain(`CN=${name}"`);
    for (const size of [10, 3000, 70_000, 900_000]) {
      const value = randomBytes(size);
      await zk.create(`/${name}-${size}`, { data: value });
      const read = await Promise.all([1, 2, 3].map(() => zk.get(`/${name}-${size}`)));
      expect(read.map(({ data }) => value.equals(data!))).toEqual([true, true, true]);
    }
  };
  await Promise.all(Array.from({ length: 12 }, (_, at) => work(`client${at}`)));
  expect(
    (await sendCommand("mntr")).match(/^zk_(\d_io_thread_load|client_certificate_expiry_time)\t/gm),
  ).toHaveLength(3);
});

test("connections that are reset on their way to a thread leave no trace", async () => {
  const { server, client, expectMetric } = await start({ maxClientCnxns: "20" });
  for (let at = 0; at < 200; at++) {
    const socket = connectTcp(server.secureClientPort!, "127.0.0.1").on("error", () => {});
    socket.once("connect", () => socket.write(Buffer.alloc(at % 3, 0x16), () => socket.resetAndDestroy()));
    await new Promise((closed) => socket.once("close", closed));
  }
  await expectMetric("outstanding_tls_handshake", 0);
  await client(pemOf("alice"));
});

test("a client without a certificate gets the alert, however quickly it answers", async () => {
  const { secure } = await start();
  for (let at = 0; at < 100; at++)
    expect(await firstFailure(secure, tlsAs())).toContain("it requires a certificate");
});

test("a reload has succeeded only when every thread has it", async () => {
  const files = { "ssl.crl.location": testCa.revocationList([]) };
  const { workers, write, lines, expectLine } = await start({ "client.certReload": "true" }, files);
  const held = vi.spyOn(workers[1]!, "postMessage").mockImplementation(() => {});
  const messages: unknown[] = [];
  workers[0]!.on("message", (message) => messages.push(message));
  write("ssl.crl.location", testCa.revocationList([pemOf("alice")]));
  await until("the first thread has the list", () => messages.includes("loaded"), 30_000);
  await once(workers[0]!, "message");
  expect(lines.join("\n")).not.toContain("reloaded");
  const calls = [...held.mock.calls];
  held.mockRestore();
  for (const call of calls) workers[1]!.postMessage(...call);
  await expectLine(/reloaded the files of ssl/);
});

test("the server ends with a clear line when a thread dies", async () => {
  const { server, workers } = await start();
  await workers[1]!.terminate();
  expect((await server.ended)?.message).toMatch(/an I\/O thread has failed: io-2 has ended/);
});

test("the threads end with their server", async () => {
  const { server, workers } = await start();
  await Promise.all([...workers.map((worker) => once(worker, "exit")), server.close()]);
  expect([workers.length, await server.ended]).toEqual([2, undefined]);
});

/** @param preload is loaded through NODE_OPTIONS, in the server's directory */
async function startProcess(ioThreads: number, preload = ""): Promise<ServerProcess> {
  const config = {
    ioThreads,
    maxClientCnxns: 0,
    "client.portUnification": true,
    "ssl.keyStore.location": "key.pem",
    "ssl.clientAuth": "none",
  };
  const launcher = ["prlimit", "--nofile=400", "env", "NODE_OPTIONS=--require ./preload.cjs"];
  const server = new ServerProcess("menagerie", { config, launcher }, await freePort());
  onTestFinished(() => server.dispose());
  writeFileSync(join(server.directory, "key.pem"), testCa.issue("server"));
  writeFileSync(join(server.directory, "preload.cjs"), preload);
  await server.start();
  return server;
}

test("a preloaded file does not run again in the threads", async () => {
  const server = await startProcess(
    2,
    `if (!require("node:worker_threads").isMainThread) throw new Error("again");`,
  );
  await until("the log names the threads", () => server.log().includes("I/O threads"), 30_000);
  expect(server.log()).toContain("TLS clients are served on I/O threads");
});

test("by default, threads start for many clients, leave the tree's limit alone, and may die", async () => {
  const workers: Worker[] = [];
  const note = (worker: Worker) => workers.push(worker);
  process.on("worker", note);
  onTestFinished(() => void process.off("worker", note));
  // A machine with two processors would start none.
  replace(os, "availableParallelism", () => 3);
  const { secure, expectMetric, sendCommand } = await secureServer({ maxClientCnxns: "0" });
  const tls = tlsAs(pemOf("alice"));
  const open = async (count: number) => {
    const clients: Client[] = [];
    onTestFinished(async () => void (await Promise.all(clients.map((zk) => zk.close()))));
    // A client whose handshake is slow opens further connections, so a crowd would exceed its count.
    while (clients.length < count) clients.push(await connect(secure, { tls }));
    return clients;
  };
  const treeLimit = async () => /^zk_tree_memory_limit\w*\t\d+/m.exec(await sendCommand("mntr"))![0];
  const limit = await treeLimit();
  // Clients that have left do not count. Their `close` resolves before the server's end of the socket has closed.
  const closes: Promise<unknown>[] = [];
  const accepted = (message: unknown) =>
    closes.push(new Promise((closed) => (message as { socket: Socket }).socket.once("close", closed)));
  subscribe("net.server.socket", accepted);
  const early = await open(MAIN_THREAD_CLIENTS / 2).finally(() => unsubscribe("net.server.socket", accepted));
  expect(closes.length).toBeGreaterThanOrEqual(early.length);
  await Promise.all([...early.map((zk) => zk.close()), ...closes]);
  await open(MAIN_THREAD_CLIENTS * 0.75);
  expect(workers.length).toBe(0);
  await open(MAIN_THREAD_CLIENTS / 4);
  const late = await open(8);
  await expectMetric("io_threads", automaticThreads(usableProcessors(), machineMemoryBytes()));
  expect(workers.length, "this test needs 1 GiB, and no quota below three processors").toBeGreaterThan(1);
  expect(await treeLimit()).toBe(limit);
  await late[0]!.create("/lock", { mode: "ephemeral" });
  await Promise.all(workers.map((worker) => worker.terminate()));
  await expectMetric("io_threads", 0);
  for (const zk of late)
    await until("the session continues", () => zk.exists("/lock").then(Boolean, () => false), 30_000);
});

test("the process exits although a thread hangs in a native call", async () => {
  const server = await startProcess(
    1,
    `const fs = require("node:fs");
    const threads = require("node:worker_threads");
    if (threads.isMainThread) {
      threads.Worker = class extends threads.Worker {
        constructor(program, options) {
          super(program, { ...options, execArgv: ["--require", __filename] });
        }
      };
      require("node:module").syncBuiltinESMExports();
    } else setInterval(() => fs.existsSync("pipe") && fs.readSync(fs.openSync("pipe", "r+"), Buffer.alloc(1)), 10);`,
  );
  // The writer returns when the thread has opened the pipe.
  execFileSync("sh", ["-c", "mkfifo pipe && : > pipe"], { cwd: server.directory, timeout: 30_000 });
  expect(await server.end("SIGTERM")).toBe(0);
});

test("clients and threads leave file descriptors for the log and the snapshots", async () => {
  const server = await startProcess(16);
  for (let at = 0; at < 400; at++) connectTcp(server.port, server.host).on("error", () => {});
  await until("a client is refused", () => server.log().includes("ulimit -n"), 30_000);
  expect(readdirSync(`/proc/${server.pid}/fd`).length).toBeLessThan(400 - 64);
});
