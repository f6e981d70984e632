import { afterEach, describe, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { OUTPUT_BYTES_FULL } from "../../../../src/protocol/flow-control.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { createClientServices } from "../../../../src/server/clients/client-services.ts";
import { Gateway } from "../../../../src/server/clients/gateway.ts";
import { LoginQueue } from "../../../../src/server/clients/login-queue.ts";
import { ServerMetrics } from "../../../../src/server/observability/server-metrics.ts";
import { serverParts } from "../../../support/servers/server-parts.ts";
import { ENCRYPTION, newConnection } from "../../../support/transport/transport-parts.ts";

afterEach(() => void vi.restoreAllMocks());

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
