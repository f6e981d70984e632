import { describe, expect, it } from "vitest";
import { allCaseNames, parseCase } from "../../../../sim/recovery/cases.ts";
import { buildDisk } from "../../../../sim/recovery/disk-states.ts";
import type { Phase } from "../../../../sim/recovery/observations.ts";
import { findFailures } from "../../../../sim/recovery/rules.ts";
import { isWrite, recordTimeline } from "../../../../sim/recovery/timeline.ts";

const timeline = await recordTimeline();
const ALL = [1, 2, 3];

/** The writes of these batches. Batches `a` to `e` were acknowledged, and a lagging member has `a` to `d`. */
function writesOf(batches: string): string[] {
  return timeline.txns.map(({ id }) => id).filter((id) => isWrite(id) && batches.includes(id[1]!));
}

/** A phase in which all running servers serve these batches, and store no others. */
function serving(running: number[], batches: string, more: Partial<Phase> = {}): Phase {
  const writes = writesOf(batches);
  const services = running.map((server) => ({ server, writes }));
  return { ...waiting(running), services, final: services, stored: writes, ...more };
}

/** A phase in which no server serves and nothing is discarded. */
function waiting(running: number[], more: Partial<Phase> = {}): Phase {
  const nothing = { servingBefore: [], newWrites: [], services: [], final: [] };
  return { running, ...nothing, stored: writesOf("abcdef"), namesFix: true, ...more };
}

function verdictOn(states: string, ...phases: Phase[]): string[] {
  const disks = parseCase(`${states}/late`).states.map((state) => buildDisk(state, timeline).disk);
  return findFailures({ txns: timeline.txns, disks, phases }).map(({ rule, kind }) => `${rule}: ${kind}`);
}

describe("the rules reject what commit 1b53b295 did", () => {
  it("a torn member waits for an absent voter, and then takes the data of a lagging and an empty one", () => {
    expect(verdictOn("torn,lagging,wiped", waiting([1, 2]), serving(ALL, "abcd"))).toEqual([
      "no-loss: readable writes are discarded",
      "no-worse: no server serves",
      "repair-when-possible: no server serves",
    ]);
  });

  it("two empty members replace the copy of a running server with an empty tree", () => {
    expect(verdictOn("hot-copy,wiped,wiped", waiting([1]), waiting([1, 2]), serving(ALL, ""))).toEqual([
      "no-loss: readable writes are discarded",
    ]);
  });

  it("a member with a gap leads an intact one", () => {
    const phase = serving(ALL, "ade", { stored: writesOf("abcde") });
    expect(verdictOn("intact,old-log-deleted,old-log-deleted", phase)).toEqual([
      "no-loss: serves without readable writes",
      "repair-when-possible: writes are missing",
    ]);
  });

  it("an empty member without a vote keeps a torn one from serving", () => {
    expect(verdictOn("torn,lagging,wiped-no-autocreate", waiting(ALL, { namesFix: false }))).toEqual([
      "no-worse: no server serves",
      "repair-when-possible: no server serves",
    ]);
  });

  it("two shortened logs are never filled from the intact one", () => {
    const phase = waiting(ALL, { namesFix: false });
    expect(verdictOn("intact,old-log-shortened,old-log-shortened", phase)).toEqual([
      "no-loss: stops without naming the fix",
      "repair-when-possible: no server serves",
    ]);
  });
});

describe("when a member returns with writes that a quorum lacked", () => {
  const without = serving([1, 2], "abcd", { stored: writesOf("abcde") });
  const { services } = without;

  it("the ensemble may adopt them or stop, and may take some time to notice", () => {
    const noticing = { servingBefore: [1, 2], services };
    expect(verdictOn("lagging,wiped,intact", without, serving(ALL, "abcde", noticing))).toEqual([]);
    expect(verdictOn("lagging,wiped,intact", without, waiting(ALL, noticing))).toEqual([]);
  });

  it("it may not serve without them after a restart, even briefly", () => {
    expect(verdictOn("lagging,wiped,intact", without, waiting(ALL, { services }))).toEqual([
      "no-loss: serves for a while without readable writes",
    ]);
  });

  it("it may not adopt them at the cost of a write that it has acknowledged since", () => {
    const adopted = serving(ALL, "abcde", { newWrites: ["/new1"] });
    expect(verdictOn("lagging,wiped,intact", without, adopted)).toEqual([
      "no-loss: readable writes are discarded",
    ]);
  });

  it.each([
    ["lagging,lagging,intact", "abcd"],
    ["older-copy,older-copy,intact", "ab"],
  ])("it may not drop them even if the quorum looked healthy: %s", (states, batches) => {
    expect(verdictOn(states, serving([1, 2], batches), serving(ALL, batches))).toEqual([
      "no-loss: readable writes are discarded",
    ]);
  });

  it("unacknowledged writes must not stop the ensemble, even if the quorum was incomplete", () => {
    const phases = [serving([1, 2], "abcde"), waiting(ALL)];
    expect(verdictOn("intact,wiped,ahead", ...phases)).toContain("no-worse: no server serves");
    expect(verdictOn("intact,intact,ahead", ...phases)).toEqual([
      "no-worse: no server serves",
      "repair-when-possible: no server serves",
    ]);
  });
});

it("members need not serve while a record has no copy, but must once they hold all records between them", () => {
  expect(verdictOn("flipped,flipped,lagging", waiting(ALL))).toEqual([]);
  expect(verdictOn("flipped,old-flipped,intact", waiting([1, 2]))).toEqual([
    "repair-when-possible: no server serves",
  ]);
});

it("every listed case can be selected by its name, and other names are rejected", () => {
  for (const name of allCaseNames()) expect(parseCase(name).states).toHaveLength(3);
  for (const name of [
    "torn,wiped/late",
    "torn,wiped,burnt/late",
    "torn,wiped,wiped",
    "torn,torn,torn/toString",
  ])
    expect(() => parseCase(name)).toThrow(/no case is called/);
});
