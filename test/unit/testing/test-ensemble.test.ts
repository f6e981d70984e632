import { describe, expect, it, onTestFinished, vi } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { nodeClock } from "../../../src/server/node-ports.ts";
import { startTestEnsemble, type TestEnsembleOptions } from "../../../src/testing/index.ts";
import { TestTime } from "../../../src/testing/test-time.ts";

describe.each<TestEnsembleOptions>([{ storage: "memory" }, { storage: "disk" }])(
  "a test ensemble: $storage",
  (options) => {
    it("serves clients, and survives its leader", async () => {
      // With the default syncLimit of 500 ms, one slow fsync causes an election.
      await using zk = await startTestEnsemble({ ...options, settings: { syncLimit: 100 } });
      expect(zk.sids).toEqual([1, 2, 3]);
      const leader = await zk.leader();
      const client = await zk.connect();
      await client.create("/a", { data: "1" });
      await zk.kill(leader);
      expect(zk.server(leader).role).toBeNull();
      await zk.ready();
      await client.set("/a", "2");
      expect(await zk.leader()).not.toBe(leader);
      await zk.restart(leader);
      await zk.ready();
      expect(zk.server(leader).role).toBe("follower");
      const other = await zk.server(leader).connect();
      expect((await other.get("/a")).data).toEqual(Buffer.from("2"));
    });
  },
);

