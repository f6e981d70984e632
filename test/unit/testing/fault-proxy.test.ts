import { describe, expect, it } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import {
  type FaultProxy,
  startFaultProxy,
  startTestServer,
  type TestServer,
} from "../../../src/testing/index.ts";

const withProxy = async (
  run: (zk: TestServer, proxy: FaultProxy, client: Client) => Promise<void>,
): Promise<void> => {
  await using zk = await startTestServer();
  await using proxy = await startFaultProxy({ target: zk.connectString });
  await using client = await connect(proxy.connectString, { backoff: { initialMs: 5, maxMs: 20 } });
  await run(zk, proxy, client);
  proxy.heal();
};

describe("a fault proxy", () => {
  it("cuts connections: the session resumes on a new one", () =>
    withProxy(async (_zk, proxy, client) => {
      const id = client.session!.id;
      const suspended = client.when("suspended");
      expect(proxy.connectionCount).toBe(1);
      proxy.cut();
      await suspended;
      await client.when("connected");
      expect(client.session!.id.equals(id)).toBe(true);
      expect(proxy.acceptedCount).toBe(2);
    }));

  it("drops replies: the request takes effect, but its outcome is unknown", () =>
    withProxy(async (zk, proxy, client) => {
      const direct = await zk.connect();
      const created = new Promise<void>((resolve) => {
        void direct.exists("/a", { watch: () => resolve() });
      });
      await direct.sync();
      proxy.drop("toClient");
      const call = client.create("/a");
      const failed = expect(call).rejects.toMatchObject({ name: "ConnectionError", outcome: "unknown" });
      await created;
      proxy.heal();
      proxy.cut();
      await failed;
    }));

  it("holds requests: nothing happens before it heals", () =>
    withProxy(async (zk, proxy, client) => {
      const direct = await zk.connect();
      proxy.hold("toServer");
      const call = client.create("/a");
      await expect(client.exists("/", { deadlineMs: 50 })).rejects.toMatchObject({ name: "DeadlineError" });
      expect(await direct.exists("/a")).toBeNull();
      proxy.heal();
      expect((await call).path).toBe("/a");
    }));

  it("delays data without reordering it", () =>
    withProxy(async (_zk, proxy, client) => {
      const sequential = (): Promise<string> =>
        client.create("/n-", { mode: "persistent-sequential" }).then(({ path }) => path);
      proxy.delay("30ms", "toServer");
      const beganMs = performance.now();
      const first = sequential();
      // The pause between the two is not exact, but whenever the first reaches the proxy, it must stay first.
      await new Promise(setImmediate);
      proxy.delay("10ms", "toServer");
      const paths = await Promise.all([first, sequential()]);
      expect(performance.now() - beganMs).toBeGreaterThanOrEqual(9);
      expect(paths).toEqual(["/n-0000000000", "/n-0000000001"]);
    }));

  it("refuses connections until it heals", () =>
    withProxy(async (_zk, proxy, client) => {
      const suspended = client.when("suspended");
      proxy.refuse();
      proxy.cut();
      await suspended;
      await expect(client.exists("/", { deadlineMs: 50 })).rejects.toMatchObject({ name: "DeadlineError" });
      expect(proxy.connectionCount).toBe(0);
      proxy.heal();
      expect(await client.exists("/")).not.toBeNull();
    }));

  it("rejects an invalid target", async () => {
    await expect(startFaultProxy({ target: "nowhere" })).rejects.toThrow(/^startFaultProxy: target must be/);
  });
});
