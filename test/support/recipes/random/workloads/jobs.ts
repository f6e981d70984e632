import { expect } from "vitest";
import { op } from "../../../../../src/client/index.ts";
import type { Actor } from "../../actor.ts";
import type { Workloads } from "../random-run.ts";

const PATH = "/recipe";
const open = ({ recipes, zk }: Actor) => new recipes.WorkerQueue<string>(zk, PATH, { onError() {} });

export const WORKLOADS: Workloads = {
  /** A job is its key. Workers lose their sessions, or are killed, in the middle of attempts. */
  async "WorkerQueue with cancelled and replaced jobs"(run) {
    const keyOf = new Map<string, string>();
    const [started, succeeded, cancelled] = [new Set<string>(), new Set<string>(), new Set<string>()];
    /** The jobs that a call may have removed. */
    const removable = new Set<string>();
    const tokens = new Map<string, number>();
    const wrong: string[] = [];
    const running = new Map<Actor, number>();
    const work = (actor: Actor) => {
      const handler = async (key: string, { id, fencingToken }: { id: string; fencingToken: unknown }) => {
        if ((keyOf.get(id) ?? key) !== key) wrong.push(`${id} has the data of another job`);
        if (tokens.get(id) === Number(fencingToken)) wrong.push(`${id} has had a token twice`);
        keyOf.set(id, key);
        tokens.set(id, Number(fencingToken));
        started.add(id);
        running.set(actor, (running.get(actor) ?? 0) + 1);
        if (run.draw(true, false)) await run.work(actor);
        running.set(actor, running.get(actor)! - 1);
        if (run.rng.below(5) === 0) throw new Error("failed");
        succeeded.add(id);
      };
      const worker = open(actor).work(handler, {
        concurrency: 4,
        attemptsMax: 100,
        backoff: { initialMs: 50, maxMs: 200 },
      });
      worker.on(() => {});
      return worker;
    };
    const workers = run.actors.map(work);
    let killedAttempts = 0;
    const killOne = async ({ sleep }: Actor): Promise<void> => {
      const victim = run.spawn();
      work(victim);
      await sleep(run.rng.below(2000));
      for (let ms = 0; ms < 2000 && !running.get(victim); ms += 5) await sleep(5);
      killedAttempts += running.get(victim) ?? 0;
      run.kill(victim);
    };
    const untouched = new Set<string>();
    let count = 0;
    const step = async (actor: Actor): Promise<void> => {
      const queue = open(actor);
      const key = `key ${Math.max(0, Math.floor(++count / 3) - run.rng.below(4))}`;
      const options = { key, delayMs: run.draw(0, 0, 300, 2000), ...run.limits(actor) };
      const job = await queue.find({ key }, run.limits(actor));
      const action = job === undefined ? "put" : run.draw("put", "cancel", "replace", "replace");
      if (action !== "put") removable.add(job!.id);
      if (action !== "cancel")
        keyOf.set(
          await queue.put(key, { ...options, replaces: action === "put" ? undefined : job!.id }),
          key,
        );
      else {
        const { isCancelled, state } = await queue.cancel(job!.id, run.limits(actor));
        if (isCancelled) cancelled.add(job!.id);
        if (isCancelled && state === "waiting") untouched.add(job!.id);
      }
    };
    // Each reading of one server's tree is a state that has existed.
    const checkKeys = async ({ zk }: Actor): Promise<void> => {
      const lanes = [`${PATH}/entries`, `${PATH}/delayed/entries`];
      const listings = await zk.multiRead(lanes.map((path) => op.children(path))).catch(() => []);
      const ids = listings.flatMap((each) => (each.isOk ? each.children : []));
      const keys = ids.flatMap((id) => keyOf.get(id) ?? []);
      if (new Set(keys).size < keys.length) wrong.push(`a key has two of the jobs ${ids}`);
    };
    await Promise.all([
      run.repeat((actor) =>
        step(actor).catch((error) => (error.name === "JobError" ? undefined : Promise.reject(error))),
      ),
      run.repeat(checkKeys, [run.observer]),
      run.repeat(killOne, [run.observer]),
      run.healed,
    ]);
    await open(run.observer).drained();
    await Promise.all(workers.map((worker) => worker.stop()));
    expect(wrong).toEqual([]);
    expect(succeeded.size).toBeGreaterThan(5);
    expect(killedAttempts).toBeGreaterThan(0);
    expect(
      [...untouched].filter((id) => started.has(id)),
      "started although cancelled",
    ).toEqual([]);
    expect(
      [...keyOf.keys()].filter((id) => !succeeded.has(id) && !removable.has(id)),
      "lost",
    ).toEqual([]);
    for (const key of new Set(keyOf.values())) {
      const { id, state } = (await open(run.observer).find({ key }))!;
      // A replaced job has a successor, so the last job of a key has either run or been cancelled.
      expect(
        state === "cancelled" ? removable.has(id) : succeeded.has(id) && !cancelled.has(id),
        `${key}: ${id} is ${state}`,
      ).toBe(true);
    }
  },
};
