import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { balance } from "../../../../src/recipes/partitions/balance.ts";
import {
  type Assignment,
  NO_ASSIGNMENT,
  type WorkerStatus,
} from "../../../../src/recipes/partitions/layout.ts";
import { type Decision, type Member, Plan } from "../../../../src/recipes/partitions/plan.ts";
import { Quarantine } from "../../../../src/recipes/partitions/quarantine.ts";

const listOf = (length: number): Set<string> => new Set(Array.from({ length }, (_, n) => `p${n}`));

describe("balance", () => {
  test("keeps loads within one, and moves only the share of the worker that joins or leaves", async () => {
    await fc.assert(
      fc.property(
        fc.nat(200),
        fc.array(fc.option(fc.nat(), { freq: 2 }), { maxLength: 40, size: "max" }),
        (size, steps) => {
          const accepted = listOf(size);
          let loads = [[...accepted]];
          for (const leaver of steps) {
            const isJoin = leaver === null || loads.length === 1;
            const before = isJoin ? [...loads, []] : loads.toSpliced(leaver % loads.length, 1);
            loads = balance(before.map((partitions) => ({ partitions, accepted })));
            const moved = before.flatMap((old, at) => old.filter((name) => !loads[at]!.includes(name)));
            expect(moved.sort()).toEqual(isJoin ? loads.at(-1)!.toSorted() : []);
            expect(loads.flat().sort()).toEqual([...accepted].sort());
            const sizes = loads.map(({ length }) => length);
            expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
          }
        },
      ),
    );
  });

  test("repairs any assignment of workers with different lists, and then leaves it alone", async () => {
    const names = fc.subarray([...listOf(20)]);
    const share = fc.record({ partitions: names, accepted: names.map((list) => new Set(list)) });
    await fc.assert(
      fc.property(fc.array(share), (shares) => {
        const loads = balance(shares);
        expect(loads.flat().sort()).toEqual(
          [...new Set(shares.flatMap(({ accepted }) => [...accepted]))].sort(),
        );
        expect(loads.flatMap((load, at) => load.filter((name) => !shares[at]!.accepted.has(name)))).toEqual(
          [],
        );
        expect(balance(shares.map(({ accepted }, at) => ({ accepted, partitions: loads[at]! })))).toEqual(
          loads,
        );
      }),
    );
  });
});

/** Three healthy workers with 64 partitions, on a virtual clock. */
class Group {
  members: Member[] = [];
  readonly killed = new Set<string>();
  readonly problems = new Set<string>();
  readonly #plan = new Plan();
  readonly #accepted = listOf(64);
  #nowMs = 0;

  constructor() {
    for (const id of ["a", "b", "c"]) this.join(id, id);
  }

