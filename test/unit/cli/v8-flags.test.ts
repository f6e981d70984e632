import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { SERVER_FLAGS } from "../../../src/cli/process/v8-flags.ts";

it("this version of V8 accepts the server's flags", () => {
  const result = spawnSync(process.execPath, [...SERVER_FLAGS, "-e", ""], { encoding: "utf8" });
  expect(result).toMatchObject({ status: 0, stderr: "" });
});

it("a server turns pretenuring off, and keeps V8's default marking", () => {
  expect(SERVER_FLAGS).toContain("--no-allocation-site-pretenuring");
  expect(SERVER_FLAGS.join()).not.toContain("marking");
});
