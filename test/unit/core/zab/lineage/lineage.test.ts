import { describe, expect, it } from "vitest";
import { haveConflictingZnodes } from "../../../../../src/core/zab/lineage/compare-histories.ts";
import {
  type EpochStart,
  epochId,
  type History,
  NO_LINEAGE,
  unknownLineage,
} from "../../../../../src/core/zab/lineage/lineage.ts";
import {
  readHistory,
  readLineage,
  writeHistory,
  writeLineage,
} from "../../../../../src/core/zab/lineage/lineage-codec.ts";
import { LineageTracker } from "../../../../../src/core/zab/lineage/lineage-tracker.ts";
import {
  type HistoryRejection,
  isRejected,
  judge,
  relationOf,
} from "../../../../../src/core/zab/lineage/verdict.ts";
import { JuteError, JuteReader } from "../../../../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../../../../src/protocol/jute-writer.ts";
import { ZXID_ZERO, type Zxid, makeZxid as z } from "../../../../../src/protocol/zxid.ts";

/** Epoch N is elected at N seconds, unless `atMs` says otherwise. */
function start(epoch: number, base: Zxid, { atMs = epoch * 1000, isUnverified = false } = {}): EpochStart {
  return { epoch, base, id: epochId(atMs, 1), isUnverified };
}

const UNVERIFIED = { isUnverified: true };
const ORIGIN = start(1, ZXID_ZERO, UNVERIFIED);
const OTHER_ORIGIN = start(1, ZXID_ZERO, { atMs: 50_000, isUnverified: true });

function history(epochs: EpochStart[], rest: Partial<History> = {}, joined = [1, 2, 3]): History {
  const currentEpoch = epochs.at(-1)!.epoch;
  const lastZxid = z(currentEpoch, 100);
  const lineage = { epochs, joined };
  return { sid: 2, lineage, currentEpoch, lastZxid, committed: lastZxid, provenance: "member", ...rest };
}

/** Has logged txns 1 to 9 of epoch 1, and knows that those up to 5 are committed. */
const MEMBER = history([ORIGIN], { sid: 1, lastZxid: z(1, 9), committed: z(1, 5) });

/** Files as Apache writes them. */
function migrated(lastZxid: Zxid, currentEpoch: number, wallMs?: number): History {
  const lineage =
    wallMs === undefined ? NO_LINEAGE : { ...NO_LINEAGE, inherited: { zxid: lastZxid, wallMs } };
  return { sid: 1, lineage, currentEpoch, lastZxid, committed: ZXID_ZERO, provenance: "unknown" };
}

/** The second txn has created a znode at `ctime`. */
function withZnode(own: History, ctime: number): History {
  return { ...own, root: { zxid: own.lastZxid, hasDeleted: false, oldest: [{ czxid: z(1, 2), ctime }] } };
}

const joins = (evidence: string, after: Zxid, needsSnapshot = false) => ({
  dropped: { evidence, after },
  needsSnapshot,
});
const staysOut = (reason: string) => ({ reason, objects: false });
const HALTS = { objects: true };

