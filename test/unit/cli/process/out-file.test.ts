import fs, {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import type { ScriptEnvironment } from "../../../../src/cli/installation/script-environment.ts";
import { OutFileRotation, openOutFile } from "../../../../src/cli/process/out-file.ts";
import { directoryWith, filesIn } from "../../../support/cli/directories.ts";
import { temporaryDirectory } from "../../../support/servers/test-server.ts";

const loggingTo = (logDir: string): ScriptEnvironment => ({
  configFile: "zoo.cfg",
  serverFlags: [],
  variables: {},
  pidFile: null,
  logDir,
  logFile: "zk.log",
  outFile: join(logDir, "zk.out"),
  requiresData: false,
  heapMiB: null,
  jmxLines: [],
});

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

test("rotations do not overlap, and a failed one keeps the lines for the next", async () => {
  const directory = directoryWith({ "zk.out": "a long line\n" });
  const path = join(directory, "zk.out");
  for (let at = 1; at <= 8; at++) writeFileSync(`${path}.${at}`, "old");
  mkdirSync(`${path}.9`);
  const before = filesIn(directory);
  const failures: unknown[] = [];
  const rotation = new OutFileRotation(path, (error) => failures.push(error), 8);
  const first = rotation.written(12);
  expect(rotation.written(12)).toBeUndefined();
  await first;
  expect(failures.length).toBe(1);
  expect(filesIn(directory)).toEqual(before);
  rmSync(`${path}.9`, { recursive: true });
  await rotation.written(12);
  expect(filesIn(directory)).toMatchObject({ "zk.out": "", "zk.out.1": "a long line\n" });
});

test("each start gets a new output file, and keeps the earlier ones", () => {
  const logDir = join(directoryWith(), "logs");
  for (const text of ["first", "second", "third"]) {
    const descriptor = openOutFile(loggingTo(logDir));
    writeSync(descriptor, text);
    closeSync(descriptor);
  }
  expect(filesIn(logDir)).toEqual({ "zk.out": "third", "zk.out.1": "second", "zk.out.2": "first" });
});

test.runIf(fs.existsSync("/proc/self"))(
  "a file that another server writes is appended to, even through a link",
  () => {
    const [real, logDir] = [fs.realpathSync(directoryWith()), join(directoryWith(), "link")];
    fs.symlinkSync(real, logDir);
    fs.writeFileSync(join(real, "zk.out"), "other ");
    const standardOutput = vi.spyOn(fs, "readlinkSync").mockReturnValue(join(real, "zk.out"));
    syncBuiltinESMExports();
    onTestFinished(() => {
      standardOutput.mockRestore();
      syncBuiltinESMExports();
    });
    const descriptor = openOutFile(loggingTo(logDir));
    writeSync(descriptor, "own");
    closeSync(descriptor);
    expect(filesIn(real)).toEqual({ "zk.out": "other own" });
  },
);
