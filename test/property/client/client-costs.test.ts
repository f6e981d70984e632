// The client's costs and deadlines, in requests, listeners and virtual time.
import { getEventListeners } from "node:events";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Fifo } from "../../../src/base/fifo.ts";
import { type Client, op } from "../../../src/client/index.ts";
import { runScript } from "../../support/recipes/actor.ts";
import { TappedServer } from "../../support/recipes/contract/tapped-server.ts";

function world() {
  const server = new TappedServer();
  const actor = server.connect("a");
  const run = <T>(script: () => Promise<T>) => runScript(server.clock, 600_000, script());
  return { server, actor, zk: actor.zk, run, nowMs: () => server.clock.now().elapsedMs };
}

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));

describe("concurrent updates of one client", () => {
  const increment = (count: number) => count + 1;
  const add = (zk: Client, path: string, update: (count: number) => number | Promise<number> = increment) =>
    zk.updateJson<number>(path, update, { initial: 0 });

  it.each([false, true])("all succeed in linear requests (asynchronous function: %s)", async (isAsync) => {
    const { actor, zk, run } = world();
    const update = isAsync ? (count: number) => actor.sleep(2).then(() => count + 1) : increment;
    await run(() => Promise.all(times(1000, (at) => add(at % 2 ? zk : zk.namespace("/"), "/n", update))));
    expect(actor.route.requests).toBeLessThanOrEqual(4 * 1000 + 10);
    expect((await run(() => zk.getJson("/n"))).value).toBe(1000);
  });

  it("do not starve each other when they come from loops", async () => {
    const { actor, zk, run } = world();
    const loop = async () => {
      for (let round = 0; round < 150; round++) await add(zk, "/n");
    };
    await run(() => Promise.all(times(5, loop)));
    expect(actor.route.requests).toBeLessThanOrEqual(3 * 750);
  });

  it("may be nested, on the same znode and crosswise", async () => {
    const { zk, run } = world();
    const nested = (outer: string, inner: string) => {
      let calls = 0;
      // The second call has the turn.
      return add(zk, outer, async (count) => {
        if (++calls === 2) await add(zk, inner);
        return count + 1;
      });
    };
    const pairs = [
      ["/a", "/a"],
      ["/a", "/b"],
      ["/b", "/a"],
    ] as const;
    await run(() =>
      Promise.all([
        add(zk, "/a"),
        add(zk, "/b"),
        ...times(12, (at) => nested(pairs[at % 3]![0], pairs[at % 3]![1])),
      ]),
    );
    const values = await run(() => Promise.all([zk.getJson("/a"), zk.getJson("/b")]));
    expect(values.map(({ value }) => value)).toEqual([17, 9]);
  });

  it("go on while a function waits for a later update", async () => {
    const { zk, run } = world();
    let calls = 0;
    const updates: Promise<unknown>[] = [
      add(zk, "/n"),
      add(zk, "/n", async (count) => {
        if (++calls > 1) await updates[2];
        return count + 1;
      }),
      add(zk, "/n"),
    ];
    await run(() => Promise.all(updates));
    expect((await run(() => zk.getJson("/n"))).value).toBe(3);
  });

  it("obey their deadline and their signal while they wait for a turn", async () => {
    const { actor, zk, run, nowMs } = world();
    await run(() => add(zk, "/n"));
    const beganMs = nowMs();
    const slow = times(20, () => add(zk, "/n", (count) => actor.sleep(100).then(() => count + 1)));
    const stop = new AbortController();
    void actor.sleep(400).then(() => stop.abort());
    const failures = [{ deadlineMs: 400 }, { signal: stop.signal }].map(async (limits) => {
      await actor.sleep(1);
      const error = await zk
        .updateJson<number>("/n", (n) => actor.sleep(150).then(() => n), limits)
        .catch((e) => e);
      return [error.name, error.outcome, nowMs() - beganMs < 450];
    });
    expect(await run(() => Promise.all(failures))).toEqual([
      ["DeadlineError", "not-applied", true],
      ["AbortError", "not-applied", true],
    ]);
    await run(() => Promise.all(slow));
  });
});

