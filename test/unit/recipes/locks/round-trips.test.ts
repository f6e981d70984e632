// The round trips in series of a lock, counted in virtual time.
import { expect, test } from "vitest";
import { parseAcl } from "../../../../src/client/index.ts";
import { Lock, MultiLock } from "../../../../src/recipes/index.ts";
import { distantClient } from "../../../support/clients/distant-client.ts";

test("a lock takes two round trips on a new key, and one on a known key", async () => {
  const { zk, run, roundTripsOf } = await distantClient();
  await run(zk.create("/locks"));
  // The first hold of a connection also asks what the server offers.
  await run((await run(new Lock(zk, "/locks/first").acquire())).release());
  for (const expected of [2, 1]) {
    const { roundTrips, result } = await roundTripsOf(() => new Lock(zk, "/locks/order-17").acquire());
    expect(roundTrips).toBe(expected);
    await run(result.release());
  }
  const keys = Array.from({ length: 20 }, (_, at) => `/locks/user-${at}`);
  expect((await roundTripsOf(() => new MultiLock(zk, keys).acquire())).roundTrips).toBe(40);
});

test("a lock creates missing ancestors, and reports a parent that it may not create", async () => {
  const { zk, run } = await distantClient();
  await run(new Lock(zk, "/a/b/c").acquire());
  expect((await run(zk.children("/a/b/c"))).children).toHaveLength(1);
  await run(zk.create("/closed", { acl: parseAcl("world:anyone:r") }));
  await expect(run(new Lock(zk, "/closed/key").acquire())).rejects.toMatchObject({
    code: "NOAUTH",
    path: "/closed/key",
  });
});
