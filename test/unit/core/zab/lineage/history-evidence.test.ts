import { describe, expect, test, vi } from "vitest";
import { NO_CHANGE_SINK } from "../../../../../src/core/tree/tree-types.ts";
import { EpochAcceptance } from "../../../../../src/core/zab/learner/epoch-acceptance.ts";
import { checkLeader, checkSync } from "../../../../../src/core/zab/learner/history-check.ts";
import { LeaderLink } from "../../../../../src/core/zab/learner/leader-link.ts";
import {
  areForeign,
  areSuspect,
  haveConflictingZnodes,
  lastShared,
  suggestOtherOrigins,
  supersedes,
  txnAtOrBelow,
} from "../../../../../src/core/zab/lineage/compare-histories.ts";
import {
  changesOnly,
  EPOCHS_MAX,
  type EpochStart,
  epochId,
  type History,
  lastCommitted,
  lostTxn,
  NO_LINEAGE,
  predecessorsIn,
  unknownLineage,
  withEpoch,
} from "../../../../../src/core/zab/lineage/lineage.ts";
import { readHistory, writeHistory } from "../../../../../src/core/zab/lineage/lineage-codec.ts";
import { LineageTracker } from "../../../../../src/core/zab/lineage/lineage-tracker.ts";
import {
  lastChangeInSnapshot,
  newestTxnOf,
  rootSampleOf,
} from "../../../../../src/core/zab/lineage/tree-evidence.ts";
import {
  aheadOfEnsemble,
  isRejected,
  judge,
  otherEnsemble,
  relationOf,
} from "../../../../../src/core/zab/lineage/verdict.ts";
import { encodeLeaderInfo } from "../../../../../src/core/zab/packets.ts";
import { JuteReader } from "../../../../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../../../../src/protocol/jute-writer.ts";
import { QuorumPacket } from "../../../../../src/protocol/records/quorum.ts";
import { encodeTxn } from "../../../../../src/protocol/txn.ts";
import { makeZxid, ZXID_NONE, ZXID_ZERO, type Zxid } from "../../../../../src/protocol/zxid.ts";
import {
  createBody,
  deleteBody,
  logged,
  newDatabase,
  OPEN,
  setAclBody,
  setDataBody,
} from "../../../../support/data/tree.ts";
import { override } from "../../../../support/override.ts";
import { loneContext, roleEnd } from "../../../../support/zab/lone-learner.ts";

const z = makeZxid;
const start = (epoch: number, base: Zxid, atMs = epoch * 1000): EpochStart => ({
  epoch,
  base,
  id: epochId(atMs, 1),
  isUnverified: base === 0,
});
const ORIGIN = start(1, ZXID_ZERO);

function history(epochs: readonly EpochStart[], rest: Partial<History> = {}): History {
  const currentEpoch = epochs.at(-1)?.epoch ?? 1;
  return {
    sid: 1,
    lineage: { epochs, joined: [] },
    currentEpoch,
    lastZxid: z(currentEpoch, 9),
    committed: ZXID_ZERO,
    provenance: "member",
    ...rest,
  };
}

/** The first txns of epoch 1 have created znodes at these times. */
const sample = (...times: number[]) => ({
  zxid: z(1, 9),
  hasDeleted: false,
  oldest: times.map((ctime, at) => ({ czxid: z(1, at + 1), ctime })),
});

function databaseWith(count: number) {
  const database = newDatabase();
  const txns = Array.from({ length: count }, (_, at) =>
    logged(z(1, at + 1), createBody(`/n${at}`), undefined, at + 1),
  );
  for (const txn of txns) database.applyTxn(txn, NO_CHANGE_SINK);
  return { database, txns };
}

const storedOf = ({ lineage, committed }: History) => ({ lineage, committed });
const MIGRATED = history([], { root: sample(1) });
const LATER = history([start(2, z(1, 5))]);

