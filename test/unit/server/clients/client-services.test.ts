import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { ClientPort } from "../../../../src/server/clients/client-port.ts";
import { Gateway } from "../../../../src/server/clients/gateway.ts";
import { LOGINS_RUNNING_MAX, LoginQueue } from "../../../../src/server/clients/login-queue.ts";
import type { ClientListenerOptions } from "../../../../src/transport/client-port/client-listener.ts";
import { range } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { serverParts } from "../../../support/servers/server-parts.ts";
import { newConnection, newEndpoint } from "../../../support/transport/transport-parts.ts";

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
