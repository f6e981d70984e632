// The typed recipes and the worker queue on an ensemble. No assertion depends on whether the client notices a fault.
import { expect, it } from "vitest";
import { z } from "zod";
import type { Client } from "../../../src/client/index.ts";
import {
  ChildrenCache,
  LockingQueue,
  liveConfig,
  Queue,
  ServiceDiscovery,
  SharedValue,
  WorkerQueue,
} from "../../../src/recipes/index.ts";
import { startTestEnsemble, type TestEnsemble } from "../../../src/testing/index.ts";
import { eventually } from "../../support/servers/recipe-world.ts";

const schema = z.object({ n: z.number() });
const CLIENT = {
  sessionTimeoutMs: 60_000,
  backoff: { initialMs: 5, maxMs: 20 },
  retry: { attemptsMax: 1000, maxMs: 20 },
};

/** Each fault calls `meanwhile` at its worst moment, and ends with a serving ensemble. */
const FAULTS: Readonly<
  Record<string, (ensemble: TestEnsemble, zk: Client, meanwhile: () => void) => Promise<unknown>>
> = {
  async "a session expiry"(ensemble, zk, meanwhile) {
    const expired = zk.when("expired");
    await ensemble.expireSession(zk.session!.id);
    await expired;
    meanwhile();
  },
  async "a leader change"(ensemble, _, meanwhile) {
    await ensemble.kill(await ensemble.leader());
    meanwhile();
  },
  async "a partition of its server"(ensemble, zk, meanwhile) {
    let server: string | undefined;
    await eventually(() => (server = zk.server) !== undefined);
    const own = ensemble.sids.find((sid) => ensemble.server(sid).connectString === server)!;
    ensemble.partition(ensemble.sids.filter((sid) => sid !== own));
    await eventually(() => ensemble.server(own).role === null);
    meanwhile();
    ensemble.heal();
  },
  async "an outage of all servers"(ensemble, _, meanwhile) {
    await Promise.all(ensemble.sids.map((sid) => ensemble.kill(sid)));
    meanwhile();
    await Promise.all(ensemble.sids.map((sid) => ensemble.restart(sid)));
  },
};

/** Repeats a write whose duplicates do no harm, because the ensemble may still be settling. */
async function surely(write: () => Promise<unknown>): Promise<void> {
  await eventually(() =>
    write().then(
      () => true,
      (error) => (error.retryable ? false : Promise.reject(error)),
    ),
  );
}

it.each(Object.entries(FAULTS))(
  "typed recipes keep serving and lose no job in %s",
  async (_, fault) => {
    await using ensemble = await startTestEnsemble();
    const zk = await ensemble.connect({ ...CLIENT, retry: false });
    const errors: unknown[] = [];
    const options = { schema, onError: (error: unknown) => errors.push(error) };
    await surely(() => zk.putJson("/config/a", { n: 1 }));
    const config = await liveConfig(zk, "/config/a", options);
    const cache = await new ChildrenCache(zk, "/config", options).start();
    let shared = 0;
    await new SharedValue(zk, "/config/a", { n: 0 }, options).watch(({ value }) => (shared = value.n));
    const services = await new ServiceDiscovery(zk, "/services", options).start();
    const registration = await services.register({ name: "db", address: "h", payload: { n: 1 } });
    const taken = Promise.all([
      new Queue(zk, "/queue", options).take(),
      new LockingQueue(zk, "/locking", options).take(),
    ]);

    const jobs = new WorkerQueue(zk, "/jobs", options);
    const all = Array.from({ length: 20 }, (_, n) => n);
    await Promise.all(all.map((n) => jobs.put({ n }, { onLoss: "again" })));
    let [running, open] = [0, (): void => {}];
    const gate = new Promise<void>((resolve) => (open = resolve));
    const done = new Set<number>();
    const worker = jobs.work(
      async ({ n }, { signal }) => {
        running++;
        await gate;
        signal.throwIfAborted();
        done.add(n);
      },
      { concurrency: 3, attemptsMax: 100, backoff: { initialMs: 1, maxMs: 10 } },
    );
    await eventually(() => running === 3);

    await fault(ensemble, zk, () => {
      expect([config.value, cache.get("a")?.value]).toEqual([{ n: 1 }, { n: 1 }]);
      open();
    });
    await ensemble.ready();

    const other = await ensemble.connect(CLIENT);
    await surely(() => other.putJson("/config/a", { n: 2 }));
    await surely(() => registration.update({ payload: { n: 2 } }));
    for (const queue of [new Queue(other, "/queue", options), new LockingQueue(other, "/locking", options)])
      await queue.put({ n: 2 }, { onLoss: "again" });
    await eventually(() =>
      [config.value.n, cache.get("a")?.value?.n, shared, services.pick("db")?.payload.n].every(
        (n) => n === 2,
      ),
    );
    expect(await taken).toMatchObject([{ n: 2 }, { value: { n: 2 } }]);
    await jobs.drained();
    await worker.stop();
    expect([[...done].sort((a, b) => a - b), await jobs.deadLetters(), errors]).toEqual([all, [], []]);
  },
  60_000,
);
