import { closeSync, openSync, readdirSync, readFileSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { OutFileRotation } from "../../../src/cli/process/out-file.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

test("keeps the newest ten files, and loses no line that is written during a rotation", async () => {
  const directory = temporaryDirectory("out");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "zk.out");
  const descriptor = openSync(path, "a");
  const rotation = new OutFileRotation(path, (error) => expect.unreachable(String(error)), 8);
  for (let round = 1; round <= 12; round++) {
    const rotated = rotation.written(writeSync(descriptor, `before ${round}\n`));
    writeSync(descriptor, `during ${round}\n`);
    await rotated;
  }
  writeSync(descriptor, "last\n");
  closeSync(descriptor);
  expect(
    readdirSync(directory)
      .sort()
      .map((name) => readFileSync(join(directory, name), "utf8")),
  ).toEqual([
    "last\n",
    ...[12, 11, 10, 9, 8, 7, 6, 5, 4].map((round) => `before ${round}\nduring ${round}\n`),
  ]);
});
