import { getEventListeners } from "node:events";
import { expect, test, vi } from "vitest";
import { NOT_OFFERED } from "../../../../src/client/bulk/server-offer.ts";
import { compareAndSet } from "../../../../src/client/values/compare-and-set.ts";
import { UpdateTurns } from "../../../../src/client/values/update-turns.ts";
import { callContext } from "../../../support/clients/idle-client.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";

test("the time limit of an updater does not end the turn during the write that follows", async () => {
  const timer = new ManualTimer();
  const turns = new UpdateTurns(timer);
  const first = turns.of("/a");
  await first.take(Infinity, undefined);
  const second = turns.of("/a").take(Infinity, undefined);
  await first.update(async () => {});
  await timer.fire();
  expect(await hasSettled(second)).toBe(false);
  first.end();
  expect(await hasSettled(second)).toBe(true);
});

test.each(["turn", "timeout", "abort", "earlier abort"])(
  "a wait that ends by its %s leaves no timer or listener",
  async (cause) => {
    const [timer, stop] = [new ManualTimer(), new AbortController()];
    const turns = new UpdateTurns(timer);
    const first = turns.of("/a");
    await first.take(Infinity, undefined);
    if (cause === "earlier abort") stop.abort();
    const second = turns.of("/a").take(1000, stop.signal);
    if (cause === "turn") first.end();
    else if (cause === "timeout") await timer.fire();
    else stop.abort();
    expect([await hasSettled(second), timer.count, getEventListeners(stop.signal, "abort")]).toEqual([
      true,
      0,
      [],
    ]);
  },
);

test("updates take turns by the path on the server, whatever their chroot", async () => {
  const updates = new UpdateTurns(new ManualTimer());
  const first = updates.of("/app/a");
  await first.take(Infinity, undefined);
  const client = { chroot: "/app", get: async () => ({ stat: {} }), set: vi.fn() };
  const context = callContext({ updates, client, offer: { submit: async () => NOT_OFFERED } });
  const second = compareAndSet(context, {
    method: "update",
    path: "/a",
    deadlineMs: 1000,
    next: async () => ({ value: 1, text: "1" }),
    mayCreate: false,
    parents: undefined,
    attemptsMax: 1,
  });
  expect(await hasSettled(second)).toBe(false);
  first.end();
  await second;
  expect(client.set).toHaveBeenCalledOnce();
});
