import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { ReadPolicy } from "../../../../src/core/access/read-policy.ts";
import { markerOf, REDACTIONS_PATH } from "../../../../src/core/access/redactions.ts";
import type { Journal } from "../../../../src/core/move/journal.ts";
import { JournalIndex } from "../../../../src/core/move/journal-index.ts";
import { Declined, Replay } from "../../../../src/core/move/replay.ts";
import { scanPath } from "../../../../src/protocol/children-scan.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { JuteReader } from "../../../../src/protocol/jute-reader.ts";
import { DeclineReason, intAt, MoveNotice } from "../../../../src/protocol/move-wire.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { WatchBit, WatchSet } from "../../../../src/protocol/watch-set.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { FEW_PATHS, pick, randomWrite, submit } from "../../../support/core/random-writes.ts";
import { becomeAdministrator, storeRule } from "../../../support/core/rule-fixture.ts";
import { MoveHarness, takeNotices, takeOrdinaryFrames } from "../../../support/move/move-harness.ts";
import { Packer } from "../../../support/wire/jute.ts";
import {
  acl,
  addWatch,
  closeSession,
  create,
  exists,
  getAcl,
  getChildren,
  getChildren2,
  getData,
  multi,
  remove,
  setAcl,
  setData,
  sync,
  type WireRequest,
} from "../../../support/wire/requests.ts";

const { access, journal, mismatch } = DeclineReason;
const UNREADABLE = [acl(30, "world", "anyone")];
const NO_ACCESS = [acl(31, "ip", "192.0.2.1")];

/** The order of children is not specified, so they are sorted. */
function comparable(frame: Buffer, requests: readonly WireRequest[]): string {
  const { op, label = "event" } = requests[intAt(frame, 0) - 1] ?? {};
  if ((op !== OpCode.getChildren && op !== OpCode.getChildren2) || intAt(frame, 12) !== 0)
    return `${label} ${frame.toString("hex")}`;
  const reader = new JuteReader(frame);
  reader.position = 16;
  const names = Array.from({ length: reader.readInt() }, () => reader.readString()).sort();
  return `${label} ${frame.toString("hex", 0, 16)} ${names} ${frame.toString("hex", reader.position)}`;
}

/** What a client receives during random activity. If it moves, all output of its first connection is lost. */
function transcript(seed: number, moves: boolean): string[] {
  const rng = createPrng(seed);
  const server = new MoveHarness();
  let client = server.handshake();
  let other = server.connect();
  submit(other, ...FEW_PATHS.map((path) => create(path)));
  const watches: Record<string, number> = {};
  for (const path of ["/", ...FEW_PATHS]) {
    const kinds = [getData(path, true), getChildren(path, true), addWatch(path, 0), addWatch(path, 1)];
    for (const [bit, { op, body }] of kinds.entries()) {
      if (rng.below(5) > 0) continue;
      client.request(op, body, 1000);
      watches[path] = (watches[path] ?? 0) | (1 << bit);
    }
  }
  client.flush();
  const position = server.lastZxid;
  const requests: WireRequest[] = [];
  for (let round = 0; round < 1 + (seed % 16); round++) {
    const reads = Array.from({ length: rng.below(4) }, () =>
      pick(rng, [getData, exists, getChildren, getChildren2, sync])(
        pick(rng, [...FEW_PATHS, "/a/hidden"]),
        rng.below(2) === 0,
      ),
    );
    const batch = [...reads, randomWrite(rng)];
    requests.push(...batch);
    submit(client, ...batch);
    const hidden = [create("/a/hidden", { acl: UNREADABLE }), setData("/a/hidden"), remove("/a/hidden")];
    submit(other, randomWrite(rng), pick(rng, [...hidden, multi(...hidden)]), randomWrite(rng));
    if (rng.below(4) > 0) continue;
    submit(other, closeSession);
    other = server.connect();
  }
  if (moves)
    client = server.move(client, {
      position,
      watches,
      requests: [...requests, getData("/a"), create("/unsent")],
    });
  // This takes the zxid of the move record.
  else submit(other, multi());
  for (let round = 0; round < 20; round++) submit(other, randomWrite(rng));
  expect([client.isClosed, zk.exists(server.connect(), "/unsent")]).toEqual([false, ErrorCode.NONODE]);
  return takeOrdinaryFrames(client).map((frame) => comparable(frame, requests));
}

test("a session that moves gets the same replies and events as one that stays, and keeps the same watches", () => {
  for (let seed = 1; seed <= 32; seed++)
    expect(transcript(seed, true), `seed ${seed}`).toEqual(transcript(seed, false));
});

interface Missed {
  readonly before?: WireRequest[];
  readonly sent?: WireRequest[];
  /** The requests that the client reports, if they differ from those that it has sent. */
  readonly reported?: WireRequest[];
  readonly later?: WireRequest[];
  readonly watches?: Record<string, number>;
}
const WRITE = setData("/ab");
const READ_AND_WRITE = [getData("/a/c"), WRITE];

