import { once } from "node:events";
import { type AddressInfo, createServer, type Server, Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { afterEach, describe, expect, it, vi } from "vitest";
import { connect, connectLazily } from "../../../src/client/index.ts";
import { startFaultProxy, startTestServer } from "../../../src/testing/index.ts";
import { dial } from "../../../src/transport/dialling/dialer.ts";
import { SocketLink } from "../../../src/transport/dialling/socket-link.ts";
import { lacks } from "../../support/machine.ts";

describe("one write per turn", () => {
  afterEach(() => vi.restoreAllMocks());

  it("however many calls a turn makes, and however many continuations a reply wakes", async () => {
    await using server = await startTestServer();
    await using zk = await connect(server.connectString);
    await zk.create("/a");
    const write = vi.spyOn(SocketLink.prototype, "write");
    await Promise.all(Array.from({ length: 500 }, () => zk.get("/a")));
    expect(write).toHaveBeenCalledTimes(1);
    write.mockClear();
    // The replies arrive together, and each continuation makes another call in the same turn.
    await Promise.all(
      Array.from({ length: 50 }, async () => {
        await zk.exists("/a");
        await zk.exists("/a");
      }),
    );
    expect(write.mock.calls.length).toBeLessThanOrEqual(4);
  });
});

describe("addresses", () => {
  it.skipIf(lacks("127.0.0.2"))("a name is resolved again for each connection attempt", async () => {
    const servers: Server[] = [createServer(), createServer()];
    const accepted = [0, 0];
    for (const [i, server] of servers.entries()) {
      server.on("connection", (socket) => {
        accepted[i]!++;
        socket.destroy();
      });
    }
    // Both listen on the same port at different addresses. The name moves from the first to the second.
    servers[0]!.listen(0, "127.0.0.1");
    await once(servers[0]!, "listening");
    const { port } = servers[0]!.address() as AddressInfo;
    servers[1]!.listen(port, "127.0.0.2");
    await once(servers[1]!, "listening");
    let address = "127.0.0.1";
    const requested: string[] = [];
    const attempt = () =>
      new Promise<void>((resolve) => {
        const lookup = (host: string, _options: unknown, done: (...args: never[]) => void): void => {
          requested.push(host);
          (done as (error: null, found: { address: string; family: number }[]) => void)(null, [
            { address, family: 4 },
          ]);
        };
        const handler = { opened() {}, received() {}, closed: () => resolve() };
        dial({ host: "zk.test", port, lookup: lookup as never }, handler);
      });
    await attempt();
    address = "127.0.0.2";
    await attempt();
    expect(accepted).toEqual([1, 1]);
    expect(requested).toEqual(["zk.test", "zk.test"]);
    for (const server of servers) server.close();
  });

  it("IPv6 in brackets", async () => {
    const hasIpv6 = Object.values(networkInterfaces())
      .flat()
      .some((found) => found?.address === "::1");
    // A machine without IPv6 reports that as the reason, but the brackets are still parsed.
    await using server = await startTestServer();
    const [, port] = server.connectString.split(":");
    const relay = createServer((client) => {
      const upstream = new Socket().connect(Number(port), "127.0.0.1");
      client.pipe(upstream).pipe(client);
      for (const socket of [client, upstream]) socket.on("error", () => {});
    });
    if (hasIpv6) {
      relay.listen(0, "::1");
      await once(relay, "listening");
      await using zk = await connect(`[::1]:${(relay.address() as AddressInfo).port}/app`);
      await zk.ensurePath("/");
      expect(zk.server).toBe(`[::1]:${(relay.address() as AddressInfo).port}`);
    } else {
      const error = await connect("[::1]:1", { connectDeadlineMs: 200 }).catch((e) => e);
      expect(error).toMatchObject({ name: "ConnectionError", server: "[::1]:1" });
    }
    relay.close();
  });
});

it("waiting for a state has a deadline and a signal", async () => {
  await using server = await startTestServer();
  await using proxy = await startFaultProxy({ target: server.connectString });
  proxy.refuse();
  await using zk = connectLazily(proxy.connectString, { backoff: { initialMs: 5, maxMs: 20 } });
  await expect(zk.when("connected", { deadlineMs: 30 })).rejects.toMatchObject({
    name: "DeadlineError",
    outcome: "not-applied",
    message: expect.stringMatching(/before the client was connected/),
  });
  const stop = new AbortController();
  const waiting = zk.when(["connected", "closed"], { signal: stop.signal, deadlineMs: 60_000 });
  stop.abort("enough");
  await expect(waiting).rejects.toMatchObject({ name: "AbortError", code: "ABORT_ERR", cause: "enough" });
  await expect(zk.when("connected", { deadlineMs: 0 })).rejects.toMatchObject({ name: "MisuseError" });
  proxy.heal();
  expect(await zk.when("connected", { deadlineMs: 20_000 })).toBe("connected");
});
