import { expect, test } from "vitest";
import { configFromEntries } from "../../../src/config/load.ts";

const BASE = { dataDir: "/data", clientPort: "0" };

test("a value of over 65,536 characters is rejected, and not repeated", () => {
  const load = (length: number) =>
    configFromEntries({ ...BASE, "history.keep": `${"1d".padStart(length, "0")}` });
  expect(load(65_536).storage.historyKeep).toMatchObject({ ageMs: 86_400_000 });
  expect(() => load(65_537)).toThrow(/^.{0,200}has more than 65536 characters.{0,200}$/s);
});

test("more than 1,000 servers are rejected", () => {
  const lines = Array.from({ length: 1001 }, (_, at) => [`server.${at + 1}`, `zk${at}:2888:3888`]);
  expect(() => configFromEntries({ ...BASE, ...Object.fromEntries(lines) })).toThrow("at most 1000 lines");
});

test("too many server lines are refused before any of them is examined", () => {
  const lines = Array.from({ length: 3000 }, (_, at) => [`server.${at + 1}`, "malformed"]);
  expect(() => configFromEntries({ ...BASE, ...Object.fromEntries(lines) })).toThrow(
    expect.objectContaining({ problems: [expect.objectContaining({ key: "server.1001" })] }),
  );
});