test.each([
  [
    "a non-member's epochs",
    suggestOtherOrigins,
    LATER,
    history([start(5, z(4, 1))], { provenance: "non-member" }),
    true,
  ],
  ["a member's epochs", suggestOtherOrigins, LATER, history([start(5, z(4, 1))]), false],
  ["txns before the origin", suggestOtherOrigins, LATER, history([start(1, ZXID_ZERO, 9000)]), true],
  ["disjoint trees", areSuspect, MIGRATED, history([], { root: sample(2) }), true],
  [
    "one common znode",
    areSuspect,
    history([], { root: sample(1, 2) }),
    history([], { root: sample(1, 3) }),
    false,
  ],
  [
    "standalone txns",
    haveConflictingZnodes,
    MIGRATED,
    history([], { root: sample(2), standaloneAfter: ZXID_ZERO }),
    false,
  ],
  [
    "a znode missing below a base",
    haveConflictingZnodes,
    MIGRATED,
    { ...LATER, root: { ...sample(), zxid: z(2, 9) } },
    true,
  ],
])("both sides draw the same conclusion from %s", (_, compare, a, b, result) => {
  expect([compare(a, b), compare(b, a)]).toEqual([result, result]);
});

test("txns of a standalone server are never shared", () => {
  const standalone = { ...MIGRATED, standaloneAfter: z(1, 4) };
  expect([lastShared(MIGRATED, standalone), lastShared(standalone, MIGRATED)]).toEqual([z(1, 4), z(1, 4)]);
});

test.each([ZXID_ZERO, z(1, 3)])("the longest history is sent intact with optional zxids of %i", (zxid) => {
  const epochs = Array.from({ length: EPOCHS_MAX }, (_, at) => start(at + 1, z(at, 1)));
  const own = history(epochs, {
    root: sample(1, 2, 3, 4, 5, 6, 7, 8),
    committed: z(9, 1),
    standaloneAfter: zxid,
    lastChange: zxid,
    committedChange: zxid,
  });
  const writer = new JuteWriter();
  writeHistory(writer, own);
  expect(readHistory(new JuteReader(writer.bytes()), MIGRATED)).toMatchObject(own);
  expect(changesOnly(own).committed).toBe(zxid);
});

test("only real txns are predecessors of an epoch", () => {
  const { lineage } = history([ORIGIN, start(2, z(1, 5)), start(3, z(2, 0)), start(4, ZXID_NONE)]);
  expect([...predecessorsIn(lineage)]).toEqual([[z(2, 1), z(1, 5)]]);
});

const APACHE = unknownLineage(1).epochs;
const EMPTY = { lastChange: ZXID_ZERO };
const SUCCESSOR = history([...APACHE, start(2, z(1, 9))], EMPTY);

test.each<[string, History, History, object]>([
  [
    "committed txns of a disjoint tree",
    { ...MIGRATED, committed: z(1, 9) },
    { ...LATER, root: sample(2) },
    { reason: "other-ensemble", objects: false },
  ],
  ["an empty tree from the same Apache leader", history(APACHE, EMPTY), SUCCESSOR, { needsSnapshot: false }],
  [
    "a different tree from the same Apache leader",
    history(APACHE, { root: sample(1) }),
    { ...SUCCESSOR, root: sample() },
    { needsSnapshot: true },
  ],
  [
    "only sessions beyond a common tree",
    { ...MIGRATED, lastChange: z(1, 1) },
    { ...LATER, root: sample(1) },
    { dropped: { evidence: "unknown" } },
  ],
  [
    "txns of an unknown epoch",
    history([], { lastZxid: z(2, 1), currentEpoch: 2 }),
    history([start(3, z(1, 5))]),
    { dropped: { evidence: "doubtful" } },
  ],
])("the verdict on %s", (_, own, leader, verdict) => {
  expect(judge(own, leader)).toMatchObject(verdict);
});

test.each([
  ["member", "diverged"],
  ["non-member", "foreign"],
] as const)("a fork by a %s is %s", (provenance, relation) => {
  const a = history([ORIGIN], { committed: z(1, 9), provenance });
  const b = history([ORIGIN, start(2, z(1, 5))], { committed: z(2, 9) });
  expect([relationOf(a, b), relationOf(b, a)]).toEqual([relation, relation]);
});

test.each([true, false])(
  "a rejected empty installation is avoided only while it serves (%s)",
  (isServing) => {
    const other = history([ORIGIN], EMPTY);
    expect(isRejected(otherEnsemble(MIGRATED, other), MIGRATED, other, isServing)).toBe(isServing);
  },
);

