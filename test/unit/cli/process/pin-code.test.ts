import fs from "node:fs";
import { createRequire, Module, syncBuiltinESMExports } from "node:module";
import { basename } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { ownFile } from "../../../../src/base/own-file.ts";
import { pinCode } from "../../../../src/cli/process/pin-code.ts";
import { replaceUntilRestored } from "../../../support/replace.ts";

const SOURCES: Record<string, string> = {
  "pinned-a.cjs": 'exports.b = require("../vendor/pinned-b.cjs");',
  "pinned-b.cjs": 'module.exports = { a: require("../lib/pinned-a.cjs"), fs: require("node:fs") };',
  "pinned-broken.cjs": 'throw new Error("cannot start");',
};

test("pinned modules load without their files, with cycles and failures as usual", () => {
  const load = createRequire(new URL("../lib/main.cjs", ownFile()));
  const { require: original } = Module.prototype;
  onTestFinished(() => {
    Module.prototype.require = original;
    for (const file of Object.keys(load.cache)) if (basename(file) in SOURCES) delete load.cache[file];
  });
  vi.spyOn(fs, "existsSync").mockReturnValue(true);
  const restore = replaceUntilRestored(fs, "readdirSync", () => Object.keys(SOURCES));
  vi.spyOn(fs, "readFileSync").mockImplementation((file) => SOURCES[basename(`${file}`)]!);
  syncBuiltinESMExports();
  try {
    pinCode();
  } finally {
    restore();
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  }
  const a = load("./pinned-a.cjs");
  expect(a.b.a).toBe(a);
  expect(load("../vendor/pinned-b.cjs")).toBe(a.b);
  for (const _ of [1, 2]) expect(() => load("./pinned-broken.cjs")).toThrow("cannot start");
});