describe("a member joins", () => {
  it.each<[string, History, History, object]>([
    ["with a prefix", MEMBER, history([ORIGIN, start(2, z(1, 9))]), joins("uncommitted", z(1, 9))],
    [
      "with txns that no quorum had",
      MEMBER,
      history([ORIGIN, start(2, z(1, 5))]),
      joins("uncommitted", z(1, 5)),
    ],
    [
      "with a prefix and an epoch without txns whose number was used again",
      history([ORIGIN, start(2, z(1, 9), { atMs: 1500 })], { lastZxid: z(1, 9), committed: z(1, 9) }),
      history([ORIGIN, start(2, z(1, 9))]),
      joins("uncommitted", z(1, 9)),
    ],
    [
      "with a prefix and a higher epoch without txns",
      history([ORIGIN, start(5, z(1, 9))], { lastZxid: z(5, 0), committed: z(1, 9) }),
      history([ORIGIN, start(2, z(1, 9))]),
      joins("uncommitted", z(5, 0)),
    ],
    [
      "if it has lost a committed txn itself",
      { ...MEMBER, lastZxid: z(1, 3) },
      history([ORIGIN, start(2, z(1, 3))]),
      joins("uncommitted", z(1, 3)),
    ],
    [
      "in doubt if the quorum that went on without its txns needed an emptied member",
      MEMBER,
      history([ORIGIN, start(2, z(1, 8), UNVERIFIED), start(3, z(2, 4))]),
      joins("doubtful", z(1, 8)),
    ],
    [
      "without doubt if only a later quorum did",
      MEMBER,
      history([ORIGIN, start(2, z(1, 8)), start(3, z(2, 4), UNVERIFIED)]),
      joins("uncommitted", z(1, 8)),
    ],
    [
      "by a snapshot if the zxids of its doubtful txns name others on the leader",
      history([ORIGIN, start(2, z(1, 9), { atMs: 1500 })], { lastZxid: z(2, 1), committed: z(1, 9) }),
      history([ORIGIN, start(2, z(1, 9))]),
      joins("doubtful", z(1, 9), true),
    ],
    [
      "with Apache's files of this ensemble",
      migrated(z(1, 9), 1, 1200),
      history([ORIGIN, start(2, z(1, 20))]),
      joins("uncommitted", z(1, 9)),
    ],
    [
      "in doubt if only the clock suggests another ensemble",
      migrated(z(1, 9), 1, 900),
      history([OTHER_ORIGIN]),
      joins("doubtful", ZXID_ZERO, true),
    ],
    [
      "in doubt with a common znode, if the leader's clock was set back",
      withZnode(migrated(z(1, 9), 1, 900), 50_100),
      withZnode(history([OTHER_ORIGIN]), 50_100),
      joins("doubtful", ZXID_ZERO, true),
    ],
    [
      "in doubt if only its address suggests another ensemble",
      { ...MEMBER, provenance: "non-member" },
      history([start(4, z(3, 7))]),
      joins("doubtful", ZXID_ZERO, true),
    ],
    [
      "without doubt from another address if it has a common znode",
      withZnode({ ...MEMBER, provenance: "non-member" }, 1100),
      withZnode(history([start(4, z(3, 7))]), 1100),
      joins("unknown", ZXID_ZERO),
    ],
    [
      "with data older than the lineage",
      MEMBER,
      { ...history([ORIGIN]), lineage: unknownLineage(7), currentEpoch: 7 },
      joins("unknown", ZXID_ZERO),
    ],
    [
      "in doubt with a standalone server's data",
      migrated(z(0, 5), 0),
      history([OTHER_ORIGIN]),
      joins("doubtful", ZXID_ZERO, true),
    ],
    [
      "without doubt if the leader lacks only sessions",
      { ...MEMBER, lastChange: z(1, 3), committedChange: z(1, 3) },
      history([ORIGIN, start(2, z(1, 3), UNVERIFIED)]),
      joins("uncommitted", z(1, 3), true),
    ],
    [
      "in doubt if the leader lacks committed sessions and a later change",
      { ...MEMBER, lastChange: z(1, 9), committedChange: z(1, 3) },
      history([ORIGIN, start(2, z(1, 3))]),
      joins("doubtful", z(1, 3), true),
    ],
    [
      "by a snapshot with another ensemble's sessions",
      { ...MEMBER, lastChange: ZXID_ZERO },
      history([OTHER_ORIGIN]),
      joins("uncommitted", ZXID_ZERO, true),
    ],
    [
      "with the standalone data from which the ensemble has grown",
      migrated(z(0, 40), 0),
      history([start(1, z(0, 40))]),
      joins("uncommitted", z(0, 40)),
    ],
  ])("%s", (_, own, leader, verdict) => {
    expect(judge(own, leader)).toMatchObject({ kind: "join", ...verdict });
  });
});

