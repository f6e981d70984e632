import { describe, expect } from "vitest";
import type { Job } from "../../../../src/recipes/index.ts";
import { offline, type Process, scenario } from "../../../support/recipes/scenario.ts";

/** With "grace", a worker that holds a lock would send requests to confirm its session. */
const OPTIONS = { concurrency: 2, backoff: { initialMs: 1, maxMs: 1 }, onSuspended: "stop" } as const;
const LONG_MS = 60_000;

const queueOf = ({ recipes, zk, onError }: Process) => new recipes.WorkerQueue<string>(zk, "/q", { onError });

describe.each([
  { kind: "suspect", interruptions: 2, attemptsMax: 5, delayMs: 0 },
  { kind: "delayed suspect", interruptions: 2, attemptsMax: 5, delayMs: 1 },
  { kind: "job that needs an extra attempt", interruptions: 1, attemptsMax: 1, delayMs: 0 },
])("a $kind that meets a busy worker", ({ interruptions, attemptsMax, delayMs }) => {
  /** Leaves `a` with a long job, a free slot and the suspect, behind which another job waits. */
  async function prepare(a: Process, b: Process) {
    const started: string[] = [];
    const work = (process: Process) =>
      queueOf(process).work(
        async (name) => {
          started.push(`${process.id} ${name}`);
          await process.sleep(name === "long" ? LONG_MS : 5000);
        },
        { ...OPTIONS, attemptsMax },
      );
    await queueOf(b).put("suspect", { delayMs });
    for (let left = interruptions; left > 0; left--) {
      const interrupt = async (_: string, { id }: Job): Promise<void> => {
        void worker.stop();
        await b.zk.delete(`/q${delayMs > 0 ? "/delayed" : ""}/taken/${id}`);
      };
      const worker = queueOf(b).work(interrupt, { ...OPTIONS, attemptsMax });
      await b.sleep(1000);
    }
    await queueOf(b).put("long", { priority: 0 });
    await queueOf(b).put("next");
    const worker = work(a);
    await a.sleep(1000);
    expect(started).toEqual(["a long"]);
    return { started, work, worker };
  }

  scenario("delays no job that another busy worker has room for", async (a, b) => {
    const { started, work } = await prepare(a, b);
    await queueOf(b).put("long", { priority: 0 });
    work(b);
    await a.sleep(1000);
    expect(started).toEqual(["a long", "b long", "b next"]);
    await a.sleep(LONG_MS);
    expect(started.slice(3)).toEqual(["a suspect"]);
  });

  scenario("keeps its turn if there is no other worker", async (a, b) => {
    const { started } = await prepare(a, b);
    await queueOf(b).put("urgent", { priority: 0 });
    const { requests } = a.route;
    await a.sleep(LONG_MS - 2000);
    expect(a.route.requests).toBe(requests);
    await a.sleep(3000);
    expect(started).toEqual(["a long", "a suspect"]);
  });

  scenario("starts after an outage that ends the worker's session", async (a, b) => {
    const { started } = await prepare(a, b);
    await offline(a, 40_000);
    await queueOf(b).drained();
    expect(started.filter((each) => each === "a suspect")).toHaveLength(1);
  });

  scenario("is left to the process's next worker after a stop", async (a, b) => {
    const { started, work, worker } = await prepare(a, b);
    await worker.stop();
    expect(started).toEqual(["a long"]);
    work(a);
    await a.sleep(1000);
    expect(started).toEqual(["a long", "a suspect"]);
    expect(a.reports).toEqual([]);
  });
});
