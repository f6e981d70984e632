import { expect, test, vi } from "vitest";
import { checkDeletion } from "../../../../src/client/bulk/deletion-check.ts";
import { ServerOffer } from "../../../../src/client/bulk/server-offer.ts";
import { CallDispatcher } from "../../../../src/client/call-dispatcher.ts";
import { op, parseAcl } from "../../../../src/client/index.ts";
import { distantClient } from "../../../support/clients/distant-client.ts";
import { callContext } from "../../../support/clients/idle-client.ts";

/** 150 chains of 20 znodes below /t. */
const PATHS = Array.from({ length: 3000 }, (_, at) => `/t/n${Math.floor(at / 20)}${"/n".repeat(at % 20)}`);

async function planted() {
  const client = await distantClient();
  const { zk, run } = client;
  const creates = ["/t", ...PATHS].map((path) => op.create(path));
  await run(Promise.all([...zk.batches(creates)].map((batch) => zk.multi(batch))));
  return client;
}

test("deleteAll of 20 levels takes at most 45 round trips", async () => {
  const { zk, run, roundTripsOf } = await planted();
  expect((await roundTripsOf(() => zk.deleteAll("/t"))).roundTrips).toBeLessThanOrEqual(45);
  expect(await run(zk.exists("/t"))).toBeNull();
});

test("deleteAll deletes nothing if the ACL of the deepest parent forbids it", async () => {
  const { zk, run } = await planted();
  await run(zk.setAcl(PATHS.at(-2)!, parseAcl("world:anyone:ra")));
  await expect(run(zk.deleteAll("/t"))).rejects.toMatchObject({ code: "NOAUTH" });
  expect(await run(zk.countDescendants("/t"))).toBe(PATHS.length);
});

test("deleteAll also deletes a child that is created after its parent was listed", async () => {
  const { zk, run } = await planted();
  let late: Promise<unknown> | undefined;
  await run(zk.deleteAll("/t", { onProgress: () => void (late ??= zk.create(`${PATHS[0]}/late`)) }));
  await late;
  expect(await run(zk.exists("/t"))).toBeNull();
});

test("the check keeps only as many names as fit into its memory", async () => {
  const { zk, run } = await planted();
  using submit = vi.spyOn(CallDispatcher.prototype, "submit");
  using offers = vi.spyOn(ServerOffer.prototype, "offers");
  await run(zk.deleteAll(PATHS.at(-1)!));
  await run(zk.create(PATHS.at(-1)!));
  const [dispatcher, offer] = [
    submit.mock.contexts[0] as CallDispatcher,
    offers.mock.contexts[0] as ServerOffer,
  ];
  const context = { ...callContext(), client: zk, dispatcher, offer };
  const namesKept = async (namesBytesMax: number) => {
    const { levels } = await run(checkDeletion(context, "/t", { requireReadable: false, namesBytesMax }, {}));
    return levels.flat().flatMap(({ names }) => names ?? []).length;
  };
  // The check reads only the first of the root's 150 children.
  expect([await namesKept(Infinity), await namesKept(0)]).toEqual([PATHS.length - 150, 0]);
  expect(await namesKept(10_000)).toBeLessThan(10_000 / 32);
});
