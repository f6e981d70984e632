import { expect, test, vi } from "vitest";
import type { ErrorName } from "../../../../src/protocol/error-code.ts";
import { DeletionWatch } from "../../../../src/recipes/holds/deletion-watch.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { Denials } from "../../../../src/recipes/shared/denials.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { keeperError, znodeAt } from "../../../support/clients/replies.ts";

const errorOf = (code: ErrorName) => keeperError(code, "/q");

function paced(probeCode: ErrorName) {
  const deadline = new Deadline("take");
  const onError = vi.fn();
  const pauses = [] as number[];
  deadline.pause = async (ms) => void pauses.push(ms);
  const client = idleClient({
    exists: async () => null,
    set: () => Promise.reject(errorOf(probeCode)),
  });
  const denials = new Denials("take", { client, onError });
  const isFromAcl = () => denials.isFromAcl(client, errorOf("NOAUTH"), deadline);
  return { denials, onError, pauses, isFromAcl, pause: () => denials.pause(new Error("denied"), deadline) };
}

test("the pauses under a rule double up to a limit, and each series is reported once", async () => {
  const { denials, isFromAcl, onError, pause, pauses } = paced("NOAUTH");
  for (let count = 0; count < 7; count++) {
    expect(await isFromAcl()).toBe(false);
    await pause();
  }
  denials.reset();
  await pause();
  expect([pauses, onError.mock.calls.length]).toEqual([[50, 100, 200, 400, 800, 1600, 2000, 50], 2]);
});

test("a denial that no rule explains skips one pause, and the second in a row is an ACL's", async () => {
  const { denials, isFromAcl, pause, pauses } = paced("NONODE");
  expect(await isFromAcl()).toBe(false);
  await pause();
  await pause();
  denials.reset();
  expect([pauses, await isFromAcl(), await isFromAcl()]).toEqual([[50], false, true]);
});

test.each([
  ["deleted", "deleted"],
  ["changed", "suspended"],
])("a holder that may not read its znode after the event %s is %s", async (type, loss) => {
  const znode = znodeAt("/lock", { czxid: 1 });
  const get = vi.fn().mockResolvedValueOnce(znode).mockRejectedValue(errorOf("NOAUTH"));
  const onLost = vi.fn();
  new DeletionWatch(idleClient({ get }), znode, onLost).start();
  get.mock.calls[0]![1].watch({ type, path: znode.path, zxid: undefined });
  await new Promise(setImmediate);
  expect(onLost.mock.calls).toEqual([[loss]]);
});
