import { expect, test } from "vitest";
import { withOrigins } from "../../../src/cli/history/other-members.ts";
import type { ChangeLine } from "../../../src/protocol/history.ts";

test("history lists a change of unknown origin when the servers come from DNS SRV records", async () => {
  const change = { type: "change", session: "0x1", zxid: "0x2", path: "/a" } as ChangeLine;
  async function* own() {
    yield change;
  }
  const query = withOrigins(own, "dns-srv://zk.invalid", {}, new AbortController().signal);
  const lines = [];
  for await (const line of query({ queryType: "changes", path: "/a" })) lines.push(line);
  expect(lines).toEqual([change]);
});