  join(id: string, identifier?: string): void {
    const status = {
      identifier: identifier ?? id,
      isNamed: identifier !== undefined,
      host: "host",
      answered: 0,
      notices: [],
    };
    this.members.push({ id, status, accepted: this.#accepted, assignment: NO_ASSIGNMENT });
    this.pass(0);
  }

  leave(id: string): void {
    this.members = this.members.filter((member) => member.id !== id);
    this.pass(0);
  }

  pass(ms: number): void {
    this.#nowMs += ms;
    for (let before = ""; before !== JSON.stringify(this.members);) {
      before = JSON.stringify(this.members);
      const { assignments } = this.#plan.decide(this.members, this.#nowMs);
      for (const { problem } of assignments.flatMap(({ notices }) => notices)) this.problems.add(problem);
      this.members = this.members.map((member, at) => {
        const assignment = assignments[at]!;
        const answered = this.killed.has(member.id) ? member.status.answered : assignment.probe;
        return { ...member, assignment, status: { ...member.status, answered } };
      });
    }
  }

  partitionsOf(...ids: string[]): string[] {
    return this.members.flatMap(({ id, assignment }) => (ids.includes(id) ? assignment.partitions : []));
  }
}

describe("a restart loop", () => {
  test.each([
    ["one identifier", () => "d", true],
    ["the default identifier", () => undefined, true],
    ["a new identifier each time", (n: number) => `d${n}`, false],
  ])("of a killed worker with %s only ever disturbs one share", (_, identifierOf, isRecognised) => {
    const group = new Group();
    const disturbed = new Set<string>();
    for (let second = 0; second < 300; second++) {
      group.join(`d${second}`, identifierOf(second));
      group.leave(`d${second - 30}`);
      group.killed.add(`d${second}`);
      group.pass(1000);
      const healthy = group.partitionsOf("a", "b", "c");
      for (const name of listOf(64)) if (!healthy.includes(name)) disturbed.add(name);
    }
    expect(disturbed.size).toBe(16);
    expect(group.problems).toContain("unresponsive");
    expect(group.problems.has("restart-loop")).toBe(isRecognised);
    expect(group.partitionsOf("a", "b", "c")).toHaveLength(isRecognised ? 64 : 48);
  });

  test("gets no partitions after three restarts, until the worker stays up", () => {
    const group = new Group();
    const loads = [0, 1, 2, 3, 4].map((n) => {
      group.join(`d${n}`, "d");
      group.pass(2000);
      const load = group.partitionsOf(`d${n}`).length;
      group.leave(`d${n}`);
      return load;
    });
    expect(loads).toEqual([16, 16, 16, 0, 0]);
    group.join("repaired", "d");
    group.pass(4000);
    expect(group.members.at(-1)!.assignment).toMatchObject({ partitions: { length: 16 }, notices: [] });
  });

  test("is not suspected in a deployment of unnamed workers on one host", () => {
    const group = new Group();
    for (const n of [0, 1, 2, 3]) group.join(`old${n}`);
    for (const n of [0, 1, 2, 3]) {
      group.pass(1000);
      group.leave(`old${n}`);
      group.join(`new${n}`);
    }
    expect([...group.problems]).toEqual([]);
  });
});

test("a worker that does not respond gets none of a leaving worker's partitions", () => {
  const group = new Group();
  const before = group.partitionsOf("c");
  group.killed.add("c");
  group.join("d", "d");
  group.pass(2000);
  group.leave("b");
  expect(group.partitionsOf("c")).toEqual(before);
  expect(group.partitionsOf("a", "c", "d")).toHaveLength(64);
});

test("balance does not search a worker's partitions again for each move", () => {
  let lookups = 0;
  class Counted extends Set<string> {
    override has(name: string): boolean {
      lookups++;
      return super.has(name);
    }
  }
  const all = listOf(2000);
  const loads = balance([
    { partitions: [...all], accepted: all },
    { partitions: [], accepted: new Counted(["other"]) },
    { partitions: [], accepted: new Counted(listOf(1000)) },
  ]);
  expect(loads.map(({ length }) => length)).toEqual([1000, 1, 1000]);
  expect(lookups).toBeLessThan(10_000);
});

const ACCEPTED = new Set("abcdef");

/** An admitted worker that has answered its only probe, unless the arguments say otherwise. */
const worker = (
  id: string,
  partitions: string,
  assignment: Partial<Assignment> = {},
  status: Partial<WorkerStatus> = {},
): Member => ({
  id,
  accepted: ACCEPTED,
  assignment: { partitions: [...partitions], probe: 1, notices: [], ...assignment },
  status: { identifier: id, isNamed: true, host: "host", answered: 1, notices: [], ...status },
});
const newcomer = (id: string, status: Partial<WorkerStatus> = {}) =>
  worker(id, "", { probe: 0 }, { answered: 0, ...status });
const SILENT = { probe: 2, notices: [{ problem: "unresponsive", message: "" }] } as const;

/** Each assignment as partitions/probe/offered. */
const summaryOf = ({ assignments }: Decision) =>
  assignments
    .map(({ partitions, probe, offered = 0 }) => `${partitions.join("")}/${probe}/${offered}`)
    .join(" ");

test.each([
  [
    "takes back an offer from a worker that was reported, and probes the rest",
    [worker("x", "abc", { ...SILENT, offered: 1 }), worker("y", "d"), worker("z", "ef")],
    "ab/2/0 dc/2/1 ef/2/0",
  ],
  [
    "does not interrupt a sole silent worker",
    [worker("x", "abcdef", { ...SILENT, offered: 2 })],
    "abcdef/2/2",
  ],
  [
    "continues from an answer that is ahead of its assignment",
    [worker("x", "abcde", {}, { answered: 7 })],
    "abcdef/8/1",
  ],
  [
    "probes the three youngest workers for a newcomer",
    [worker("w", "ab"), worker("x", "cd"), worker("y", "e"), worker("z", "f"), newcomer("n")],
    "ab/1/0 cd/2/0 e/2/0 f/2/0 /0/0",
  ],
  [
    "lets a newcomer wait for a silent worker",
    [worker("x", "ab", SILENT), worker("y", "cdef"), newcomer("n")],
    "ab/2/0 cdef/1/0 /0/0",
  ],
  [
    "admits it if another is overloaded",
    [worker("x", "a", SILENT), worker("y", "bcdef"), newcomer("n")],
    "a/2/0 bcdef/1/0 /1/0",
  ],
  [
    "reserves a leaver's partitions for a newcomer",
    [worker("x", "abc", {}, { isLeaving: true }), worker("y", "def"), newcomer("n")],
    "abc/1/0 def/1/0 /1/0",
  ],
  [
    "moves the newest partitions, to the oldest worker first",
    [worker("x", ""), worker("y", ""), worker("z", "abcdef")],
    "fd/2/2 ec/2/2 ab/1/0",
  ],
])("a new planner %s", (_, members, expected) => {
  expect(summaryOf(new Plan().decide(members, 0))).toBe(expected);
});

test("a silence that is already known causes no more probes", () => {
  const plan = new Plan();
  const members = [worker("x", "abc", { ...SILENT, offered: 1 }), worker("y", "d"), worker("z", "ef")];
  plan.decide(members, 0);
  expect(plan.decide(members, 1).assignments[2]!.probe).toBe(1);
});

test("each late answer doubles the timeout, and a prompt one resets it", () => {
  const plan = new Plan();
  const timeouts = [2000, 4000, 3000, 1999, 0].map((answerMs, round) => {
    const nowMs = round * 10_000;
    const { againAtMs } = plan.decide([worker("x", "abcde")], nowMs);
    for (const answered of [1, 2])
      plan.decide([worker("x", "abcdef", { probe: 2 }, { answered })], nowMs + answerMs);
    return againAtMs - nowMs;
  });
  expect(timeouts).toEqual([2000, 4000, 8000, 8000, 2000]);
});

test("the end of a quarantine needs a decision", () => {
  expect(
    new Plan().decide(
      [worker("x", "abcdef"), worker("y", "", { quarantineMs: 60_000 }, { failedRounds: 1 })],
      5,
    ).againAtMs,
  ).toBe(60_005);
});

test("a failing worker can take over only while it is idle", () => {
  expect([false, true].map((isIdle) => new Quarantine(1, undefined, 0).canTakeOver(isIdle, 8000))).toEqual([
    false,
    true,
  ]);
});

test("default identifiers may be equal", () => {
  const status = { identifier: "host:1", isNamed: false };
  expect(
    new Plan().decide([worker("x", "abc", {}, status), worker("y", "def", {}, status)], 0).assignments[1]!
      .notices,
  ).toEqual([]);
});

describe("the probation of the next start", () => {
  const named = { identifier: "me" };
  const [a, b, c] = [newcomer("a", named), newcomer("b", named), newcomer("c", named)];
  const old = worker("old", "", {}, named);
  const onProbation = (probationMs: number) => worker("p", "", { probationMs }, named);

  test.each([
    ["three short lives", [[a], [b], [c]], 2000],
    ["two short lives and one of unknown length", [[old], [b], [c]], undefined],
    ["three short lives beside one of unknown length", [[old, a], [old, b], [old, c], [old]], 2000],
    [
      "three workers that stop together",
      [[..."abc"].map((id) => newcomer(id, { ...named, isLeaving: true }))],
      undefined,
    ],
    ["a probation from an earlier planner", [[onProbation(5000)]], 5000],
    ["a probation that was passed", [[onProbation(1000)], [onProbation(1000)]], undefined],
  ])("after %s", (_, seconds, expected) => {
    const plan = new Plan();
    const decisions = [...seconds, [newcomer("next", named)]].map((members, at) =>
      plan.decide(members, 1000 * at),
    );
    expect(decisions.at(-1)!.assignments[0]!.probationMs).toBe(expected);
  });
});

test("balancing agrees with a model that moves one partition at a time", () => {
  const rng = createPrng(1);
  const names = [..."abcdefghijklmnopqrstuvwx"];
  for (let round = 0; round < 200; round++) {
    const lists = [names, ...[2, 2, 4, 8].map((rarity) => names.filter(() => rng.below(rarity) === 0))];
    const model = lists.map((list) => ({ accepted: new Set(list), partitions: [] as string[] }));
    for (const name of names) model[model[1]!.accepted.has(name) ? rng.below(2) : 0]!.partitions.push(name);
    const result = balance(model);
    const move = (): boolean => {
      const sorted = model.toSorted((a, b) => a.partitions.length - b.partitions.length);
      return sorted.some((to) =>
        sorted.toReversed().some(({ partitions }) => {
          const at = partitions.findLastIndex((name) => to.accepted.has(name));
          return (
            at >= 0 &&
            partitions.length > to.partitions.length + 1 &&
            to.partitions.push(...partitions.splice(at, 1))
          );
        }),
      );
    };
    while (move());
    expect(result).toEqual(model.map(({ partitions }) => partitions));
  }
});