describe("a member rejects a leader", () => {
  const lacking = history([ORIGIN, start(2, z(1, 4)), start(3, z(2, 7))]);
  const restarted = history([OTHER_ORIGIN]);
  const survivor = { ...MEMBER, isNative: true };
  const foundedBy = (founders: number[], joined = [2, 3]): History => ({
    ...restarted,
    lineage: { epochs: [OTHER_ORIGIN], joined, founders },
  });
  it.each<[string, History, History, object]>([
    ["that lacks a committed txn, however many epochs ago", MEMBER, lacking, HALTS],
    ["the same with the files of an earlier release", { ...MEMBER, provenance: "unknown" }, lacking, HALTS],
    ["that has started from nothing without it", survivor, foundedBy([1, 2, 3]), HALTS],
    [
      "the same if it was added to the configuration later",
      survivor,
      foundedBy([2, 3]),
      staysOut("other-ensemble"),
    ],
    [
      "the same if it wrote its files with other peers or none",
      MEMBER,
      foundedBy([1, 2, 3]),
      staysOut("other-ensemble"),
    ],
    [
      "of an ensemble that it has been part of with other data",
      survivor,
      foundedBy([1, 2, 3], [1, 2, 3]),
      staysOut("other-ensemble"),
    ],
    [
      "if its files were written by a server of another ensemble",
      { ...MEMBER, provenance: "non-member" },
      history([OTHER_ORIGIN], {}, [2, 3]),
      staysOut("other-ensemble"),
    ],
    [
      "if its files are of a clone",
      { ...MEMBER, provenance: "non-member" },
      lacking,
      staysOut("ahead-of-ensemble"),
    ],
    ["if Apache's files are of a later epoch", migrated(z(3, 9), 3), restarted, staysOut("other-ensemble")],
    [
      "if Apache's files are older than the ensemble, and a zxid has created different znodes",
      withZnode(migrated(z(1, 9), 1, 900), 800),
      withZnode(restarted, 50_100),
      staysOut("other-ensemble"),
    ],
    [
      "if Apache's files have an epoch that the ensemble has skipped",
      migrated(z(3, 9), 3),
      history([OTHER_ORIGIN, start(4, z(1, 2))]),
      staysOut("other-ensemble"),
    ],
    [
      "if Apache's files have further txns and a higher epoch",
      migrated(z(1, 300), 3),
      history([OTHER_ORIGIN, start(2, z(1, 2))]),
      staysOut("other-ensemble"),
    ],
    [
      "that would have to raise its epoch above txns that it lacks",
      history([ORIGIN, start(3, z(1, 9))], { lastZxid: z(3, 2), committed: z(1, 9) }),
      history([ORIGIN, start(2, z(1, 9))]),
      staysOut("ahead-of-ensemble"),
    ],
  ])("%s", (_, own, leader, verdict) => {
    expect(judge(own, leader)).toMatchObject({ kind: "reject", ...verdict });
  });
});

describe("in an election", () => {
  const writing = history([ORIGIN, start(2, z(1, 9))]);
  const idle = history([ORIGIN, start(3, z(1, 9))], { lastZxid: z(1, 9), committed: z(1, 9) });
  const empty = history([OTHER_ORIGIN], { lastZxid: ZXID_ZERO, committed: ZXID_ZERO });
  it.each<[string, History, History, string, string]>([
    ["a member lags", MEMBER, writing, "compatible", "compatible"],
    [
      "a member has missed the commit of txns that it skipped",
      idle,
      { ...history([ORIGIN, start(4, z(1, 12))]) },
      "compatible",
      "compatible",
    ],
    ["a prefix has a higher epoch", idle, writing, "behind", "compatible"],
    [
      "an ensemble without txns meets Apache's files",
      empty,
      migrated(z(1, 9), 1, 900),
      "behind",
      "compatible",
    ],
    [
      "both have committed txns of their own",
      history([ORIGIN, start(3, z(1, 9))]),
      writing,
      "diverged",
      "diverged",
    ],
    ["the origins differ", MEMBER, history([OTHER_ORIGIN]), "foreign", "foreign"],
  ])("%s", (_, a, b, ofA, ofB) => {
    expect([relationOf(a, b), relationOf(b, a)]).toEqual([ofA, ofB]);
  });

  /** Apache's files whose root has children of these counters in epoch 1, each created at `atMs` plus its counter. */
  const tree = (last: Zxid, counters: number[], { atMs = 0, hasDeleted = false } = {}): History => ({
    ...migrated(last, 1),
    root: {
      zxid: last,
      hasDeleted,
      oldest: counters.map((each) => ({ czxid: z(1, each), ctime: atMs + each })),
    },
  });
  const DELETED = { hasDeleted: true };
  it.each<[string, History, History, string]>([
    ["one is a prefix", tree(z(1, 5), [2]), tree(z(1, 90), [2, 8]), "compatible"],
    ["the later one has deleted a znode", tree(z(1, 5), [2]), tree(z(1, 90), [8], DELETED), "compatible"],
    ["a create was never committed", tree(z(1, 5), [2, 5]), tree(z(2, 9), [2]), "compatible"],
    ["a delete was never committed", tree(z(1, 5), [], DELETED), tree(z(2, 9), [2]), "compatible"],
    [
      "a znode is beyond the sample",
      tree(z(1, 90), [9, 20], DELETED),
      tree(z(1, 50), [2, 3, 4, 5, 6, 7, 8, 9]),
      "compatible",
    ],
    ["a zxid has two times", tree(z(1, 5), [2], { atMs: 7 }), tree(z(4, 90), [2], DELETED), "conflicting"],
    ["the later one never had a znode", tree(z(1, 5), [2]), tree(z(4, 90), [8]), "conflicting"],
    [
      "the earlier one lacks a znode",
      tree(z(1, 9), [2], DELETED),
      tree(z(1, 90), [8], DELETED),
      "conflicting",
    ],
  ])("without lineages, %s", (_, a, b, znodes) => {
    expect(haveConflictingZnodes(a, b)).toBe(znodes === "conflicting");
    expect([relationOf(a, b), relationOf(b, a)]).toEqual(["compatible", "compatible"]);
  });

  it("a member avoids the servers with a rejected history, unless they have written nothing and it would win", () => {
    const own = migrated(z(3, 9), 3);
    const rejection = judge(own, history([OTHER_ORIGIN])) as HistoryRejection;
    const others = [history([OTHER_ORIGIN]), empty, migrated(z(3, 9), 3)];
    expect(others.map((other) => isRejected(rejection, own, other, false))).toEqual([true, false, false]);
  });
});

