import { describe, expect, it } from "vitest";
import { connect, MisuseError } from "../../../src/client/index.ts";
import {
  startFaultProxy,
  startTestEnsemble,
  startTestServer,
  type TestServerOptions,
} from "../../../src/testing/index.ts";

/** Whether nothing listens there any more. */
async function isFree(port: number): Promise<boolean> {
  await using proxy = await startFaultProxy({ target: "127.0.0.1:1", port });
  return proxy.port === port;
}

/** Expects each call to be rejected because its object is closed. */
async function refusesAll(what: string, calls: Readonly<Record<string, () => unknown>>): Promise<void> {
  const names = Object.keys(calls);
  const outcomes = await Promise.allSettled(Object.values(calls).map(async (call) => call()));
  for (const [at, outcome] of outcomes.entries()) {
    const name = names[at]!;
    const error: unknown = outcome.status === "rejected" ? outcome.reason : undefined;
    expect(error, name).toBeInstanceOf(MisuseError);
    expect((error as Error).message).toMatch(
      new RegExp(`^${name}: this ${what} is closed; start\\w+ starts`),
    );
  }
}

describe.each<TestServerOptions>([{ storage: "memory" }, { storage: "disk" }])(
  "a test server starts and stops in the order of the calls: $storage",
  (options) => {
    it("close during a restart stops it", async () => {
      const zk = await startTestServer(options);
      const restarted = zk.restart();
      await Promise.all([zk.close(), restarted]);
      expect(await isFree(zk.port)).toBe(true);
    });

    it("calls that are not awaited do not overlap", async () => {
      await using zk = await startTestServer(options);
      const client = await zk.connect();
      await client.create("/kept");
      await Promise.all([zk.restart(), zk.restart(), zk.stop(), zk.start(), zk.start()]);
      expect(await (await zk.connect()).exists("/kept")).not.toBeNull();
    });
  },
);

describe("a test server", () => {
  it("can be closed while it is paused in a start", async () => {
    const zk = await startTestServer();
    await zk.stop();
    zk.pause();
    const started = zk.start();
    await Promise.all([zk.close(), started]);
    expect(await isFree(zk.port)).toBe(true);
  });

  it("after close, rejects the calls that need a server and ignores the others", async () => {
    await using zk = await startTestServer();
    const { port } = zk;
    await Promise.all([zk.close(), zk.close()]);
    await refusesAll("test server", {
      connect: () => zk.connect(),
      expireSession: () => zk.expireSession(1n),
    });
    zk.pause();
    zk.resume();
    await Promise.all([zk.stop(), zk.advanceClock("1s"), zk.dropConnections()]);
    expect(zk.port).toBe(port);
    expect(await isFree(port)).toBe(true);
  });

  it.each(["start", "restart"] as const)(
    "runs again after close and %s, until the next close",
    async (call) => {
      await using zk = await startTestServer({ storage: "disk" });
      await Promise.all([zk.close(), zk[call]()]);
      const client = await zk.connect();
      await zk.close();
      expect(client.state).toBe("closed");
      expect(await isFree(zk.port)).toBe(true);
    },
  );

  it("closes clients that are still connecting when it is closed", async () => {
    const zk = await startTestServer();
    await zk.stop();
    const refused = expect(zk.connect()).rejects.toThrow("connect: this test server is closed");
    await zk.close();
    await refused;
  });
});

describe("a test ensemble", () => {
  it.each(["memory", "disk"] as const)("close during a restart stops all servers: %s", async (storage) => {
    const zk = await startTestEnsemble({ storage });
    const restarted = zk.restart(1);
    await Promise.all([zk.close(), restarted]);
    for (const sid of zk.sids) expect(await isFree(zk.server(sid).port)).toBe(true);
  });

  it("a kill stops a server that is starting", async () => {
    await using zk = await startTestEnsemble();
    await zk.kill(1);
    const restarted = zk.restart(1);
    await Promise.all([zk.kill(1), restarted]);
    expect(zk.server(1).isRunning).toBe(false);
    expect(await isFree(zk.server(1).port)).toBe(true);
  });

  it("starts and stops a server in the order of the calls", async () => {
    await using zk = await startTestEnsemble();
    await Promise.all([zk.restart(3), zk.restart(3), zk.stop(3), zk.restart(3), zk.kill(2), zk.restart(2)]);
    await zk.ready();
    expect(zk.sids.map((sid) => zk.server(sid).isRunning)).toEqual([true, true, true]);
  });

  it("after close, rejects the calls that need a server and ignores the others", async () => {
    await using zk = await startTestEnsemble({ size: 1 });
    await Promise.all([zk.close(), zk.close()]);
    await refusesAll("test ensemble", {
      connect: () => zk.connect(),
      leader: () => zk.leader(),
      ready: () => zk.ready(),
      expireSession: () => zk.expireSession(1n),
    });
    await refusesAll("test ensemble", { connect: () => zk.server(1).connect() });
    zk.partition([1]);
    zk.heal();
    await Promise.all([zk.stop(1), zk.kill(1), zk.advanceClock("1s"), zk.server(1).dropConnections()]);
    expect(zk.server(1).role).toBeNull();
  });

  it("runs again after close and start, until the next close", async () => {
    await using zk = await startTestEnsemble();
    await zk.close();
    await zk.start();
    await (await zk.connect()).create("/a");
    await zk.close();
    for (const sid of zk.sids) expect(await isFree(zk.server(sid).port)).toBe(true);
  });

  it("ends pending waits when it is closed", async () => {
    const zk = await startTestEnsemble();
    await Promise.all([zk.kill(1), zk.kill(2)]);
    const waiting = {
      leader: zk.leader(),
      ready: zk.ready(),
      connect: zk.server(1).connect(),
      advanceClock: zk.advanceClock("30d"),
    };
    const refused = refusesAll(
      "test ensemble",
      Object.fromEntries(Object.entries(waiting).map(([name, call]) => [name, () => call])),
    );
    await zk.close();
    await refused;
  });

  it("completes the last step of advanceClock when it is closed", async () => {
    await using zk = await startTestEnsemble({ size: 1 });
    const advanced = zk.advanceClock(50);
    // The step begins in a microtask.
    await Promise.resolve();
    await Promise.all([advanced, zk.close()]);
  });
});

describe("a fault proxy", () => {
  it("ignores faults after close", async () => {
    await using proxy = await startFaultProxy({ target: "127.0.0.1:1" });
    const { connectString } = proxy;
    await Promise.all([proxy.close(), proxy.close()]);
    proxy.cut();
    proxy.refuse();
    proxy.drop("both");
    proxy.hold("both");
    proxy.delay("1s");
    proxy.heal();
    expect(proxy.connectString).toBe(connectString);
  });

  it("gives advice about a port that is in use", async () => {
    await using zk = await startTestServer();
    await expect(startFaultProxy({ target: zk.connectString, port: zk.port })).rejects.toMatchObject({
      message: `startFaultProxy: cannot listen on ${zk.connectString}: the port is in use; choose another port, or none: then the system finds a free one`,
      code: "EADDRINUSE",
    });
    await using client = await connect(zk.connectString);
    expect(client.state).toBe("connected");
  });
});