test("a rejection names the other's last epoch even if the fork lies in it, and ends with the next epoch", () => {
  const tracker = new LineageTracker(storedOf(MIGRATED), z(1, 9));
  tracker.rejection = aheadOfEnsemble(MIGRATED, history([ORIGIN], { lastZxid: z(1, 5) }), z(1, 9), true);
  expect(tracker.rejection.epochs).toEqual([ORIGIN]);
  tracker.enter();
  expect(tracker.status(1)).toBeUndefined();
});

test.each([true, false])("an unrelated lineage stays only with its txns (%s)", (keepsTxns) => {
  const tracker = new LineageTracker(storedOf(LATER), LATER.lastZxid);
  expect(tracker.follow(unknownLineage(3), keepsTxns)).toBe(!keepsTxns);
  expect(tracker.lineage).toEqual(keepsTxns ? LATER.lineage : NO_LINEAGE);
});

test("a tree reveals its oldest znodes and its newest txn", () => {
  const { database, txns } = databaseWith(12);
  const newest = { zxid: z(1, 12), wallMs: 12 };
  expect(rootSampleOf(database).oldest).toEqual(sample(1, 2, 3, 4, 5, 6, 7, 8).oldest);
  database.applyTxn(logged(z(1, 13), setDataBody("/zookeeper/config", null, 1)), NO_CHANGE_SINK);
  expect(newestTxnOf(database)).toEqual(newest);
  for (const txn of txns)
    database.committed.appendOwned(txn.header.zxid, encodeTxn(txn), (txn.header.zxid - 1) as Zxid);
  expect(newestTxnOf(database)).toEqual(newest);
});

test("the newest txn may exceed the default size limit", () => {
  const { database } = databaseWith(1);
  const txn = logged(z(1, 2), setDataBody("/", Buffer.alloc(3e6), 1));
  database.committed.appendOwned(z(1, 2), encodeTxn(txn), z(1, 1));
  expect(newestTxnOf(database)).toEqual({ zxid: z(1, 2), wallMs: txn.header.time });
});

test.each([
  [2, 3, 5],
  [3, 3, 3],
  [5, 5, 5],
  [6, 3, 5],
])("a recorded change %i gives a snapshot the bounds %i and %i", (at, min, max) => {
  const { database } = databaseWith(3);
  expect(
    lastChangeInSnapshot(override(database, { lastChangeZxid: undefined, snapshotZxid: z(1, 5) }), {
      min: z(1, at),
      max: z(1, at),
    }),
  ).toEqual({ min: z(1, min), max: z(1, max) });
});

test.each([false, true])(
  "the sample of a leader's vote is compared unless the own tree is damaged (%s)",
  (isDamaged) => {
    const own = override(loneContext({ lineage: { lineage: NO_LINEAGE, committed: ZXID_ZERO } }).context, {
      ...databaseWith(1),
      history: history([], { lastZxid: z(1, 1) }),
      isDamaged,
      lineage: {
        announced: new Map([[3, history([], { root: sample(7) })]]),
      },
    });
    expect(checkLeader(own, 3, 2, { ...LATER.lineage, lastProposed: z(2, 9) })).toMatchObject({
      needsSnapshot: !isDamaged,
    });
  },
);

test.each([
  [true, "unknown"],
  [false, "doubtful"],
])("standalone data whose log is kept (%s) is %s", (keepsLog, evidence) => {
  const own = override(loneContext().context, {
    history: history([], { currentEpoch: 0, lastZxid: z(0, 9) }),
    acceptedEpoch: 2,
  });
  expect(checkSync(own, new LeaderLink(own, 3), z(2, 1), keepsLog)).toMatchObject({
    dropped: { evidence },
  });
});

