import { spawn } from "node:child_process";
import { once } from "node:events";
import { readlinkSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import {
  hangupDisposition,
  isForegroundStep,
  listProcesses,
  sharesOutput,
  withDescendants,
} from "../../../src/tools/process-tree.ts";
import { killCommand } from "../../../src/tools/rollout/run-command.ts";
import { lacks } from "../../support/machine.ts";

test("descendants of every level are found, also after process ids have wrapped", () => {
  const parents = { 2: 3, 3: 9, 4: 1, 5: 9, 9: 1 };
  const all = Object.entries(parents).map(([pid, parent]) => ({
    pid: Number(pid),
    parent,
    group: 1,
    session: 1,
  }));
  expect(withDescendants(all, ({ pid }) => pid === 9).map(({ pid }) => pid)).toEqual([9, 3, 5, 2]);
});

test.skipIf(lacks("/proc")).each([
  ["-", "default"],
  ["''", "ignored"],
  [":", "caught"],
])("a process with parentheses in its name and the SIGHUP action %s is read", async (action, disposition) => {
  const child = spawn(
    "/bin/sh",
    ["-c", `printf 'a) Z (b' >/proc/$$/comm; trap ${action} HUP; echo; read line`],
    { detached: true },
  );
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.stdin.end();
    await closed;
  });
  await once(child.stdout, "data");
  const pid = child.pid!;
  expect(listProcesses()).toContainEqual({ pid, parent: process.pid, group: pid, session: pid });
  expect(hangupDisposition(pid)).toBe(disposition);
});

test.skipIf(lacks("/proc")).each([
  ["'' HUP", true],
  ["'' QUIT", true],
  ["'' INT", false],
  [": TERM", false],
])("a process with the trap %s is a foreground step: %s", async (trap, isStep) => {
  const child = spawn("/bin/sh", ["-c", `trap ${trap}; echo; read line`], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.stdin.end();
    await closed;
  });
  await once(child.stdout, "data");
  expect(isForegroundStep(child.pid!)).toBe(isStep);
  expect(sharesOutput(child.pid!)).toBe(readlinkSync("/proc/self/fd/2") !== "/dev/null");
});

test.skipIf(lacks("/proc"))("a killed command's server is spared if it has its own session", async () => {
  const script =
    'require("node:child_process").spawn("/bin/sh", ["-c", "echo $$; read line <&3"], { detached: true, stdio: [0, 1, 2, 3] })';
  const child = spawn(process.execPath, ["-e", script], { stdio: ["ignore", "pipe", "ignore", "pipe"] });
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.stdio[3]!.destroy();
    await closed;
  });
  const [pid] = await once(child.stdout!, "data");
  expect(killCommand(child)).toEqual([Number(`${pid}`)]);
});
