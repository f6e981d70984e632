import { expect } from "vitest";
import type { Hold, PartitionWorker, Registration } from "../../../../../src/recipes/index.ts";
import { type Actor, abortOf } from "../../actor.ts";
import type { RandomRun, Workloads } from "../random-run.ts";

const PATH = "/recipe";
const PARTITIONS = Array.from({ length: 10 }, (_, n) => `p${n}`);
const PERIOD_MS = 400;

/** Checks that work on one name starts only after the previous work has returned or its session has ended. */
class Turns {
  readonly violations: string[] = [];
  readonly #latest = new Map<string, { readonly hold: Hold; hasReturned: boolean }>();
  /** The sessions whose work was overtaken. A client learns of an expiry later than its successor does. */
  readonly #overtaken: Hold[] = [];

  async take(name: string, hold: Hold, work: () => Promise<unknown>): Promise<void> {
    const before = this.#latest.get(name);
    if (before?.hasReturned === false) this.#overtaken.push(before.hold);
    if (before?.hold.isHeld) this.violations.push(`${name} has two holders`);
    if (before && before.hold.fencingToken >= hold.fencingToken)
      this.violations.push(`${name} has an old token`);
    const turn = { hold, hasReturned: false };
    this.#latest.set(name, turn);
    await work().finally(() => (turn.hasReturned = true));
  }

  check(): void {
    expect(this.violations).toEqual([]);
    expect(this.#overtaken.filter(({ isOurSession }) => isOurSession).map(({ path }) => path)).toEqual([]);
  }
}

function workerOf(
  run: RandomRun,
  actor: Actor,
  turns: Turns,
  partitions: readonly string[],
): PartitionWorker {
  return new actor.recipes.PartitionWorker(actor.zk, PATH, {
    partitions,
    identifier: run.draw(actor.id, actor.id, "twin"),
    stopTimeoutMs: 1000,
    handler: (partition, hold) =>
      turns.take(partition, hold, async () => {
        if (run.hasFaults && run.rng.below(10) === 0) throw new Error("a handler's own failure");
        await abortOf(hold.signal);
        await run.work(actor);
      }),
  });
}

export const WORKLOADS: Workloads = {
  async PartitionWorker(run) {
    const turns = new Turns();
    const restarting = run.actors.slice(2);
    const start = (actor: Actor) => workerOf(run, actor, turns, PARTITIONS).start();
    const lasting = run.actors.slice(0, 2).map(start);
    await run.repeat(async (actor) => {
      const partitions = run.draw(PARTITIONS, [...PARTITIONS.slice(3), "extra"]);
      await using _worker = await workerOf(run, actor, turns, partitions).start(run.limits(actor));
      await actor.sleep(run.rng.below(run.draw(50, 3000)));
    }, restarting);
    const workers = await Promise.all([...lasting, ...restarting.map(start)]);
    await run.healed;
    // A worker that has kept restarting waits twice as long as it used to last.
    await run.observer.sleep(15_000);
    expect(workers.flatMap(({ owned }) => owned).sort()).toEqual(PARTITIONS);
    expect(workers.map(({ owned }) => owned.length).sort()).toEqual([2, 2, 3, 3]);
    await Promise.all(workers.map((worker) => worker.close()));
    turns.check();
  },

  async ScheduledJob(run) {
    const turns = new Turns();
    const started: number[] = [];
    const results: Promise<unknown>[] = [];
    const machines = run.actors.map((actor) => ({
      actor,
      job: new actor.recipes.ScheduledJob(actor.zk, PATH, { identifier: actor.id }),
      skewMs: run.rng.below(3 * PERIOD_MS),
    }));
    const fire = ({ actor, job }: (typeof machines)[number], due: number, wait = {}) =>
      job.run(
        due,
        (hold) => turns.take("the job", hold, () => Promise.all([started.push(due), run.work(actor)])),
        wait,
      );
    let resolved = 0;
    await run.repeat(async (actor) => {
      const machine = machines[run.actors.indexOf(actor)]!;
      const due = Math.floor((actor.nowMs + machine.skewMs) / PERIOD_MS);
      // A scheduler does not wait for the previous call.
      results.push(
        fire(machine, due, run.limits(actor)).then(
          ({ hasRun }) => hasRun && resolved++,
          (error) => {
            // The work has run, but its hold was lost before it returned.
            if (error.name === "LostError") resolved++;
            else if (!["DeadlineError", "AbortError"].includes(error.name))
              turns.violations.push(String(error));
          },
        ),
      );
    });
    await Promise.all([...results, run.healed]);
    expect(started).toEqual([...new Set(started)]);
    expect(started).toHaveLength(resolved);
    expect(resolved).toBeGreaterThan(2);
    for (const [at, machine] of machines.entries()) expect((await fire(machine, 1e6 + at)).hasRun).toBe(true);
    await Promise.all(machines.map(({ job }) => job.close()));
    turns.check();
  },

  async ServiceDiscovery(run) {
    const registries = run.actors.map(({ recipes, zk }) => new recipes.ServiceDiscovery(zk, PATH));
    const fromEvents = registries.map((services) => {
      const ports = new Map<string, number | null>();
      services.on(
        ({ type, instance }) =>
          instance &&
          (type === "removed" ? ports.delete(instance.id) : ports.set(instance.id, instance.port)),
      );
      return ports;
    });
    const registered = new Map<string, Registration>();
    await run.repeat(async (actor) => {
      const services = registries[run.actors.indexOf(actor)]!;
      const id = `${actor.id}-${run.rng.below(3)}`;
      const port = run.rng.below(65_536);
      const registration = registered.get(id);
      if (services.instanceSource === undefined) await services.start(run.limits(actor));
      else if (registration === undefined)
        registered.set(
          id,
          await services.register({ name: "web", id, address: id, port }, run.limits(actor)),
        );
      else if (run.draw(true, false)) await registration.update({ port }, run.limits(actor));
      else if (registered.delete(id)) await registration.unregister();
    });
    await run.healed;
    const expected = new Map([...registered].map(([id, { instance }]) => [id, instance.port]));
    for (const [at, services] of registries.entries()) {
      if (services.instanceSource === undefined) await services.start();
      expect(new Map(services.instances("web").map(({ id, port }) => [id, port]))).toEqual(expected);
      expect(fromEvents[at]).toEqual(expected);
    }
    await Promise.all(registries.map((services) => services.close()));
  },
};
