import { expect, test } from "vitest";
import { describeProblem } from "../../../src/config/config-error.ts";
import { hoursOrDuration, millisecondsOrDuration } from "../../../src/config/duration-type.ts";
import { passThrough } from "../../../src/config/option.ts";
import { OptionReader } from "../../../src/config/option-reader.ts";
import { keepLimits } from "../../../src/config/schema/history-options.ts";
import { parseJvmFlags, readSettings } from "../../../src/config/settings.ts";
import { choice, className, orNull, ratio, secret, serverIds, text } from "../../../src/config/text-type.ts";
import { integer, integerOrAuto, type ValueType } from "../../../src/config/value-type.ts";

function read(type: ValueType<unknown>, file: string, ...flags: string[]) {
  const reader = new OptionReader(readSettings("f", Buffer.from(file)), parseJvmFlags(flags).properties);
  const option = passThrough({
    key: "key",
    aliases: ["alias"],
    properties: ["first", "second"],
    type,
    default: "default",
    since: "3.0",
  });
  return { value: reader.read(option), problems: reader.problems, notices: reader.notices };
}

test.each([
  ["key=a\nalias=b", ["-Dfirst=c"], "a"],
  ["alias=b", ["-Dfirst=c"], "b"],
  ["key=", ["-Dfirst=c"], ""],
  ["", ["-Dfirst= c=d ", "-Dsecond=e"], "c=d"],
  ["", ["-Dfirst", "-Dsecond=e"], ""],
  ["", ["-Dzookeeper.key=a"], "default"],
])("the file %j with %j gives %j", (file, flags, value) => {
  expect(read(text(), file, ...flags).value).toBe(value);
});

test.each<[string, unknown, ValueType<unknown>]>([
  ["", "default", integer("", { bits: 64 })],
  ["", "default", ratio(0, 1)],
  ["0.5f", 0.5, ratio(0, 1)],
  ["0X1f", 31, orNull(integer(""))],
  ["1", 2000, integer("", { raiseTo: 2, scale: 1000 })],
  ["-5", 0, integer("", { floor: 0 })],
  ["AUTO", -1, integerOrAuto("", 4)],
  ["2, 0 02", [2, 0], serverIds()],
  ["0s", 0, millisecondsOrDuration()],
  ["1.0004s", 1000, millisecondsOrDuration()],
  ["30d", 2_592_000_000, hoursOrDuration(1e10)],
  ["0d,0.1MiB", { ageMs: 0, bytes: 104_858 }, keepLimits],
])("%j is read as %j", (written, value, type) => {
  expect(read(type, `key=${written}`)).toMatchObject({ value, problems: [] });
});

test.each<[string, ValueType<unknown>]>([
  ["-1", integer("", { min: 0 })],
  ["constructor", choice({ on: true })],
  ["Provider", className({ "a.NullProvider": 1 }, "unknown")],
  ["0d,1d", keepLimits],
])("%j is rejected", (value, type) => {
  expect(read(type, `key=${value}`).problems).toMatchObject([{ key: "key", value }]);
});

test.each(["#", "!", "//", ";"])("a secret before a comment with %s is reported, but not shown", (sign) => {
  for (const type of [secret(), { ...choice({}), isSecret: true }]) {
    const { notices, problems } = read(type, `key=hunter2 ${sign} old`);
    expect(JSON.stringify([notices, problems])).toContain("comment");
    expect(JSON.stringify([notices, problems])).not.toContain("hunter2");
  }
});

test.each([
  ["", "Wrong. Fix it"],
  ["1..2", "Wrong. (allowed: 1..2). Fix it"],
])("a problem with the range %j reads %j", (allowed, line) => {
  expect(describeProblem({ reason: "Wrong.", allowed, advice: "Fix it" })).toBe(line);
});
