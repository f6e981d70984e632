import { symlinkSync } from "node:fs";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { Checkout, freePort } from "../../support/repository/checkout.ts";

let checkout: Checkout;
const WARNING = /Cannot tell whether a server is running: .*ELOOP/;

const zkServer = (verb: string) => checkout.run("bin/zkServer.sh", [verb]);

beforeAll(async () => {
  checkout = await Checkout.create();
  // Permissions do not restrict root, but nobody can list a link to itself.
  symlinkSync("loop", checkout.path("loop"));
  const directories = `dataDir=${checkout.path("data")}\ndataLogDir=${checkout.path("loop")}\n`;
  checkout.write(
    "conf/zoo.cfg",
    `${directories}clientPort=${await freePort()}\nclientPortAddress=127.0.0.1\n`,
  );
});
afterEach(() => checkout.remove("data"));
afterAll(() => checkout.remove());

test("stop without a pid file warns of an unreadable directory, and keeps Apache's exit code", async () => {
  const { code, stderr } = await zkServer("stop");
  expect([code, stderr]).toEqual([0, expect.stringMatching(WARNING)]);
});

test("stop with a stale pid file does not report success if a directory is unreadable", async () => {
  checkout.write("data/zookeeper_server.pid", "hello");
  const { code, stdout, stderr } = await zkServer("stop");
  expect([code, stderr]).toEqual([1, expect.stringContaining("ELOOP")]);
  expect(stdout).not.toContain("STOPPED");
});

test("status warns of an unreadable directory", async () => {
  const { code, stderr } = await zkServer("status");
  expect([code, stderr]).toEqual([1, expect.stringMatching(WARNING)]);
});

test("status warns if the unreadable directory also holds the pid file", async () => {
  symlinkSync("data", checkout.path("data"));
  const { code, stderr } = await zkServer("status");
  expect([code, stderr]).toEqual([1, expect.stringMatching(WARNING)]);
});
