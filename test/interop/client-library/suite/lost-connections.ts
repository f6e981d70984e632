import { describe, expect, it } from "vitest";
import { ConnectionError, connect, type WatchEvent } from "../../../../src/client/index.ts";
import { Events, type SuiteWorld, textOf } from "./suite-world.ts";

/** What happens to pending calls when the connection or the server is lost. */
export function lostConnectionsSuite(world: SuiteWorld): void {
  const { client, fresh } = world;

  describe("a broken connection", () => {
    it("fails a sent write with an unknown outcome without resending it, and a read as retryable", async () => {
      const zk = await client();
      const base = fresh();
      await zk.create(base);
      world.proxy.drop("toClient");
      const write = zk.set(base, "maybe");
      const read = zk.get(base);
      const settled = Promise.allSettled([write, read]);
      const direct = await connect(`127.0.0.1:${world.server.port}`);
      world.adopt(direct);
      while ((await direct.exists(base))?.version !== 1) await direct.sync(base);
      world.proxy.cut();
      world.proxy.heal();
      const [written, got] = await settled;
      expect(written).toMatchObject({
        reason: { name: "ConnectionError", kind: "lost", outcome: "unknown" },
      });
      expect(got).toMatchObject({ reason: { kind: "lost", outcome: "not-applied", retryable: true } });
      await zk.when("connected");
      expect((await zk.exists(base))?.version).toBe(1);
    });

    it("keeps unsent calls queued in order", async () => {
      const zk = await client();
      const base = fresh();
      await zk.create(base);
      world.proxy.refuse();
      const suspended = zk.when("suspended");
      world.proxy.cut();
      await suspended;
      const calls = [zk.set(base, "1"), zk.set(base, "2", { version: 1 }), zk.get(base)] as const;
      world.proxy.heal();
      const [, , got] = await Promise.all(calls);
      expect(textOf(got.data)).toBe("2");
    });

    it("fails calls at their deadline or when their signal aborts", async () => {
      const zk = await client();
      world.proxy.refuse();
      const suspended = zk.when("suspended");
      world.proxy.cut();
      await suspended;
      const late = zk.get("/", { deadlineMs: 50 });
      await expect(late).rejects.toMatchObject({ name: "DeadlineError", outcome: "not-applied" });
      const controller = new AbortController();
      const aborted = zk.get("/", { signal: controller.signal });
      controller.abort(new Error("enough"));
      await expect(aborted).rejects.toMatchObject({
        name: "AbortError",
        code: "ABORT_ERR",
        outcome: "not-applied",
        cause: { message: "enough" },
      });
    });

    it("does not duplicate a protected create", async () => {
      const zk = await client();
      const base = fresh();
      await zk.create(base);
      world.proxy.drop("toClient");
      const creating = zk.create(`${base}/n-`, { mode: "ephemeral-sequential", protection: "guid" });
      const direct = await connect(`127.0.0.1:${world.server.port}`);
      world.adopt(direct);
      while ((await direct.children(base)).children.length === 0) await direct.sync(base);
      world.proxy.cut();
      world.proxy.heal();
      const { path, stat } = await creating;
      expect(path).toMatch(/\/_c_[0-9a-f]{8}-[0-9a-f-]{27}-n-0000000000$/);
      expect(stat.ephemeralOwner.equals(zk.session!.id)).toBe(true);
      expect((await direct.children(base)).children).toEqual([path.slice(base.length + 1)]);
    });
  });

  describe("a server that restarts", () => {
    it("is reconnected to, with the session, data and watches intact", async () => {
      const zk = await client({ sessionTimeoutMs: 10_000 });
      const base = fresh();
      await zk.create(base, { data: "kept" });
      await zk.create(`${base}/e`, { mode: "ephemeral" });
      const events = new Events<WatchEvent>();
      await zk.get(base, { watch: events.take });
      const id = zk.session!.id;
      const suspended = zk.when("suspended");
      // Waiting for a reply that never comes would use up the session timeout.
      if (world.forgetsEarlyConnections) world.proxy.refuse();
      await world.server.stop();
      await suspended;
      const waiting = zk.get(base);
      await world.server.start();
      world.proxy.heal();
      expect(textOf((await waiting).data)).toBe("kept");
      expect(zk.session!.id.equals(id)).toBe(true);
      expect(await zk.exists(`${base}/e`)).not.toBeNull();
      await zk.set(base, "new");
      await events.count(1);
    });
  });

  it("ConnectionError names the server", async () => {
    const zk = await client();
    world.proxy.drop("toClient");
    const call = zk.set("/none", "x");
    await Promise.resolve();
    setImmediate(() => world.proxy.cut());
    const error = await call.catch((e) => e);
    world.proxy.heal();
    expect(error).toBeInstanceOf(ConnectionError);
    expect(error.server).toBe(world.proxy.connectString);
  });
}
