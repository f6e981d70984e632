import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, mkdtempDisposableSync, openSync, writeSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { spawnChild } from "../../support/processes/spawn-child.ts";
import { fourLetterWord } from "../../support/servers/four-letter-word.ts";
import { ProxyProcess } from "../../support/servers/proxy-process.ts";
import { until } from "../../support/until.ts";
import { peers, REPOSITORY } from "../support/peers.ts";

// The drills of reliability/drills/named/proxy.ts have the other libraries, the leader, and many more faults.
test("kazoo behind the proxy does not notice that its server is killed or stopped", async () => {
  await using ensemble = await EnsembleProcesses.start({
    members: ["menagerie", "menagerie", "menagerie"],
    config: { tickTime: 2000 },
  });
  await using proxy = await ProxyProcess.start(ensemble.connectString);
  const kazoo = spawn("python3", [join(REPOSITORY, "test/support/probes/client_probe.py")], {
    env: { ...process.env, PYTHONPATH: peers().pythonPath },
    stdio: ["pipe", "pipe", "inherit"],
  });
  onTestFinished(() => void kazoo.kill("SIGKILL"));
  const lines = createInterface({ input: kazoo.stdout })[Symbol.asyncIterator]();
  const send = async (command: string): Promise<string> => {
    kazoo.stdin.write(`${command}\n`);
    return (await lines.next()).value!;
  };
  await until("all servers are known to serve", async () => (await proxy.spread()).length === 3, 60_000);
  for (const path of ["/a", "/b", "/c"]) await send(`open ${path} ${proxy.address}`);
  const leader = await ensemble.leader();
  const followers = ensemble.members.filter((each) => each !== leader);
  for (const [at, fault] of (["kill", "stop"] as const).entries()) {
    const follower = followers[at]!;
    if (at > 0) await ensemble.startMembers(followers[0]!.sid);
    const hasSession = async () =>
      new RegExp(`${follower.address}: is serving; sessions: [12]`).test(
        await fourLetterWord(proxy.port, "srvr"),
      );
    await until("a session is on the follower", hasSession, 60_000, 100);
    await send("report").then((report) => expect(report, proxy.log).toMatch(UNDISTURBED));
    await follower[fault]();
    expect(await send("report"), proxy.log).toMatch(UNDISTURBED);
  }
  expect(await proxy.figure("Moves")).toBeGreaterThan(1);
  expect(await proxy.end("SIGTERM")).toBe(0);
}, 240_000);

/** For each session its path, its longest pause, and six counts of 0. */
const UNDISTURBED = /^(\/\w \S+( 0){6};?){3}$/;

test("the proxy does not block on a log that nobody reads", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "proxy-log-"));
  const fifo = join(folder.path, "log");
  execFileSync("mkfifo", [fifo]);
  const log = openSync(fifo, constants.O_RDWR | constants.O_NONBLOCK);
  onTestFinished(() => closeSync(log));
  expect(() => {
    for (;;) writeSync(log, "\n");
  }).toThrow("EAGAIN");
  await using server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const flags = [
    "--server",
    `127.0.0.1:${(server.address() as AddressInfo).port}`,
    "--listen",
    "127.0.0.1:0",
  ];
  const proxy = spawnChild([process.execPath, join(REPOSITORY, "dist/bin/menagerie.js"), "proxy", ...flags], {
    stdio: ["ignore", log, "inherit"],
  });
  onTestFinished(() => void proxy.kill("SIGKILL"));
  await once(server, "connection");
  // The proxy logs the signal before it stops.
  proxy.kill("SIGTERM");
  expect(await once(proxy, "exit")).toEqual([0, null]);
});
