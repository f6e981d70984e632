import { expect, it, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { ClientPorts } from "../../../src/client/client-ports.ts";
import { SimulatedServer } from "../../support/core/simulated-server.ts";

it.each([
  [undefined, "connected", 1],
  ["wait", "suspended", 0],
] as const)(
  "with afterRollback %s, a client whose address leads to an empty server is %s",
  async (afterRollback, state, warnings) => {
    const [clock, rng] = [new VirtualClock(), createPrng(1)];
    const [real, empty] = [new SimulatedServer(clock, rng), new SimulatedServer(clock, rng)];
    for (const server of [real, empty]) await server.start();
    let backend: ClientPorts | undefined;
    const [warn, emitWarning] = [vi.fn(), vi.fn()];
    const zk = real.client({ afterRollback, sessionTimeoutMs: 4000 }, (ports) => ({
      ...ports,
      log: { ...ports.log, warn },
      emitWarning,
      dial: (...args) => (backend ?? ports).dial(...args),
    }));
    await clock.runUntil(Promise.all(Array.from({ length: 30 }, (_, at) => zk.create(`/${at}`))));
    empty.client({}, (ports) => (backend = ports));
    real.cut();
    await clock.advance(30_000);
    expect([zk.state, warn.mock.calls.length, emitWarning.mock.calls.length]).toEqual([
      state,
      warnings,
      warnings,
    ]);
    backend = undefined;
    await clock.advance(10_000);
    expect((await clock.runUntil(zk.exists("/0"))) !== null).toBe(afterRollback === "wait");
  },
);
