// Parallel work reports a failure only after its other calls have ended. A retry would otherwise overlap them, and the
// report would lack their effects.
import { afterEach, expect, test, vi } from "vitest";
import { forEachSettled } from "../../../src/actions/follow/for-each-settled.ts";
import { allEnded } from "../../../src/actions/operation.ts";
import { repairDeadLetters } from "../../../src/applications/dead-letters.ts";
import { DeadLetters } from "../../../src/recipes/queues/dead-letters.ts";
import { allFinished } from "../../../src/storage/directory/atomic-file.ts";
import { idleClient } from "../../support/clients/idle-client.ts";
import { HeldCalls, hasSettled } from "../../support/held-calls.ts";

const FAILURE = new Error("the call has failed");
const IDS = Array.from({ length: 100 }, (_, n) => `entry-100-${String(n).padStart(10, "0")}-1a`);

afterEach(() => void vi.restoreAllMocks());

function discard({ call }: HeldCalls, counts = { done: 0, missing: 0 }, signal?: AbortSignal): Promise<void> {
  vi.spyOn(DeadLetters.prototype, "remove").mockImplementation(() => call().then(() => true));
  return repairDeadLetters(idleClient(), { queue: "/queue", action: "discard", ids: IDS }, counts, signal);
}

const WORK: Record<string, (calls: HeldCalls) => Promise<unknown>> = {
  repairDeadLetters: discard,
  forEachSettled: ({ call }) => forEachSettled(IDS, call),
  "forEachSettled with sizes": ({ call }) => forEachSettled(IDS, call, () => 1_000_000),
  allEnded: ({ call }) => allEnded([call(), call(), call()]),
  allFinished: ({ call }) => allFinished([call(), call(), call()]),
};

test.each(Object.entries(WORK))(
  "after a failure, %s awaits its calls and starts no more",
  async (_, start) => {
    const calls = new HeldCalls();
    const work = start(calls);
    expect(await hasSettled(work)).toBe(false);
    const inFlight = calls.count;
    expect(inFlight).toBeGreaterThan(1);

    await calls.reject(0, FAILURE);

    for (let call = 1; call < inFlight; call++) {
      expect(await hasSettled(work)).toBe(false);
      await calls.resolve(call);
    }
    expect(calls.count).toBe(inFlight);
    await expect(work).rejects.toBe(FAILURE);
  },
);

test("an interrupted repair counts the dead letters that were in flight", async () => {
  const [calls, interrupt, counts] = [new HeldCalls(), new AbortController(), { done: 0, missing: 0 }];
  const report = discard(calls, counts, interrupt.signal).catch((error) => ({ error, ...counts }));
  const inFlight = calls.count;

  interrupt.abort(FAILURE);

  for (let call = 0; call < calls.count; call++) await calls.resolve(call);
  expect(await report).toEqual({ error: FAILURE, done: inFlight, missing: 0 });
});

test.each(Object.entries(WORK))("%s reports the first of several failures", async (_, start) => {
  const calls = new HeldCalls();
  const work = start(calls);
  await hasSettled(work);
  for (let call = 0; call < calls.count; call++)
    await calls.reject(call, call === 0 ? FAILURE : new Error("later"));
  await expect(work).rejects.toBe(FAILURE);
});

test.each([false, true])(
  "a repair continues after a denial, which yields to another failure (%s)",
  async (fails) => {
    const denial = { code: "NOAUTH" };
    const counts = { done: 0, missing: 0 };
    vi.spyOn(DeadLetters.prototype, "remove").mockImplementation(async (id) => {
      if (id === IDS[0]) throw denial;
      if (fails && id === IDS.at(-1)) throw FAILURE;
      return true;
    });
    await expect(
      repairDeadLetters(idleClient(), { queue: "/queue", action: "discard", ids: IDS }, counts),
    ).rejects.toBe(fails ? FAILURE : denial);
    expect(counts.done).toBe(fails ? 98 : 99);
  },
);