it.each([
  ["before", z(1, 50), "doubtful"],
  ["in", z(2, 5), "doubtful"],
  ["at the base of", z(1, 30), "unknown"],
])("a last change %s the first of two reused epochs is judged by that epoch", (_, lastChange, evidence) => {
  const own = withZnode({ ...migrated(z(3, 2), 3, 500), lastChange }, 1);
  const restored = withZnode(history([start(2, z(1, 30)), start(3, z(2, 10))]), 1);
  expect(judge(own, restored)).toMatchObject(joins(evidence, ZXID_ZERO, true));
});

it("a stored epoch that the log contradicts is dropped at startup", () => {
  const lineage = { epochs: [ORIGIN, start(2, z(1, 4))], joined: [] };
  expect(new LineageTracker({ lineage, committed: ZXID_ZERO }, z(1, 6)).lineage.epochs).toEqual([ORIGIN]);
});

it("a lineage survives encoding, and the only valid prefix is what earlier releases have stored", () => {
  const earlier = { epochs: [ORIGIN, { ...start(7, z(1, 4)), id: 2 ** 49 + 1 }], joined: [1, 255] };
  const lineage = { ...earlier, inherited: { zxid: z(1, 2), wallMs: 5 }, founders: [3] };
  const writer = new JuteWriter(8);
  writeLineage(writer, lineage);
  const bytes = writer.bytes();
  expect(readLineage(new JuteReader(bytes))).toEqual(lineage);
  for (let length = 0; length < bytes.length; length++) {
    const read = () => readLineage(new JuteReader(bytes.subarray(0, length)));
    if (length === bytes.length - 28) expect(read()).toEqual(earlier);
    else expect(read).toThrow(JuteError);
  }
});

it.each([{}, { lastChange: z(1, 7), committedChange: z(1, 2) }])(
  "a history survives encoding with %o",
  (changes) => {
    const writer = new JuteWriter(8);
    const root = { zxid: z(1, 9), hasDeleted: true, oldest: [{ czxid: z(1, 2), ctime: 1_700_000_000_000 }] };
    writeHistory(writer, { ...MEMBER, ...changes, root });
    const guess = { ...migrated(ZXID_ZERO, 0), isGuessed: true };
    const lineage = { ...MEMBER.lineage, founders: [] };
    expect(readHistory(new JuteReader(writer.bytes()), guess)).toEqual({
      ...MEMBER,
      ...changes,
      lineage,
      root,
    });
  },
);
