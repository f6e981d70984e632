import { afterEach, describe, expect, test, vi } from "vitest";
import { RefreshQueue } from "../../../../src/recipes/caches/refresh-queue.ts";
import { DeletionWatch } from "../../../../src/recipes/holds/deletion-watch.ts";
import { Grace } from "../../../../src/recipes/holds/grace.ts";
import { HandlerHealth } from "../../../../src/recipes/partitions/handler-health.ts";
import { DelayedJobs, delayedLayout } from "../../../../src/recipes/queues/delayed-jobs.ts";
import { PutOrder } from "../../../../src/recipes/queues/put-order.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { Lifecycle } from "../../../../src/recipes/shared/lifecycle.ts";
import { Mutex } from "../../../../src/recipes/shared/mutex.ts";
import { pendingCleanups, recordCleanup } from "../../../../src/recipes/shared/pending-cleanups.ts";
import { Wakeup } from "../../../../src/recipes/shared/wakeup.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { znodeAt } from "../../../support/clients/replies.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";

afterEach(() => void vi.useRealTimers());

const until = (signal?: AbortSignal) => new Deadline("the test", { signal });
const fakeTimeouts = () => vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });

test("a caller that gives up on a mutex does not let the next one overtake the holder", async () => {
  const mutex = new Mutex();
  const unlock = await mutex.lock(until());
  await expect(mutex.lock(until(AbortSignal.abort()))).rejects.toThrow("aborted");
  const next = mutex.lock(until());
  expect(await hasSettled(next)).toBe(false);
  unlock();
  expect(await hasSettled(next)).toBe(true);
});

test("the end of one cleanup leaves its sibling pending", async () => {
  const [client, deletions] = [idleClient(), new HeldCalls()];
  for (const path of ["/lock/a", "/lock/b"]) {
    const ended = deletions.call();
    recordCleanup(client, path, { attempted: ended, ended });
  }
  await deletions.resolve(0);
  expect(await hasSettled(Promise.resolve(pendingCleanups(client, "/lock")))).toBe(false);
  await deletions.resolve(1);
  expect(pendingCleanups(client, "/lock")).toBeUndefined();
});

test("the time limit of a finished wait does not end the next wait", async () => {
  fakeTimeouts();
  const wakeup = new Wakeup();
  const first = wakeup.waitAtMost(1000, until());
  wakeup.notify();
  await first;
  const second = wakeup.wait(until());
  vi.runAllTimers();
  expect(await hasSettled(second)).toBe(false);
});

describe("a recipe", () => {
  function start() {
    const [runs, onError] = [new HeldCalls(), vi.fn()];
    const lifecycle = new Lifecycle(idleClient({ when: new HeldCalls().call }), "the recipe", { onError });
    lifecycle.start(runs.call);
    return { lifecycle, runs, onError };
  }

  test("restarts only after its earlier run has ended, and ignores that run's failure", async () => {
    const { lifecycle, runs } = start();
    lifecycle.reset();
    lifecycle.start(runs.call);
    await nextTurn();
    expect(runs.count).toBe(1);
    await runs.reject(0, new Error("late"));
    expect([runs.count, lifecycle.state]).toEqual([2, "running"]);
  });

  test("ignores a failure during its close", async () => {
    const { lifecycle, runs, onError } = start();
    const closed = lifecycle.close();
    lifecycle.fail(new Error("late"));
    await runs.resolve(0);
    await closed;
    expect([lifecycle.state, onError.mock.calls]).toEqual(["closed", []]);
  });
});

test("a cache that stops during a refresh reports no failure, and its next run inherits no refresh", async () => {
  const [reads, onFailed, stop] = [new HeldCalls(), vi.fn(), new AbortController()];
  const queue = new RefreshQueue(onFailed);
  queue.add("/a", reads.call);
  queue.add("/b", reads.call);
  const run = queue.run(async () => {}, until(stop.signal));
  expect(await hasSettled(run)).toBe(false);
  stop.abort();
  await reads.reject(0, new Error("aborted"));
  expect([await hasSettled(run), onFailed.mock.calls]).toEqual([true, []]);
  await hasSettled(queue.run(async () => {}, until()));
  expect(reads.count).toBe(1);
});

