import { expect, it, onTestFinished, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { ClientPorts } from "../../../src/client/client-ports.ts";
import type { ConnectOptions } from "../../../src/client/index.ts";
import { Counter, LeaderLatch, Lock, Queue } from "../../../src/recipes/index.ts";
import { SimulatedServer } from "../../support/core/simulated-server.ts";

const ADVICE =
  /lacks data that this client has seen.* restart this program, or connect with afterRollback: "expire"/;

/** A client that has written to one server, and whose address has since led to an empty one for five minutes. */
async function misdirected(options: ConnectOptions) {
  const [clock, rng] = [new VirtualClock(), createPrng(1)];
  const [real, empty] = [new SimulatedServer(clock, rng), new SimulatedServer(clock, rng)];
  for (const server of [real, empty]) await server.start();
  let backend: ClientPorts | undefined;
  const [warn, emitWarning] = [vi.fn(), vi.fn()];
  const zk = real.client({ ...options, sessionTimeoutMs: 4000 }, (ports) => ({
    ...ports,
    log: { ...ports.log, warn },
    emitWarning,
    dial: (...args) => (backend ?? ports).dial(...args),
  }));
  await clock.runUntil(Promise.all(Array.from({ length: 30 }, (_, at) => zk.create(`/${at}`))));
  empty.client({}, (ports) => (backend = ports));
  real.cut();
  // Repeated checks would have lifted the empty server's zxid past the client's in this time.
  await clock.advance(300_000);
  return { clock, zk, warn, emitWarning, redirect: () => void (backend = undefined) };
}

it.each([
  [undefined, "suspended"],
  ["wait", "suspended"],
  ["expire", "connected"],
] as const)(
  "with afterRollback %s, a client whose address leads to an empty server is %s",
  async (afterRollback, state) => {
    const { clock, zk, warn, emitWarning, redirect } = await misdirected({ afterRollback });
    expect([zk.state, warn.mock.calls.length, emitWarning.mock.calls.length]).toEqual([state, 1, 1]);
    redirect();
    await clock.advance(10_000);
    expect((await clock.runUntil(zk.exists("/0"))) !== null).toBe(afterRollback !== "expire");
  },
);

it("the warning and the failed calls of a waiting client name the cause and the step", async () => {
  const { clock, zk, emitWarning } = await misdirected({});
  expect(emitWarning).toHaveBeenCalledWith(expect.stringMatching(ADVICE));
  const limit = { deadlineMs: 1000 };
  const calls = [
    zk.get("/0", limit),
    zk.put("/0", "", limit),
    zk.deleteAll("/0", limit),
    zk.when("connected", limit),
  ];
  const results = await clock.runUntil(Promise.allSettled(calls));
  expect(results).toMatchObject(calls.map(() => ({ reason: { message: expect.stringMatching(ADVICE) } })));
});

it("so do the failed calls of its recipes", async () => {
  const { clock, zk } = await misdirected({});
  // A recipe's own deadline follows the global timers.
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const limit = { deadlineMs: 1000 };
  const calls = [
    new Lock(zk, "/lock").acquire(limit),
    new LeaderLatch(zk, "/latch", { onError() {} }).start().lead(limit),
    new Queue(zk, "/queue").put("item", limit),
    new Queue(zk, "/queue").take(limit),
    new Counter(zk, "/counter").add(1, limit),
  ];
  const results = Promise.allSettled(calls);
  await vi.advanceTimersByTimeAsync(1000);
  expect(await clock.runUntil(results)).toMatchObject(
    calls.map(() => ({ reason: { message: expect.stringMatching(ADVICE) } })),
  );
});