describe("the acknowledgement of an epoch", () => {
  function acknowledge({ context, take }: ReturnType<typeof loneContext>) {
    const info = encodeLeaderInfo(2, { ...LATER.lineage, lastProposed: z(2, 0) });
    new EpochAcceptance(context, new LeaderLink(context, 3), roleEnd()).join(
      QuorumPacket.decode(info),
      context.history.lastZxid,
    );
    return take();
  }

  test.each([
    [4, true, 1],
    [5, true, 1],
    [6, true, -1],
    [4, false, -1],
  ])("by a damaged member with %i txns (exactly: %s) carries %i", (at, isExact, epoch) => {
    const { packets } = acknowledge(
      loneContext({ isDamaged: true, extent: { lastZxid: z(1, at), isExact } }),
    );
    expect(new JuteReader(packets[0]!.data!).readInt()).toBe(epoch);
  });

  test("by an unused member of another origin asks for everything, and drops its lineage first", () => {
    const own = history([ORIGIN], { ...EMPTY, lastZxid: z(1, 3) });
    const member = loneContext({ lineage: storedOf(own) });
    vi.spyOn(member.context, "history", "get").mockReturnValue(own);
    expect(acknowledge(member)).toMatchObject({ packets: [{ zxid: 0 }], epochs: { lineage: NO_LINEAGE } });
  });
});

const STANDALONE = history([], { currentEpoch: 0, lastZxid: z(0, 9), root: { ...sample(), zxid: z(0, 9) } });

test("an empty installation yields to data, unless they share an epoch", () => {
  const empty = history([ORIGIN], EMPTY);
  expect(supersedes(history([ORIGIN], { root: sample(1) }), empty)).toBe(false);
  expect(relationOf(empty, MIGRATED)).toBe("behind");
});

test("a founded history conflicts with other znodes, and an empty sample proves nothing", () => {
  const founded = history([start(1, ZXID_ZERO, 9000)], { root: sample(2) });
  expect([relationOf(founded, MIGRATED), relationOf(MIGRATED, founded)]).toEqual([
    "conflicting",
    "conflicting",
  ]);
  expect([sample(), sample(1)].map((root) => areForeign(founded, { ...LATER, root }))).toEqual([false, true]);
});

test("epochs without txns and skipped txns do not count", () => {
  const own = history([start(2, z(1, 5)), start(3, z(2, 0))], { committed: z(1, 7) });
  expect([
    txnAtOrBelow(own.lineage, z(3, 0)),
    lastCommitted(own),
    lostTxn({ ...own, lastZxid: z(1, 5) }),
  ]).toEqual([z(1, 5), 0, undefined]);
  expect(withEpoch(own.lineage, start(2, z(1, 6))).epochs).toEqual([start(2, z(1, 6))]);
});

test.each([
  [2, 5, [2, 3, 4]],
  [5, 5, []],
])("a rejection of Apache's epoch %i in epoch %i covers %j", (epoch, currentEpoch, covered) => {
  const apache = (each: number) => history(unknownLineage(each).epochs);
  const own = { ...MIGRATED, currentEpoch };
  expect(
    [1, 2, 3, 4, 5, 6].filter((each) =>
      isRejected(otherEnsemble(own, apache(epoch)), own, apache(each), true),
    ),
  ).toEqual(covered);
});

test.each([
  [ZXID_ZERO, true],
  [z(1, 1), false],
])("standalone data avoids an ensemble whose last change is %i: %s", (lastChange, avoids) => {
  const other = history([ORIGIN], { lastChange });
  expect(isRejected(otherEnsemble(STANDALONE, other), STANDALONE, other, true)).toBe(avoids);
});

test("txns of a standalone server that the leader may lack are set aside", () => {
  const verdict = { needsSnapshot: true, dropped: { evidence: "doubtful" } };
  expect(judge(STANDALONE, history([start(1, z(0, 9))]))).toMatchObject(verdict);
  expect(judge({ ...MIGRATED, standaloneAfter: z(1, 4) }, LATER)).toMatchObject(verdict);
  expect(relationOf({ ...MIGRATED, standaloneAfter: z(1, 4) }, { ...MIGRATED, committed: z(1, 9) })).toBe(
    "behind",
  );
});

test.each([
  ["observer", "join"],
  ["participant", "reject"],
] as const)("standalone data of a %s at an empty leader: %s", (learnerType, kind) => {
  const offer = { epochs: [ORIGIN], joined: [], lastProposed: z(1, 0), tree: { root: sample(), ...EMPTY } };
  expect(
    checkLeader(
      override(loneContext().context, { ...databaseWith(1), history: STANDALONE, learnerType }),
      3,
      1,
      offer,
    ).kind,
  ).toBe(kind);
});

