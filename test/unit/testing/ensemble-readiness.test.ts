import { expect, onTestFinished, test, vi } from "vitest";
import { ClientSide } from "../../../src/testing/client-side.ts";
import { startTestEnsemble, TestEnsemble } from "../../../src/testing/test-ensemble.ts";
import { TestTime } from "../../../src/testing/test-time.ts";
import { range } from "../../support/data/storage.ts";
import { hasSettled } from "../../support/held-calls.ts";

/** Four voters and an observer that never start. Those in `running` claim to follow server 1. */
function ensembleOf(running: readonly number[], behind?: number): TestEnsemble {
  const ensemble = new TestEnsemble(
    { size: 4, observers: 1 },
    new Map(range(1, 5).map((sid) => [sid, sid])),
    "/data",
    async () => {},
  );
  onTestFinished(() => ensemble.close());
  for (const sid of running)
    Object.defineProperties(ensemble.server(sid), {
      isRunning: { value: true },
      role: { value: sid === 1 ? "leader" : sid === 5 ? "observer" : "follower" },
      leaderSid: { value: 1 },
      lastZxid: { value: sid === behind ? 8 : 9 },
    });
  return ensemble;
}

test.each([
  [[1, 2, 3], true],
  [[1, 2], false],
  [[1, 2, 5], false],
])("servers %j have a leader: %s", async (running, expected) => {
  expect(await hasSettled(ensembleOf(running).leader())).toBe(expected);
});

test("a server that lags delays readiness only while it can reach the leader", async () => {
  const ensemble = ensembleOf([1, 2, 3, 5], 5);
  expect(await hasSettled(ensemble.ready())).toBe(false);
  ensemble.partition([1, 2, 3]);
  expect(await hasSettled(ensemble.ready())).toBe(true);
});

test("a server is in one group, or else alone", async () => {
  const ensemble = ensembleOf([1, 2, 3]);
  expect(() => ensemble.partition([1, 2], [2])).toThrow("server 2 is in the partition twice");
  ensemble.partition([4]);
  expect(await hasSettled(ensemble.leader())).toBe(false);
});

test("a stopped server has no state, but stays in the connect string", () => {
  const ensemble = ensembleOf([]);
  const { role, leaderSid, lastZxid } = ensemble.server(1);
  expect([role, leaderSid, lastZxid, ensemble.connectString.split(",").length]).toEqual([null, null, 0, 5]);
});

test("overlapping advances take turns, in steps of at most half a tick", async () => {
  const ensemble = ensembleOf([]);
  const advance = vi.spyOn(TestTime.prototype, "advance");
  onTestFinished(() => advance.mockRestore());
  await Promise.all([ensemble.advanceClock(120), ensemble.advanceClock(7)]);
  expect(advance.mock.calls.flat()).toEqual([50, 50, 20, 7]);
});

test.each([
  [0, false],
  ["0s", false],
  [500, true],
  ["10s", true],
])("with a hold time of %j, dropped clients are told not to move: %s", async (holdTime, expected) => {
  await using ensemble = new TestEnsemble(
    { settings: { "leaderChange.holdTime": holdTime } },
    new Map([[1, 1]]),
    "/data",
    async () => {},
  );
  const dropAll = vi.spyOn(ClientSide.prototype, "dropAll");
  onTestFinished(() => dropAll.mockRestore());
  await ensemble.server(1).dropConnections();
  expect(dropAll).toHaveBeenCalledWith(expected);
});

test("an expiry fails if the servers do not catch up with it", async () => {
  await using ensemble = await startTestEnsemble({ size: 1 });
  const client = await ensemble.connect({ sessionTimeoutMs: 60_000 });
  ensemble.ready = () => Promise.reject(new Error("behind"));
  await expect(ensemble.expireSession(client.session!.id)).rejects.toThrow("behind");
});
