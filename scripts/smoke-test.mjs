// Runs the built server, client and CLI on this Node.js: a write, a watch, `srvr`, the AdminServer, and a restart after
// a crash. It fails on any output on the server's stderr, such as a deprecation warning.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { connect as connectTcp } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect } from "../dist/client.js";

const ROOT = join(import.meta.dirname, "..");
const TIMEOUT_MS = 120_000;
const { version } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
const directory = mkdtempSync(join(tmpdir(), "menagerie-smoke-"));
let server;

process.on("exit", () => {
  server?.kill("SIGKILL");
  rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
});
// By default, a signal would end the process without the handler above, and leave the server running.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
setTimeout(() => assert.fail(`the smoke test took more than ${TIMEOUT_MS} ms`), TIMEOUT_MS).unref();

/** Starts the server, runs `check` against it, stops it with `signal`, and returns its exit code. */
async function withServer(signal, check) {
  const args = ["server", "--quickstart", "--port", "0", "--admin-port", "0"];
  server = spawn(process.execPath, [join(ROOT, "dist/bin/menagerie.js"), ...args], { cwd: directory });
  const errors = text(server.stderr);
  const exited = once(server, "exit");
  const output = await new Promise((resolve, reject) => {
    let output = "";
    server.stdout.on("data", (chunk) => /Ready: .*\n/.test((output += chunk)) && resolve(output));
    exited.then(async () => reject(new Error(`the server exited:\n${output}${await errors}`)));
  });
  const port = Number(/Ready: .*?127\.0\.0\.1:(\d+)/.exec(output)[1]);
  const zk = await connect(`127.0.0.1:${port}`);
  await check(zk, port, /http:\/\/127\.0\.0\.1:\d+/.exec(output)?.[0]);
  await zk.close();
  server.kill(signal);
  const [code] = await exited;
  assert.equal(await errors, "");
  return code;
}

await withServer("SIGKILL", async (zk, port, adminUrl) => {
  await zk.create("/smoke", { data: "old" });
  let watch;
  const event = new Promise((resolve) => (watch = resolve));
  await zk.get("/smoke", { watch });
  await zk.set("/smoke", "new");
  assert.equal((await event).path, "/smoke");

  const socket = connectTcp(port, "127.0.0.1");
  socket.write("srvr");
  const status = await text(socket);
  assert.match(status, /^Zookeeper version: \d+\.\d+\.\d+-[\w.-]+, built on /);
  assert.ok(status.includes(`-menagerie-${version}-`), status);

  const response = await fetch(`${adminUrl}/commands/ruok`);
  assert.deepEqual(await response.json(), { command: "ruok", error: null });
});
const code = await withServer("SIGTERM", async (zk, port) => {
  const get = [join(ROOT, "dist/bin/menagerie.js"), "get", "/smoke", "--server", `127.0.0.1:${port}`];
  assert.equal(execFileSync(process.execPath, get, { encoding: "utf8" }).trim(), "new");
  assert.equal(String((await zk.get("/smoke")).data), "new");
});
assert.ok(code === 0 || code === 143, `exit code ${code}`);
console.log(`the server smoke test passed on Node.js ${process.version}`);