test("a put that finds its queue missing during another put's pause has it created", async () => {
  fakeTimeouts();
  const ensurePath = vi.fn(async () => {});
  const order = new PutOrder(idleClient({ ensurePath }), "/q");
  const puts = [order.resumed(0), order.created(1)];
  vi.runAllTimers();
  await Promise.all(puts);
  expect(ensurePath).toHaveBeenCalledOnce();
});

test("delayed jobs are listed again after a gap during their listing", async () => {
  const name = `${delayedLayout(1).prefixOf(100)}0000000001`;
  const [on, listings] = [vi.fn(), new HeldCalls()];
  const children = vi
    .fn(async (path: string) => ({ children: path === "/q/entries" ? [name] : [] }))
    .mockImplementationOnce(() => listings.call().then(() => ({ children: [] })));
  const client = { exists: async () => ({}), unwatch() {}, watch: async () => ({ on }), children };
  const first = new DelayedJobs(idleClient(client), "/q", () => {}).first(until());
  expect(await hasSettled(first)).toBe(false);
  on.mock.calls[0]![0]({ type: "gap" });
  await listings.resolve(0);
  expect((await first)?.name).toBe(name);
});

test("a handler that fails after its partition has moved does not count against the worker", () => {
  const health = new HandlerHealth(() => {});
  health.gained("kept");
  health.gained("moved");
  const end = health.started("moved");
  health.lost("moved");
  end(true);
  expect(health.failedRounds).toBe(0);
});

describe("the watch on a held znode", () => {
  async function changed(ownDeletion?: Promise<void>) {
    const [reads, onLost] = [new HeldCalls(), vi.fn()];
    const znode = znodeAt("/lock/a", { czxid: 1 });
    const get = vi.fn().mockImplementation(() => reads.call().then(() => znode));
    const watch = new DeletionWatch(idleClient({ get, unwatch() {} }), znode, onLost);
    watch.start();
    await reads.resolve(0);
    watch.ownDeletion = ownDeletion;
    get.mock.calls[0]![1].watch({ type: "deleted" });
    await nextTurn();
    return { watch, reads, onLost };
  }

  test("does not confirm it between an event and the next reply", async () => {
    const { watch, reads } = await changed();
    expect(watch.isConfirmed).toBe(false);
    await reads.resolve(1);
    expect(watch.isConfirmed).toBe(true);
  });

  test("reports no loss that it finds after the release", async () => {
    const { watch, reads, onLost } = await changed();
    watch.stop();
    await reads.reject(1, { code: "NONODE", codeNumber: -101 });
    expect(onLost).not.toHaveBeenCalled();
  });

  test("does not read it during or after the holder's own deletion", async () => {
    const deletions = new HeldCalls();
    const { watch, reads } = await changed(deletions.call());
    watch.stop();
    await deletions.resolve(0);
    expect(reads.count).toBe(1);
  });
});

test("grace counts from the renewal that was confirmed, not from a pending one, and keeps one timer", async () => {
  const [renewals, timer, now] = [new HeldCalls(), new ManualTimer(), { elapsedMs: 0 }];
  const client = {
    session: {},
    state: "connected" as const,
    shortestTimeoutMs: 1000,
    confirmedMs: -Infinity,
    multi: renewals.call,
    ports: { timer, clock: { now: () => now } },
  };
  const grace = Grace.join({ client: idleClient(client), path: "/lock/a", probe() {} });
  now.elapsedMs = 200;
  await timer.fire();
  await renewals.resolve(0);
  now.elapsedMs = 300;
  expect(grace.covers(false)).toBe(false);
  await renewals.resolve(1);
  expect([grace.covers(false), timer.count]).toEqual([true, 1]);
});
