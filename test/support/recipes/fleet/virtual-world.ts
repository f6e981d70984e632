import { expect, it } from "vitest";
import type {
  MissedRunError,
  PartitionError,
  PartitionWorker,
  PartitionWorkerOptions,
} from "../../../../src/recipes/index.ts";
import { abortOf, runScript } from "../actor.ts";
import { TappedServer } from "../contract/tapped-server.ts";
import { within } from "../scenario.ts";

export const PARTITIONS = Array.from({ length: 24 }, (_, n) => `p${n}`);
export const MULTI = 14;

export type Machine = ReturnType<TappedServer["connect"]>;

export function disconnect(machine: Machine, forMs: number): void {
  machine.route.offlineUntilMs = machine.nowMs + forMs;
  machine.route.cut();
}

export class World {
  readonly server = new TappedServer();
  readonly reports: string[] = [];
  readonly #alive = new Map<PartitionWorker, Machine>();
  #machines = 0;
  readonly observer = this.machine();
  /** How often a handler of one of the common partitions has started. */
  starts = 0;

  machine(): Machine {
    return this.server.connect(`m${this.#machines++}`, { sessionTimeoutMs: 30_000 });
  }

  async join(
    identifier: string,
    partitions = PARTITIONS,
    options: Partial<PartitionWorkerOptions> = {},
  ): Promise<PartitionWorker> {
    const machine = this.machine();
    const worker = new machine.recipes.PartitionWorker(machine.zk, "/group", {
      identifier,
      partitions,
      onError: (error) =>
        void (this.#alive.has(worker) && this.reports.push((error as PartitionError).problem)),
      handler: (partition, { signal }) => {
        if (PARTITIONS.includes(partition)) this.starts++;
        return abortOf(signal);
      },
      ...options,
    });
    this.#alive.set(worker, machine);
    await worker.start();
    await this.observer.sleep(400);
    return worker;
  }

  async joinFour(): Promise<PartitionWorker[]> {
    return [await this.join("a"), await this.join("b"), await this.join("c"), await this.join("d")];
  }

  cutOff(worker: PartitionWorker, forMs: number): void {
    disconnect(this.#alive.get(worker)!, forMs);
  }

  kill(worker: PartitionWorker): void {
    disconnect(this.#alive.get(worker)!, Number.POSITIVE_INFINITY);
    this.#alive.delete(worker);
  }

  /** Delays each message to and from a worker, as a slow link or a busy event loop does. */
  slowDown(worker: PartitionWorker, byMs: number): void {
    const machine = this.#alive.get(worker)!;
    Object.defineProperty(machine.route, "stalledUntilMs", { get: () => machine.nowMs + byMs });
  }

  async unownedAfter(ms: number): Promise<string[]> {
    await this.observer.sleep(ms);
    const owned = [...this.#alive.keys()].flatMap((worker) => worker.owned);
    return PARTITIONS.filter((partition) => !owned.includes(partition)).sort();
  }

  /** Closes workers, and resolves with the time for which any of their partitions had no owner. */
  async pauseMsOfClosing(...workers: PartitionWorker[]): Promise<number> {
    const owned = workers.flatMap((worker) => worker.owned);
    const closed = within(this.observer, 7000, Promise.all(workers.map((worker) => worker.close())));
    let pauseMs = 0;
    for (let ms = 0; ms < 7000; ms += 50)
      if ((await this.unownedAfter(50)).some((partition) => owned.includes(partition))) pauseMs += 50;
    expect(await closed).toBe("ok");
    return pauseMs;
  }

  job({ recipes, zk }: Machine) {
    return new recipes.ScheduledJob(zk, "/job", {
      onError: (error) => this.reports.push((error as MissedRunError).reason),
    });
  }

  async registry() {
    const { recipes, zk } = this.observer;
    const services = await new recipes.ServiceDiscovery<string[]>(zk, "/services").start();
    for (const id of "cab") await services.register({ name: "web", id, address: id, payload: ["x"] });
    await this.observer.sleep(100);
    return services;
  }
}

export function scenario(name: string, script: (world: World) => Promise<void>): void {
  it(name, async () => {
    const world = new World();
    await runScript(world.server.clock, 600_000, script(world));
  }, 60_000);
}
