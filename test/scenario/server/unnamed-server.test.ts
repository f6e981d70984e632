import { existsSync } from "node:fs";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from "vitest";
import { isAlive } from "../../../src/cli/installation/pid-file.ts";
import { Checkout, type CommandResult, freePort } from "../../support/repository/checkout.ts";

/** A running server whose pid file is missing or names another process. */
let checkout: Checkout;
let server: number;
const PID_FILE = "data/zookeeper_server.pid";

const zkServer = (verb: string): Promise<CommandResult> => checkout.run("bin/zkServer.sh", [verb]);

beforeAll(async () => {
  checkout = await Checkout.create();
});
afterAll(() => checkout.remove());

beforeEach(async () => {
  const text = `dataDir=${checkout.path("data")}\nclientPort=${await freePort()}\nclientPortAddress=127.0.0.1\n`;
  checkout.write("conf/zoo.cfg", text);
  expect((await zkServer("start")).stdout).toBe("Starting zookeeper ... STARTED\n");
  server = Number(checkout.read(PID_FILE));
});
afterEach(() => {
  if (isAlive(server)) process.kill(server, "SIGKILL");
  checkout.remove("data");
});

test("stop does not report that it has stopped", async () => {
  checkout.write(PID_FILE, "hello");
  const { code, stdout, stderr } = await zkServer("stop");
  expect([code, stdout]).toEqual([1, "Stopping zookeeper ... FAILED TO STOP\n"]);
  expect(stderr).toContain(`is in use by process ${server}, which is not named in the pid file`);
  expect(stderr).toContain(`kill ${server}`);
  expect(isAlive(server)).toBe(true);
});

test("stop without a pid file prints Apache's message, and names the running server", async () => {
  checkout.remove(PID_FILE);
  const { code, stdout, stderr } = await zkServer("stop");
  expect(code).toBe(0);
  expect(stdout).toContain("no zookeeper to stop (could not find file ");
  expect(stderr).toContain(`in use by process ${server}`);
  expect(isAlive(server)).toBe(true);
});

test("start does not start another one, and leaves the pid file", async () => {
  checkout.write(PID_FILE, "hello");
  const { code, stdout } = await zkServer("start");
  expect([code, stdout]).toEqual([1, `Starting zookeeper ... already running as process ${server}.\n`]);
  expect(checkout.read(PID_FILE)).toBe("hello");
});

test("its data is not reinitialized", async () => {
  checkout.remove(PID_FILE);
  const { code, stdout } = await checkout.run("bin/zkServer-initialize.sh", ["--force"]);
  expect([code, stdout]).toEqual([
    1,
    `${checkout.path("data")} is in use by process ${server}; stop it first\n`,
  ]);
  expect(existsSync(checkout.path("data/version-2"))).toBe(true);
});
