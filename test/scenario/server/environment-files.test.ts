import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { inspectHost } from "../../../src/cli/installation/script-environment.ts";
import { Checkout } from "../../support/repository/checkout.ts";
import { SAVED, UTF16 } from "../../support/repository/saved-text.ts";

/** What the scripts source. */
let checkout: Checkout;

beforeAll(async () => {
  checkout = await Checkout.create();
  checkout.write("conf/zoo.cfg", `dataDir=${checkout.path("data")}\n`);
});
afterAll(() => checkout.remove());

test.each(Object.entries(SAVED))("zookeeper-env.sh and java.env: %s", async (_name, save) => {
  writeFileSync(
    checkout.path("conf/zookeeper-env.sh"),
    save(`ZOO_LOG_DIR="${checkout.path("lögs")}"\nexport ZOO_LOG_FILE=zk.log\n`),
  );
  writeFileSync(
    checkout.path("conf/java.env"),
    save('SERVER_JVMFLAGS="-Dzookeeper.snapCount=7 -Done=bär"\n'),
  );
  const { code, stdout, stderr } = await checkout.run("bin/zkServer.sh", ["print-cmd"]);
  expect(stderr.split("\n").filter((line) => !/^(ZooKeeper JMX|Using config|$)/.test(line))).toEqual([]);
  expect(code).toBe(0);
  expect(stdout).toContain('"-Dzookeeper.snapCount=7" "-Done=bär"');
  expect(stdout).toContain("/lögs/zookeeper-zk-server-host.out");
  expect(stdout).toContain("zk.log");
});

test.each(Object.entries(UTF16))("java.env is refused as %s", async (_name, save) => {
  writeFileSync(checkout.path("conf/java.env"), save("JVMFLAGS=-Done=1\n"));
  const { code, stderr } = await checkout.run("bin/zkServer.sh", ["print-cmd"]);
  expect([code, stderr]).toEqual([2, expect.stringContaining("java.env is not UTF-8")]);
  const { environment } = inspectHost(checkout.path("conf/zoo.cfg"), { PATH: process.env.PATH });
  expect(environment.fatal).toContain("java.env is not UTF-8");
});

test("a continued line with Windows line endings", async () => {
  checkout.write("conf/java.env", 'JVMFLAGS="-Done=1 \\\r\n-Dtwo=2"\r\n');
  expect((await checkout.run("bin/zkServer.sh", ["print-cmd"])).stdout).toContain('"-Done=1" "-Dtwo=2"');
});

test.each([
  ["a comment in UTF-8", Buffer.from("# 登录\n")],
  ["a comment in GBK", Buffer.from("2320b5c7c2bc0a", "hex")],
  ["a Windows line ending", Buffer.from("# login\r\n")],
  ["strict shell options", Buffer.from("set -eu\n")],
])("the scripts and check read a file with %s alike", async (_, start) => {
  checkout.write("conf/zookeeper-env.sh", "");
  checkout.write("conf/login.env", "JVMFLAGS=-Dlogin=required\n");
  const rest = '. "$(dirname "${BASH_SOURCE[0]}")/login.env"\nreturn\nJVMFLAGS=\n';
  writeFileSync(checkout.path("conf/java.env"), Buffer.concat([start, Buffer.from(rest)]));
  expect((await checkout.run("bin/zkServer.sh", ["print-cmd"])).stdout).toContain('"-Dlogin=required"');
  expect(inspectHost(checkout.path("conf/zoo.cfg"), {})).toMatchObject({
    flags: ["-Dlogin=required"],
    environment: { failures: [] },
  });
});

test("a script that sources zkEnv.sh keeps its shell options and IFS", () => {
  checkout.write("conf/java.env", "set -u; IFS=,\n");
  const script = 'set -e; IFS=:; . "$ZOOBINDIR/zkEnv.sh"; echo "${-//[^aeu]/}$IFS"';
  const env = { PATH: process.env.PATH, NODE: process.execPath, ZOOBINDIR: checkout.path("bin") };
  expect(execFileSync("bash", ["--norc", "-c", script], { env, encoding: "utf8" })).toBe("e:\n");
});
