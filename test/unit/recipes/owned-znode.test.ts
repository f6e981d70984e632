import { expect, test, vi } from "vitest";
import { type Client, DeadlineError } from "../../../src/client/index.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { tryCreateOwned } from "../../../src/recipes/holds/owned-znode.ts";
import { Deadline } from "../../../src/recipes/shared/deadline.ts";

test.each([
  ["own", ["/lock"]],
  ["other", []],
])("a claim with an unknown outcome finds the id %j and deletes %j", async (found, deleted) => {
  const id = new Int64(1, 1);
  const client = {
    state: "connected",
    session: { id, timeoutMs: 4000 },
    create: () => Promise.reject(new DeadlineError("late", "unknown")),
    sync: async () => {},
    get: async () => ({ data: Buffer.from(found), stat: { ephemeralOwner: id } }),
    delete: vi.fn(),
  };
  await expect(
    tryCreateOwned(client as unknown as Client, "/lock", "own", new Deadline("take")),
  ).rejects.toThrow("late");
  await new Promise(setImmediate);
  expect(client.delete.mock.calls.map(([path]) => path)).toEqual(deleted);
});
