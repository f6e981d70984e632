// A stop or a client arrives while a whole server, on a virtual disk and without sockets, has unfinished work.

import { afterEach, describe, expect, test, vi } from "vitest";
import { BackgroundServices } from "../../../src/server/background-services.ts";
import { SnapshotWorker } from "../../../src/server/disk/snapshot-worker.ts";
import { SpaceKeeper } from "../../../src/server/disk/space-keeper.ts";
import { StorageManager } from "../../../src/server/disk/storage-manager.ts";
import { DurableQueue } from "../../../src/server/ensemble/durable-queue.ts";
import { EpochStore } from "../../../src/server/ensemble/epoch-store.ts";
import { CommitRecorder } from "../../../src/server/ensemble/safety/commit-recorder.ts";
import { Replica } from "../../../src/server/replica.ts";
import { newDisk, zx } from "../../support/data/storage.ts";
import { HeldCalls, hasSettled } from "../../support/held-calls.ts";
import { configOf, runServer } from "../../support/servers/server-parts.ts";

const MEMBER = { initLimit: "10", syncLimit: "5", standaloneEnabled: "false", "server.1": "127.0.0.1:1:2" };

afterEach(() => void vi.restoreAllMocks());

async function start(entries = {}) {
  const disk = newDisk();
  const { server, parts, clock } = await runServer(configOf(entries), { disk });
  const isLocked = () =>
    disk.lock("/data").then(
      (lock) => lock.release().then(() => false),
      () => true,
    );
  return { server, parts, clock, isLocked };
}

/** Delays every call of an asynchronous method until the returned function is called. */
function delay({ prototype }: { prototype: object }, method: string): () => Promise<void> {
  const held = new HeldCalls();
  const released = held.call();
  const methods = prototype as Record<string, (...args: unknown[]) => unknown>;
  const original = methods[method]!;
  vi.spyOn(methods, method).mockImplementation(function (this: unknown, ...args) {
    return released.then(() => original.apply(this, args));
  });
  return () => held.resolve(0);
}

test.each([
  ["the start of its services", BackgroundServices, "start"],
  ["a purge for space", SpaceKeeper, "stop"],
  ["a snapshot", SnapshotWorker, "idle"],
  ["the transaction log", StorageManager, "close"],
  ["a storage job", DurableQueue, "stop"],
  ["the commit record", CommitRecorder, "stop"],
  ["staged epochs", EpochStore, "settled"],
])("a member keeps its directory, and each close waits, for %s", async (_name, owner, method) => {
  const release = delay(owner, method);
  const { server, clock, isLocked } = await start(MEMBER);
  const closes = [server.close(), server.close()];
  await clock.advance(1000);
  expect([await hasSettled(Promise.race(closes)), await isLocked()]).toEqual([false, true]);
  await release();
  await clock.advance(1000);
  expect([await hasSettled(Promise.all(closes)), await isLocked()]).toEqual([true, false]);
});

describe("while a standalone server installs a restored snapshot", () => {
  async function restoring() {
    const release = delay(StorageManager, "perform");
    const started = await start();
    const { restorer, storage } = started.parts;
    const restored = restorer.restore(storage.storageFactory.createDatabase());
    return { ...started, finish: () => release().then(() => started.clock.runUntil(restored)) };
  }

  test("it does not serve, and afterwards ends the connections of that time", async () => {
    const { server, parts, clock, finish } = await restoring();
    const destroyAll = vi.spyOn(parts.gateway, "destroyAll");
    expect(server.view.isServing()).toBe(false);
    await finish();
    expect(server.view.isServing()).toBe(true);
    expect(destroyAll).toHaveBeenCalled();
    await clock.runUntil(server.close());
  });

  test("a close waits, and the restored machine never starts", async () => {
    const { server, clock, finish, isLocked } = await restoring();
    const startReplica = vi.spyOn(Replica.prototype, "start");
    const closed = server.close();
    await clock.advance(1000);
    expect([await hasSettled(closed), await isLocked()]).toEqual([false, true]);
    await finish();
    await clock.runUntil(closed);
    expect(startReplica).not.toHaveBeenCalled();
  });
});

test.each(["abandon", "failure"])(
  "%s during a close keeps the directory for the commit record",
  async (how) => {
    const { server, parts, clock, isLocked } = await start(MEMBER);
    const { disk } = parts.ports;
    const [held, rename] = [new HeldCalls(), disk.rename.bind(disk)];
    vi.spyOn(disk, "rename").mockImplementation(async (from, to) => {
      if (to.endsWith("safety.committed")) await held.call();
      return rename(from, to);
    });
    const record = vi.spyOn(CommitRecorder.prototype, "record");
    await clock.advance(3000);
    (record.mock.contexts[0] as CommitRecorder).record({ committed: zx(7) });
    void server.close();
    await clock.advance(1000);
    expect([held.count, await isLocked()]).toEqual([1, true]);
    if (how === "abandon") void server.abandon();
    else parts.failed(10, "the snapshot could not be written", new Error("I/O error"));
    await clock.advance(100);
    expect(await isLocked()).toBe(true);
  },
);
