import { writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Checkout } from "../../support/repository/checkout.ts";
import { SAVED } from "../../support/repository/saved-text.ts";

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

test("a continued line with Windows line endings", async () => {
  checkout.write("conf/java.env", 'JVMFLAGS="-Done=1 \\\r\n-Dtwo=2"\r\n');
  expect((await checkout.run("bin/zkServer.sh", ["print-cmd"])).stdout).toContain('"-Done=1" "-Dtwo=2"');
});
