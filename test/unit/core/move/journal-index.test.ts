import { expect, test } from "vitest";
import { ReadPolicy } from "../../../../src/core/access/read-policy.ts";
import { intentOfCxid, isMoveCxid, moveCxidOf } from "../../../../src/core/move/cxids.ts";
import { Journal } from "../../../../src/core/move/journal.ts";
import { JournalIndex } from "../../../../src/core/move/journal-index.ts";
import { Replay } from "../../../../src/core/move/replay.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { JuteReader } from "../../../../src/protocol/jute-reader.ts";
import { MoveIntent } from "../../../../src/protocol/move-wire.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { CONFIG_PATH } from "../../../../src/protocol/path.ts";
import type { ACL } from "../../../../src/protocol/records/data.ts";
import { ReplyHeader } from "../../../../src/protocol/records/proto.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { WatchSet } from "../../../../src/protocol/watch-set.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { nextZxid, ZXID_NONE, ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { bytes, text } from "../../../support/core/core-client.ts";
import { OPEN_ACL } from "../../../support/core/core-harness.ts";
import { newContext, requestOf } from "../../../support/core/pipeline-parts.ts";
import { ADMIN_ACL } from "../../../support/core/rule-fixture.ts";
import { newDatabase } from "../../../support/data/tree.ts";
import * as wire from "../../../support/wire/requests.ts";

const MOVABLE = new Int64(1, 1);
const FIELDS = { data: null, acl: ADMIN_ACL, parentCVersion: -1, ephemeral: false, ttl: 1000 };
const made = (path: string, acl: readonly ACL[] = ADMIN_ACL): TxnBody => ({
  ...FIELDS,
  type: OpCode.create,
  path,
  acl,
});
const gone = (path: string): TxnBody => ({ type: OpCode.delete, path });
const written = (data: string, path = "/"): TxnBody => ({
  type: OpCode.setData,
  path,
  data: Buffer.from(data),
  version: 1,
});
const LARGE = written("x".repeat(20_000));

function start(sessions = [MOVABLE.key]) {
  const database = newDatabase({ hasExtendedTypes: true });
  const journal = new Journal(database.tree, sessions, 512 * 1024);
  database.journal = journal;
  const apply = (body: TxnBody, over: object = {}): Zxid => {
    const header = {
      clientId: MOVABLE,
      cxid: 1,
      zxid: nextZxid(database.lastProcessedZxid),
      time: 0,
      type: body.type,
      ...over,
    };
    database.applyTxn({ header, body, digest: undefined }, NO_CHANGE_SINK);
    return header.zxid;
  };
  const indexed = () => {
    const index = new JournalIndex(journal, database.tree, journal.after);
    index.update();
    return index;
  };
  return { database, journal, apply, indexed };
}

test.each([OpCode.create, OpCode.create2, OpCode.createContainer, OpCode.createTTL])(
  "every state of a znode from opcode %i can be looked up",
  (type) => {
    const { apply, indexed } = start();
    const index = indexed();
    const bodies: TxnBody[] = [
      { ...FIELDS, type, path: "/a" },
      made("/a/b"),
      { type: OpCode.setACL, path: "/a", acl: OPEN_ACL, version: 1 },
      written("new", "/a"),
      gone("/a/b"),
      { type: OpCode.deleteContainer, path: "/a" },
      made("/a"),
    ];
    const zxids = bodies.map((body) => {
      const zxid = apply(body);
      index.update();
      return zxid;
    });
    expect(index.changes.map(({ zxid }) => zxid)).toEqual(zxids);
    expect(zxids.map((zxid) => index.aclAt("/a", zxid) ?? OPEN_ACL)).toEqual([
      ADMIN_ACL,
      ADMIN_ACL,
      OPEN_ACL,
      OPEN_ACL,
      OPEN_ACL,
      OPEN_ACL,
      ADMIN_ACL,
    ]);
    expect(
      zxids.slice(0, 5).map((zxid) => `${index.dataAt("/a", zxid)} ${[...index.childrenAt("/a", zxid)]}`),
    ).toEqual(["null ", "null b", "null b", "new b", "new "]);
  },
);

test("an ACL that the same znode has replaced does not lock its history", () => {
  const { apply, indexed } = start();
  for (const [at, acl] of [ADMIN_ACL, null].entries())
    apply({ type: OpCode.setACL, path: "/", acl, version: at + 1 });
  apply({ type: OpCode.setACL, path: "/", acl: OPEN_ACL, version: 3 });
  expect(indexed().lastAcls.lockedAt("/", (acl) => acl?.[0]?.id.id === "anyone")).toBe(ZXID_NONE);
  expect(indexed().znodeAt("/", 1 as Zxid)).toMatchObject({ acl: ADMIN_ACL, data: undefined });
});

test("each change of a multi has the ACLs that the earlier ones have left", () => {
  const { apply, indexed } = start();
  apply(made("/a"));
  apply({
    type: OpCode.multi,
    txns: [made("/a/b"), gone("/a/b"), gone("/a"), made("/a", OPEN_ACL), written("", "/a"), made("/a/c")],
  });
  expect(
    indexed()
      .changes.slice(1)
      .map(({ acl, parentAcl }) => [acl, parentAcl]),
  ).toEqual([
    [ADMIN_ACL, ADMIN_ACL],
    [ADMIN_ACL, ADMIN_ACL],
    [ADMIN_ACL, null],
    [null, null],
    [null, null],
    [ADMIN_ACL, null],
  ]);
});

test("a reconfig is a change of data, and keeps the configuration for its reply", () => {
  const { apply, indexed } = start();
  apply({ type: OpCode.reconfig, path: CONFIG_PATH, data: bytes("members"), version: -1 });
  const index = indexed();
  const { data, result } = index.resultOf(index.recordsOf(MOVABLE, ZXID_ZERO)[0]!)!;
  expect([text(data), result.path, result.stat?.dataLength]).toEqual(["members", CONFIG_PATH, 7]);
});

test.each(Object.values(MoveIntent))(
  "recording lasts from a handshake that asks for moves to the session's end (intent %i)",
  (intent) => {
    const { apply, journal } = start([]);
    const cxid = moveCxidOf(intent, 0);
    expect([isMoveCxid(cxid), intentOfCxid(cxid)]).toEqual([true, intent]);
    apply({ type: OpCode.multi, txns: [] }, { cxid });
    expect(journal.after).toBe(intent === MoveIntent.none ? 1 : 0);
    expect(apply({ type: OpCode.closeSession, paths2Delete: [] })).toBe(journal.after);
  },
);

test.each<[string, TxnBody, number, number]>([
  ["a repeated txn", LARGE, 12, 12],
  ["an older txn", LARGE, 5, 12],
  ["a change that fails", gone("/missing"), 13, 13],
])("after %s the journal begins anew, with all of its room", (_, body, zxid, after) => {
  const { apply, journal } = start();
  for (let count = 0; count < 12; count++) apply(LARGE);
  apply(body, { zxid });
  for (let count = 0; count < 20; count++) apply(LARGE);
  expect(journal.after).toBe(after);
});

test("a failed multi is recorded without changes", () => {
  const { apply, indexed } = start();
  apply({ type: OpCode.multi, txns: [made("/a"), { type: OpCode.error, err: ErrorCode.NONODE }] });
  expect(indexed()).toMatchObject({ after: 0, changes: [] });
});

test("the txns of the last minute, and the last one before a pause, stay intact", () => {
  const { apply, indexed } = start();
  const seconds = [
    0, 0, 0, 0, 0, 0, 0, 100, 100, 150, 170, 170, 170, 170, 170, 170, 170, 170, 170, 300, 400, 500, 600,
  ];
  for (const [at, second] of seconds.entries()) {
    apply(LARGE, { time: second * 1000 });
    const { after, changes } = indexed();
    expect(after).toBeLessThanOrEqual(
      Math.min(
        Math.max(0, at - 1),
        seconds.findIndex((each) => each > second - 60),
      ),
    );
    expect(changes.map(({ zxid }) => zxid)).toEqual(
      Array.from({ length: at + 1 - after }, (_, index) => after + 1 + index),
    );
  }
  expect(indexed().after).toBeGreaterThan(10);
});

test("a read before the first txn of an epoch is not replayed with a zxid below the client's", () => {
  const { apply, indexed, database } = start();
  const position = (2 ** 32) as Zxid;
  apply(written("y"), { zxid: position + 1, cxid: 2 });
  const requests = [wire.exists("/"), wire.setData("/")].map((each, at) =>
    requestOf(each).frame.fill(at + 1, 3, 4),
  );
  const context = newContext({ database });
  const request = {
    session: MOVABLE,
    position,
    requests,
    watches: new WatchSet(),
    policy: new ReadPolicy(() => context, []),
    outputBytesMax: 1000,
  };
  const frames = new Replay(indexed(), database.tree, request).run();
  expect(ReplyHeader.read(new JuteReader(frames.subarray(4)))).toEqual({ xid: 1, zxid: position, err: 0 });
});
