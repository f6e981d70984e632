import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../../sim/virtual/virtual-config.ts";
import { WaitingPorts } from "../../../../src/server/joining/waiting-ports.ts";
import { newPorts } from "../../../support/servers/server-parts.ts";
import { newConnection, newEndpoint } from "../../../support/transport/transport-parts.ts";

const ACCEPTOR = newEndpoint();

function waiting(clients = {}) {
  const base = virtualConfig({
    dataDir: "/data",
    clientPort: "1",
    "4lw.commands.whitelist": "ruok,srvr,mntr,stat",
  });
  const [timer, stop] = [new VirtualClock(), vi.fn()];
  const listen = vi.fn(async (_options: object) => ({ stop }));
  const ports = new WaitingPorts(
    { ...base, clients: { ...base.clients, ...clients } },
    { ...newPorts({ timer, listen }), clientTls: ACCEPTOR },
    () => true,
  );
  const accept = () => {
    const connection = newConnection({ send: vi.fn(), close: vi.fn(), destroy: vi.fn() });
    ports.opened(connection);
    return connection;
  };
  return { ports, timer, listen, stop, accept };
}

test.each([false, true])(
  "each port has its own address and encryption (unified: %s)",
  async (isPortUnified) => {
    const { ports, listen, stop } = waiting({
      address: "a",
      secureAddress: "b",
      securePort: 0,
      isPortUnified,
      cnxnsPerAddressMax: 3,
      cnxnsMax: 4,
    });
    await ports.open();
    await ports.close();
    expect(listen.mock.calls.flat()).toMatchObject([
      {
        host: "a",
        port: 1,
        perAddressMax: 3,
        totalMax: 4,
        tls: isPortUnified ? { acceptor: ACCEPTOR, isUnified: true } : undefined,
      },
      { host: "b", port: 0, tls: { acceptor: ACCEPTOR, isUnified: false } },
    ]);
    expect(stop).toHaveBeenCalledTimes(2);
  },
);

test.each([
  ["ruok", /^imok$/],
  ["srvr", /Joining: new/],
  ["mntr", /serving requests\n$/],
  ["stat", /serving requests\n$/],
  ["conf", /whitelist/],
])("%s is answered with %s", (word, response) => {
  const { ports, accept } = waiting();
  const connection = accept();
  ports.command(connection, word);
  expect(String(vi.mocked(connection.send).mock.lastCall![0])).toMatch(response);
  expect(connection.close).toHaveBeenCalledOnce();
});

test.each(["timeout", "close"])(
  "a session is refused at once, and a silent connection ends at the %s",
  async (end) => {
    const { ports, accept, timer } = waiting();
    const [session, silent] = [accept(), accept()];
    ports.frame(session);
    ports.closed(session);
    await (end === "close" ? ports.close() : timer.advance(10_000));
    expect(session.close).toHaveBeenCalledOnce();
    expect(session.destroy).not.toHaveBeenCalled();
    expect(silent.destroy).toHaveBeenCalledOnce();
  },
);
