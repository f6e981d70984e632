import { execFileSync } from "node:child_process";
import { build } from "esbuild";
import { describe, expect, it } from "vitest";
import { serverFlags } from "../../../src/cli/v8-flags.ts";
import { REPOSITORY } from "../../support/repository/root.ts";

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

  it("ends any marking before it turns the marking threads off", async () => {
    const { outputFiles } = await build({
      stdin: {
        contents: `import { tuneV8 } from "./src/cli/v8-flags.ts"; tuneV8(2);`,
        resolveDir: REPOSITORY,
      },
      bundle: true,
      platform: "node",
      write: false,
    });
    const program = `const v8 = require("node:v8"), events = [];
      globalThis.gc = () => events.push("collect");
      v8.setFlagsFromString = (flag) => events.push(flag);
      ${outputFiles[0]!.text}
      console.log(events.join(" "));`;
    expect(execFileSync(process.execPath, ["-e", program], { encoding: "utf8" })).toMatch(
      /^collect --no-concurrent-marking/,
    );
  });

  it("is configured with flags that this V8 supports", () => {
    // Node rejects unknown flags.
    execFileSync(process.execPath, [...serverFlags(1), "-e", ""], { stdio: "pipe" });
  });
});
