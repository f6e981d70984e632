// The contract test runs on virtual time, which Apache's server cannot. This one injects the faults that a real server
// can tell apart, at each request of the calls that depend on its txns.
import { describe, expect, it } from "vitest";
import { type Client, connect, ZooKeeperError } from "../../../src/client/index.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { sweepKeys } from "../../../src/recipes/queues/key-sweep.ts";
import { Deadline } from "../../../src/recipes/shared/deadline.ts";
import { QUIET } from "../../support/applications.ts";
import { REQUEST_FAULTS, type RequestFault, startRequestTap } from "../../support/recipes/request-tap.ts";
import { until } from "../../support/until.ts";
import { BASE, sharedServer, TIMEOUT_MS } from "./shared-world.ts";

/** Prepares a queue through `direct`, and makes its call with `faulty`. */
type Case = (
  direct: WorkerQueue,
  faulty: <T>(call: (queue: WorkerQueue) => Promise<T>) => Promise<T>,
  zk: Client,
  fault: RequestFault,
) => Promise<void>;

const KEY = { key: "order/17" };
const FAST = { backoff: { initialMs: 1 } };

async function idsOfJobs(queue: WorkerQueue): Promise<string[]> {
  const ids: string[] = [];
  await using _ = queue.work((_, { id }) => ids.push(id));
  await queue.drained();
  return ids;
}

const putting =
  (delayMs: number): Case =>
  async (direct, faulty) => {
    const id = await faulty((queue) => queue.put(1, { ...KEY, delayMs }));
    expect([await direct.put(2, KEY), await idsOfJobs(direct)]).toEqual([id, [id]]);
  };

const cancelling =
  (delayMs: number): Case =>
  async (direct, faulty, zk) => {
    const id = await direct.put(1, { delayMs });
    await zk.ensurePath(`${direct.path}/taken`);
    const result = await faulty((queue) => queue.cancel(id)).catch((error) => error);
    if (result instanceof ZooKeeperError) expect(result.outcome).toBe("unknown");
    else expect(result).toEqual({ isCancelled: true, state: "waiting" });
    expect(await direct.size()).toBe(0);
  };

const pauseOf = async (zk: Client, { path }: WorkerQueue) => (await zk.getText(`${path}/taken`)).value.trim();

const CASES: Record<string, Case> = {
  "put with a key": putting(0),
  "put with a key and a delay": putting(1),
  async "put with a known key"(direct, faulty) {
    const id = await direct.put(1, KEY);
    expect([await faulty((queue) => queue.put(2, KEY)), await direct.size()]).toEqual([id, 1]);
  },
  async "retry of a job with a key"(direct, faulty, zk) {
    const options = { ...KEY, keepKeyMs: 1000 };
    const id = await direct.put(1, options);
    const worker = direct.work(() => Promise.reject(new Error("failed")), { attemptsMax: 1 });
    await direct.drained();
    await worker.stop();
    expect(await faulty((queue) => queue.retry(id))).toBe(true);
    await sweepKeys(zk, direct.path, 0, new Deadline("sweeping"));
    const records = (await zk.childrenWithData(`${direct.path}/keys`)).children.filter(
      ({ name }) => !name.endsWith(".outcome"),
    );
    expect(records.map(({ data }) => JSON.parse(`${Buffer.from(data!)}`).finished)).toEqual([0, 0]);
    expect([await direct.put(2, options), await direct.size()]).toEqual([id, 1]);
  },
  async "put that replaces a job"(direct, faulty) {
    const replaces = await direct.put(1, { ...KEY, delayMs: 900_000 });
    const id = await faulty((queue) => queue.put(2, { ...KEY, replaces }));
    await expect(direct.put(3, { ...KEY, replaces })).rejects.toMatchObject({ code: "JOB_REPLACED", id });
    expect([await direct.put(2, { ...KEY, replaces }), await idsOfJobs(direct)]).toEqual([id, [id]]);
  },
  async "cancel of a job with a key"(direct, faulty) {
    const id = await direct.put(1, KEY);
    await faulty((queue) => queue.cancel(id)).catch((error) => expect(error.outcome).toBe("unknown"));
    await expect(direct.put(2, KEY)).rejects.toMatchObject({ code: "JOB_CANCELLED", id });
  },
  async "find and jobs"(direct, faulty) {
    const job = { id: await direct.put(1, KEY), state: "waiting", value: 1 };
    const found = await faulty(async (queue) => [await queue.find(KEY), await queue.jobs()]);
    expect(found).toMatchObject([job, { jobs: [job] }]);
  },
  async "work on a backlog"(direct, faulty, zk, fault) {
    const ids = await Promise.all([1, 2, 3].map((job) => direct.put(job)));
    const ran: string[] = [];
    await faulty(async (queue) => {
      await using _ = queue.work((_, { id }) => ran.push(id), FAST);
      await direct.drained();
    });
    // A job whose result is lost with its session runs again.
    expect((fault.startsWith("lose") ? ran : [...new Set(ran)]).toSorted(), fault).toEqual(ids);
    await until(
      "the locks are gone",
      async () => (await zk.exists(`${direct.path}/taken`))!.numChildren === 0,
      TIMEOUT_MS,
    );
  },
  cancel: cancelling(0),
  "cancel of a delayed job": cancelling(900_000),
  async pause(direct, faulty, zk) {
    await faulty((queue) => queue.pause({ identifier: "Ann" }));
    expect(await pauseOf(zk, direct)).toContain("Ann");
  },
  async resume(direct, faulty, zk) {
    await direct.pause();
    await faulty((queue) => queue.resume());
    expect(await pauseOf(zk, direct)).toBe("");
  },
  async "resume of a pause without a name"(direct, faulty, zk) {
    await zk.ensurePath(`${direct.path}/taken`);
    await zk.set(`${direct.path}/taken`, '{"pausedBy":"?","pausedAtMs":0}');
    await faulty((queue) => queue.resume());
    expect(await zk.get(`${direct.path}/taken`)).toMatchObject({
      data: { length: 31 },
      stat: { version: 2 },
    });
    expect(await pauseOf(zk, direct)).toBe("");
  },
  async "work through a pause"(direct, faulty) {
    await direct.pause();
    const id = await direct.put(1, KEY);
    let isResumed = false;
    const runs = new Set<string>();
    await faulty(async (queue) => {
      await using _ = queue.work((_, job) => runs.add(`${job.id} ${isResumed}`), FAST);
      await queue.size();
      isResumed = true;
      await direct.resume();
      await direct.drained();
    });
    expect([...runs]).toEqual([`${id} true`]);
  },
};

describe.each(["menagerie", "apache-3.9"] as const)("a worker queue on %s", (kind) => {
  const startWorld = sharedServer(kind);

  it.each(Object.entries(CASES))(
    "%s",
    async (_, run) => {
      await using world = await startWorld();
      await using tap = await startRequestTap(world.address);
      for (const fault of REQUEST_FAULTS)
        for (let request = 1, left = 0; left <= 0; request++) {
          await using zk = await connect(tap.address, { backoff: { initialMs: 5, maxMs: 20 } });
          const path = `${BASE}/${fault}-${request}`;
          left = request;
          tap.onRequest = () => (--left === 0 ? fault : undefined);
          await run(
            new WorkerQueue(world.zk, path, QUIET),
            (call) => call(new WorkerQueue(zk, path, QUIET)),
            world.zk,
            fault,
          );
          tap.onRequest = () => undefined;
          if (request === 1) expect(left).toBeLessThanOrEqual(0);
        }
    },
    TIMEOUT_MS,
  );
});
