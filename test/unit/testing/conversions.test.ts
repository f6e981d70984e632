import { expect, test } from "vitest";
import { Int64 } from "../../../src/protocol/int64.ts";
import { sessionIdOf, withAllLevels } from "../../../src/testing/argument-schemas.ts";
import { durationMs } from "../../../src/testing/duration.ts";
import { tickMsOf } from "../../../src/testing/test-ensemble-options.ts";
import { entriesOf } from "../../../src/testing/test-server-options.ts";
import { testConfig } from "../../../src/testing/test-settings.ts";

test.each(["debug", "info", "warn", "error", "fatal"] as const)(
  "a logger with only %s gets its own lines",
  (own) => {
    const lines: string[] = [];
    const log = withAllLevels({ [own]: (_: object, line: string) => lines.push(line) });
    for (const [level, write] of Object.entries(log)) write({}, level);
    expect(lines).toEqual(own === "error" ? ["error", "fatal"] : [own]);
  },
);

test("a session id may be exactly eight bytes of a larger buffer", () => {
  const bytes = Uint8Array.of(9, 0, 0, 0, 1, 0, 0, 0, 2);
  expect(sessionIdOf(bytes.subarray(1), "call")).toEqual(new Int64(1, 2));
  expect(() => sessionIdOf(bytes, "call")).toThrow("not 9 bytes");
});

test("a duration may be zero", () => {
  expect([durationMs(0, "call"), durationMs("0s", "call")]).toEqual([0, 0]);
});

test("settings override defaults, but not options", () => {
  expect([tickMsOf({}), tickMsOf({ settings: { tickTime: "20" } })]).toEqual([100, 20]);
  expect(() => testConfig(entriesOf({ settings: { clientPort: 1 } }, "/data", 2))).toThrow(
    "settings.clientPort is chosen",
  );
});
