// SEED replays one run, SEEDS sets their number, and RECIPES_CHECKOUT tests the queue of another checkout.
import { expect, it } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import type { Job } from "../../../../src/recipes/index.ts";
import { SimulatedServer } from "../../../support/core/simulated-server.ts";
import {
  ATTEMPTS_MAX,
  BACKOFF_MS,
  type ModelJob,
  type ModelWorker,
  QueueModel,
} from "../../../support/recipes/queue-model.ts";
import { SESSION_TIMEOUT_MS, WorkerProcess } from "../../../support/recipes/worker-process.ts";
import { IS_FULL_TIER } from "../../../support/suites/tiers.ts";

const { SEED, SEEDS = IS_FULL_TIER ? 30 : 8 } = process.env;
const seeds = SEED ? [Number(SEED)] : Array.from({ length: Number(SEEDS) }, (_, at) => at + 1);
const QUEUES = ["/mails", "/exports"];
/** The server rounds an expiry up to its next tick. */
const EXPIRY_MS = SESSION_TIMEOUT_MS + 2000;

interface Task {
  readonly index: number;
  readonly kind: "healthy" | "throwsTwice" | "hangsOnce" | "throws" | "crashes";
  readonly durationMs: number;
}

it.each(seeds)(
  "workers keep the order, make progress and complete every healthy job (SEED=%i)",
  async (seed) => {
    const rng = createPrng(seed);
    const clock = new VirtualClock();
    const draw = <const T>(...choices: T[]): T => choices[rng.below(choices.length)]!;
    const now = (): number => Math.floor(clock.now().elapsedMs);
    const server = new SimulatedServer(clock, rng);
    await server.start();
    const model = new QueueModel(now);
    const producer = new WorkerProcess(server, rng);
    const queues = QUEUES.map((path) => new producer.WorkerQueue<Task>(producer.client, path));
    const processes = new Set<WorkerProcess>();
    const tasks: Task[] = [];
    const succeeded = new Set<number>();

    function put(
      queue: (typeof queues)[number],
      kind: Task["kind"],
      durationMs: number,
      delayMs: number,
    ): void {
      const task = { index: tasks.length, kind, durationMs };
      const priority = draw(0, 100, 100, 100, 200);
      const dueMs = now() + delayMs;
      const name = `${queue.path} ${task.index} (${kind}, priority ${priority}, delay ${delayMs})`;
      tasks.push(task);
      model.jobs.push({
        name,
        queue: queue.path,
        priority,
        dueMs,
        attempts: 0,
        lastFailure: 0,
        availableMs: dueMs,
        isOver: false,
      });
      void queue.put(task, { priority, delayMs });
    }

    function startWorker(host: WorkerProcess, queue: string): void {
      const worker: ModelWorker = {
        queue,
        process: host,
        concurrency: draw(1, 2, 4),
        running: new Set(),
        busyMs: now(),
      };
      const started = new Map<string, ModelJob>();
      const handle = ({ index, kind, durationMs }: Task, { id, attempt, signal }: Job) =>
        new Promise<void>((resolve, reject) => {
          const job = model.jobs[index]!;
          started.set(id, job);
          model.started(worker, job, attempt);
          const fail = (): void => {
            cancel();
            if (signal.reason?.name !== "LostError") job.lastFailure = attempt;
            model.ended(worker, job, true);
            reject(new Error("failed"));
          };
          const cancel = host.after(durationMs, () => {
            if (kind === "crashes") return crash(host);
            if (kind === "hangsOnce" && attempt === 1) return;
            if (kind === "throws" || (kind === "throwsTwice" && attempt <= 2)) return fail();
            // No episode has more than two kills or one crashing job.
            if (kind === "healthy" && attempt > 3)
              model.violated("isolation", `${job.name} took ${attempt} attempts`);
            succeeded.add(index);
            model.ended(worker, job, false);
            resolve();
          });
          signal.addEventListener("abort", fail);
        });
      model.workers.add(worker);
      new host.WorkerQueue<Task>(host.client, queue, {
        onError: (error) => model.violated("error", String(error)),
      })
        .work(handle, {
          concurrency: worker.concurrency,
          attemptsMax: ATTEMPTS_MAX,
          backoff: { initialMs: BACKOFF_MS, maxMs: BACKOFF_MS },
          timeoutMs: ({ kind, durationMs }) => (kind === "hangsOnce" ? durationMs + 500 : undefined),
        })
        .on(({ type, id }) => {
          if (type !== "failed" && started.has(id)) started.get(id)!.isOver = true;
        });
    }

    function startProcess(): void {
      const host = new WorkerProcess(server, rng);
      processes.add(host);
      for (const queue of QUEUES) startWorker(host, queue);
    }

    function crash(host: WorkerProcess): void {
      host.crash();
      processes.delete(host);
      for (const worker of model.workers) {
        if (worker.process !== host) continue;
        for (const job of worker.running) model.ended(worker, job, true);
        model.workers.delete(worker);
      }
      model.disturbed(EXPIRY_MS);
      startProcess();
    }

    async function run(forMs: number): Promise<void> {
      for (let ms = 0; ms < forMs; ms += 500) {
        // A crash can lose the event of a dead letter.
        if (model.exhausted.length > 0)
          void deadLetters().then((dead) => dead.map((index) => (model.jobs[index]!.isOver = true)));
        await clock.advance(500);
        model.checkProgress();
      }
    }

    async function deadLetters(): Promise<number[]> {
      const letters = await Promise.all(queues.map((queue) => queue.deadLetters()));
      return letters.flat().map(({ value }) => value!.index);
    }

    async function burst(): Promise<void> {
      const queue = draw(...queues);
      const delays = draw([0], [100], [0, 0, 100, 4000]);
      for (let left = draw(3, 8, 22); left > 0; left--) {
        const kind = rng.below(5) > 0 ? "healthy" : draw("throwsTwice", "throwsTwice", "hangsOnce", "throws");
        put(queue, kind, draw(10, 500, 1500), draw(...delays));
      }
      await run(draw(500, 2000));
    }

    const putLongJobs = () => queues.map((queue) => put(queue, "healthy", draw(5000, 20_000), draw(0, 100)));
    const episodes = [
      async function backlog() {
        for (let left = 3; left > 0; left--) await burst();
      },
      async function outage() {
        if (draw(true, false)) await burst();
        const forMs = draw(500, 500, EXPIRY_MS + 1000);
        for (const host of processes) host.disconnect(forMs);
        model.disturbed(forMs);
        for (const queue of queues) put(queue, "healthy", 10, draw(0, 100, 2000));
      },
      async function kills() {
        putLongJobs();
        for (const afterMs of [1000, EXPIRY_MS + 1000]) {
          await run(afterMs);
          for (const host of [...processes]) crash(host);
        }
        await run(EXPIRY_MS + 1000);
        await burst();
      },
      async function poison() {
        putLongJobs();
        put(draw(...queues), "crashes", draw(10, 1000, 3000), draw(0, 100));
        await run(draw(500, 30_000));
        await burst();
      },
    ];

    for (let left = draw(1, 1, 2); left > 0; left--) startProcess();
    await run(1000);
    // The queues drain after each episode, because enough unrelated faults make any job a dead letter.
    for (let left = 4; left > 0; left--) {
      await draw(...episodes)();
      await run(1000);
      let isDrained = false;
      void Promise.all(queues.map((queue) => queue.drained())).then(() => (isDrained = true));
      for (const endMs = now() + 300_000; !isDrained && now() < endMs;) await run(500);
      expect(model.violations).toEqual({});
      expect(isDrained).toBe(true);
      for (const job of model.jobs) job.isOver = true;
    }

    const bad = new Set(
      tasks.filter(({ kind }) => kind === "throws" || kind === "crashes").map(({ index }) => index),
    );
    expect((await clock.runUntil(deadLetters())).sort((a, b) => a - b)).toEqual([...bad]);
    expect(succeeded.size).toBe(tasks.length - bad.size);
  },
);
