// Kills, restart loops and wrong clocks in a fleet, on virtual time.
import { channel } from "node:diagnostics_channel";
import { EventEmitter } from "node:events";
import { describe, expect, it } from "vitest";
import type { MissedRunError, PartitionError, PartitionWorker } from "../../../src/recipes/index.ts";
import { abortOf, runScript } from "../../support/recipes/actor.ts";
import { TappedServer } from "../../support/recipes/contract/tapped-server.ts";
import { faultAt, resultOf, within } from "../../support/recipes/scenario.ts";

const PARTITIONS = Array.from({ length: 24 }, (_, n) => `p${n}`);
const MULTI = 14;

type Machine = ReturnType<TappedServer["connect"]>;

function disconnect(machine: Machine, forMs: number): void {
  machine.route.offlineUntilMs = machine.nowMs + forMs;
  machine.route.cut();
}

class World {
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

  async join(identifier: string, partitions = PARTITIONS): Promise<PartitionWorker> {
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

  async registry(Registry = this.observer.recipes.ServiceDiscovery<string[]>) {
    const services = await new Registry(this.observer.zk, "/services").start();
    for (const id of "cab") await services.register({ name: "web", id, address: id, payload: ["x"] });
    await this.observer.sleep(100);
    return services;
  }
}

function scenario(name: string, script: (world: World) => Promise<void>): void {
  it(name, async () => {
    const world = new World();
    await runScript(world.server.clock, 600_000, script(world));
  }, 60_000);
}

describe("PartitionWorker", () => {
  for (const victim of [0, 1, 3])
    scenario(`a deployment after worker ${victim} was killed stops only its partitions`, async (world) => {
      const workers = await world.joinFour();
      const { owned } = workers[victim]!;
      world.kill(workers[victim]!);
      for (const worker of workers.toSpliced(victim, 1)) {
        await worker.close();
        await world.join(worker.identifier);
        expect(await world.unownedAfter(2000)).toEqual(owned);
      }
      expect(world.reports).toContain("unresponsive");
      expect(await world.unownedAfter(35_000)).toEqual([]);
    });

  for (const [killed, leaving] of [
    [[0], [11]],
    [[1], [0]],
    [[0, 1, 2, 3, 4, 5, 6, 7, 8, 9], [11]],
    [
      [1, 2, 3, 4, 5, 6, 7, 8],
      [0, 9, 10],
    ],
  ] as const)
    scenario(`workers ${leaving} hand over promptly after ${killed} were killed`, async (world) => {
      const workers: PartitionWorker[] = [];
      for (let n = 0; n < 12; n++) workers.push(await world.join(`w${n}`));
      for (const at of killed) world.kill(workers[at]!);
      expect(await world.pauseMsOfClosing(...leaving.map((at) => workers[at]!))).toBeLessThan(200);
    });

  scenario("a planned stop is prompt beside a killed worker that once answered late", async (world) => {
    const workers = await world.joinFour();
    const victim = workers[3]!;
    for (const outageMs of [3000, 5000, 9000]) {
      world.cutOff(victim, outageMs);
      const visitor = await world.join(`visitor${outageMs}`);
      await world.observer.sleep(20_000);
      await visitor.close();
      await world.observer.sleep(60_000);
    }
    const { owned } = victim;
    world.kill(victim);
    await workers[2]!.close();
    expect(await world.unownedAfter(1000)).toEqual(owned);
  });

  for (const killed of [1, 2, 3])
    for (const secondMs of [150, 250, 350])
      scenario(
        `three stops hand over promptly beside ${killed} killed, the second at ${secondMs} ms`,
        async (world) => {
          const [, first, second, third] = await world.joinFour();
          const victims: PartitionWorker[] = [];
          for (let n = 0; n < killed; n++) victims.push(await world.join(`victim${n}`));
          for (const victim of victims) world.kill(victim);
          world.slowDown(third!, 100);
          void first!.close();
          await world.observer.sleep(secondMs);
          void world.observer.sleep(250).then(() => third!.close());
          const { owned } = second!;
          const closed = within(world.observer, 7000, second!.close());
          // The partitions pass through the slow worker at different times, so each has its own total.
          const samples: string[] = [];
          for (let ms = 0; ms < 7000; ms += 50) samples.push(...(await world.unownedAfter(50)));
          for (const partition of owned)
            expect(50 * samples.filter((each) => each === partition).length).toBeLessThan(1000);
          expect(await closed).toBe("ok");
        },
      );

  scenario("the last healthy worker hands over to a newcomer that waits for a killed one", async (world) => {
    const leaver = await world.join("a");
    world.kill(await world.join("b"));
    await world.join("c");
    expect(await world.pauseMsOfClosing(leaver)).toBeLessThan(200);
  });

  scenario("a whole group closes at once, also if each worker is closed twice", async (world) => {
    const workers = await world.joinFour();
    const { starts, observer } = world;
    for (const worker of workers) void worker.close();
    expect(await within(observer, 200, Promise.all(workers.map((worker) => worker.close())))).toBe("ok");
    expect([world.starts, world.reports]).toEqual([starts, []]);
    expect((await observer.zk.children("/group/owners")).children).toEqual([]);
  });

  scenario("a handover that gets no answers ends after eight seconds", async (world) => {
    const leaver = (await world.joinFour())[3]!;
    world.slowDown(leaver, 9000);
    void leaver.close();
    expect(await world.unownedAfter(7900)).toEqual([]);
    expect(await world.unownedAfter(200)).toHaveLength(6);
  });

  scenario("a close at any moment after a rejected and a repeated start leaves nothing", async (world) => {
    await world.join("a");
    for (let ms = 0; ms < 60; ms += 2) {
      const { recipes, zk, sleep, timers, id } = world.machine();
      const worker = new recipes.PartitionWorker(zk, "/group", {
        identifier: id,
        partitions: PARTITIONS,
        handler() {},
      });
      await zk.when("connected");
      expect(await resultOf(worker.start({ deadlineMs: 1 }))).toMatch("DeadlineError");
      const started = resultOf(worker.start());
      expect(await resultOf(worker.start())).toMatch("MisuseError");
      await sleep(ms);
      await Promise.race([worker.close(), worker.close()]);
      expect(await started).toMatch(/ok|ClosedError/);
      expect(await world.unownedAfter(100)).toEqual([]);
      expect([await zk.ephemerals(), timers.size]).toEqual([[], 0]);
    }
  });

  scenario("a newcomer replaces a killed planner", async (world) => {
    world.kill(await world.join("a", ["other"]));
    await world.join("b");
    expect(await world.unownedAfter(3000)).toEqual([]);
  });

  scenario("a planner that was replaced while it was alive stands again", async (world) => {
    await world.join("a");
    const second = await world.join("b");
    const { zk } = world.observer;
    for (const name of (await zk.children("/group/planner")).children)
      await zk.delete(`/group/planner/${name}`);
    await second.close();
    expect(await world.unownedAfter(500)).toEqual([]);
  });

  for (const change of ["join", "departure"])
    scenario(`a ${change} does not replace slow planners for ever`, async (world) => {
      const workers = await world.joinFour();
      const leaver = change === "departure" ? workers.pop() : undefined;
      for (const worker of workers) world.slowDown(worker, 600);
      if (leaver === undefined) workers.push(await world.join("e"));
      else void leaver.close();
      expect(await world.unownedAfter(30_000)).toEqual([]);
      expect(workers.map(({ owned }) => owned.length).sort()).toEqual(leaver ? [8, 8, 8] : [4, 5, 5, 5, 5]);
    });

  scenario("a join beside workers on probation moves only the newcomer's share", async (world) => {
    const planner = await world.join("a");
    const restart = () => Promise.all(["b", "c", "d"].map((name) => world.join(name)));
    for (let turn = 0; turn < 3; turn++) {
      const workers = await restart();
      await world.observer.sleep(10_000);
      for (const worker of workers) await worker.close();
    }
    await restart();
    await planner.close();
    expect(await world.unownedAfter(1000)).toEqual([]);
    expect(world.reports).toContain("restart-loop");
    const { starts } = world;
    expect((await world.join("e")).owned).toHaveLength(6);
    await world.observer.sleep(60_000);
    expect(world.starts - starts).toBe(6);
  });

  scenario("a deployment beside a crash loop stops no partition", async (world) => {
    const workers = await world.joinFour();
    const crash = async (): Promise<string[]> => {
      world.kill(await world.join("bad"));
      return world.unownedAfter(10_000);
    };
    for (let turn = 0; turn < 18; turn++) await crash();
    for (const worker of workers) {
      void worker.close();
      expect(await world.unownedAfter(500)).toEqual([]);
      await world.join(worker.identifier);
      expect(await crash()).toEqual([]);
    }
  });

  scenario("a worker in a restart loop gets only the partition that it alone lists", async (world) => {
    await world.joinFour();
    const restart = () => world.join("bad", [...PARTITIONS, "added"]);
    for (let turn = 0; turn < 3; turn++) await (await restart()).close();
    await world.observer.sleep(500);
    const { starts } = world;
    const worker = await restart();
    expect([worker.owned, world.starts]).toEqual([["added"], starts]);
    await world.observer.sleep(2000);
    expect(worker.owned).toHaveLength(5);
  });
});

describe("ServiceDiscovery", () => {
  scenario("picks begin in the order of the ids, and results may be modified", async (world) => {
    const services = await world.registry();
    services.instances("web")[0]!.payload.pop();
    const picks = Array<string>(4).fill("web").map(services.pick, services);
    expect(picks.map((each) => `${each!.id}${each!.payload.pop()}`)).toEqual(["ax", "bx", "cx", "ax"]);
    expect(() => new Set(["web"]).forEach(services.pick, services)).not.toThrow();
  });

  scenario("a subclass decides which instances are picked", async (world) => {
    class Zoned extends world.observer.recipes.ServiceDiscovery<string[]> {
      source = "east";
      override instances(name: string) {
        return super.instances(name).slice(1);
      }
      override pick(name: string, _zone?: string) {
        return super.pick(name);
      }
    }
    const services = await world.registry(Zoned);
    const picks = () => [1, 2, 3].map(() => services.pick("web")!.id).join("");
    expect(picks()).toBe("bcb");
    services.noteError(services.instances("web")[0]!);
    expect(picks()).toBe("ccc");
  });

  scenario("a registration after close lasts until the next close", async (world) => {
    const { zk } = world.observer;
    const services = await world.registry();
    await services.close();
    const registration = await services.register({ name: "web", id: "d", address: "d", payload: [] });
    await Promise.all([{ port: 81 }].map(registration.update, registration));
    expect((await zk.getText("/services/web/d")).value).toContain('"port":81');
    await services.close();
    expect(await zk.exists("/services/web/d")).toBeNull();
  });

  scenario("a dead instance is avoided although the healthy ones have failed too", async (world) => {
    const services = await world.registry();
    for (const instance of services.instances("web")) services.noteError(instance);
    const picks = Array.from({ length: 9 }, () => {
      const instance = services.pick("web")!;
      if (instance.id === "a") services.noteError(instance);
      return instance.id;
    });
    expect(picks.join("")).toBe("abcbcbcbc");
  });

  scenario("a shutdown during a short outage removes a STATIC instance", async (world) => {
    const machine = world.machine();
    const services = new machine.recipes.ServiceDiscovery(machine.zk, "/services");
    await services.register({ name: "web", id: "a", address: "a", serviceType: "STATIC" });
    disconnect(machine, 8000);
    await machine.sleep(100);
    await services.close();
    await machine.zk.close();
    expect(await world.observer.zk.exists("/services/web/a")).toBeNull();
  });
});

describe("ScheduledJob", () => {
  for (const [nextDue, reports] of [
    [2, []],
    [3, ["abandoned"]],
  ] as const)
    scenario(
      `after the claim of due time 2 is undone, run ${nextDue} reports [${reports}]`,
      async (world) => {
        const machine = world.machine();
        const leaving = world.job(machine);
        const staying = world.job(world.observer);
        await leaving.run(1, () => {});
        machine.route.onRequest = (frame) => {
          if (frame.readInt32BE(4) !== MULTI) return undefined;
          machine.route.onRequest = undefined;
          machine.route.offlineUntilMs = machine.nowMs + 1500;
          return "loseReply";
        };
        const result = leaving.run(2, () => {}).catch((error) => error.name);
        await machine.sleep(200);
        expect(await staying.run(2, () => {}, { deadlineMs: 100 })).toEqual({
          hasRun: false,
          reason: "claimed",
        });
        await leaving.close();
        expect(await result).toBe("ClosedError");
        await machine.sleep(5000);
        for (const due of [nextDue, 4]) expect((await staying.run(due, () => {})).hasRun).toBe(true);
        expect(world.reports).toEqual(reports);
      },
    );

  scenario("a claim that blocks future due times is reported, and others are not", async (world) => {
    const job = world.job(world.observer);
    const futureMs = Date.UTC(2100, 0);
    for (let n = 0; n < 70; n++) await job.run(n, () => {});
    for (let n = 0; n < 63; n++) await job.run(futureMs + 2 * n, () => {});
    expect(world.reports).toEqual([]);
    await job.run(futureMs + 2 * 63, () => {});
    expect(world.reports).toEqual(["clock"]);
  });

  scenario("a rival waits for the start of a run, and not for its end", async (world) => {
    const { sleep } = world.observer;
    const machine = world.machine();
    faultAt(machine, [MULTI], "loseReply", 1500);
    const running = world.job(machine).run(1, () => sleep(20_000));
    await sleep(200);
    const rival = world.job(world.observer).run(1, () => {});
    expect(await within(machine, 1000, rival)).toBe("pending");
    expect(await Promise.race([rival, sleep(5000)])).toEqual({ hasRun: false, reason: "claimed" });
    expect((await running).hasRun).toBe(true);
  });

  for (const every of [1, 2])
    scenario(`no due time is lost beside a fast clock that claims one in ${every}`, async (world) => {
      const fast = world.job(world.machine());
      const healthy = world.job(world.observer);
      const firstMs = world.server.clock.now().wallMs;
      const started: number[] = [];
      for (let n = 0; n < 400; n++) {
        if (n < 180 && n % every === 0)
          await fast.run(firstMs + (n + 200) * 1000, () => started.push(n + 200));
        await healthy.run(firstMs + n * 1000, () => started.push(n));
        await world.observer.sleep(firstMs + (n + 1) * 1000 - world.server.clock.now().wallMs);
      }
      expect(started.sort((a, b) => a - b)).toEqual(Array.from({ length: 400 }, (_, n) => n));
      expect(new Set(world.reports)).toEqual(new Set(["early"]));
    });

  scenario("a slow clock on the servers does not stop the job", async (world) => {
    const job = world.job(world.observer);
    for (const n of [...Array(40).keys(), -1, 40])
      expect((await job.run(Date.UTC(2100, 0) + n, () => {})).hasRun).toBe(true);
  });
});

const DUE = "2020-01-01T03:00:00.000Z";

/** Sends the messages of a background task's process, which waits five seconds. Resolves with whether the task starts. */
async function backgroundRun(world: World, { recipes, zk, sleep }: Machine): Promise<boolean> {
  const jobs = new recipes.CronCoordinator(zk, "/", {
    onError: (error) => world.reports.push((error as MissedRunError).reason),
  });
  const child = Object.assign(new EventEmitter(), {
    spawnfile: "node",
    spawnargs: ["node", "node-cron/dist/daemon.js"],
  });
  let isAllowed = false;
  channel("child_process").publish({ process: child });
  child.on("message", async ({ type, key }) => {
    if (type === "coordinator:shouldRun") isAllowed = await jobs.shouldRun(key).catch(() => false);
  });
  child.emit("spawn");
  child.emit("message", { type: "coordinator:shouldRun", key: `job:${DUE}` });
  await sleep(5000);
  if (!isAllowed) child.emit("message", { event: "execution:skipped", context: { date: DUE } });
  return isAllowed;
}

describe("CronCoordinator", () => {
  scenario("a background task that is skipped in an outage is reported", async (world) => {
    const machine = world.machine();
    await machine.zk.when("connected");
    disconnect(machine, 8000);
    expect(await backgroundRun(world, machine)).toBe(false);
    await machine.sleep(70_000);
    expect(world.reports).toEqual(["unavailable"]);
  });

  scenario("a rival runs the due time that a background task gave up before its start", async (world) => {
    const machine = world.machine();
    const rival = world.job(world.observer);
    await rival.run(1, () => {});
    faultAt(machine, [MULTI], "stall", 5400);
    expect(await backgroundRun(world, machine)).toBe(false);
    await machine.sleep(1000);
    expect((await rival.run(new Date(DUE), () => {})).hasRun).toBe(true);
  });
});
