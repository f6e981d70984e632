import { expect, it, onTestFinished, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import type { Timer } from "../../../src/base/ports.ts";
import type { ServerMachine } from "../../../src/core/pipeline/server-machine.ts";
import { finishClients } from "../../../src/server/shutdown.ts";
import { newMachine } from "../../support/core/pipeline-parts.ts";
import { override } from "../../support/override.ts";
import { coreConnection, serverParts } from "../../support/servers/server-parts.ts";
import { newConnection } from "../../support/transport/transport-parts.ts";

const LIMIT_MS = 10_000;

const clock = { now: () => ({ elapsedMs: Date.now(), wallMs: Date.now() }) };
const timer: Timer = {
  after(delayMs, callback) {
    const timeout = setTimeout(callback, delayMs);
    return () => clearTimeout(timeout);
  },
  soon: (callback) => void setTimeout(callback, 0),
};

interface Client {
  /** Unanswered requests, and whether they wait for the client to read. */
  queue: number[];
  isOutputFull?: boolean;
}

/** Stops a server with these clients, whose sessions have a timeout of 6 s. `steps` records what happens when. */
function stop(role: ServerMachine["role"], clients: Client[], resignMs = 0, links = {}) {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const steps = new Map<string, number>();
  const step = (name: string) => () => void (steps.has(name) || steps.set(name, Date.now()));

  const connections = new Map(
    clients.map(({ queue, isOutputFull = false }, id) => {
      const connection = coreConnection({ flow: { awaitsHost: isOutputFull } });
      vi.spyOn(connection.queue, "length", "get").mockImplementation(() => queue.length);
      return [id, connection];
    }),
  );
  const sockets = clients.map(({ isOutputFull }, id) =>
    newConnection({
      id,
      isOpen: true,
      outputBytes: isOutputFull ? 1e6 : 0,
      release: step(`release ${id}`),
      destroy: step(`destroy ${id}`),
    }),
  );
  const resign = async () => {
    step("resign")();
    await new Promise<void>((resolve) => timer.after(resignMs, resolve));
  };
  const machine = newMachine({ role, connections, graceOf: () => 0 });
  const context = serverParts({
    machine: () => machine,
    ensemble: { beginStop() {}, holdsClients: () => false, lacksQuorum: () => false, resign, ...links },
    gateway: { connections: () => sockets, closeAll: async () => step("close")() },
  });
  void finishClients(context, { clock, timer }, LIMIT_MS);
  return steps;
}

it.each(["leader", "follower"] as const)(
  "a client that does not read delays neither a %s's hand-over nor other clients",
  async (role) => {
    const steps = stop(role, [{ queue: [1, 2], isOutputFull: true }, { queue: [] }]);
    await vi.advanceTimersByTimeAsync(20);
    expect([...steps.keys()]).toEqual(["resign", "release 1"]);
    await vi.advanceTimersByTimeAsync(1500);
    expect(steps.get("destroy 0")).toBeGreaterThanOrEqual(1000);
    expect(steps.has("close")).toBe(true);
  },
);

it("a client that reads slowly gets all its replies", async () => {
  const queue = [1, 2, 3];
  const steps = stop("follower", [{ queue, isOutputFull: true }]);
  while (queue.length > 0) {
    await vi.advanceTimersByTimeAsync(600);
    queue.pop();
  }
  expect([...steps.keys()]).toEqual(["resign"]);
});

it("a connection is released when its own requests are answered, or after a third of its session timeout", async () => {
  const queue = [1];
  const steps = stop("follower", [{ queue: [1] }, { queue }]);
  await vi.advanceTimersByTimeAsync(700);
  expect(steps.has("release 1")).toBe(false);
  queue.pop();
  await vi.advanceTimersByTimeAsync(20);
  expect([...steps.keys()]).toEqual(["resign", "release 1"]);
  await vi.advanceTimersByTimeAsync(2000);
  expect(steps.get("release 0")).toBeGreaterThanOrEqual(2000);
});

it("a slow hand-over delays the clients by half a second, and the stop waits for it", async () => {
  const steps = stop("leader", [{ queue: [] }], 3000);
  await vi.advanceTimersByTimeAsync(520);
  expect([...steps.keys()]).toEqual(["resign", "release 0"]);
  await vi.advanceTimersByTimeAsync(2600);
  expect(steps.get("close")).toBeGreaterThanOrEqual(3000);
});

it.each([false, true])("a member without a quorum stops within 300 ms (holding: %s)", async (isHolding) => {
  const steps = stop("leader", [{ queue: [1] }], 0, {
    lacksQuorum: () => true,
    holdsClients: () => isHolding,
  });
  await vi.advanceTimersByTimeAsync(300);
  expect([...steps.keys()]).toEqual(["resign", "release 0", "close"]);
});

it("held clients are released only at the limit", async () => {
  const steps = stop("follower", [{ queue: [] }], 0, { holdsClients: () => true });
  await vi.advanceTimersByTimeAsync(LIMIT_MS - 1);
  expect([...steps.keys()]).toEqual(["resign"]);
  await vi.advanceTimersByTimeAsync(20);
  expect([...steps.keys()]).toEqual(["resign", "release 0", "close"]);
});

it("a connection without requests is not released before its output has left", async () => {
  const steps = stop("follower", [{ queue: [], isOutputFull: true }]);
  await vi.advanceTimersByTimeAsync(900);
  expect([...steps.keys()]).toEqual(["resign"]);
});

it("a client that has caught up gets a new second to read, and one that does not close is dropped", async () => {
  const time = new VirtualClock();
  const socket = newConnection({ id: 0, isOpen: true, outputBytes: 0, release() {}, destroy: vi.fn() });
  const { gateway, machine } = serverParts({
    gateway: { connections: () => [socket], closeAll: () => new Promise(() => {}), destroyAll: vi.fn() },
  });
  override(machine(), {
    connections: new Map([[0, coreConnection({ queue: { length: 1 } })]]),
    graceOf: () => 0,
  });
  void finishClients({ gateway, machine }, { clock: time, timer: time }, LIMIT_MS);
  for (const outputBytes of [1, 0, 1, 0]) {
    override(socket, { outputBytes });
    await time.advance(900);
  }
  expect(socket.destroy).not.toHaveBeenCalled();
  expect(gateway.destroyAll).not.toHaveBeenCalled();
  await time.advance(500);
  expect(gateway.destroyAll).toHaveBeenCalledOnce();
});
