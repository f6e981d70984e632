import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { build } from "esbuild";
import { expect, it } from "vitest";
import { SERVER_FLAGS, serverFlags } from "../../../../src/cli/process/v8-flags.ts";

const GIB = 1024 ** 3;

it("this version of V8 accepts the server's flags", () => {
  const result = spawnSync(process.execPath, [...serverFlags(GIB, ""), "-e", ""], { encoding: "utf8" });
  expect(result).toMatchObject({ status: 0, stderr: "" });
});

it("a server keeps the size of its idle heap", async () => {
  // V8 cannot report a flag, but this tag is a hash of all their values. An unknown flag causes an error message.
  const contents = `
    import { cachedDataVersionTag, setFlagsFromString } from "node:v8";
    import { tuneV8 } from "./v8-flags.ts";
    tuneV8();
    const tuned = cachedDataVersionTag();
    for (const count of [0, 1, 2]) {
      setFlagsFromString("--memory-reducer-gc-count=" + count);
      if (cachedDataVersionTag() === tuned) process.stdout.write(String(count));
    }`;
  const stdin = { contents, resolveDir: join(import.meta.dirname, "../../../../src/cli/process") };
  const { outputFiles } = await build({ stdin, bundle: true, platform: "node", write: false });
  const { stdout, stderr } = spawnSync(process.execPath, { input: outputFiles[0]!.text, encoding: "utf8" });
  expect(stdout + stderr).toBe("0");
});

it("a server turns pretenuring off, and keeps V8's default marking", () => {
  expect(SERVER_FLAGS).toContain("--no-allocation-site-pretenuring");
  expect(SERVER_FLAGS.join()).not.toContain("marking");
});

it.each([
  [GIB, "", true],
  [GIB / 2, "", false],
  [GIB, "--max_semi_space_size=4", false],
  [GIB, "--max-old-space-size=512", true],
])(
  "with %i bytes and the operator's flags '%s', the young generation regrows at once: %s",
  (bytes, flags, isFast) => {
    expect(serverFlags(bytes, flags).join().includes("semi-space")).toBe(isFast);
  },
);

it("an operator's flag is not overridden", () => {
  const flags = serverFlags(
    GIB,
    "--allocation_site_pretenuring --max-inlined-bytecode-size-cumulative=1",
  ).join();
  expect(flags).not.toMatch(/pretenuring|inlined/);
});

it("set at run time, the flags make the young generation skip its intermediate sizes", () => {
  const program = `
    const v8 = require("node:v8");
    for (const flag of process.argv.slice(1)) v8.setFlagsFromString(flag);
    const sizes = new Set();
    const kept = [];
    for (let at = 0; at < 1e6; at++) {
      kept.push({ at });
      if (at % 1000 > 0) continue;
      const { space_used_size, space_available_size } = v8.getHeapSpaceStatistics().find((each) => each.space_name === "new_space");
      sizes.add(Math.round((space_used_size + space_available_size) / 2 ** 20));
    }
    process.stdout.write([...sizes].join(" "));`;
  const sizesWith = (bytes: number): string[] =>
    spawnSync(process.execPath, ["-e", program, "--", ...serverFlags(bytes, "")], {
      encoding: "utf8",
    }).stdout.split(" ");
  expect(sizesWith(GIB / 2)).toContain("8");
  expect(sizesWith(GIB)).not.toContain("8");
});
