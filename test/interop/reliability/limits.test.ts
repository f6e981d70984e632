import { expect, it } from "vitest";
import { prove } from "./prove.ts";

it("a server with more clients than file descriptors rejects them, and keeps writing logs and snapshots", async () => {
  expect(await prove("limits", "--quick", "--only", "open-files")).toMatch(
    /\| open-files \|.* refused .*\| passed \|/,
  );
});
