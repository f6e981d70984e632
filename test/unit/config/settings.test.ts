import { expect, test } from "vitest";
import { noticesAboutNoEffect } from "../../../src/config/key-notices.ts";
import { versionOfFileName } from "../../../src/config/membership.ts";
import { escapeValue } from "../../../src/config/properties.ts";
import { readSettings } from "../../../src/config/settings.ts";
import { systemProperties } from "../../../src/config/system-properties.ts";
import { isImplicitlyRelative, pathWarning } from "../../../src/config/value-warnings.ts";
import { GBK_COMMENT, UTF16 } from "../../support/repository/saved-text.ts";

const read = (text: string, encoding?: BufferEncoding) => readSettings("f", Buffer.from(text, encoding));

test("a repeated value is no conflict", () => {
  expect(read("a=é\na=é").get("a")).not.toHaveProperty("overriddenLine");
});

test("a line in another encoding does not change how the others are read", () => {
  const settings = readSettings(
    "f",
    Buffer.concat([GBK_COMMENT, Buffer.from("a=é\n", "latin1"), Buffer.from("b=北京")]),
  );
  expect([...settings.values()].map(({ value }) => value)).toEqual(["é", "北京"]);
});

test.each(Object.entries(UTF16))("%s is refused", (_name, save) => {
  expect(() => readSettings("f", save("a=1\n"))).toThrow("Save the whole file as UTF-8");
});

test("a no-break space stays in its key, so that the line can be reported", () => {
  expect([...read("\u00a0a=1\n\u00a0 b=2\n\u00a0# comment").keys()]).toEqual(["\u00a0a", "\u00a0"]);
});

test("a continued setting has the number of its first line", () => {
  expect(read("\n\\\na=1").get("a")?.origin).toMatchObject({ line: 2 });
});

test.each(["a\nb=c", "a\r\tb", "C:\\new\\", "é😀"])(
  "the value %j is read back as it was escaped",
  (value) => {
    expect(read(`a=${escapeValue(value)}\n`).get("a")?.value).toBe(value);
  },
);

test("keys that Apache parses itself do not become system properties", () => {
  const file = read("tickTime=1\nquorum.cnxn.threads.size=2\nmetricsProvider.own=3\nsnapCount=4");
  expect(systemProperties(file, new Map())).toEqual({ "zookeeper.snapCount": "4" });
});

test("an alias can be without effect, whereas the JVM's trust store has one", () => {
  expect(
    noticesAboutNoEffect(read("advancedFlowControlEnabled=true"), ["javax.net.ssl.trustStore"]),
  ).toMatchObject([{ message: "accepted without effect: advancedFlowControlEnabled" }]);
});

test("neither an empty path nor one that continues on an empty line is suspicious", () => {
  expect([isImplicitlyRelative(""), pathWarning(read("a=/data \\\n\n").get("a")!)]).toEqual([
    false,
    undefined,
  ]);
});

test("the version of a dynamic file may be in either case", () => {
  expect(["zoo.cfg.dynamic.1a", "zoo.cfg.dynamic.1A"].map(versionOfFileName)).toEqual([26, 26]);
});

test("a file that begins with zero bytes is rejected", () => {
  expect(() => read("\0\0dataDir=/data\n")).toThrow("zero bytes");
});
