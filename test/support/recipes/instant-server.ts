import { onTestFinished, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { ClientPorts } from "../../../src/client/client-ports.ts";
import type { Client } from "../../../src/client/index.ts";
import { CollisionBackoff } from "../../../src/recipes/shared/collision-backoff.ts";
import { beforeCall } from "../clients/before-call.ts";
import { SimulatedServer } from "../core/simulated-server.ts";
import { nextTurn } from "../held-calls.ts";
import { override } from "../override.ts";

export const START_MS = 1_700_000_000_000;
/** Long enough for the session of a disconnected client to expire. */
export const EXPIRY_MS = 34_000;
/** A busy loop would otherwise never return to the event loop, where the test times out. */
const CALLBACKS_MAX = 100_000;

/** Follows the fake timers. Callbacks without a delay run before the next turn, with all microtasks between them. */
function instantClock() {
  let last = Promise.resolve();
  let count = 0;
  const soon = (callback: () => void): void => {
    if (++count > CALLBACKS_MAX) return;
    last = last.then(() => new Promise((resolve) => process.nextTick(resolve))).then(callback);
  };
  return {
    now: () => ({ elapsedMs: performance.now(), wallMs: Date.now() }),
    runUntil: (work: Promise<unknown>) => work,
    soon,
    after(delayMs: number, callback: () => void) {
      let isCancelled = false;
      const timer = delayMs > 0 ? setTimeout(callback, delayMs) : void soon(() => isCancelled || callback());
      return () => {
        isCancelled = true;
        clearTimeout(timer);
      };
    },
  };
}

/** Lets all requests finish, and then advances the time of the server, the clients and the recipes. */
export async function advance(ms = 0): Promise<void> {
  await nextTurn();
  await vi.advanceTimersByTimeAsync(ms);
  await nextTurn();
}

/** Resolves with the result or the error, so that a call may reject before the test looks at it. */
export const valueOrError = (call: Promise<unknown>): Promise<unknown> => call.catch((error) => error);

/** Starts a server without latency or sockets, on fake timers, for one test. `link` breaks `zk`, but not `other`. */
export async function instantServer() {
  vi.useFakeTimers({ now: START_MS, toFake: ["setTimeout", "clearTimeout", "Date", "performance"] });
  // This delay uses real time.
  vi.spyOn(CollisionBackoff.prototype, "wait").mockResolvedValue();
  const clients: Client[] = [];
  onTestFinished(async () => {
    for (const client of clients) void client.close();
    await advance();
    vi.restoreAllMocks();
    vi.useRealTimers();
  });
  const [clock, rng] = [instantClock(), createPrng(1)];
  const server = new SimulatedServer(override(new VirtualClock(), clock), {
    uint32: () => rng.uint32(),
    bytes: (length) => rng.bytes(length),
    below: () => 0,
  });
  await server.start();
  let state: "up" | "losing" | "down" = "up";
  let breakConnection = (): void => {};
  const link = {
    cut(): void {
      state = "down";
      breakConnection();
    },
    /** The next call of `method` is applied, and the link is cut instead of its reply. */
    loseReplyOf: (method: keyof Client): void => beforeCall(zk, method, "", () => (state = "losing")),
    heal(): Promise<void> {
      state = "up";
      return advance(1500);
    },
  };
  const faulty = (ports: ClientPorts): ClientPorts => ({
    ...ports,
    rng,
    dial(address, handler) {
      if (state === "down")
        return {
          write() {},
          close: clock.after(0, () => handler.closed({ kind: "refused", message: "is down" })),
        };
      const socket = ports.dial(address, {
        opened: () => handler.opened(),
        received: (bytes) => (state === "losing" ? link.cut() : handler.received(bytes)),
        closed: (cause) => handler.closed(cause),
      });
      breakConnection = () => {
        socket.close();
        handler.closed({ kind: "lost", message: "broke" });
      };
      return socket;
    },
  });
  const options = { sessionTimeoutMs: 30_000, backoff: { initialMs: 400, maxMs: 400 } };
  const [zk, other] = [server.client(options, faulty), server.client(options)];
  clients.push(zk, other);
  await Promise.all(clients.map((client) => client.when("connected")));
  return { zk, other, link };
}
