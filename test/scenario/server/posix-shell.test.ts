// Tutorials run the scripts with `sh`, which is dash on Debian.
import { execFile } from "node:child_process";
import { readdirSync } from "node:fs";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Checkout } from "../../support/repository/checkout.ts";

let checkout: Checkout;

beforeAll(async () => {
  checkout = await Checkout.create();
});
afterAll(() => checkout.remove());

async function sh(args: string[], node = process.execPath): Promise<string> {
  const env = { PATH: process.env.PATH, NODE: node, ZOOBINDIR: checkout.path("bin") };
  return (await promisify(execFile)("sh", args, { env })).stdout;
}

test.each(readdirSync("bin").filter((name) => /^zk(?!Env).*\.sh$/.test(name)))(
  "sh %s passes on its arguments, and reads a java.env that needs bash",
  async (name) => {
    checkout.write("conf/java.env", "programs=(/bin/echo)\nNODE=${programs[0]}\n");
    expect(await sh([checkout.path(`bin/${name}`), "start-foreground", "a  b"])).toMatch(
      /\/dist\/bin\/.*a {2}b/,
    );
  },
);

test.each([
  ["ASCII", "JVMFLAGS=-Done=1\n"],
  ["a byte order mark and Windows line endings", "\ufeffJVMFLAGS=-Done=1\r\nreturn\r\nJVMFLAGS=\r\n"],
])("another script can source zkEnv.sh in sh, with a java.env in %s", async (_, text) => {
  checkout.write("conf/java.env", text);
  const script = 'set -e; . "$ZOOBINDIR/zkEnv.sh"; case $- in *e*) echo "$JVMFLAGS $NODE $1" ;; esac';
  expect(await sh(["-c", script, "init", "kept"])).toBe(`-Done=1 ${process.execPath} kept\n`);
});
