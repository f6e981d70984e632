import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";

const HASH = "0".repeat(32);

function check(line: string, ...flags: string[]) {
  const users = `ann:zookeeper:${HASH}\nbob:other:${HASH}\nbob:zk-sasl-md5:${HASH}\n`;
  const dir = directoryWith({ myid: "1", dynamic: "", users });
  const lines = [
    `dataDir=${dir}`,
    "clientPort=2181",
    "initLimit=10",
    "syncLimit=5",
    line.replace("DIR", dir),
  ];
  writeFileSync(join(dir, "zoo.cfg"), lines.join("\n"));
  return runMenagerie(["check", join(dir, "zoo.cfg"), ...flags]);
}

test("an error that the server would only log fails a strict check", async () => {
  const line = "dynamicConfigFile=DIR/dynamic";
  expect(await check(line, "--strict")).toMatchObject({
    code: 2,
    err: expect.stringContaining("names no server"),
  });
  expect((await check(line)).code).toBe(0);
});

test("a lone server line passes a strict check", async () => {
  expect(await check("server.1=localhost:2888:3888", "--strict")).toMatchObject({
    code: 0,
    out: expect.not.stringContaining("error:"),
  });
});

test("the users who have a password only in another realm are named", async () => {
  expect(await check("sasl.passwordFile=DIR/users")).toMatchObject({
    code: 0,
    out: expect.stringContaining("users: ann cannot log in"),
  });
});
