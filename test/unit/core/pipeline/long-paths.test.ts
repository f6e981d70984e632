import { expect, it } from "vitest";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";

/** V8 hashes strings of this length by their length alone, so each lookup compares all of them. */
const LONG = "x".repeat(17_000);
/** Enough to expose quadratic behaviour, which makes this test take three times as long. */
const COUNT = 1_000;

const numbered = (i: number): string => LONG + String(i).padStart(5, "0");

it("a session with thousands of ephemerals whose very long names differ only at the end closes quickly", {
  timeout: 60_000,
}, () => {
  const harness = new CoreHarness();
  const client = harness.connect();
  const watcher = harness.connect();
  const path = (i: number) => `/${numbered(i)}`;
  for (let i = 0; i < COUNT; i++) zk.created(client, path(i), { flags: 1 });
  zk.created(watcher, path(COUNT));
  // One is outstanding when the session closes.
  harness.autoPersist = false;
  client.request(OpCode.create, zk.createBody(path(COUNT + 1), { flags: 1 }));
  client.request(OpCode.closeSession);
  harness.persist();
  expect(client.isClosed).toBe(true);
  const { tree } = harness.machine.database;
  expect([tree.ephemeralCount, tree.lookup(path(7)), tree.lookup(path(COUNT + 1))]).toEqual([0, -1, -1]);
  expect(tree.lookup(path(COUNT))).toBeGreaterThan(0);
  expect(harness.digestMismatches).toEqual([]);
});