it("calls with one signal share a listener, and all are aborted", async () => {
  const { zk, run } = world();
  const stop = new AbortController();
  const { signal } = stop;
  await run(() => zk.exists("/", { signal }));
  expect(getEventListeners(signal, "abort")).toHaveLength(0);
  const calls = Promise.allSettled(times(100, () => zk.exists("/", { signal })));
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  stop.abort();
  expect((await run(() => calls)).filter(({ status }) => status === "rejected")).toHaveLength(100);
});

it("unwatch does not search the pending calls", async () => {
  const { zk, run } = world();
  await run(() => zk.sync());
  const watch = vi.fn();
  const reads = times(100, (at) => zk.exists(`/${at}`, { watch }));
  const searches = vi.spyOn(Fifo.prototype, Symbol.iterator);
  onTestFinished(() => searches.mockRestore());
  for (let at = 1; at < 100; at++) zk.unwatch(`/${at}`, watch);
  expect(searches).not.toHaveBeenCalled();
  await run(() => Promise.all([...reads, zk.create("/0"), zk.create("/1")]));
  expect(watch.mock.calls.map(([{ path }]) => path)).toEqual(["/0"]);
});

const DEEP = "/a/b/c/d/e/f/g/h/i/j/k/l";

it.each<[string, (zk: Client, limits: { deadlineMs: number }) => Promise<unknown>]>([
  ["put", (zk, limits) => zk.put(DEEP, "x", limits)],
  ["createAll", (zk, limits) => zk.createAll(DEEP, limits)],
  ["createIfAbsent", (zk, limits) => zk.createIfAbsent(DEEP, { parents: true, ...limits })],
  ["create with parents", (zk, limits) => zk.create(DEEP, { parents: true, ...limits })],
  ["ensurePath", (zk, limits) => zk.ensurePath(DEEP, limits)],
])("the requests of %s share its deadline", async (_, call) => {
  const { zk, run, nowMs } = world();
  await run(() => zk.ensurePath(`/old${DEEP}`));
  const roundTripMs = await run(async () => {
    const beganMs = nowMs();
    return zk.exists("/").then(() => nowMs() - beganMs);
  });
  await expect(run(() => call(zk, { deadlineMs: 4.5 * roundTripMs }))).rejects.toMatchObject({
    name: "DeadlineError",
  });
});

it.each<[string, (zk: Client, limits: { deadlineMs: number }) => Promise<unknown>]>([
  ["deleteAll", (zk, limits) => zk.deleteAll("/old", limits)],
  ["a recursive delete", (zk, limits) => zk.delete("/old", { recursive: true, ...limits })],
])("each request of %s gets the whole deadline", async (_, call) => {
  const { zk, run, nowMs } = world();
  await run(() => zk.ensurePath(`/old${DEEP}`));
  await run(() => zk.multi(Array.from({ length: 600 }, (_, n) => op.create(`/old/${n}`))));
  const roundTripMs = await run(async () => {
    const beganMs = nowMs();
    return zk.exists("/").then(() => nowMs() - beganMs);
  });
  await run(() => call(zk, { deadlineMs: 4.5 * roundTripMs }));
  expect(await run(() => zk.exists("/old"))).toBeNull();
});

it("a value that was read has memory of its own", async () => {
  const { zk, run } = world();
  await run(() => zk.put("/a/b", "x".repeat(100)));
  const [one, [read], { children }] = await run(() =>
    Promise.all([zk.get("/a/b"), zk.multiRead([op.get("/a/b")]), zk.childrenWithData("/a")]),
  );
  const values = [one, read, children[0]] as { data: Uint8Array }[];
  expect(values.map(({ data }) => data.buffer.byteLength)).toEqual([100, 100, 100]);
});
