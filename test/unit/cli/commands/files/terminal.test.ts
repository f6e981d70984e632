import fs from "node:fs";
import { Readable } from "node:stream";
import { expect, test, vi } from "vitest";
import { onTerminal } from "../../../../../src/cli/commands/files/terminal.ts";
import { ToolkitError } from "../../../../../src/tools/toolkits/toolkit.ts";
import { replace } from "../../../../support/replace.ts";

/** Records the writes to the standard streams. */
function recordWrites({ isClosed = false } = {}): string[] {
  const writes: string[] = [];
  const { writeSync } = fs;
  replace(fs, "writeSync", (descriptor: number, bytes: Buffer, ...rest: never[]) => {
    if (descriptor > 2) return writeSync(descriptor, bytes, ...rest);
    if (isClosed) throw Object.assign(new Error("closed"), { code: "EPIPE" });
    writes.push(`${descriptor}: ${bytes}`);
    return bytes.length;
  });
  return writes;
}

test("each question appears before its answer is read, and output before a later error", async () => {
  const writes = recordWrites();
  replace(process, "stdin", Readable.from(["yes\nno\n"]));
  const error = new ToolkitError("failed");
  const code = await onTerminal(async ({ out, readLine }) => {
    for (const question of ["a?", "b?", "c?"]) {
      out(question);
      writes.push(`0: ${await readLine()}`);
    }
    out("last");
    throw error;
  }, false);
  expect([code, writes]).toEqual([
    error.exitCode,
    ["1: a?", "0: yes", "1: b?", "0: no", "1: c?", "0: undefined", "1: last", "2: failed\n"],
  ]);
});

test.each([
  [true, true, [[0]]],
  [true, false, []],
  [false, true, []],
])(
  "with a closed pipe: %s, a tool that only prints: %s exits early: %j",
  async (isClosed, onlyPrints, exits) => {
    recordWrites({ isClosed });
    const exit = replace(process, "exit", vi.fn());
    await onTerminal(({ out }) => {
      out("x".repeat(70_000));
      return 0;
    }, onlyPrints);
    expect(exit.mock.calls).toEqual(exits);
  },
);
