import { expect, it, onTestFinished, vi } from "vitest";
import type { Timer } from "../../../src/base/ports.ts";
import { finishClients } from "../../../src/server/shutdown.ts";

const LIMIT_MS = 10_000;

const timer: Timer = {
  after(delayMs, callback) {
    const timeout = setTimeout(callback, delayMs);
    return () => clearTimeout(timeout);
  },
  soon: (callback) => void setTimeout(callback, 0),
};

it("a leader hands over although a client never takes its replies", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const steps: string[] = [];
  const context = {
    machine: () => ({ outstandingRequests: 1, connections: new Map() }),
    ensemble: { beginStop() {}, holdsClients: () => false, resign: async () => steps.push("resign") },
    gateway: { connections: () => [], closeAll: async () => steps.push("close") },
  } as unknown as Parameters<typeof finishClients>[0];
  const finished = finishClients(context, timer, LIMIT_MS);

  await vi.advanceTimersByTimeAsync(LIMIT_MS / 2 - 1);
  expect(steps).toEqual([]);
  await vi.advanceTimersByTimeAsync(LIMIT_MS / 2);
  expect(steps).toEqual(["resign"]);
  await vi.advanceTimersByTimeAsync(1);
  await finished;
  expect(steps).toEqual(["resign", "close"]);
});
