import { expect, test } from "vitest";
import { isGuarded, memoryVerdict, shortageLine } from "../../../../src/cli/process/memory-verdict.ts";

const inMib = (limit: number, room: number, own: number) => ({
  limitBytes: limit * 2 ** 20,
  roomBytes: room * 2 ** 20,
  ownBytes: own * 2 ** 20,
  grownBytes: own * 2 ** 20,
});

test.each([
  [1024, 64, 400, "continue"],
  [1024, 63, 400, "exit"],
  [1024, 30, 400, "kill"],
  [1024, 10, 30, "continue"],
  [128, 16, 100, "continue"],
  [65_536, 256, 60_000, "continue"],
])("in %i MiB with %i left, a command of %i MiB gets: %s", (limit, room, own, verdict) => {
  expect(memoryVerdict(inMib(limit, room, own))).toBe(verdict);
});

test.each([
  ["export", true],
  ["server", false],
  ["dashboard", false],
])("%s may be stopped: %s", (command, expected) => {
  expect(isGuarded([command])).toBe(expected);
});

test("a stopped backup names the way that fits, also as JSON", () => {
  const line = shortageLine(["backup", "out", "--data-dir=/data", "--json"], inMib(1024, 60, 400));
  expect(JSON.parse(line).error).toMatchObject({
    code: "NOMEMORY",
    message: expect.stringContaining("without --data-dir"),
  });
});
