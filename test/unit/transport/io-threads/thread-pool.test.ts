import { EventEmitter } from "node:events";
import { Socket } from "node:net";
import workerThreads from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { Channel, Command, Report, readBatch } from "../../../../src/transport/io-threads/channel.ts";
import {
  ClientThreads,
  type ClientThreadsOptions,
} from "../../../../src/transport/io-threads/client-threads.ts";
import { IoThreads } from "../../../../src/transport/io-threads/io-threads.ts";
import { obstacleToThreads } from "../../../../src/transport/io-threads/thread-support.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";
import { type Overrides, override } from "../../../support/override.ts";
import { replace } from "../../../support/replace.ts";
import { IGNORING_OBSERVER, threadOptions } from "../../../support/transport/transport-parts.ts";

class FakeWorker extends EventEmitter {
  readonly postMessage = vi.fn();
  readonly terminate = vi.fn();
  readonly #channel = new Channel({ post: (batch) => this.emit("message", batch), soon: (flush) => flush() });
  readonly report = this.#channel.sendValue.bind(this.#channel);
  readonly loaded = () => this.emit("message", "loaded");
}

function starting(isAutomatic = false) {
  const workers = [new FakeWorker(), new FakeWorker()] as const;
  const unused = [...workers];
  replace(workerThreads, "Worker", new Proxy(FakeWorker, { construct: () => unused.shift()! }));
  const options = {
    endpoint: { forThreads() {}, useThreads: vi.fn(), trackClient: vi.fn(), accept: vi.fn() },
    log: { info() {}, warn: vi.fn(), error: vi.fn() },
    plan: { count: 2, isAutomatic, obstacle() {} },
    timer: new ManualTimer(),
    timeoutMinMs: 4000,
    waited: vi.fn(),
  } satisfies Overrides<ClientThreadsOptions>;
  const pool = new IoThreads();
  // The periodic probes use real time, so they are put out of reach.
  pool.start = (count, _checkMs, ...rest) => IoThreads.prototype.start.call(pool, count, 2 ** 30, ...rest);
  const threads = new ClientThreads(threadOptions(options), pool);
  onTestFinished(() => {
    threads.stop();
    for (const worker of workers) worker.emit("exit", 0);
  });
  return { ...options, workers, threads, ready: threads.start() };
}

async function started(isAutomatic = false) {
  const scene = starting(isAutomatic);
  for (const worker of scene.workers) worker.loaded();
  await scene.ready;
  const [worker] = scene.workers;
  const thread = scene.threads.threads[0]!;
  const accept = () => {
    const observer = { admit: vi.fn(), plain: vi.fn(), succeeded: vi.fn(), failed: vi.fn() };
    const socket = { remotePort: 77, destroy: vi.fn() };
    thread.accept(override(new Socket(), socket), observer);
    return { ...observer, ...socket, id: worker.postMessage.mock.lastCall![0].id as number };
  };
  return { ...scene, worker, thread, accept };
}

test.each([false, true])(
  "a thread that ends during the start ends the others (loaded: %s)",
  async (isLoaded) => {
    const { workers, ready, threads, log, endpoint } = starting();
    threads.accept(new Socket(), IGNORING_OBSERVER);
    if (isLoaded) workers[0].loaded();
    workers[0].emit("exit", 1);
    workers[1].loaded();
    expect(await hasSettled(ready)).toBe(true);
    for (const call of [workers[1].terminate, log.warn, endpoint.accept]) expect(call).toHaveBeenCalledOnce();
    expect(await hasSettled(threads.failure)).toBe(false);
  },
);

test("threads that finish their start after a stop get no clients", async () => {
  const { workers, ready, threads, endpoint } = starting();
  threads.stopAccepting();
  for (const worker of workers) worker.loaded();
  await ready;
  threads.accept(new Socket(), IGNORING_OBSERVER);
  expect(endpoint.accept).toHaveBeenCalledOnce();
});

