import { execFileSync } from "node:child_process";
import { describe, expect, it } from "vitest";
import { COMPILER_FLAGS, collectorFlags } from "../../../src/cli/v8-flags.ts";

describe("V8 in a server", () => {
  it("uses no GC marking threads on one or two processors, and uses them on more", () => {
    expect([1, 2, 3, 64].map((processors) => collectorFlags(processors).length)).toEqual([1, 1, 0, 0]);
  });

  it("is configured with flags that this V8 supports", () => {
    // Node rejects unknown flags.
    execFileSync(process.execPath, [...COMPILER_FLAGS, ...collectorFlags(1), "-e", ""], { stdio: "pipe" });
  });
});