describe("an observer without a lineage or its leader's vote, whose last txn a slow clock has dated", () => {
  const epochs = [start(1, ZXID_ZERO, 50_000), start(2, z(1, 20))];
  const offer = { epochs, joined: [], lastProposed: z(3, 0) };
  const own = history(epochs, { lineage: { ...NO_LINEAGE, inherited: { zxid: z(2, 9), wallMs: 2100 } } });

  test.each<[string, History, boolean, History["provenance"]?]>([
    ["keeps its data if a follower has its znode", history(epochs, { root: sample(1) }), false],
    ["is not kept out by a lagging follower", history(epochs, { root: sample() }), true],
    ["does not rely on a member of another ensemble", history([ORIGIN], { root: sample(1) }), true],
    [
      "does not rely on a member that ran standalone",
      history(epochs, { root: sample(1), standaloneAfter: z(2, 5) }),
      true,
    ],
    ["replaces the data of a non-member", history(epochs, { root: sample(1) }), true, "non-member"],
  ])("%s", (_name, member, needsSnapshot, provenance = "member") => {
    const lineage = { announced: new Map([[2, member]]) };
    const context = override(loneContext({ lineage: storedOf(own) }).context, {
      ...databaseWith(1),
      history: { ...own, provenance },
      lineage,
    });
    expect(checkLeader(context, 3, 2, offer)).toMatchObject({ kind: "join", needsSnapshot });
  });
});

test("a rejection is not reported while an epoch with an id is entered", () => {
  const tracker = new LineageTracker(storedOf(MIGRATED), z(1, 9));
  tracker.rejection = otherEnsemble(MIGRATED, LATER);
  tracker.follow(LATER.lineage, true);
  expect(tracker.status(1)).toBeUndefined();
  tracker.follow(unknownLineage(2), true);
  expect(tracker.status(1)?.state).toBe("staying-out");
});

test("a deletion renews the sample, but is no change of an earlier snapshot", () => {
  const { database } = databaseWith(12);
  expect(rootSampleOf(database).hasDeleted).toBe(false);
  database.applyTxn(logged(z(1, 20), deleteBody("/n0")), NO_CHANGE_SINK);
  expect(rootSampleOf(database).hasDeleted).toBe(true);
  expect(
    lastChangeInSnapshot(override(database, { lastChangeZxid: undefined, snapshotZxid: z(1, 15) })).min,
  ).toBe(z(1, 12));
});

test("an ACL is a change, and a commit record below the snapshot does not bound it", () => {
  const { database } = databaseWith(0);
  database.applyTxn(logged(z(1, 4), setAclBody("/zookeeper", OPEN, 1)), NO_CHANGE_SINK);
  const loaded = override(database, { lastChangeZxid: undefined, snapshotZxid: z(1, 5) });
  const stored = {
    lineage: LATER.lineage,
    committed: z(1, 3),
    committedChange: { min: z(1, 2), max: z(1, 2) },
  };
  expect(new LineageTracker(stored, z(1, 5), loaded).lastChangeIn(loaded)).toEqual({ min: 0, max: z(1, 5) });
});

test("a sample does not depend on the order in which znodes were loaded", () => {
  const { database, txns } = databaseWith(12);
  const reversed = newDatabase();
  for (const { header, body } of txns.toReversed()) reversed.tree.apply(header, body, NO_CHANGE_SINK);
  expect(rootSampleOf(reversed).oldest).toEqual(rootSampleOf(database).oldest);
});

test.each([
  ["writes of the current epoch", [], undefined],
  ["an election and later writes", [start(2, z(1, 5))], undefined],
  ["the last proposal of its epoch", [start(2, z(1, 6))], true],
  ["the last proposal of a later epoch", [start(2, z(1, 5)), start(3, z(2, 1))], true],
])("whether a learner that has missed %s may have missed a restore", (_, later, expected) => {
  const own = override(loneContext().context, { history: history([ORIGIN], { lastZxid: z(1, 5) }) });
  const epochs = [ORIGIN, ...later];
  const verdict = checkLeader(own, 3, epochs.length, {
    epochs,
    joined: [],
    lastProposed: z(epochs.length, 900),
  });
  expect(verdict.kind === "join" && verdict.dropped.mayBeRestore).toBe(expected);
});
