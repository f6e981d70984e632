import { expect, test } from "vitest";
import { lacksCommittedWrite } from "../../../../src/server/disk/lost-tail.ts";
import { bytes, zk } from "../../../support/core/core-client.ts";
import { CoreHarness, type HarnessClient } from "../../../support/core/core-harness.ts";
import { logBytes, newDisk, range, zx } from "../../../support/data/storage.ts";
import { dataDirectory } from "../../../support/servers/server-parts.ts";

import { create, multi } from "../../../support/wire/requests.ts";

type Write = (client: HarnessClient) => unknown;
const update =
  (path: string): Write =>
  (client) =>
    zk.setData(client, path, bytes("new"));
const remove: Write = (client) => zk.delete(client, "/a/b");
const createOne: Write = (client) => zk.create(client, "/a/c");
const createTwo: Write = (client) => {
  const { op, body } = multi(create("/a/c"), create("/a/b/c"));
  return client.call(op, body);
};

function after(writes: readonly Write[]): CoreHarness {
  const harness = new CoreHarness();
  const client = harness.connect();
  for (const path of ["/a", "/a/b"]) zk.create(client, path);
  for (const write of writes) write(client);
  return harness;
}

test.each([
  ["has the same writes", false, [createTwo, update("/a")], [createTwo, update("/a")]],
  ["has deleted the written znode since", false, [update("/a/b")], [update("/a/b"), remove]],
  ["lacks a delete", true, [remove], [update("/a")]],
  ["lacks a write before the last", true, [update("/a/b"), update("/a")], [createOne, update("/a")]],
  ["lacks only the second part of a multi", true, [createTwo], [createOne]],
])("a leader that %s has lost a committed write: %s", async (_name, isLost, own, leaders) => {
  const [{ log, lastZxid }, disk] = [after(own), newDisk()];
  disk.put(
    "/data/log.1",
    logBytes(range(1, lastZxid), (zxid) => log[zxid - 1]!.bytes),
  );
  const files = { disk, directory: dataDirectory(), recordBytesMax: 4096 };
  expect(await lacksCommittedWrite(files, zx(lastZxid), after(leaders).machine.database.tree)).toBe(isLost);
});
