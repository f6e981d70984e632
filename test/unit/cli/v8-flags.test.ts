import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { SERVER_FLAGS } from "../../../src/cli/process/v8-flags.ts";

it("this version of V8 accepts the server's flags", () => {
  const result = spawnSync(process.execPath, [...SERVER_FLAGS, "-e", ""], { encoding: "utf8" });
  expect(result).toMatchObject({ status: 0, stderr: "" });
});

it("a server turns pretenuring off before Node.js 24, and keeps V8's default marking", () => {
  expect(SERVER_FLAGS.includes("--no-allocation-site-pretenuring")).toBe(process.version < "v24");
  expect(SERVER_FLAGS.join()).not.toContain("marking");
});
