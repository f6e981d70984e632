import { describe, expect, it, onTestFinished } from "vitest";
import type { GapEvent, WatchEvent } from "../../../src/client/types.ts";
import { Watch } from "../../../src/client/watch.ts";

const event = (n: number): WatchEvent => ({ type: "dataChanged", path: `/${n}`, zxid: undefined });

describe("Watch", () => {
  it("delivers events that arrived before there was a listener, to a callback or an iterator", async () => {
    const called: (WatchEvent | GapEvent)[] = [];
    const byCallback = new Watch("/");
    byCallback.deliver(event(1));
    byCallback.on((e) => called.push(e));
    byCallback.deliver(event(2));
    expect(called).toEqual([event(1), event(2)]);
    const iterated = new Watch("/");
    iterated.deliver(event(1));
    const iterator = iterated[Symbol.asyncIterator]();
    expect(await iterator.next()).toEqual({ done: false, value: event(1) });
  });

  it("delivers an event to the other consumers if a callback throws, and then rethrows", async () => {
    const watch = new Watch("/");
    const read = watch[Symbol.asyncIterator]().next();
    const called: unknown[] = [];
    const thrown = new Promise((resolve) => process.setUncaughtExceptionCaptureCallback(resolve));
    onTestFinished(() => process.setUncaughtExceptionCaptureCallback(null));
    watch.on(() => {
      throw new Error("planted");
    });
    watch.on((e) => called.push(e));
    watch.deliver(event(1));
    expect([called, (await read).value, await thrown]).toEqual([[event(1)], event(1), new Error("planted")]);
  });

  it("wakes readers in order, and ends them", async () => {
    const watch = new Watch("/");
    const iterator = watch[Symbol.asyncIterator]();
    const reads = [iterator.next(), iterator.next(), iterator.next()];
    watch.deliver(event(1));
    watch.deliver(event(2));
    await watch.close();
    expect(await Promise.all(reads)).toEqual([
      { done: false, value: event(1) },
      { done: false, value: event(2) },
      { done: true, value: undefined },
    ]);
    watch.deliver(event(3));
    expect(await iterator.next()).toEqual({ done: true, value: undefined });
  });

  it("events that arrived before the end can still be read after it", async () => {
    const watch = new Watch("/");
    watch.deliver(event(1));
    watch.end();
    const seen: unknown[] = [];
    for await (const e of watch) seen.push(e);
    expect(seen).toEqual([event(1)]);
  });

  it("a reader that is too slow gets a gap, and memory stays bounded", async () => {
    const watch = new Watch("/a");
    for (let i = 0; i < 25_000; i++) watch.deliver(event(i));
    const first = await watch[Symbol.asyncIterator]().next();
    expect(first.value).toEqual({ type: "gap", path: "/a", reason: "overflow", afterZxid: undefined });
  });

  it("unregisters once, however it ends", async () => {
    let times = 0;
    const watch = new Watch("/");
    watch.begin(() => times++);
    watch.deliver(event(1));
    for await (const _ of watch) break;
    await watch.close();
    await watch[Symbol.asyncDispose]();
    expect(times).toBe(1);
    const early = new Watch("/");
    early.end();
    early.begin(() => times++);
    expect(times).toBe(2);
  });
});

describe("a watch with several consumers", () => {
  it("keeps every event for its iterator, while callbacks come and go", async () => {
    const watch = new Watch("/");
    const iterator = watch[Symbol.asyncIterator]();
    const called: string[] = [];
    watch.deliver(event(1));
    const remove = watch.on(({ path }) => called.push(`a${path}`));
    watch.on(({ path }) => called.push(`b${path}`));
    watch.deliver(event(2));
    remove();
    watch.deliver(event(3));
    await watch.close();
    watch.deliver(event(4));
    expect(called).toEqual(["a/2", "b/2", "b/3"]);
    for (const next of [event(1), event(2), event(3), undefined])
      expect((await iterator.next()).value).toEqual(next);
  });

  it("ends every pending read", async () => {
    const watch = new Watch("/");
    const ends: unknown[] = [];
    for (const _ of [1, 2])
      void watch[Symbol.asyncIterator]()
        .next()
        .then(({ done }) => ends.push(done));
    await watch.close();
    await new Promise(setImmediate);
    expect(ends).toEqual([true, true]);
  });
});
