import { expect, test } from "vitest";
import { formatGauges } from "../../../src/applications/gauges.ts";
import type { Application, QueueApplication } from "../../../src/applications/types.ts";
import { activityOf, gapsOf, problemsFirst, verdictOf } from "../../../src/applications/wording.ts";

const PROBLEM = { code: "dead-letters", message: "" } as const;
const NONE = { count: 0, paths: [] };
const COMPLETE = { isComplete: true, denied: NONE, cutShort: NONE, cost: 0 };

function queue(fields: Partial<QueueApplication>): QueueApplication {
  const counts = {
    isPausable: true,
    paused: null,
    taken: 0,
    waiting: 0,
    retrying: 0,
    delayed: 0,
    deadLetters: 0,
    oldestWaitingSinceMs: null,
    oldestTakenSinceMs: null,
  };
  return { kind: "queue", path: "/q", problems: [], warnings: [], isComplete: true, ...counts, ...fields };
}

function samples(name: string, ...applications: QueueApplication[]): number[] {
  const lines = formatGauges({ root: "/", timeMs: 10_000, isComplete: true, applications }).split("\n");
  return lines
    .filter((line) => line.startsWith(`menagerie_app_queue_${name}`))
    .map((line) => Number(line.split(" ")[1]));
}

test("the age of queues on one path is that of the oldest job, and is never negative", () => {
  const since = (oldestWaitingSinceMs: number) => queue({ oldestWaitingSinceMs });
  expect(samples("oldest_waiting", since(8000), since(3000), since(9000))).toEqual([7]);
  expect(samples("oldest_waiting", since(11_000))).toEqual([0]);
});

test("a gauge omits a zero if any application of its own path is incomplete", () => {
  const all = [queue({}), queue({ isComplete: false, waiting: 2 }), queue({ path: "/other" })];
  expect(samples("dead", ...all)).toEqual([0]);
  expect(samples("waiting", ...all)).toEqual([2, 0]);
});

test("applications are sorted by their worst finding, and then by path", () => {
  const sorted = [
    queue({ path: "/e", problems: [PROBLEM], isComplete: false }),
    queue({ path: "/d", warnings: ["w"], isComplete: false }),
    queue({ path: "/c", warnings: ["w"] }),
    queue({ path: "/a" }),
    queue({ path: "/b" }),
  ];
  expect(problemsFirst(sorted.toReversed())).toEqual(sorted);
});

test("a verdict counts applications rather than findings, and problems precede gaps", () => {
  const [broken, warned] = [queue({ problems: [PROBLEM, PROBLEM] }), queue({ warnings: ["a", "b"] })];
  const partial = { ...COMPLETE, isComplete: false };
  expect(verdictOf([broken, warned], partial)).toBe(
    "1 of 2 applications has problems, and 1 more has warnings",
  );
  expect(verdictOf([warned], COMPLETE)).toBe("No problems in 1 application, but warnings in 1");
  expect(verdictOf([], partial)).toContain("incomplete");
});

test("both kinds of gaps are described, with the number of paths that are not shown", () => {
  const paths = ["/a", "/b", "/c"];
  expect(gapsOf({ ...COMPLETE, cutShort: { count: 3, paths }, denied: { count: 9, paths } })).toEqual([
    "The search was cut short below /a, /b, /c.",
    "Permission to read was denied for /a, /b, /c and 6 more.",
  ]);
});

const FOUND = { path: "/a", problems: [], warnings: [], isComplete: true };
const GROUP = { ...FOUND, kind: "partitions", failingWorkers: 0, unowned: 0 } as const;
const JOB = { ...FOUND, kind: "job", lastOverlapMs: null, isOverrunning: false } as const;
const SERVICE = { ...FOUND, kind: "service", disabled: 0 } as const;

test.each<[Application, string]>([
  [{ ...GROUP, workers: 0, partitions: 0 }, "0 workers"],
  [{ ...GROUP, workers: 0, partitions: 1 }, "0 workers, 1 partition"],
  [{ ...GROUP, workers: 1, partitions: 0 }, "1 worker, 0 partitions"],
  [{ ...JOB, lastRun: null, isComplete: true }, "No run yet"],
  [{ ...JOB, lastRun: null, isComplete: false }, ""],
  [{ ...SERVICE, instances: 1000, disabled: 1 }, "1,000 instances, 1 disabled"],
  [{ ...SERVICE, instances: 1, disabled: 0 }, "1 instance"],
  [{ ...SERVICE, instances: 0, problems: [{ code: "no-instances", message: "" }] }, ""],
  [{ ...GROUP, workers: 0, partitions: 2, problems: [{ code: "no-workers", message: "" }] }, "2 partitions"],
  [
    queue({ taken: 1, oldestTakenSinceMs: -5000 }),
    "1 taken, 0 waiting, 0 delayed; the longest has been taken for 5 s",
  ],
  [queue({ taken: 1, waiting: 2, delayed: 3 }), "1 taken, 2 waiting, 3 delayed"],
])("the activity of %j is %j", (application, text) => {
  expect(activityOf(application, 0)).toBe(text);
});

test("each count of a queue has its own gauge", () => {
  const counted = queue({ taken: 1, waiting: 2, retrying: 3, delayed: 4, deadLetters: 5 });
  expect(
    ["taken", "waiting", "retrying", "delayed", "dead"].flatMap((name) => samples(name, counted)),
  ).toEqual([1, 2, 3, 4, 5]);
});

test("the age of the longest taken job has a gauge", () => {
  expect(samples("oldest_taken", queue({ oldestTakenSinceMs: 4000 }), queue({ path: "/idle" }))).toEqual([
    6, 0,
  ]);
});