test("overlapping reloads each wait for all threads", async () => {
  const { workers, endpoint, timer } = await started();
  const load = endpoint.useThreads.mock.lastCall![1];
  const loads = [load("first"), load("second")];
  for (const [at, expected] of [
    [0, [false, false]],
    [1, [true, false]],
    [1, [true, false]],
    [0, [true, true]],
  ] as const) {
    workers[at].loaded();
    expect(await Promise.all(loads.map((each) => hasSettled(each)))).toEqual(expected);
  }
  expect(workers[1].postMessage.mock.calls).toEqual([[{ stores: "first" }], [{ stores: "second" }]]);
  expect(timer.count).toBe(0);
});

test.each([false, true])(
  "a thread's end closes its connections and handshakes (automatic: %s)",
  async (isAutomatic) => {
    const { accept, worker, thread, threads, endpoint } = await started(isAutomatic);
    const [secure, plain, pending] = [accept(), accept(), accept()];
    worker.report(Report.opened, plain.id, {});
    worker.report(Report.opened, secure.id, { encryption: "TLS", expiry: "soon" });
    const [socket, encryption] = secure.succeeded.mock.lastCall!;
    expect([socket.remotePort, encryption, thread.connectionCount]).toEqual([77, "TLS", 3]);
    expect(endpoint.trackClient.mock.calls).toEqual([[socket, "soon"]]);
    const closed = vi.fn();
    for (const each of [socket, plain.plain.mock.lastCall![0]]) each.on("close", closed);
    worker.emit("error", new Error("no memory"));
    worker.emit("exit", 1);
    expect([closed, secure.failed, plain.failed].map(({ mock }) => mock.calls.length)).toEqual([2, 0, 0]);
    expect(pending.failed).toHaveBeenCalledWith("io-1 has ended: no memory", expect.anything());
    expect([thread.connectionCount, threads.threads.length]).toEqual([0, 1]);
    expect(await hasSettled(threads.failure)).toBe(!isAutomatic);
  },
);

test.each([undefined, { code: "TOO_MANY", reason: "limit" }])(
  "the decision %j reaches the thread, and outranks a close",
  async (decision) => {
    const { accept, worker, thread } = await started();
    const { id, admit, failed } = accept();
    admit.mockReturnValue(decision);
    thread.link.silentChecks = 5;
    worker.report(Report.began, id, null);
    expect(thread.link.isStalled).toBe(false);
    thread.link.channel.flush();
    const sent = vi.fn();
    readBatch(worker.postMessage.mock.lastCall![0], sent);
    expect(sent.mock.calls).toEqual([[Command.admit, id, Buffer.from(JSON.stringify(decision ?? null))]]);
    const closed = { code: "CLOSED", reason: "left" };
    worker.report(Report.failed, id, closed);
    expect(failed.mock.calls).toEqual([[(decision ?? closed).reason, decision ?? closed]]);
    expect(thread.connectionCount).toBe(0);
  },
);

test("a socket that cannot be transferred is closed", async () => {
  const { accept, worker, thread } = await started();
  worker.postMessage.mockImplementationOnce(() => {
    throw new Error("EMFILE");
  });
  const { destroy, failed } = accept();
  for (const call of [destroy, failed]) expect(call).toHaveBeenCalledOnce();
  expect(thread.connectionCount).toBe(0);
});

test("waits and warnings are passed on, and a requested end is no failure", async () => {
  const { worker, threads, waited, log } = await started();
  worker.report(Report.waited, 0, [5, true]);
  worker.report(Report.logged, 0, [{}, "text"]);
  expect([waited.mock.lastCall, log.warn.mock.lastCall]).toEqual([
    [5, true],
    [{}, "text"],
  ]);
  threads.stop();
  worker.emit("exit", 1);
  expect(await hasSettled(threads.failure)).toBe(false);
});

test.each([
  ["linux", "ERR_WORKER_HANDLE_NOT_TRANSFERABLE", true],
  ["win32", "ERR_WORKER_HANDLE_NOT_TRANSFERABLE", false],
  ["linux", "OTHER", false],
])("%s with the error %s supports threads: %s", (platform, code, expected) => {
  replace(process, "platform", platform);
  replace(globalThis, "structuredClone", () => {
    throw Object.assign(new Error(), { code });
  });
  expect(obstacleToThreads() === undefined).toBe(expected);
});
