import { afterEach, describe, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { OUTPUT_BYTES_FULL } from "../../../../src/protocol/flow-control.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { ClientPort } from "../../../../src/server/clients/client-port.ts";
import { createClientServices } from "../../../../src/server/clients/client-services.ts";
import { Gateway } from "../../../../src/server/clients/gateway.ts";
import { LOGINS_RUNNING_MAX, LoginQueue } from "../../../../src/server/clients/login-queue.ts";
import { ServerMetrics } from "../../../../src/server/observability/server-metrics.ts";
import type { ClientListenerOptions } from "../../../../src/transport/client-port/client-listener.ts";
import { range } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { serverParts } from "../../../support/servers/server-parts.ts";
import { ENCRYPTION, newConnection, newEndpoint } from "../../../support/transport/transport-parts.ts";

afterEach(() => void vi.restoreAllMocks());

test("a client port returns to its latest address after each failed move, and keeps its TLS", async () => {
  const taken = new Set([3]);
  const [tls, failed] = [newEndpoint(), vi.fn()];
  const listen = vi.fn(async ({ port }: ClientListenerOptions) => {
    if (taken.has(port)) throw new Error("in use");
    return { host: "h1", port, async stop() {} };
  });
  const port = new ClientPort(serverParts({ ports: { listen }, failed }), true);
  const move = (to: number) => {
    port.move({ host: "h1", port: to });
    return nextTurn().then(() => port.bound?.port);
  };
  await port.open({ host: "h1", port: 1 }, tls);
  expect([await move(2), await move(3), await move(3)]).toEqual([2, 2, 2]);
  taken.clear();
  expect([await move(3), await move(1)]).toEqual([3, 1]);
  expect(listen.mock.lastCall![0].tls?.acceptor).toBe(tls);
  taken.add(1).add(2);
  expect(await move(2)).toBeUndefined();
  expect(failed).toHaveBeenCalledOnce();
});

test("closing all connections waits for the last of them", async () => {
  const gateway = new Gateway({ isPausing: () => false, respondToCommand: vi.fn(), step() {}, dropped() {} });
  const connections = [1, 2, 3].map((id) => newConnection({ id, close() {} }));
  for (const connection of connections) gateway.opened(connection);
  const closed = gateway.closeAll();
  for (const connection of connections) {
    expect(await hasSettled(closed)).toBe(false);
    gateway.closed(connection);
  }
  expect(await hasSettled(closed)).toBe(true);
});

test("each storm of logins is verified completely, with the same number at a time", async () => {
  const queue = new LoginQueue(new VirtualClock(), () => {});
  for (const logins of [new HeldCalls(), new HeldCalls()]) {
    for (const connection of range(1, 3 * LOGINS_RUNNING_MAX)) queue.add(connection, logins.call);
    expect(logins.count).toBe(LOGINS_RUNNING_MAX);
    for (let login = 0; login < logins.count; login++) await logins.resolve(login);
    expect(logins.count).toBe(3 * LOGINS_RUNNING_MAX);
  }
});

describe("the gateway", () => {
  test("counts plain connections by their origin, and reports output beyond a connection's room", () => {
    const step = vi.fn();
    const gateway = new Gateway({ isPausing: () => false, respondToCommand: vi.fn(), dropped() {}, step });
    const connections = [
      { encryption: ENCRYPTION },
      { hasExtendedRoom: true },
      { outputBytes: OUTPUT_BYTES_FULL },
      { peerAddress: "192.0.2.1" },
    ];
    for (const [id, own] of connections.entries())
      gateway.opened(
        newConnection({
          id,
          peerAddress: "127.0.0.1",
          outputBytes: OUTPUT_BYTES_FULL + 1,
          send() {},
          ...own,
        }),
      );
    step.mockClear();
    for (const connection of connections.keys())
      gateway.send({ connection, bytes: Buffer.of(1), isClosing: false });
    expect(step.mock.calls.flat()).toEqual(
      [0, 3].map((connection) => ({ kind: "outputBlocked", connection })),
    );
    expect(gateway.locality()).toEqual({ local: 2, remote: 1 });
  });

  test("gives up on a closing connection by the monotonic clock, and cancels its login", async () => {
    const clock = new VirtualClock();
    const { hold: _, ...parts } = serverParts({
      ports: { clock, timer: clock },
      metrics: new ServerMetrics(),
    });
    const { gateway } = createClientServices({ ...parts, step() {} });
    const [connection, cancel] = [
      newConnection({ id: 1, send() {} }),
      vi.spyOn(LoginQueue.prototype, "cancel"),
    ];
    gateway.opened(connection);
    gateway.send({
      connection: 1,
      bytes: Buffer.of(1),
      isClosing: false,
      client: { sessionId: new Int64(0, 1), aliveMs: 0, closeByMs: clock.now().elapsedMs + 1 },
    });
    expect(gateway.unread(connection, 0)).toBe(false);
    await clock.advance(1);
    expect(gateway.unread(connection, 0)).toBe(true);
    gateway.closed(connection);
    expect(cancel).toHaveBeenCalledWith(1);
  });
});
