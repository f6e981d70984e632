import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { hangupDisposition, listProcesses, withDescendants } from "../../../src/tools/process-tree.ts";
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
