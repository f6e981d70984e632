import { expect, test } from "vitest";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";

test("events of one type from one txn each name their own path", () => {
  const harness = new CoreHarness();
  const owner = harness.connect();
  const watcher = harness.connect();
  for (const path of ["/a", "/b"]) {
    zk.create(owner, path, { flags: 1 });
    zk.exists(watcher, path, true);
  }
  owner.call(OpCode.closeSession);
  expect([watcher.event().path, watcher.event().path].sort()).toEqual(["/a", "/b"]);
});
