import type { Rng } from "../../../src/base/ports.ts";

/**
 * The pending I/O of a cluster. Without a random generator, tasks run in the order in which they were added. With one,
 * only the tasks of the same queue stay in order.
 */
export class IoSchedule {
  /** Queues that make no progress in a random order. */
  readonly stalled = new Set<string>();
  readonly rng: Rng | undefined;
  #tasks: { readonly queue: string | undefined; readonly run: () => void }[] = [];

  constructor(rng: Rng | undefined) {
    this.rng = rng;
  }

  add(run: () => void, queue?: string): void {
    this.#tasks.push({ queue, run });
  }

  /** In a random order, drops the queue's tasks. In order, they count as already sent. */
  discard(queue: string): void {
    if (this.rng !== undefined) this.#tasks = this.#tasks.filter((task) => task.queue !== queue);
  }

  /** Runs one task, and returns whether there was one. */
  runNext(): boolean {
    const at = this.rng === undefined ? 0 : this.#pick(this.rng);
    const [task] = at === undefined ? [] : this.#tasks.splice(at, 1);
    task?.run();
    return task !== undefined;
  }

  #pick(rng: Rng): number | undefined {
    const blocked = new Set(this.stalled);
    const runnable: number[] = [];
    for (const [at, { queue }] of this.#tasks.entries()) {
      if (queue === undefined || !blocked.has(queue)) runnable.push(at);
      if (queue !== undefined) blocked.add(queue);
    }
    return runnable.length === 0 ? undefined : runnable[rng.below(runnable.length)];
  }
}
