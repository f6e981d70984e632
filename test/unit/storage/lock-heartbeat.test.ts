import fs from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { createNodeLockSystem } from "../../../src/storage/node-lock-system.ts";
import { replace } from "../../support/replace.ts";

test("the heartbeat takes one thread while its disk hangs, and goes on afterwards", () => {
  const calls: (() => void)[] = [];
  replace(fs, "utimes", (_path: string, _atime: number, _mtime: number, done: () => void) =>
    calls.push(done),
  );
  // The real timers cannot be faked, so the test takes the callback from its timer.
  const unref = vi.spyOn(Object.getPrototypeOf(setTimeout(() => {})), "unref");
  onTestFinished(createNodeLockSystem().heartbeat("/hung/menagerie.lock"));
  const beat = (unref.mock.contexts[0] as { _onTimeout(): void })._onTimeout;
  unref.mockRestore();
  for (let count = 0; count < 30; count++) beat();
  expect(calls).toHaveLength(1);
  calls[0]!();
  beat();
  expect(calls).toHaveLength(2);
});
