import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { freePort } from "../support/free-port.ts";
import { WindowsCheckout } from "./windows.ts";

/** The commands of the tutorials, in order. */
let checkout: WindowsCheckout;
let server: string;

beforeAll(async () => {
  checkout = new WindowsCheckout();
  const port = await freePort();
  server = `127.0.0.1:${port}`;
  const data = `${checkout.windowsRoot}\\data`.replaceAll("\\", "\\\\");
  // As a Windows editor saves it.
  const lines = [
    "\ufefftickTime=2000",
    `dataDir=${data}`,
    `clientPort=${port}`,
    "clientPortAddress=127.0.0.1",
  ];
  writeFileSync(join(checkout.root, "conf/zoo.cfg"), [...lines, "admin.enableServer=false", ""].join("\r\n"));
});
afterAll(() => {
  checkout.run("zkServer.cmd", ["stop"]);
  checkout.remove();
});

const zkServer = (...args: string[]): string => checkout.run("zkServer.cmd", args).text;
const zkCli = (...args: string[]): string => checkout.run("zkCli.cmd", ["-server", server, ...args]).text;

test("start, status, create, restart, get, stop", () => {
  expect(zkServer("status")).toContain("It is probably not running.\n");
  expect(zkServer("start")).toContain("Starting zookeeper ... STARTED\n");
  expect(zkServer("status")).toContain("Mode: standalone\n");
  expect(zkServer("start")).toMatch(/already running as process \d+/);
  expect(zkCli("create", "/a", "two words")).toContain("Created /a\n");
  expect(zkServer("restart")).toMatch(/STOPPED\nStarting zookeeper \.\.\. STARTED\n/);
  expect(zkCli("get", "/a")).toContain("\ntwo words\n");
  expect(checkout.run("zkCli.cmd", ["-server", server, "get", "/none"]).exitCode).toBe(1);
  const script = join(checkout.root, "script.txt");
  writeFileSync(script, "\ufeffset /a three\r\nget /a\r\n");
  expect(checkout.run("zkCli.cmd", ["-server", server], script).text).toContain("\nthree\n");
  expect(zkServer("stop")).toContain("Stopping zookeeper ... STOPPED\n");
  expect(zkServer("stop")).toContain("no zookeeper to stop");
});

test("a killed server restarts without waiting, and keeps its directory locked", () => {
  expect(zkServer("start")).toContain("STARTED\n");
  expect(zkServer("stop")).toContain("STOPPED\n");
  expect(zkServer("start")).toContain("STARTED\n");
  const second = checkout.run("zkServer.cmd", ["start-foreground"]);
  expect(second.text).toMatch(/data is in use by process \d+ on host/);
  expect(second.exitCode).toBe(3);
  const logs = join(checkout.root, "logs");
  const texts = readdirSync(logs).map((name) => readFileSync(join(logs, name), "utf8"));
  expect(texts.join()).toContain("serving clients");
  expect([second.text, ...texts].join()).not.toContain("was locked by");
  expect(zkServer("stop")).toContain("STOPPED\n");
});

test("without Node", () => {
  writeFileSync(
    join(checkout.root, "bin/node-missing.cmd"),
    '@set "NODE=no-such-node"\r\n@call "%~dp0zkServer.cmd" version\r\n',
  );
  expect(checkout.run("node-missing.cmd", [])).toEqual({
    text: "Error: node could not be found in PATH. Node.js 26 or newer is needed. \n",
    exitCode: 1,
  });
});
