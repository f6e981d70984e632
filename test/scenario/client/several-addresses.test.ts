import dns from "node:dns";
import { once } from "node:events";
import { createServer } from "node:net";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { CommandConnection } from "../../../src/cli/session/connection.ts";
import { connect, connectLazily } from "../../../src/client/index.ts";
import { freePort } from "../../support/free-port.ts";
import { lacks } from "../../support/machine.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";

const ADDRESSES = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];

afterEach(stopInProcessServers);

function resolveTo(addresses: () => string[]): void {
  const lookup = (_name: string, _options: unknown, done: (error: null, found: unknown) => void) =>
    process.nextTick(
      done,
      null,
      addresses().map((address) => ({ address, family: 4 })),
    );
  const real = dns.lookup;
  const spy = vi
    .spyOn(dns, "lookup")
    .mockImplementation(((...args: [string, never, never]) =>
      (args[0] === "zk.test" ? lookup : real)(...args)) as never);
  onTestFinished(() => spy.mockRestore());
}

const serveAt = (address: string, port: number) =>
  startInProcessServer({ clientPort: String(port), clientPortAddress: address });

test.skipIf(lacks("127.0.0.2"))("the sessions of clients spread over the addresses of a name", async () => {
  const port = await freePort();
  const servers = await Promise.all(ADDRESSES.map((address) => serveAt(address, port)));
  resolveTo(() => ADDRESSES);
  // One server goes without a session once in 10 billion runs.
  for (let count = 0; count < 60; count++) await (await connect(`zk.test:${port}`)).close();
  for (const { server } of servers) expect(server.view.statistics().packetsReceived).toBeGreaterThan(0);
});

test.skipIf(lacks("127.0.0.2"))(
  "one round gets past the addresses that accept and do not serve, even if the answers rotate",
  async () => {
    const port = await freePort();
    await serveAt(ADDRESSES[2]!, port);
    const refused: string[] = [];
    for (const address of ADDRESSES.slice(0, 2)) {
      const server = createServer((socket) => {
        refused.push(address);
        socket.destroy();
      });
      await once(server.listen(port, address), "listening");
      onTestFinished(() => void server.close());
    }
    let lookups = 0;
    resolveTo(() => {
      const first = 2 * lookups++;
      return ADDRESSES.map((_, at) => ADDRESSES[(first + at) % 3]!);
    });
    await using zk = await connect(`zk.test:${port}`, { serverOrder: "asListed" });
    expect(refused).toEqual(ADDRESSES.slice(0, 2));
    expect(zk.server).toBe(`zk.test:${port}`);

    // The commands and the shell give up after one round.
    lookups = 0;
    const command = new CommandConnection(`zk.test:${port}`, (servers, log) =>
      connectLazily(servers, { serverOrder: "asListed", log }),
    );
    onTestFinished(() => command.close());
    await command.ready(60_000);
    expect(command.state).toBe("connected");
  },
);
