import fs from "node:fs";
import { PassThrough } from "node:stream";
import tty from "node:tty";
import { expect, test } from "vitest";
import { promptNewPassword } from "../../../../src/cli/frame/password-prompt.ts";
import { terminalPrompt } from "../../../../src/cli/frame/terminal-prompt.ts";
import { processOutput, writeWhileRead } from "../../../../src/cli/print/output.ts";
import { painter } from "../../../../src/cli/print/painter.ts";
import { systemError } from "../../../support/cli/fake-system.ts";
import { replace } from "../../../support/replace.ts";

/** Each write takes so many bytes, or fails with that code. */
function pipe(...steps: (number | string)[]): number[] {
  const taken: number[] = [];
  const { writeSync } = fs;
  replace(fs, "writeSync", (descriptor: number, bytes: Uint8Array, ...rest: []) => {
    if (descriptor > 2) return writeSync(descriptor, bytes, ...rest);
    const step = steps.shift() ?? bytes.length;
    if (typeof step === "string") throw systemError(step);
    taken.push(...bytes.subarray(0, step));
    return step;
  });
  return taken;
}

test("a slow reader gets every byte once", () => {
  const taken = pipe(2, "EAGAIN", 1, 0, 2);
  expect([writeWhileRead("aé€z"), Buffer.from(taken).toString()]).toEqual([true, "aé€z"]);
});

test("a closed pipe ends the output, and a full disk fails only standard output", () => {
  pipe(1, "EPIPE", "ENOSPC", "ENOSPC");
  expect(writeWhileRead("abc")).toBe(false);
  expect(() => processOutput.out("a")).toThrow("ENOSPC");
  expect(() => processOutput.err("a")).not.toThrow();
});

test("each question goes to standard error and releases the input, whose end is an empty answer", async () => {
  replace(tty, "isatty", (descriptor: number) => descriptor === 0);
  const input = replace(process, "stdin", new PassThrough());
  replace(process, "stderr", new PassThrough()).on("data", (text) =>
    setImmediate(() => (`${text}` === "last" ? input.end() : input.write(`${text}!\n`))),
  );
  const prompt = terminalPrompt()!;
  expect([await prompt("a"), input.isPaused(), await prompt("b"), await prompt("last")]).toEqual([
    "a!",
    true,
    "b!",
    "",
  ]);
});

test("the up arrow does not repeat a new password", async () => {
  const input = Object.assign(new PassThrough(), { isTTY: true });
  const password = promptNewPassword(input, "Password", () => {});
  input.write("secret\r\u001b[A\r");
  expect(await password).toBeUndefined();
});

test.each([
  [true, { NO_COLOR: "" }, true],
  [true, { TERM: "dumb" }, false],
  [false, { FORCE_COLOR: "0" }, false],
  [false, { FORCE_COLOR: "" }, false],
  [false, { FORCE_COLOR: "1", TERM: "dumb" }, true],
  [true, { FORCE_COLOR: "1", NO_COLOR: "1" }, false],
])("colours (terminal: %s, %j): %s", (isTerminal, variables, isColored) => {
  expect(painter(isTerminal, variables)).toMatchObject({ isTerminal, isColored });
});
