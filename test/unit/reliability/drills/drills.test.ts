import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { describe, expect, onTestFinished, test } from "vitest";
import * as actions from "../../../../reliability/drills/generator/actions.ts";
import { generatePlan } from "../../../../reliability/drills/generator/generate.ts";
import { type DrillPlan, sourceOf } from "../../../../reliability/drills/generator/plan.ts";
import { shrinkPlan } from "../../../../reliability/drills/generator/shrink-plan.ts";
import { writesInFiles } from "../../../../reliability/drills/load/ledger.ts";
import { OutageMeter } from "../../../../reliability/drills/load/outage-meter.ts";
import { compareOutcomes, DRILL_EXCEPTIONS } from "../../../../reliability/drills/results/compare.ts";
import { type DrillOutcome, FLAWLESS } from "../../../../reliability/drills/results/outcome.ts";
import { LAST_RELEASE } from "../../../support/release/releases.ts";
import { REPOSITORY } from "../../../support/repository/root.ts";

const scripted = (count: number) => ({ scripted: count, load: 0 });
const load = (count: number) => ({ scripted: 0, load: count });
const shortfalls = (ours: Partial<DrillOutcome>, apache: Partial<DrillOutcome> = {}) =>
  compareOutcomes({ ...FLAWLESS, ...ours }, { ...FLAWLESS, ...apache }).findings.map(
    ({ shortfall }) => shortfall,
  );

describe("the comparison with Apache", () => {
  test.each<[string, Partial<DrillOutcome>]>([
    ["unserved", { unserved: scripted(1) }],
    ["unserved", { unserved: load(1) }],
    ["destroyed", { destroyed: scripted(1) }],
    ["sessions", { sessionsLost: 1 }],
    ["time", { longestOutageMs: 2001 }],
    ["time", { clientOutagesMs: { 1: 2001, 2: 0 } }],
    ["intervention", { intervention: "a member" }],
  ])("fails on %s, unless Apache does as badly", (shortfall, result) => {
    expect(shortfalls(result)).toEqual([shortfall]);
    expect(shortfalls(result, result)).toEqual([]);
    expect(shortfalls({}, result)).toEqual([]);
  });

  test("tolerates a fifth and two seconds more", () => {
    expect(shortfalls({ longestOutageMs: 14_000 }, { longestOutageMs: 10_000 })).toEqual([]);
    expect(shortfalls({ longestOutageMs: 14_001 }, { longestOutageMs: 10_000 })).toEqual(["time"]);
  });

  test("counts scripted writes exactly, and those of the load with a tolerance", () => {
    expect(shortfalls({ unserved: scripted(11) }, { unserved: scripted(10) })).toEqual(["unserved"]);
    expect(shortfalls({ unserved: load(42) }, { unserved: load(10) })).toEqual([]);
    expect(shortfalls({ unserved: load(43) }, { unserved: load(10) })).toEqual(["unserved"]);
  });

  test("pairs the clients by rank, so that one long outage hides no other", () => {
    const apache = { clientOutagesMs: { 1: 16_000, 2: 500 } };
    expect(shortfalls({ clientOutagesMs: { 1: 500, 2: 16_000 } }, apache)).toEqual([]);
    expect(shortfalls({ clientOutagesMs: { 1: 9000, 2: 16_000 } }, apache)).toEqual(["time"]);
  });

  test("compares an outage that a person ended, but not one that never ended on Apache", () => {
    const ours = { intervention: "the service", longestOutageMs: 600_000 } as const;
    expect(shortfalls(ours, { intervention: "the service" })).toEqual(["time"]);
    expect(shortfalls(ours, { intervention: "the service", hasService: false })).toEqual([]);
  });

  test("fails if the steps fail on either product, or a drill's own figure or expectation does", () => {
    expect(shortfalls({ error: "no leader" }, { error: "no leader" })).toEqual(["error", "error"]);
    expect(shortfalls({ figures: { clients: 2 } }, { figures: { clients: 1 } })).toEqual(["figure"]);
    expect(shortfalls({ unmet: ["no halt"] })).toEqual(["expectation"]);
  });

  describe("a safety halt", () => {
    const otherwise = { longestOutageMs: 0, clientOutagesMs: {}, sessionsLost: 0 };
    const halt = { episodes: [1], isCurrent: true, otherwise };
    const halted = { halt, intervention: "the service", unserved: scripted(50), sessionsLost: 9 } as const;
    const apache = { unserved: scripted(20), episodesWithLoss: [1] };

    test("is excused only if Apache loses writes in the same episode", () => {
      expect(shortfalls(halted, apache)).toEqual([]);
      expect(shortfalls(halted, { ...apache, episodesWithLoss: [2] })).toEqual([
        "unserved",
        "sessions",
        "intervention",
      ]);
    });

    test.each<[string, Partial<DrillOutcome>]>([
      ["destroyed", { destroyed: scripted(1) }],
      ["unserved", { halt: { ...halt, isCurrent: false } }],
      ["sessions", { halt: { ...halt, otherwise: { ...otherwise, sessionsLost: 1 } } }],
      ["time", { halt: { ...halt, otherwise: { ...otherwise, longestOutageMs: 9000 } } }],
    ])("does not excuse %s outside the halt", (shortfall, result) => {
      expect(shortfalls({ ...halted, ...result }, apache)).toEqual([shortfall]);
    });
  });

  describe("a wait for an absent voter", () => {
    const otherwise = { longestOutageMs: 0, clientOutagesMs: {}, sessionsLost: 0 };
    const down = {
      intervention: "the service",
      unserved: scripted(50),
      longestOutageMs: 9000,
      sessionsLost: 9,
    } as const;

    test("excuses the person and the unserved writes only while it lasts", () => {
      expect(shortfalls({ ...down, wait: { isCurrent: true, otherwise } })).toEqual([]);
      expect(shortfalls({ ...down, wait: { isCurrent: false, otherwise } })).toEqual([
        "unserved",
        "intervention",
      ]);
    });

    test("excuses no destroyed write, and no outage or lost session outside it", () => {
      const wait = { isCurrent: true, otherwise: { ...otherwise, longestOutageMs: 9000, sessionsLost: 1 } };
      expect(shortfalls({ ...down, destroyed: scripted(1), wait })).toEqual([
        "destroyed",
        "sessions",
        "time",
      ]);
    });
  });

  test("excuses a foreign member only while the others serve", () => {
    expect(shortfalls({ areOnlyForeignOut: true, intervention: "a member" })).toEqual([]);
    expect(shortfalls({ areOnlyForeignOut: true, intervention: "the service" })).toEqual(["intervention"]);
  });

  test("excuses no other member that stays out, even if Apache destroys writes", () => {
    expect(shortfalls({ intervention: "a member" }, { destroyed: scripted(1) })).toEqual(["intervention"]);
  });

  test("excuses only the part of an outage in which a quorum needed a foreign member", () => {
    expect(
      shortfalls({ longestOutageMs: 9000, withoutForeign: { longestOutageMs: 1000, clientOutagesMs: {} } }),
    ).toEqual([]);
    expect(
      shortfalls({ longestOutageMs: 9000, withoutForeign: { longestOutageMs: 8000, clientOutagesMs: {} } }),
    ).toEqual(["time"]);
  });

  test("has exactly the exceptions that the manual lists", () => {
    const page = readFileSync(join(REPOSITORY, "docs/compatibility.md"), "utf8");
    const section = page.split("\n## ").find((each) => each.includes("| Exception |"))!;
    const listed = [...section.matchAll(/^\| \*(.+?)\* \|/gm)].map(([, name]) => name);
    expect(listed.sort()).toEqual(DRILL_EXCEPTIONS.map(({ name }) => name).sort());
  });
});