test.each<[string, DeclineReason, Missed]>([
  ["a write is not reported", mismatch, { sent: [WRITE, WRITE], reported: [WRITE] }],
  ["a write has another xid", mismatch, { sent: [WRITE], reported: READ_AND_WRITE }],
  ["a write has another type", mismatch, { sent: [WRITE], reported: [remove("/ab")] }],
  ["a read cannot be rewound", mismatch, { sent: [getAcl("/a"), WRITE] }],
  ["a read is of a quota", journal, { sent: [getData("/zookeeper/quota/a"), WRITE] }],
  [
    "replaced data was too large to keep",
    journal,
    { before: [setData("/a/c", "x".repeat(32_769))], sent: READ_AND_WRITE, later: [setData("/a/c")] },
  ],
  ["a read is no longer allowed", access, { sent: READ_AND_WRITE, later: [setAcl("/a/c", UNREADABLE)] }],
  [
    "a znode was restricted and then replaced",
    access,
    { sent: READ_AND_WRITE, later: [setAcl("/a/c", UNREADABLE), remove("/a/c"), create("/a/c")] },
  ],
  [
    "a value has been redacted",
    access,
    {
      sent: READ_AND_WRITE,
      later: [
        setData("/a/c"),
        create(REDACTIONS_PATH, { data: null }),
        create(markerOf("/a/c"), { data: null }),
      ],
    },
  ],
  [
    "the second write of a multi is no longer allowed",
    access,
    { sent: [multi(WRITE, setData("/a"))], later: [setAcl("/a", NO_ACCESS)] },
  ],
  ["a create is no longer allowed", access, { sent: [create("/a/new")], later: [setAcl("/a", NO_ACCESS)] }],
  [
    "a watched znode is no longer readable",
    access,
    { watches: { "/ab": WatchBit.data }, later: [WRITE, setAcl("/ab", UNREADABLE)] },
  ],
  ...["/a", "/a/b"].map((path): [string, DeclineReason, Missed] => [
    `a recursive watch would reveal a name below ${path}, which was unreadable`,
    access,
    {
      watches: { "/a": WatchBit.recursive },
      later: [setAcl(path, UNREADABLE), setData("/a/b/c"), setAcl(path)],
    },
  ]),
])("a move is declined without other output if %s", (_, reason, missed) => {
  const { before = [], sent = [], reported = sent, later = [], watches = {} } = missed;
  const server = new MoveHarness();
  const client = server.handshake();
  submit(server.connect(), ...FEW_PATHS.map((path) => create(path)), ...before);
  const position = server.lastZxid;
  submit(client, ...sent);
  submit(server.connect(), ...later);
  const moved = server.move(client, { position, watches, requests: reported });
  expect([moved.isClosed, moved.frames.length]).toEqual([true, 1]);
  expect(takeNotices(moved)).toMatchObject([{ kind: MoveNotice.declined, value: reason }]);
});

test("sessions get exactly their own missed frames, in any order of positions and after repeated moves", () => {
  const server = new MoveHarness();
  const other = server.connect();
  submit(other, create("/a"));
  const sessions = [0, 1, 2, 3].map((index) => {
    const client = server.handshake();
    const position = server.lastZxid;
    // These fill several blocks of the journal.
    const requests = [setData("/a", `${index}`.repeat(32_768)), getData("/a"), setData("/a")];
    submit(client, ...requests);
    return { client, position, requests, lost: Buffer.concat(takeOrdinaryFrames(client)) };
  });
  for (const index of [3, 2, 0, 1, 3, 0]) {
    const session = sessions[index]!;
    expect(Buffer.concat(takeOrdinaryFrames(server.move(session.client, session))).equals(session.lost)).toBe(
      true,
    );
  }
});

test("a second move includes the changes since the first, each once", () => {
  const server = new MoveHarness();
  const client = server.handshake();
  const other = server.connect();
  const description = { position: server.lastZxid, watches: { "/": WatchBit.persistent } };
  for (const count of [1, 2, 3]) {
    submit(other, setData("/"));
    expect(takeOrdinaryFrames(server.move(client, description))).toHaveLength(count);
  }
});

test.each<[string, WireRequest[]]>([
  ["many txns", Array(40).fill(setData("/", "x".repeat(20_000)))],
  ["one large multi", [multi(...Array(600).fill(setData("/")))]],
  [
    "the end of a large session",
    [...Array(4).fill(create("/e", { flags: 3, data: "x".repeat(20_000) })), closeSession],
  ],
])("after %s, a small journal declines an old position and still serves a new one", (_, writes) => {
  const server = new MoveHarness({}, 256 * 1024);
  const client = server.handshake();
  const old = { position: server.lastZxid };
  expect(server.move(client, old).isClosed).toBe(false);
  const other = server.handshake();
  submit(other, ...writes);
  expect(takeNotices(server.move(client, old))).toMatchObject([
    { kind: MoveNotice.declined, value: journal },
  ]);
  const recent = { position: server.lastZxid, watches: { "/new": WatchBit.data } };
  submit(server.connect(), create("/new"));
  expect(server.move(client, recent).event().path).toBe("/new");
});

