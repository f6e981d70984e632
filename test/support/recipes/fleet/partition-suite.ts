import { once } from "node:events";
import { expect, test } from "vitest";
import {
  type PartitionError,
  PartitionWorker,
  type PartitionWorkerOptions,
} from "../../../../src/recipes/index.ts";
import { Fleet, gate, type Machine, soon } from "./fleet.ts";

export const namesOf = (length: number, from = 0): string[] =>
  Array.from({ length }, (_, n) => `p${from + n}`);

type Joined = Machine & { readonly worker: PartitionWorker };

/** Workers whose handlers record their starts and stops, and every overlap or token that does not rise. */
class Group extends Fleet {
  readonly violations: string[] = [];
  readonly stops: string[] = [];
  readonly running = new Set<string>();
  readonly #tokens = new Map<string, number>();

  async join(options: Partial<PartitionWorkerOptions> = {}): Promise<Joined> {
    const machine = await this.machine();
    const { handler = (_, { signal }) => once(signal, "abort") } = options;
    const worker = new PartitionWorker(machine.zk, this.path, {
      partitions: namesOf(12),
      onError: this.onError,
      ...options,
      handler: async (partition, hold) => {
        if (this.running.has(partition)) this.violations.push(`${partition} overlaps`);
        if (hold.fencingToken <= (this.#tokens.get(partition) ?? 0))
          this.violations.push(`${partition} has an old token`);
        this.#tokens.set(partition, hold.fencingToken);
        this.running.add(partition);
        try {
          await handler(partition, hold);
        } finally {
          this.running.delete(partition);
          this.stops.push(partition);
        }
      },
    });
    return { ...machine, worker: await worker.start() };
  }

  async loads(members: readonly Joined[], expected: readonly number[]): Promise<void> {
    await expect
      .poll(() => members.map(({ worker }) => worker.owned.length), { timeout: 45_000, interval: 2 })
      .toEqual(expected);
    expect(this.violations).toEqual([]);
  }

  reported(problem: PartitionError["problem"], partition?: string): Promise<PartitionError> {
    return soon(problem, () =>
      (this.errors as PartitionError[]).find(
        (error) => error.problem === problem && (partition === undefined || error.partition === partition),
      ),
    );
  }
}

export function partitionSuite(address: () => string): void {
  test("a rolling deployment interrupts only the partitions that move", async () => {
    const group = new Group(address());
    const members = [await group.join(), await group.join(), await group.join()];
    await group.loads(members, [4, 4, 4]);
    for (let step = 0; step < 3; step++) {
      group.stops.length = 0;
      members.push(await group.join());
      await group.loads(members, [3, 3, 3, 3]);
      expect(group.stops.splice(0).sort()).toEqual(members[3]!.worker.owned);
      const { worker } = members.shift()!;
      const { owned } = worker;
      await worker.close();
      await group.loads(members, [4, 4, 4]);
      expect(group.stops.sort()).toEqual(owned);
    }
    expect(group.errors).toEqual([]);
    for (const { worker } of members) await worker.close();
    for (const name of ["assignments", "owners"])
      expect((await members[0]!.zk.children(`${group.path}/${name}`)).children).toEqual([]);
  });

  test("a handler that hangs keeps only its own partition, even past close and its own release", async () => {
    const group = new Group(address());
    const stuck = gate();
    const a = await group.join({
      stopTimeoutMs: 1,
      handler: (name, hold) =>
        name === "p0" ? hold.release().then(() => stuck.opened) : once(hold.signal, "abort"),
    });
    await group.loads([a], [12]);
    const b = await group.join();
    await a.worker.close();
    await group.loads([b], [11]);
    expect(b.worker.owned).not.toContain("p0");
    // A pause of the process can make the other handlers miss the short timeout too.
    await group.reported("handler-stuck", "p0");
    stuck.open();
    await group.loads([b], [12]);
  });

  test("a handler that throws starts again alone, and one that returns keeps its partition", async () => {
    const group = new Group(address());
    const cause = new Error("no database");
    let attempts = 0;
    const a = await group.join({
      handler(name) {
        if (name === "p3" && ++attempts < 3) throw cause;
      },
    });
    await soon("the third attempt", () => attempts === 3);
    await group.loads([a], [12]);
    expect(group.stops).toHaveLength(14);
    expect(await group.reported("handler-failed")).toMatchObject({ partition: "p3", cause });
  });

  test("workers with different lists serve all of both, and twins get a share each", async () => {
    const group = new Group(address());
    const a = await group.join({ identifier: "twin" });
    const b = await group.join({ identifier: "twin", partitions: namesOf(12, 4) });
    await group.loads([a, b], [8, 8]);
    await group.reported("different-partitions");
    await group.reported("same-identifier");
    await a.worker.close();
    await group.loads([b], [12]);
    expect([...group.running].sort()).toEqual(namesOf(12, 4).sort());
  });

  test("the sessions that a crashing worker leaves behind collect no partitions", async () => {
    const group = new Group(address());
    const healthy = [await group.join(), await group.join()];
    const first = await group.join();
    await group.loads([...healthy, first], [4, 4, 4]);
    await first.disconnect();
    await soon("its handlers have stopped", () => group.running.size === 8);
    group.stops.length = 0;
    for (let restart = 0; restart < 5; restart++) await (await group.join()).disconnect();
    const repaired = await group.join();
    await group.reported("unresponsive");
    expect(group.stops).toEqual([]);
    await first.expire();
    await group.loads([...healthy, repaired], [4, 4, 4]);
  });

  test("partitions stay through a connection loss, and move when the planner's session expires", async () => {
    const group = new Group(address());
    const a = await group.join({ onSuspended: "stop" });
    const b = await group.join();
    await group.loads([a, b], [6, 6]);
    const { owned } = a.worker;
    await a.disconnect();
    await group.loads([a, b], [0, 6]);
    a.proxy.heal();
    await group.loads([a, b], [6, 6]);
    expect(a.worker.owned).toEqual(owned);
    await a.disconnect();
    await a.expire();
    await group.loads([a, b], [0, 12]);
    a.proxy.heal();
    await group.loads([a, b], [6, 6]);
  });

  test("a handler may close its own worker", async () => {
    const group = new Group(address());
    const joining: Promise<Joined> = group.join({
      partitions: ["p0"],
      stopTimeoutMs: 1,
      handler: async () => (await joining).worker.close(),
    });
    await soon("the handler has returned", () => group.stops.length === 1);
    await group.loads([await joining, await group.join({ partitions: ["p0"] })], [0, 1]);
  });
}