test("an outage is measured for each client, and not while the load is paused", () => {
  const meter = new OutageMeter();
  meter.mark(0, [1, 2]);
  for (const nowMs of [100, 200, 300]) meter.mark(nowMs, [1]);
  meter.pause(350);
  meter.mark(9000, [1, 2]);
  expect(meter.read(9050)).toEqual({ longestOutageMs: 100, clientOutagesMs: { 1: 100, 2: 350 } });
});

test("the outage of a new client counts from its start, and does not end that of the service", () => {
  const meter = new OutageMeter();
  meter.mark(0, [1]);
  meter.markClient(400, 2);
  expect(meter.read(1000)).toEqual({ longestOutageMs: 1000, clientOutagesMs: { 1: 1000, 2: 600 } });
});

test("a write is found in any file of a disk, even in a compressed snapshot that was cut short", () => {
  const disk = mkdtempSync(join(tmpdir(), "drill-disk-"));
  onTestFinished(() => rmSync(disk, { recursive: true }));
  mkdirSync(join(disk, "version-2"));
  writeFileSync(join(disk, "version-2/dropped.log.1"), "\0\xff/ack-s0000001\0");
  writeFileSync(join(disk, "snapshot.1.gz"), gzipSync("/ack-l0000002".repeat(50)).subarray(0, -8));
  expect([...writesInFiles([disk])].sort()).toEqual(["ack-l0000002", "ack-s0000001"]);
});

describe("the generator", () => {
  const plans = Array.from({ length: 500 }, (_, seed) => generatePlan(seed));

  test("gives the same plan for the same seed", () => {
    expect(generatePlan(7)).toEqual(plans[7]);
    expect(plans[8]!.steps).not.toEqual(plans[7]!.steps);
  });

  test("uses every action, and three and five voters with and without an observer", () => {
    expect(new Set(plans.flatMap(({ steps }) => steps.map(([name]) => name)))).toEqual(
      new Set(Object.keys(actions)),
    );
    const shapes = plans.map(({ setup }) => `${setup.voters}+${setup.observers}`);
    expect(new Set(shapes)).toEqual(new Set(["3+0", "3+1", "5+0", "5+1"]));
  });

  test("shrinks a plan to what its failure needs, and prints that as a drill", async () => {
    const plan: DrillPlan = {
      name: "example",
      setup: { voters: 5, observers: 1, product: LAST_RELEASE },
      steps: [
        ["write"],
        ["kill", [1, 2]],
        ["wait", 5],
        ["emptyDirectory", [2]],
        ["start", [1, 2]],
        ["write"],
      ],
    };
    const fails = async ({ setup, steps }: DrillPlan) =>
      setup.product !== undefined && /kill.*emptyDirectory/.test(steps.join());
    const smallest = await shrinkPlan(plan, fails);
    expect(smallest.setup).toEqual({ product: LAST_RELEASE });
    expect(sourceOf(smallest).match(/await .*|releases.*/g)).toEqual([
      `releases: ["${LAST_RELEASE}"],`,
      "await act.kill(op, [1, 2]);",
      "await act.emptyDirectory(op, [2]);",
      "await op.start();",
    ]);
  });
});