/** Replays for a client without identities. Returns the reason if that is declined, or whether the frames are the lost ones. */
function replayed(
  missed: Missed & { xid?: number; rule?: string; outputBytesMax?: number },
): DeclineReason | boolean {
  const {
    before = [],
    sent = [],
    reported = sent,
    later = [],
    watches = {},
    xid,
    rule,
    outputBytesMax = 1 << 20,
  } = missed;
  const server = new MoveHarness();
  const client = server.handshake();
  const other = becomeAdministrator(server.connect());
  submit(other, ...FEW_PATHS.map((path) => create(path)), ...before);
  const watchSet = new WatchSet();
  for (const [path, bits] of Object.entries(watches)) {
    watchSet.add(path, bits);
    submit(client, addWatch(path, Number(bits === WatchBit.recursive)));
  }
  client.flush();
  other.flush();
  const position = server.lastZxid as Zxid;
  const frameOf = ({ op, body }: WireRequest, at: number) =>
    new Packer()
      .int(xid ?? at + 100)
      .int(op)
      .raw(body)
      .done();
  for (const frame of sent.map(frameOf)) client.send(frame);
  if (rule !== undefined) storeRule(other, rule);
  submit(other, ...later);
  const { database } = server.machine;
  const index = new JournalIndex(database.journal as Journal, database.tree, position);
  index.update();
  const policy = new ReadPolicy(() => server.machine, []);
  const lost = Buffer.concat(takeOrdinaryFrames(client).map((frame) => new Packer().buffer(frame).done()));
  try {
    return lost.equals(
      new Replay(index, database.tree, {
        session: client.sessionId,
        position,
        requests: reported.map(frameOf),
        watches: watchSet,
        policy,
        outputBytesMax,
      }).run(),
    );
  } catch (error) {
    if (error instanceof Declined) return error.reason;
    throw error;
  }
}
const only = (perms: number) => [acl(perms, "world", "anyone")];

test.each<[string, true | DeclineReason, Parameters<typeof replayed>[0]]>([
  ["a failed multi", true, { sent: [multi(WRITE, remove("/missing"))] }],
  ["a setACL with only ADMIN", true, { sent: [setAcl("/a", only(16))] }],
  ["a setData with only WRITE", true, { before: [setAcl("/ab", only(2))], sent: [WRITE] }],
  ["a create with only CREATE", true, { before: [setAcl("/a", only(4))], sent: [create("/a/n")] }],
  ["a delete with only DELETE", true, { before: [setAcl("/a", only(8))], sent: [remove("/a/c")] }],
  [
    "a read of null",
    true,
    { before: [setData("/a/c", null)], sent: READ_AND_WRITE, later: [setData("/a/c")] },
  ],
  [
    "a value from after a redaction",
    true,
    {
      before: [
        create(REDACTIONS_PATH, { data: null }),
        create(markerOf("/a/c"), { data: null }),
        setData("/a/c"),
      ],
      sent: READ_AND_WRITE,
      later: [setData("/a/c")],
    },
  ],
  [
    "a multi under several watches",
    true,
    {
      watches: { "/ab": WatchBit.recursive, "/a/b": WatchBit.recursive, "/a": WatchBit.persistent },
      later: [multi(...FEW_PATHS.toReversed().map((path) => setData(path)))],
    },
  ],
  ["two writes with one xid", mismatch, { xid: 5, sent: [WRITE], reported: [WRITE, WRITE] }],
  ["a write with xid 0", mismatch, { xid: 0, sent: [WRITE] }],
  ["a read of the empty path", mismatch, { sent: [getData(""), WRITE] }],
  ["a read of a path with NUL", mismatch, { sent: [exists("/\0"), WRITE] }],
  ["a scan", journal, { sent: [getData(scanPath({ path: "/a", top: 0, from: [0, 0] })), WRITE] }],
  [
    "a missing znode that a rule now hides",
    access,
    { sent: [exists("/x"), WRITE], rule: "subtree /x block" },
  ],
  ["too many replies", DeclineReason.size, { sent: [WRITE, WRITE], outputBytesMax: 100 }],
  [
    "too many events",
    DeclineReason.size,
    { watches: { "/ab": WatchBit.persistent }, later: [WRITE, WRITE], outputBytesMax: 50 },
  ],
])("the replay of %s is exact or declined (%s)", (_, expected, missed) => {
  expect(replayed(missed)).toBe(expected);
});
