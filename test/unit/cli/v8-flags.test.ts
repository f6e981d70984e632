import { execFileSync } from "node:child_process";
import { describe, expect, it } from "vitest";
import { serverFlags } from "../../../src/cli/v8-flags.ts";

describe("V8 in a server", () => {
  it("uses no GC marking threads on one or two processors, and uses them on more", () => {
    const marksOnOneThread = (processors: number) =>
      serverFlags(processors).includes("--no-concurrent-marking");
    expect([1, 2, 3, 64].map(marksOnOneThread)).toEqual([true, true, false, false]);
  });

  it("allocates requests in the young generation on every machine", () => {
    for (const processors of [1, 64])
      expect(serverFlags(processors)).toContain("--no-allocation-site-pretenuring");
  });

  it("is configured with flags that this V8 supports", () => {
    // Node rejects unknown flags.
    execFileSync(process.execPath, [...serverFlags(1), "-e", ""], { stdio: "pipe" });
  });
});
