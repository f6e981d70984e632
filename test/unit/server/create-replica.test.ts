import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { OUTPUT_BYTES_LARGE } from "../../../src/core/pipeline/replies/outbox.ts";
import type { Gateway } from "../../../src/server/clients/gateway.ts";
import { createReplica } from "../../../src/server/create-replica.ts";
import { startFeed } from "../../../src/server/feed/start-feed.ts";
import { Lazy } from "../../../src/server/lazy.ts";
import { newMachine } from "../../support/core/pipeline-parts.ts";
import { type Overrides, override } from "../../support/override.ts";
import {
  holdGate,
  newStorageManager,
  partsWithHistory,
  serverParts,
} from "../../support/servers/server-parts.ts";

const NOTHING = { append: [], output: [], pauseReading: [], resumeReading: [], reportTaken: [], events: [] };

function start() {
  const [clock, serve, failed, check, isHolding] = [
    new VirtualClock(),
    vi.fn(),
    vi.fn(),
    vi.fn(),
    vi.fn(() => false),
  ];
  const gateway = {
    send: vi.fn((_output: object) => true),
    pauseReading: vi.fn(),
    resumeReading: vi.fn(),
    reportTaken: vi.fn(),
    checkOutput: vi.fn(),
    extendOutput: vi.fn(),
  } satisfies Overrides<Gateway>;
  const { stats } = newMachine({ stats: { processor: { share: 1 } } });
  const processorMs = vi.fn(() => 0);
  const takeReady = vi.fn();
  const services = serverParts({
    ports: { clock, timer: clock, processorMs },
    machine: () => newMachine({ stats }),
    hold: holdGate(isHolding, clock),
    feed: new Lazy(async () => override(startFeed(partsWithHistory()), { wire: { serve } })),
    history: new Lazy(async () => partsWithHistory({ history: { wire: { serve } } }).history),
    tickets: { check },
    gateway,
    failed,
  });
  const replica = createReplica(services, newStorageManager(), {
    machine: { step() {}, reuse() {}, takeReady, nextDeadline: Number.POSITIVE_INFINITY },
  });
  const turn = (ready: object) => {
    takeReady.mockReturnValue({ ...NOTHING, ...ready });
    replica.step({ kind: "tick" });
    return clock.advance(10);
  };
  return { clock, gateway, serve, check, failed, isHolding, stats, processorMs, turn };
}

test("flow control and tickets reach their services", async () => {
  const {
    gateway: { send, ...flow },
    check,
    turn,
  } = start();
  const events = ["outputQueried", "outputExtended", "ticketPresented"].map((kind, at) => ({
    kind,
    connection: 4 + at,
  }));
  await turn({ pauseReading: [1], resumeReading: [2], reportTaken: [3], events });
  expect([...Object.values(flow), check, send].map(({ mock }) => mock.calls.flat())).toEqual([
    [1],
    [2],
    [3],
    [4],
    [5],
    [events[2]],
    [],
  ]);
});

test("each output is sent once, and large ones last", async () => {
  const { gateway, turn } = start();
  await turn({
    output: [1, 0, -1].map((extra) => ({ bytes: { length: OUTPUT_BYTES_LARGE + extra }, extra })),
  });
  expect(gateway.send.mock.calls.flat()).toMatchObject([{ extra: -1 }, { extra: 1 }, { extra: 0 }]);
});

test.each(["feedRequested", "historyRequested"])("%s waits for the end of each hold", async (kind) => {
  const { serve, isHolding, turn } = start();
  for (const connection of [0, 1]) {
    isHolding.mockReturnValue(true);
    await turn({ events: [{ kind, connection, body: "body" }] });
    expect(serve).toHaveBeenCalledTimes(connection);
    isHolding.mockReturnValue(false);
    await turn({});
    expect(serve).toHaveBeenLastCalledWith(connection, "body");
  }
});

test("an error in a turn's I/O fails the server once", async () => {
  const { gateway, failed, turn } = start();
  gateway.pauseReading.mockImplementation(() => {
    throw new Error("broken");
  });
  for (const connection of [1, 2]) await turn({ pauseReading: [connection] });
  expect(failed).toHaveBeenCalledOnce();
});

test("the processor share includes the time of a turn's I/O", async () => {
  const { clock, gateway, stats, processorMs, turn } = start();
  gateway.pauseReading.mockImplementation(() => (clock.now = () => ({ elapsedMs: 100, wallMs: 0 })));
  processorMs.mockReturnValue(25);
  await turn({ pauseReading: [1] });
  expect(stats.processor.share).toBe(0.25);
});

test("a service that has failed to load needs no closing", async () => {
  const service = new Lazy(() => Promise.reject(new Error("missing")));
  await expect(service.load()).rejects.toThrow("missing");
  expect(await service.ifLoaded()).toBeUndefined();
});
