import { describe, expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { encodeTxn } from "../../../../src/protocol/txn.ts";
import { epochOf, makeZxid, ZXID_ZERO, type Zxid } from "../../../../src/protocol/zxid.ts";
import type { InspectedMember } from "../../../../src/tools/recover/inspect-member.ts";
import { isLoss, lossOf } from "../../../../src/tools/recover/losses.ts";
import {
  formatReports,
  type MemberReport,
  parseReports,
  withHistory,
} from "../../../../src/tools/recover/member-report.ts";
import {
  isMember,
  planDiscard,
  planKeep,
  planSeed,
  type RecoveryInput,
} from "../../../../src/tools/recover/plan.ts";
import {
  choicesOf,
  lossLines,
  memberLines,
  missingIds,
  setChoiceLines,
} from "../../../../src/tools/recover/report-text.ts";
import { makeSeed } from "../../../../src/tools/recover/seed.ts";
import { TxnRanges } from "../../../../src/tools/recover/txn-ranges.ts";
import { logRecordOf, range } from "../../../support/data/storage.ts";
import { createBody, logged, newDatabase, session } from "../../../support/data/tree.ts";
import { dataDirectory, memberConfig } from "../../../support/servers/server-parts.ts";

const epoch = (number: number, first: number, last: number) =>
  range(first, last).map((counter) => makeZxid(number, counter));

function report(id: number, zxids: number[], fields: object = {}, snapshotZxid = 0): MemberReport {
  const ranges = new TxnRanges();
  for (const zxid of zxids) ranges.add(logRecordOf(zxid, encodeTxn(logged(zxid, createBody("/a")))));
  const tree = {
    snapshotZxid: snapshotZxid as Zxid,
    lastZxid: Math.max(snapshotZxid, ...zxids) as Zxid,
    znodes: 1,
  };
  const epochs = { acceptedEpoch: 1, currentEpoch: 1, highestEpoch: 1, lineage: [] };
  return {
    id,
    location: "",
    isRunning: false,
    serverIds: null,
    committedZxid: ZXID_ZERO,
    ...epochs,
    tree,
    txns: ranges.result(),
    damage: [],
    notes: [],
    ...fields,
  };
}

function inputOf(...members: MemberReport[]): RecoveryInput {
  return { members, local: members.map(({ id }) => ({ id }) as InspectedMember) };
}

test("the loss between two complete logs is their difference, wherever their snapshots are", () => {
  const rng = createPrng(1);
  const history = () =>
    [1, 2, 3].flatMap((number) => epoch(number, 1, 4).slice(0, rng.below(4) + Number(number === 1)));
  const reportOf = (zxids: number[]) => report(1, zxids, {}, zxids[rng.below(zxids.length + 1)]);
  for (let run = 0; run < 200; run++) {
    const [kept, held] = [history(), history()];
    const lost = held.filter((zxid) => !kept.includes(zxid));
    const loss = lossOf(reportOf(kept), reportOf(held));
    expect(loss.ranges.flatMap(({ first, last }) => range(first, last))).toEqual(lost);
    expect(loss).toMatchObject({
      txns: lost.length,
      snapshotZxid: null,
      isDiverged: false,
      isUncertain: false,
    });
  }
});

test("a snapshot in an earlier epoch that both logs have is no loss", () => {
  const later = epoch(2, 1, 2);
  const loss = lossOf(report(1, [...epoch(1, 1, 3), ...later]), report(2, later, {}, makeZxid(1, 3)));
  expect(isLoss(loss)).toBe(false);
});

test("logs that overlap, or that start at different txns, have not diverged", () => {
  const holder = report(2, [2, 3, 4, 3, 4, 5], {}, 1);
  expect(holder.txns).toMatchObject([{ first: 2, last: 5 }]);
  expect(lossOf(report(1, [1, 2, 3]), holder)).toMatchObject({ txns: 2, isDiverged: false });
});

test("a gap within an epoch before the snapshot is uncertain, also if only one member shows it", () => {
  const kept = report(1, [1, 4, 5], {}, 4);
  const losses = [kept, report(2, [1, 2, 3]), kept].map((holder) => lossOf(kept, holder));
  expect(lossLines("It", losses)).toEqual(["It MAY LOSE txns:", expect.stringContaining("2 txns older")]);
});

describe.each([1, 2, 3])("a choice considers what only server %i reports:", (special) => {
  const inputWith = (fields: object) =>
    inputOf(...[1, 2, 3].map((id) => report(id, [1], id === special ? fields : {})));
  const keep = (fields: object, without: number[] = []) =>
    planKeep(inputWith(fields), newDatabase(), { keep: 2, without });

  test("a running server", () => {
    expect(() => keep({ isRunning: true })).toThrow("was running");
    expect(() => planSeed(inputWith({ isRunning: true }), keep({}).seed!.database)).toThrow("was running");
    expect(() => planDiscard(inputWith({ isRunning: true }), [1, 2, 3])).toThrow("was running");
  });

  test("further members", () => {
    expect(() => keep({ serverIds: [4, 5] }, [4])).toThrow("about server 5,");
    expect(keep({ serverIds: [4, 5] }, [4, 5]).seed!.members.map(({ id }) => id)).toEqual([2, 1, 3]);
  });

  test("a committed txn", () => {
    expect(keep({ committedZxid: 9 }).lines.join()).toContain("up to 0x9 were committed");
  });

  test.each([0, 1])("a write %i epochs after an earlier seed", (gap) => {
    const { database } = keep({}).seed!;
    const highestEpoch = epochOf(database.lastProcessedZxid) + gap;
    const input = inputWith({ highestEpoch, tree: { lastZxid: database.lastProcessedZxid + 1 } });
    expect(() => planSeed(input, database)).toThrow(`Server ${special} has been in epoch`);
    makeSeed(database, input.members);
    expect(epochOf(database.lastProcessedZxid)).toBe(highestEpoch + 1000);
  });
});

test("each discarded member is compared with each member that remains", () => {
  const input = inputOf(report(1, [1, 2, 3]), report(2, [1, 2]), report(3, [1, 2, 3]), report(4, [1]));
  expect(
    planDiscard(input, [1, 2, 1])
      .lines.join()
      .match(/(Following s|S)erver \d/g),
  ).toEqual(["Server 1", "Following server 4", "Server 2", "Following server 4"]);
});

test("a set-aside history has its own epochs, and neither the lineage nor the commits of its member", () => {
  const member = report(1, [1], { committedZxid: 1, lineage: [{ epoch: 9, base: 1, id: 1 }] });
  const set = {
    ...report(1, [1, ...epoch(7, 1, 1)], { tree: member.tree }),
    name: "set",
    state: null,
    after: ZXID_ZERO,
  };
  expect(withHistory(member, set)).toMatchObject({ highestEpoch: 7, committedZxid: 0, lineage: [] });
});

test("the zxid of a seed depends on its sessions, but not on their order", () => {
  const zxidWith = (...ids: number[]) => {
    const database = newDatabase();
    for (const [at, id] of ids.entries())
      database.applyTxn(
        logged(at + 1, { type: OpCode.createSession, timeOut: 4000 }, session(id)),
        NO_CHANGE_SINK,
      );
    makeSeed(database, [report(1, [1])]);
    return database.lastProcessedZxid;
  };
  expect(zxidWith(1, 2)).toBe(zxidWith(2, 1));
  expect(zxidWith(1, 2)).not.toBe(zxidWith(1, 3));
});

describe("the sessions of the kept member", () => {
  const member = (id: number, fields: object = {}, zxids = [1]) =>
    report(id, zxids, { serverIds: [1, 2, 3], ...fields });
  const [one, two, three] = [member(1), member(2), member(3)];
  const standalone = member(1, { highestEpoch: 0 });
  function keep(members: MemberReport[], options: object = {}) {
    const database = newDatabase();
    database.applyTxn(logged(1, { type: OpCode.createSession, timeOut: 4000 }, session(1)), NO_CHANGE_SINK);
    const { lines } = planKeep(inputOf(...members), database, { keep: 1, without: [2, 3], ...options });
    return { database, isAnnounced: lines.join().includes("sessions (1) end") };
  }

  test.each<[string, MemberReport[]]>([
    ["another member has a later txn", [one, two, member(3, {}, [1, 2])]],
    ["a later txn was committed", [one, two, member(3, { committedZxid: 2 })]],
    ["txns cannot be compared", [report(1, [4], { serverIds: [1, 2, 3] }, 3), two, three]],
    ["a member is missing", [one, two]],
    ["a member is empty", [one, two, member(3, { tree: null }, [])]],
    ["a member is damaged", [one, two, member(3, { damage: ["a gap"] })]],
    ["a member lacks its log", [one, two, member(3, { notes: ["There is no log."] })]],
    ["the members are unknown", [report(1, [1])]],
    ["a single server may have an old copy", [member(1, { highestEpoch: 0, serverIds: [1] })]],
    ["a damaged standalone server gets peers", [{ ...standalone, damage: ["a gap"] }]],
    ["a standalone server's copy returns to its ensemble", [standalone, member(2, { tree: null }, [])]],
  ])("end if %s, unless the operator keeps them", (_, members) => {
    expect(keep(members)).toMatchObject({ database: { sessions: { size: 0 } }, isAnnounced: true });
    expect(keep(members, { keepSessions: true }).database.sessions.size).toBe(1);
  });

  test.each<[string, MemberReport[]]>([
    ["it has the txns of all members", [one, two, three]],
    ["a standalone server gets peers", [standalone]],
  ])("stay if %s, also when the run is repeated", (_, members) => {
    const { database, isAnnounced } = keep(members);
    const zxid = database.lastProcessedZxid;
    const seeded = report(1, [], { serverIds: [1, 2, 3], highestEpoch: epochOf(zxid) }, zxid);
    const { lines } = planKeep(inputOf(seeded, ...members.slice(1)), database, {
      keep: 1,
      without: [2, 3],
      dataLogDir: "/log",
    });
    expect(lines.join()).toContain("with its sessions (1)");
    expect([database.sessions.size, database.lastProcessedZxid, isAnnounced]).toEqual([1, zxid, false]);
  });
});

test("a file of reports is rejected if any range of any member is incomplete", () => {
  const good = report(1, [1, 3]);
  const bad = { ...good, txns: [good.txns[0]!, { ...good.txns[1]!, fingerprints: "" }] };
  expect(parseReports(formatReports([good], []), "file")).toEqual([good]);
  expect(() => parseReports(formatReports([good, bad], []), "file")).toThrow("not a complete report");
});

test.each([
  [0, 5, false],
  [5, 0, false],
  [5, 5, false],
  [5, 6, true],
])("epochs with the ids %i and %i have diverged: %s", (one, other, isDiverged) => {
  const withId = (id: number) => report(1, epoch(1, 1, 2), { lineage: [{ epoch: 1, base: 0, id }] });
  expect(lossOf(withId(one), withId(other)).isDiverged).toBe(isDiverged);
});

test.each([
  [2, null],
  [4, null],
  [5, 6],
])("beside a log up to 3, a log from %i leaves the snapshot %s uncounted", (first, snapshotZxid) => {
  expect(lossOf(report(1, [1, 2, 3]), report(2, range(first, 6), {}, 6)).snapshotZxid).toBe(snapshotZxid);
});

test.each([0, 1, 2])("a log from the start of epoch %i is complete only if that is the first", (number) => {
  const holder = report(2, epoch(number, 1, 2), {}, makeZxid(number, 2));
  const kept = report(1, epoch(5, 1, 1), { lineage: [{ epoch: 5, base: 0, id: 1 }] });
  expect(lossOf(kept, holder)).toMatchObject({ txns: 2, snapshotZxid: number === 2 ? makeZxid(2, 2) : null });
});

test("a discard promises nothing about txns that cannot be compared", () => {
  expect(planDiscard(inputOf(report(1, [1, 2]), report(2, [5], {}, 4)), [1]).lines).toContain(
    "Following server 2 MAY LOSE txns:",
  );
});

test("a discard counts the txns of a member without a tree", () => {
  expect(planDiscard(inputOf(report(1, [2, 3], { tree: null }), report(2, [1, 2])), [1]).lines).toContain(
    "  1 txn that server 1 can read: 0x3",
  );
});

test("a seed supersedes the epochs of its set, but not a later promise", () => {
  const set = { ...report(1, epoch(7, 1, 1)), name: "set" };
  const { database } = planKeep(inputOf(report(1, [1], { setAside: [set] })), newDatabase(), {
    keep: 1,
    from: "set",
  }).seed!;
  expect(epochOf(database.lastProcessedZxid)).toBe(1007);
  const seed = (highestEpoch: number) => planSeed(inputOf(report(2, [1], { highestEpoch })), database);
  expect(seed(1007).seed?.members).toEqual([{ id: 2 }]);
  expect(() => seed(1008)).toThrow("has been in epoch 1008");
  expect(() => makeSeed(database, [report(1, [1], { highestEpoch: 2_096_151 })])).toThrow("No epoch is left");
});

test("missing members are listed once, in the order of their ids", () => {
  expect(
    missingIds([report(1, [], { serverIds: [1, 10, 2] }), report(2, [], { serverIds: [9, 10, 0] })]),
  ).toEqual([0, 9, 10]);
});

test.each([
  [1, ", txns 0x2, 0x4 to 0x5"],
  [2, ", txns 0x4 to 0x5"],
  [5, ""],
])("a set lists only its txns after %i", (after, text) => {
  const set = { ...report(1, [1, 2, 4, 5]), name: "set", state: null, after };
  expect(memberLines(report(1, [1], { setAside: [set] })).at(-1)).toBe(`    1 znodes at 0x5${text}`);
});

test.each([
  ["doubtful", 2, true],
  ["unknown", 2, true],
  ["unknown", 1, false],
  ["acknowledged", 2, false],
  ["uncommitted", 2, false],
  [null, 2, false],
])("a set in the state %s with %i txns is offered instead of one txn: %s", (state, last, isOffered) => {
  const set = { ...report(1, range(1, last)), name: "set", state };
  expect(
    setChoiceLines([report(1, [1], { setAside: [set] })])
      .join()
      .includes("--from set"),
  ).toBe(isOffered);
});

test.each([
  [8, /0x11$/],
  [10, /0x11 and 2 more ranges$/],
])("eight of %i lost ranges are shown", (count, ending) => {
  const holder = report(
    2,
    range(1, count).map((at) => 2 * at + 1),
  );
  expect(lossLines("It", [lossOf(report(1, [1]), holder)])[1]).toMatch(ending);
});

test("the report of an empty member is read back", () => {
  const empty = report(0, [], { tree: null, acceptedEpoch: null, currentEpoch: null, highestEpoch: 0 });
  expect(parseReports(formatReports([empty], []), "file")).toEqual([empty]);
});

test("equal snapshots without logs lose nothing, unless different leaders have used their epoch", () => {
  const zxid = makeZxid(1, 5);
  const withId = (id: number) => report(id, [], { lineage: [{ epoch: 1, base: 0, id }] }, zxid);
  expect(lossOf(withId(1), withId(1))).toMatchObject({ snapshotZxid: null, isUncertain: false });
  expect(lossOf(withId(1), withId(2)).snapshotZxid).toBe(zxid);
});

test.each([
  { highestEpoch: 2 ** 21 },
  { id: -1 },
  { isRunning: "no" },
  { serverIds: undefined },
  { notes: [1] },
  { lineage: [{}] },
  { tree: {} },
])("a report with %o is rejected", (fields) => {
  expect(() => parseReports(formatReports([report(1, [1], fields)], []), "file")).toThrow(
    "not a complete report",
  );
});

test("a member that has every committed txn loses none, and lost members need the seed too", () => {
  const member = report(1, [1], { committedZxid: 1, acceptedEpoch: 0, currentEpoch: 0, serverIds: [1, 2] });
  const database = newDatabase();
  database.applyTxn(logged(1, createBody("/a")), NO_CHANGE_SINK);
  const text = [
    ...memberLines(member),
    ...planKeep(inputOf(member), database, { keep: 1, without: [2] }).lines,
  ].join();
  expect(text).not.toContain("committed");
  expect(text).toMatch(/accepted 0, current 0.*run --seed on server 2/);
});

test("a member without a tree is compared, but is no choice", () => {
  expect(choicesOf([report(1, [2], { tree: null }), report(2, [1])])).toMatchObject([
    { keep: 2, losses: [{ txns: 1 }, { txns: 0 }] },
  ]);
});

test.each([
  [0, true],
  [1, false],
])("the configuration decides whether server %i is a member: %s", (id, isDistributed) => {
  const config = memberConfig({ ensemble: { isDistributed } });
  expect(isMember({ id, config, location: "/data", directory: dataDirectory() })).toBe(isDistributed);
});

test("a fingerprint depends on each byte of a txn's header, and on nothing after it", () => {
  const changedAt = (at: number) => {
    const ranges = new TxnRanges();
    ranges.add(logRecordOf(1, new Uint8Array(40).fill(1, at, at + 1)));
    return ranges.result()[0]!.fingerprints;
  };
  expect(range(0, 39).filter((at) => changedAt(at) !== changedAt(40))).toEqual(range(0, 31));
});
