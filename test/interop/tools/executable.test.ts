import { execFileSync, spawn, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { HELPER_PROGRAM } from "../../../src/transport/kerberos/helper-program.ts";
import { freePort } from "../../support/free-port.ts";
import { bytesWrittenByIoThreads } from "../../support/processes/thread-output.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { until } from "../../support/until.ts";
import { REPOSITORY, stopProcess } from "./deployment.ts";

/** An extra program for the executable. It starts itself as a worker thread, which loads embedded code. */
const WORKER = `
const { Worker, isMainThread, parentPort, workerData } = require("node:worker_threads");
const url = require("node:url").pathToFileURL(__filename);
if (isMainThread) new Worker(url, { workerData: 255 }).on("message", console.log);
else parentPort.postMessage(require("../protocol.cjs").zxidToHex(workerData));`;

let home: string;

beforeAll(() => {
  home = mkdtempSync(join(tmpdir(), "menagerie-executable-"));
  const checkout = join(home, "checkout");
  for (const name of ["dist", "scripts"])
    cpSync(join(REPOSITORY, name), join(checkout, name), { recursive: true });
  for (const name of ["node_modules", "dev-tools"]) symlinkSync(join(REPOSITORY, name), join(checkout, name));
  writeFileSync(join(checkout, "dist/bin/test-worker.js"), WORKER);
  execFileSync(process.execPath, [join(checkout, "scripts/executable.mjs"), join(home, "bin/menagerie")], {
    stdio: "pipe",
  });
  rmSync(checkout, { recursive: true });
  for (const name of ["zkServer.sh", "zkCli", "zkTxnLogToolkit.sh"])
    symlinkSync("menagerie", join(home, "bin", name));
});
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** Only the executable and its links are on the PATH. */
const withoutNode = () => ({ cwd: home, env: { PATH: join(home, "bin"), ZK_SERVER_HEAP: "300" } });
const run = (program: string, ...args: string[]) =>
  execFileSync(program, args, { ...withoutNode(), encoding: "utf8", stdio: "pipe" });

test("runs a server in the background, its I/O threads and dashboard, the shell and a toolkit", async () => {
  const port = await freePort();
  const adminPort = await freePort();
  mkdirSync(join(home, "conf"));
  const admin = `admin.enableServer=true\nadmin.serverAddress=127.0.0.1\nadmin.serverPort=${adminPort}`;
  const ca = new TestCa();
  writeFileSync(join(home, "ca.pem"), ca.pem);
  writeFileSync(join(home, "key.pem"), ca.issue("server"));
  const threads = `client.portUnification=true\nssl.keyStore.location=${home}/key.pem\nssl.clientAuth=none\nioThreads=2`;
  writeFileSync(
    join(home, "conf/zoo.cfg"),
    `dataDir=${home}/data\nclientPort=${port}\n${admin}\n${threads}\n`,
  );
  onTestFinished(() => void spawnSync("zkServer.sh", ["stop"], withoutNode()));
  expect(run("zkServer.sh", "start")).toContain("STARTED");
  run("zkCli", "-server", `127.0.0.1:${port}`, "create", "/a", "hello");
  expect(run("menagerie", "cli", "-server", `127.0.0.1:${port}`, "get", "/a")).toContain("hello\n");
  const get = (path: string) => fetch(new URL(path, `http://127.0.0.1:${adminPort}/`));
  const page = await until("the dashboard answers", () => get("/"), 60_000);
  const script = await get(/<script[^>]* src="([^"]+)"/.exec(await page.text())![1]!);
  expect((await script.text()).length).toBeGreaterThan(100_000);
  expect(await (await get("/commands/monitor")).json()).toMatchObject({ io_threads: 2 });
  const pid = readFileSync(join(home, "data/zookeeper_server.pid"), "utf8").trim();
  expect(readFileSync(`/proc/${pid}/environ`, "utf8")).toContain("--max-old-space-size=300");
  const tls = ["--server", `127.0.0.1:${port}`, "--ca", "ca.pem"];
  const value = "x".repeat(100_000);
  run("menagerie", "create", "/large", value, ...tls);
  expect(run("menagerie", "get", "/large", "--raw", ...tls)).toBe(value);
  expect(bytesWrittenByIoThreads(Number(pid))).toBeGreaterThan(value.length);
  expect(run("zkServer.sh", "stop")).toContain("STOPPED");
  expect(run("zkTxnLogToolkit.sh", "data/version-2/log.1")).toContain(" /a,hello,");
});

test("runs worker threads", () => {
  expect(run("menagerie", join(home, "dist/bin/test-worker.js"))).toBe("ff\n");
});

test("runs the Kerberos helper with the native package beside it", async () => {
  symlinkSync(join(REPOSITORY, ".cache/interop/kerberos/node_modules"), join(home, "node_modules"));
  const helper = spawn("menagerie", ["-e", HELPER_PROGRAM, join(home, "dist/lib/caller.cjs")], {
    ...withoutNode(),
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
  onTestFinished(() => stopProcess(helper));
  helper.send({ number: 1, name: "load", args: [] });
  const reply = await new Promise((resolve) => helper.once("message", resolve).once("exit", resolve));
  expect(reply).toEqual({ number: 1, value: expect.stringMatching(/^8\./) });
});

test("carries the licences of the packages in it", () => {
  expect(run("menagerie", "--licences")).toContain("fastify");
});
