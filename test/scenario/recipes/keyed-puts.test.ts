import { expect, it, onTestFinished } from "vitest";
import { inParallel } from "../../../src/base/concurrency.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { connect } from "../../../src/client/index.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { startTestEnsemble, startTestServer } from "../../../src/testing/index.ts";
import { QUIET } from "../../support/applications.ts";
import { startRequestTap } from "../../support/recipes/request-tap.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";

const JOBS = IS_FULL_TIER ? 10_000 : 500;
const KILLS = IS_FULL_TIER ? 9 : 2;
const CLIENT = { sessionTimeoutMs: 60_000, backoff: { initialMs: 5, maxMs: 20 } };

it(`${JOBS} keyed puts give as many jobs, with lost replies, killed leaders and a fast worker`, async () => {
  await using ensemble = await startTestEnsemble();
  const rng = createPrng(1);
  let losses = 0;
  const addresses: string[] = [];
  for (const sid of ensemble.sids) {
    const tap = await startRequestTap(ensemble.server(sid).connectString);
    onTestFinished(async () => await tap[Symbol.asyncDispose]());
    tap.onRequest = () => (rng.below(200) === 0 && ++losses ? "loseReply" : undefined);
    addresses.push(tap.address);
  }
  await using one = await connect(addresses.join(), CLIENT);
  await using other = await connect(addresses.join(), CLIENT);
  const producers = [one, other].map((zk) => new WorkerQueue<number>(zk, "/jobs"));
  const queue = new WorkerQueue<number>(await ensemble.connect(CLIENT), "/jobs", QUIET);
  // A killed leader can repeat an attempt, so the jobs are told apart by their ids.
  const valueOfJob = new Map<string, number>();
  await using _ = queue.work((value, { id }) => valueOfJob.set(id, value), {
    concurrency: 64,
    attemptsMax: 100,
    backoff: { initialMs: 1, maxMs: 10 },
  });
  const replaceLeader = async (): Promise<void> => {
    const leader = await ensemble.leader();
    await ensemble.kill(leader);
    await ensemble.leader();
    await ensemble.restart(leader);
    await ensemble.ready();
  };
  const values = Array.from({ length: JOBS }, (_, value) => value);
  const put = (value: number, by: number) => producers[by % 2]!.put(value, { key: `job ${value}` });
  const killedAt = Array.from({ length: KILLS }, (_, at) => Math.floor(((at + 1) * JOBS) / (KILLS + 1)));
  let faults = Promise.resolve();
  const ids = await inParallel(
    values,
    async (value) => {
      if (killedAt.includes(value)) await (faults = faults.then(replaceLeader));
      return put(value, value);
    },
    32,
  );
  await queue.drained();
  expect(await inParallel(values, (value) => put(value, value + 1), 32)).toEqual(ids);
  await queue.drained();
  expect(valueOfJob.size).toBe(JOBS);
  expect(ids.map((id) => valueOfJob.get(id))).toEqual(values);
  expect(losses).toBeGreaterThan(JOBS / 100);
});

it("advanceClock lets a key expire once its worker has stopped", async () => {
  await using server = await startTestServer();
  const put = async () => {
    await using zk = await server.connect();
    const queue = new WorkerQueue(zk, "/jobs");
    const id = await queue.put(1, { key: "order 17" });
    await using _ = queue.work(() => {});
    await queue.drained();
    return id;
  };
  const id = await put();
  await server.advanceClock("5m");
  expect(await put()).toBe(id);
  await server.advanceClock("6m");
  expect(await put()).not.toBe(id);
});
