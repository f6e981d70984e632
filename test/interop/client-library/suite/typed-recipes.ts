import { describe, expect, expectTypeOf, it } from "vitest";
import { z } from "zod";
import { InvalidDataError } from "../../../../src/client/index.ts";
import {
  ChildrenCache,
  jsonCodec,
  LockingQueue,
  liveConfig,
  NodeCache,
  PriorityQueue,
  Queue,
  ServiceDiscovery,
  SharedValue,
  TreeCache,
  textCodec,
  type WorkerEvent,
  WorkerQueue,
} from "../../../../src/recipes/index.ts";
import { Events, type SuiteWorld } from "./suite-world.ts";

const Pool = z.object({ size: z.number() });
const SCHEMAS = [
  ["synchronous", Pool],
  ["asynchronous", Pool.refine(async () => true)],
] as const;
const INVALID = { size: "many" } as never;
const FAST = { backoff: { initialMs: 1 } };
const NEVER = { backoff: { initialMs: 3_600_000, maxMs: 3_600_000 } };

/** Typed values, live configuration and the worker queue, without faults. */
export function typedRecipesSuite(world: SuiteWorld): void {
  const begin = async () => ({
    zk: await world.client(),
    path: world.fresh(),
    errors: new Events<unknown>(),
  });

  describe.each(SCHEMAS)("recipes with a schema that is %s", (_, schema) => {
    it("caches keep the last valid value, and report an invalid one", async () => {
      const { zk, path, errors } = await begin();
      await zk.putJson(`${path}/a`, { size: 1 });
      await zk.put(`${path}/b`, "not JSON");
      const options = { schema, onError: errors.take };
      await using node = await new NodeCache(zk, `${path}/a`, options).start();
      await using children = await new ChildrenCache(zk, path, options).start();
      await using tree = await new TreeCache(zk, path, options).start();
      expectTypeOf(node.current?.value).toEqualTypeOf<{ size: number } | undefined>();
      await zk.setJson(`${path}/a`, INVALID);
      for (const error of await errors.count(5)) expect(error).toBeInstanceOf(InvalidDataError);
      await Promise.all([node, children, tree].map((cache) => cache.settled()));
      for (const cached of [node.current, children.get("a"), tree.get(`${path}/a`)])
        expect(cached).toMatchObject({ value: { size: 1 }, error: { path: `${path}/a` } });
      expect([...children.values()]).toEqual([["a", { size: 1 }]]);
      expect(tree.get()).toMatchObject({ value: undefined, error: undefined });
    });

    it("queues reject an invalid item, and skip a stored one without deleting it", async () => {
      const { zk, path, errors } = await begin();
      const options = { schema, onError: errors.take };
      const plain = new Queue(zk, `${path}/q`, options);
      const sorted = new PriorityQueue(zk, `${path}/p`, { ...options, layout: "curator" });
      const locking = new LockingQueue(zk, `${path}/l`, options);
      await expect(plain.put(INVALID)).rejects.toBeInstanceOf(InvalidDataError);
      await new Queue(zk, plain.path).put("{");
      await new PriorityQueue(zk, sorted.path, { layout: "curator" }).put("{}", 0);
      await new LockingQueue(zk, locking.path).put("[]");
      for (const size of [1, 2]) {
        await Promise.all([plain.put({ size }), sorted.put({ size }, 1), locking.put({ size })]);
        const item = await locking.take();
        await item.consume();
        expect([await plain.take(), await sorted.take(), item.value]).toEqual(Array(3).fill({ size }));
      }
      expect([await plain.size(), await sorted.size(), await locking.size(), errors.all.length]).toEqual([
        1, 1, 1, 3,
      ]);
    });

    it("a shared value is validated in both directions", async () => {
      const { zk, path } = await begin();
      const shared = new SharedValue(zk, path, { size: 1 }, { schema });
      expect((await shared.update(({ size }) => ({ size: size + 1 }))).after.value).toEqual({ size: 2 });
      await expect(shared.set(INVALID)).rejects.toBeInstanceOf(InvalidDataError);
      expect((await zk.getJson(path)).value).toEqual({ size: 2 });
      await zk.setJson(path, INVALID);
      await expect(shared.get()).rejects.toBeInstanceOf(InvalidDataError);
    });

    it("service discovery lists only instances with a valid payload", async () => {
      const { zk, path, errors } = await begin();
      const service = { name: "db", address: "10.0.0.1" };
      await new ServiceDiscovery(zk, path).register({ ...service, payload: "other" });
      await using services = await new ServiceDiscovery(zk, path, { schema, onError: errors.take }).start();
      const own = await services.register({ ...service, payload: { size: 1 } });
      await expect(own.update({ payload: INVALID })).rejects.toBeInstanceOf(InvalidDataError);
      await own.update({ port: 80 });
      await services.settled();
      expect(services.instances("db")).toMatchObject([{ port: 80, payload: { size: 1 } }]);
      expect([services.pick("db")?.payload.size, errors.all.length]).toEqual([1, 1]);
    });

    it("a live configuration goes from its default to the last valid value and back", async () => {
      const { zk, path, errors } = await begin();
      await using config = await liveConfig(zk, `${path}/c`, {
        schema,
        default: { size: 0 },
        onError: errors.take,
      });
      const changes: number[][] = [];
      config.on((value, previous) => changes.push([previous.size, value.size]));
      const stateAfter = async (change: Promise<unknown>) => {
        await change;
        await config.settled();
        return [config.value.size, config.error?.name];
      };
      expect(await stateAfter(zk.putJson(config.path, { size: 1 }))).toEqual([1, undefined]);
      expect(await stateAfter(zk.putJson(config.path, INVALID))).toEqual([1, "InvalidDataError"]);
      await expect(liveConfig(zk, config.path, { schema })).rejects.toBeInstanceOf(InvalidDataError);
      expect(await stateAfter(zk.putJson(config.path, { size: 1 }))).toEqual([1, undefined]);
      expect(await stateAfter(zk.deleteAll(path))).toEqual([0, undefined]);
      await expect(liveConfig(zk, config.path)).rejects.toThrow("there is no default");
      expect([changes, errors.all.length]).toEqual([
        [
          [0, 1],
          [1, 0],
        ],
        1,
      ]);
    });
  });

  it("codecs store text and JSON as the client's calls do", async () => {
    const { zk, path } = await begin();
    const text = new Queue(zk, path, { codec: textCodec });
    const json = new Queue(zk, path, { codec: jsonCodec<number[]>() });
    expect((await zk.getJson(await json.put([1]))).value).toEqual([1]);
    expect((await zk.getText(await text.put("[2]"))).value).toBe("[2]");
    expect([await text.take(), await json.take()]).toEqual(["[1]", [2]]);
  });

  describe("a worker queue", () => {
    it("runs as many jobs at a time as it may, and stops after the running ones", async () => {
      const { zk, path } = await begin();
      const queue = new WorkerQueue<number>(zk, path);
      await Promise.all([0, 1, 2, 3, 4].map((job) => queue.put(job)));
      const started = new Events<() => void>();
      const worker = queue.work(() => new Promise<void>(started.take), { concurrency: 2 });
      (await started.count(2))[0]!();
      await started.count(3);
      // On Apache's servers, a worker also keeps its marker there.
      const locks = async () =>
        (await zk.children(`${path}/taken`)).children.filter((name) => name.startsWith("entry-"));
      expect(await locks()).toHaveLength(2);
      const stopped = worker.stop();
      for (const finish of started.all) finish();
      await stopped;
      expect([started.all.length, await queue.size(), await locks()]).toEqual([3, 2, []]);
    });

    it("aborts the running jobs when stopping takes too long", async () => {
      const { zk, path } = await begin();
      const queue = new WorkerQueue(zk, path);
      await queue.put(1);
      const started = new Events<unknown>();
      const worker = queue.work(
        (_, { signal }) => new Promise((_, reject) => started.take(signal.addEventListener("abort", reject))),
        { attemptsMax: 1 },
      );
      await started.count(1);
      await expect(worker.stop({ deadlineMs: 1 })).rejects.toMatchObject({ name: "DeadlineError" });
      await worker.stop();
      expect([await queue.size(), await queue.deadLetters()]).toEqual([1, []]);
    });

    it("runs the other jobs during a backoff, which the next worker continues", async () => {
      const { zk, path } = await begin();
      const queue = new WorkerQueue<string>(zk, path);
      const handled = new Events<string>();
      const handler = (job: string): void => {
        handled.take(job);
        if (job === "bad") throw new Error("failed");
      };
      await queue.put("bad");
      for (const [job, count] of [
        ["first", 2],
        ["second", 3],
      ] as const) {
        await queue.put(job);
        await using _ = queue.work(handler, NEVER);
        await handled.count(count);
      }
      expect(handled.all).toEqual(["bad", "first", "second"]);
    });

    it("keeps failed and invalid jobs as dead letters, which can be retried or discarded", async () => {
      const { zk, path } = await begin();
      const queue = new WorkerQueue(zk, path, { schema: Pool });
      await new LockingQueue(zk, path).put("not JSON", { priority: 1 });
      await queue.put({ size: 1 }, { priority: 7 });
      const events = new Events<WorkerEvent>();
      let isBroken = true;
      await using worker = queue.work(() => (isBroken ? Promise.reject(new Error("broken")) : undefined), {
        attemptsMax: 3,
        ...FAST,
      });
      worker.on(events.take);
      await events.count(4);
      const [invalid, failed] = await queue.deadLetters();
      expect(invalid).toMatchObject({
        value: undefined,
        attempts: 0,
        error: expect.stringContaining("not JSON"),
      });
      expect(Buffer.from(invalid!.data).toString()).toBe("not JSON");
      expect(failed).toMatchObject({ value: { size: 1 }, attempts: 3, error: "broken" });

      isBroken = false;
      const results = await Promise.all([
        queue.retry(failed!.id),
        queue.retry(failed!.id),
        queue.discard(invalid!.id),
        queue.discard(".."),
      ]);
      expect(results).toEqual([true, false, true, false]);
      expect((await events.count(5)).map(({ type, attempt }) => `${type} ${attempt}`)).toEqual([
        "dead 0",
        "failed 1",
        "failed 2",
        "dead 3",
        "completed 1",
      ]);
      expect([events.all[4]!.id.slice(0, 9), await queue.size(), await queue.deadLetters()]).toEqual([
        "entry-007",
        0,
        [],
      ]);
    });

    it("keeps the order of a long queue, and runs a delayed and a failed job", async () => {
      const { zk, path } = await begin();
      const queue = new WorkerQueue<number | string>(zk, path);
      const numbers = Array.from({ length: 60 }, (_, n) => n);
      await Promise.all(numbers.map((n) => queue.put(n)));
      const handled: unknown[] = [];
      await using _ = queue.work(async (job, { id, attempt }) => {
        if (job === 3) await queue.put(60);
        if (job === 5) await queue.put("urgent", { priority: 1 });
        if (job === 7) await queue.put("delayed", { priority: 200, delayMs: 1 });
        if (job !== "delayed") return handled.push(job);
        if (attempt === 1) throw new Error("failed");
        return handled.push((await zk.exists(`${path}/delayed/entries/${id}`))?.aversion);
      }, FAST);
      await queue.drained();
      expect(handled).toEqual([...numbers.slice(0, 6), "urgent", ...numbers.slice(6), 60, 1]);
    });

    it("runs a crashed worker's job again, but not a job that crashes every worker", async () => {
      const { zk, path, errors } = await begin();
      const queue = new WorkerQueue(zk, path, { onError: errors.take });
      await queue.put("fatal");
      const attempts = new Events<number>();
      const hang = (_: unknown, { attempt }: { attempt: number }) =>
        new Promise(() => attempts.take(attempt));
      for (const count of [1, 2]) {
        const crashing = await world.client();
        new WorkerQueue(crashing, path).work(hang, { attemptsMax: 1, ...FAST });
        await attempts.count(count);
        await crashing.close();
      }
      await using _ = queue.work(hang, { attemptsMax: 1, ...FAST });
      await errors.count(1);
      expect([attempts.all, await queue.deadLetters()]).toMatchObject([
        [1, 2],
        [{ value: "fatal", attempts: 2 }],
      ]);
    });
  });
}