describe("a test ensemble", () => {
  it("an isolated leader stops serving, and follows when the network heals", async () => {
    await using zk = await startTestEnsemble();
    const before = await zk.leader();
    const others = zk.sids.filter((sid) => sid !== before);
    const client = await zk.server(before).connect();
    await client.create("/a");
    const suspended = client.when("suspended");
    zk.partition([before], others);
    expect(others).toContain(await zk.leader());
    await suspended;
    expect(zk.server(before).role).toBeNull();
    await using other = await connect(others.map((sid) => zk.server(sid).connectString).join(","));
    await other.create("/b");

    zk.heal();
    await zk.ready();
    expect(zk.server(before).role).toBe("follower");
    await client.when("connected");
    expect((await client.children("/")).children.sort()).toEqual(["a", "b", "zookeeper"]);
  });

  it("a write to a leader without a quorum is neither acknowledged nor kept", async () => {
    await using zk = await startTestEnsemble();
    const before = await zk.leader();
    const client = await zk.server(before).connect();
    zk.partition(zk.sids.filter((sid) => sid !== before));
    await expect(client.create("/lost")).rejects.toThrow(/may or may not have been executed/);
    await zk.leader();
    zk.heal();
    await zk.ready();
    expect(await (await zk.connect()).exists("/lost")).toBeNull();
  });

  it("observers serve, and do not count towards the quorum", async () => {
    await using zk = await startTestEnsemble({ size: 3, observers: 1 });
    expect(zk.server(4).role).toBe("observer");
    const client = await zk.server(4).connect();
    await client.create("/through-observer");
    zk.partition([await zk.leader(), 4]);
    await zk.advanceClock("2s");
    expect(zk.server(4).role).toBeNull();
  });

  it("sessions move between servers, and expire when the clock is advanced", async () => {
    await using zk = await startTestEnsemble();
    const observer = await zk.connect({ sessionTimeoutMs: 60_000 });
    const client = await zk.connect({ sessionTimeoutMs: 10_000 });
    const { id } = client.session!;
    await client.create("/mine", { mode: "ephemeral" });
    await observer.create("/ttl", { mode: "persistent-ttl", ttlMs: 8_000 });
    const server = zk.sids.find((sid) => `127.0.0.1:${zk.server(sid).port}` === client.server)!;
    const suspended = client.when("suspended");
    await zk.kill(server);
    await suspended;
    await client.when("connected");
    expect(client.session!.id.equals(id)).toBe(true);
    await zk.ready();
    const expired = client.when("expired");
    await zk.advanceClock("12s");
    await expired;
    await observer.sync("/");
    expect((await observer.children("/")).children).toEqual(["zookeeper"]);
  });

  it.each([
    ["10", "5"],
    ["50", "2"],
    ["100", "1"],
  ])(
    "sessions expire and servers stay connected, with a tick of %s ms and a syncLimit of %s",
    async (tickTime, syncLimit) => {
      const lost: string[] = [];
      const ignore = (): void => undefined;
      const info = (_fields: object, message = ""): void =>
        void (/^LOOKING/.test(message) && lost.push(message));
      const log = () => ({ debug: ignore, info, warn: info, error: info, fatal: info });
      await using zk = await startTestEnsemble({ settings: { tickTime, syncLimit }, log });
      const client = await zk.connect({ sessionTimeoutMs: 2_000 });
      await client.create("/mine", { mode: "ephemeral" });
      const observer = await zk.connect({ sessionTimeoutMs: 60_000 });
      lost.length = 0;
      // Within two ticks after the timeout.
      await zk.advanceClock(2_000 + 2 * Number(tickTime));
      expect((await observer.children("/")).children).not.toContain("mine");
      expect(lost).toEqual([]);
    },
  );

  it("a stall of the process while the clock is advanced causes no election and delays no expiry", async () => {
    await using zk = await startTestEnsemble({ settings: { tickTime: "100", syncLimit: "1" } });
    const client = await zk.connect({ sessionTimeoutMs: 2_000 });
    await client.create("/mine", { mode: "ephemeral" });
    const observer = await zk.connect({ sessionTimeoutMs: 60_000 });
    const [{ now }, { advance }] = [nodeClock, TestTime.prototype];
    let steps = 0;
    const spies = [
      vi.spyOn(nodeClock, "now").mockImplementation(() => {
        const { elapsedMs, wallMs } = now();
        return { elapsedMs: elapsedMs + (steps >= 30 ? 70 : 0), wallMs };
      }),
      vi.spyOn(TestTime.prototype, "advance").mockImplementation(function (this: TestTime, ms) {
        advance.call(this, ms);
        steps++;
      }),
    ];
    onTestFinished(() => {
      for (const spy of spies) spy.mockRestore();
    });
    await zk.advanceClock(2_200);
    expect(steps).toBeGreaterThan(30);
    expect((await observer.children("/")).children).not.toContain("mine");
  });

  it("timers that are overdue run before the clock is advanced", async () => {
    const after = vi.spyOn(TestTime.prototype, "after");
    onTestFinished(() => after.mockRestore());
    await using zk = await startTestEnsemble({ size: 1 });
    const time = after.mock.contexts[0] as TestTime;
    const firedAtMs = new Promise<number>((resolve) => time.after(0, () => resolve(time.now().elapsedMs)));
    await zk.advanceClock(50);
    expect(time.now().elapsedMs - (await firedAtMs)).toBeGreaterThanOrEqual(50);
  });

  it("follows real time again after the clock was advanced", async () => {
    await using zk = await startTestEnsemble({ size: 1 });
    await zk.advanceClock(50);
    const { wallMs } = zk;
    await expect.poll(() => zk.wallMs, { interval: 1, timeout: 10_000 }).toBeGreaterThan(wallMs);
  });

  it("no client input is processed while the clock is advanced, however long that takes", async () => {
    await using zk = await startTestEnsemble({ size: 1 });
    const client = await zk.connect({ sessionTimeoutMs: 1_000, backoff: { initialMs: 1, maxMs: 1 } });
    const sessions: string[] = [];
    client.on("session", () => void sessions.push(String(client.session!.id)));
    const output = expect(client.create("/said-meanwhile")).rejects.toMatchObject({ outcome: "unknown" });
    await zk.advanceClock("15m");
    expect(sessions).toEqual([]);
    await output;
    await client.when("connected");
    expect(sessions).toHaveLength(1);
  });

  it("expires one session, on every server", async () => {
    await using zk = await startTestEnsemble();
    const client = await zk.server(1).connect();
    await client.create("/mine", { mode: "ephemeral" });
    const { id } = client.session!;
    const expired = client.when("expired");
    await zk.expireSession(id);
    for (const sid of zk.sids) expect(await (await zk.server(sid).connect()).exists("/mine")).toBeNull();
    await expired;
    await expect(zk.expireSession(id)).rejects.toThrow(`the server has no session ${id}`);
  });

  it("serves read-only where it is allowed and there is no quorum", async () => {
    await using zk = await startTestEnsemble({ settings: { "readonlymode.enabled": "true" } });
    await zk.kill(2);
    await zk.kill(3);
    await zk.advanceClock("5s");
    expect(zk.server(1).role).toBe("read-only");
  });

  it("reports the servers' states when there can be no leader, and rejects invalid arguments", async () => {
    await using zk = await startTestEnsemble({ size: 2 });
    expect(() => zk.server(3)).toThrow("there is no server 3; there are 1, 2");
    expect(() => zk.partition([1], [3])).toThrow("there is no server 3");
    await expect(zk.kill("1" as never)).rejects.toThrow('kill: sid must be a server id, not a string ("1")');
    await expect(startTestEnsemble({ sizes: 3 } as never)).rejects.toThrow('did you mean "size"?');
    await expect(startTestEnsemble({ size: 0 })).rejects.toThrow("size must be a whole number, 1 … 9, not 0");
  });

  it("one server is an ensemble, too", async () => {
    await using zk = await startTestEnsemble({ size: 1 });
    await (await zk.connect()).create("/a");
    expect(await zk.leader()).toBe(1);
  });
});
