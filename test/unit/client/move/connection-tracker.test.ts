import { describe, expect, test } from "vitest";
import { ConnectionTracker } from "../../../../src/client/move/connection-tracker.ts";
import { FrameRelay } from "../../../../src/client/move/frame-relay.ts";
import { RequestGate } from "../../../../src/client/move/request-gate.ts";
import { requestKindOf } from "../../../../src/client/move/request-kind.ts";
import { SessionLogin } from "../../../../src/client/move/session-login.ts";
import { applyWatchEffects, readerAt } from "../../../../src/client/move/watch-effects.ts";
import { OFFER_PATH_PREFIX } from "../../../../src/protocol/bulk-discovery.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { intAt, MOVE_XID, MoveRequest, Resume } from "../../../../src/protocol/move-wire.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import { LAST_PAGE } from "../../../../src/protocol/operations/bulk/reads.ts";
import { WatchBit } from "../../../../src/protocol/watch-set.ts";

type Field = number | string | boolean | Uint8Array;
const [DATA_CHANGED, CHILDREN_CHANGED] = [3, 4];
const kindOf = (frame: Uint8Array) => requestKindOf(frame, 1000);

function encode(...fields: Field[]): Buffer {
  const writer = new JuteWriter();
  for (const field of fields) {
    if (typeof field === "number") writer.writeInt(field);
    else if (typeof field === "boolean") writer.writeBoolean(field);
    else writer.writeBuffer(Buffer.from(field));
  }
  return Buffer.from(writer.bytes());
}

function framesOf(bytes: Uint8Array): Buffer[] {
  const frames: Buffer[] = [];
  for (const reader = readerAt(bytes, 0); reader.remaining > 0;)
    frames.push(Buffer.from(reader.readBuffer()!));
  return frames;
}

class Connection extends ConnectionTracker {
  constructor() {
    super(10_000);
  }

  request(...fields: Field[]): Buffer {
    const frame = encode(...fields);
    this.sent(frame, kindOf(frame), 0);
    return frame;
  }

  reply(xid: number, err = 0, ...body: Field[]): void {
    this.received(encode(xid, 0, 1, err, ...body), xid);
    this.checkInvariants();
  }

  /** Returns whether the application gets the event. */
  event(zxid: number, path: string, type = DATA_CHANGED): boolean {
    return this.received(encode(Xid.notification, zxid >> 31, zxid, 0, type, 3, path), Xid.notification);
  }

  /** The watches that the next server gets. */
  watches(frameBytesMax = 1000): [string, number][] {
    const watches: [string, number][] = [];
    for (const frame of framesOf(this.encodeResume(frameBytesMax))) {
      expect(frame.length).toBeLessThanOrEqual(frameBytesMax);
      if (intAt(frame, 0) !== MOVE_XID || intAt(frame, 8) !== MoveRequest.watches) continue;
      for (const reader = readerAt(frame, 12); reader.remaining > 0;) {
        const bits = reader.readByte();
        watches.push([reader.readString()!, bits]);
      }
    }
    return watches;
  }
}

describe("the events of a txn that a move has interrupted", () => {
  test("are dropped as often as they were delivered, in each further move", () => {
    const connection = new Connection();
    const paths = ["/a", "/a", "/b", "/a", "/b"];
    for (let count = 1; count <= paths.length; count++) {
      const delivered = paths.slice(0, count).map((path) => connection.event(5, path));
      expect(delivered).toEqual([...Array(count - 1).fill(false), true]);
      expect(connection.position).toBe(4);
      connection.encodeResume(1000);
    }
  });

  test("hide no event of another type or of a later txn", () => {
    const connection = new Connection();
    for (const path of ["/a", "/b"]) connection.event(5, path);
    connection.encodeResume(1000);
    expect([connection.event(5, "/a", CHILDREN_CHANGED), connection.event(6, "/a")]).toEqual([true, true]);
    connection.encodeResume(1000);
    expect([connection.event(6, "/a"), connection.event(6, "/b")]).toEqual([false, true]);
  });
});

describe("the watches that move", () => {
  const { data, children, persistent, recursive } = WatchBit;

  test.each<[keyof typeof OpCode, Field[], [err: number, ...body: Field[]], number]>([
    ["exists", [true], [ErrorCode.NONODE], data],
    ["exists", [true], [ErrorCode.NOAUTH], 0],
    ["getData", [true], [ErrorCode.NONODE], 0],
    ["getData", [false], [0], 0],
    ["getChildren", [true], [0], children],
    ["getChildren2", [true], [0], children],
    ["listWithData", [true], [0], children],
    ["getChildrenPaginated", [1, 0, 0, 0, true], [0, LAST_PAGE], children],
    ["getChildrenPaginated", [1, 0, 0, 0, true], [0, 0], 0],
    ["addWatch", [0], [0], persistent],
    ["addWatch", [1], [0], recursive],
  ])("after %s %j with the reply %j are %i", (name, fields, reply, bits) => {
    const connection = new Connection();
    connection.request(1, OpCode[name], "/語", ...fields);
    connection.reply(1, ...reply);
    expect(connection.watches()).toEqual(bits === 0 ? [] : [["/語", bits]]);
  });

  test.each([
    [1, children],
    [2, data],
    [4, persistent],
    [5, recursive],
  ])("lack only the removed type %i", (type, bit) => {
    const connection = new Connection();
    connection.add("/a", 15);
    connection.request(1, OpCode.removeWatches, "/a", type);
    connection.reply(1);
    expect(connection.watches()).toEqual([["/a", 15 - bit]]);
  });

  test("include the restored ones, except those that have fired before the reply", () => {
    const connection = new Connection();
    connection.request(
      Xid.setWatches,
      OpCode.setWatches2,
      0,
      0,
      3,
      "/1",
      "/2",
      "/d",
      1,
      "/e",
      1,
      "/c",
      1,
      "/p",
      1,
      "/r",
    );
    for (const path of ["/1", "/2"]) connection.event(-1, path);
    connection.request(Xid.ping, OpCode.ping);
    connection.reply(Xid.ping);
    expect(connection.canMove).toBe(false);
    connection.reply(Xid.setWatches);
    expect(connection.canMove).toBe(true);
    expect(Object.fromEntries(connection.watches())).toEqual({
      "/d": data,
      "/e": data,
      "/c": children,
      "/p": persistent,
      "/r": recursive,
    });
  });

  test("are each sent once, in frames within the server's limit", () => {
    const connection = new Connection();
    const paths = Array.from({ length: 12 }, (_, n) => `/${"語".repeat(n)}`);
    for (const path of paths) connection.add(path, data);
    for (let limit = 60; limit < 120; limit++)
      expect(connection.watches(limit).map(([path]) => path)).toEqual(paths);
  });
});

test("a move describes each credential once and the requests up to the last write, and repeats pings first", () => {
  const connection = new Connection();
  const credentials = ["a:1", "b:2", "a:1"].map((auth) =>
    connection.request(Xid.auth, OpCode.auth, 0, "digest", auth),
  );
  for (const _ of credentials) connection.reply(Xid.auth);
  const opcodes = [OpCode.delete, OpCode.getData, OpCode.multi, OpCode.createIfNotExists, OpCode.getData];
  const requests = opcodes.map((opcode, at) => connection.request(at + 1, opcode, "/a"));
  const ping = connection.request(Xid.ping, OpCode.ping);
  expect(framesOf(connection.encodeResume(1000)).slice(0, -1)).toEqual([
    ...credentials.slice(0, 2),
    encode(1, OpCode.delete),
    ...requests.slice(1, 4),
  ]);
  expect(framesOf(connection.encodePending())).toEqual([ping, ...requests]);
});

test("only moves in a row that bring no reply to a pending request are limited", () => {
  const connection = new Connection();
  const moves = (count: number) => Array.from({ length: count }, () => connection.countMove());
  expect(moves(5)).not.toContain(false);
  for (const xid of [1, 2]) connection.request(xid, OpCode.delete, "/a");
  expect(moves(3)).not.toContain(false);
  connection.reply(1);
  expect(moves(4)).toEqual([true, true, true, false]);
});

test("a connection cannot move until every oversize request has its reply", () => {
  const connection = new Connection();
  for (const xid of [1, 2]) connection.request(xid, OpCode.setData, "x".repeat(1000));
  for (const xid of [1, 2]) {
    expect(connection.canMove).toBe(false);
    connection.reply(xid);
  }
  expect(connection.canMove).toBe(true);
});

test("writes wait for reads that cannot be replayed and credentials for all requests, and only pings overtake them", () => {
  const [connection, relay] = [new Connection(), new FrameRelay(1000)];
  const gate = new RequestGate(connection, kindOf);
  const requests = [
    encode(1, OpCode.exists, "/zookeeper/quota/a", false),
    encode(2, OpCode.exists, "/keeper/a", false),
    encode(3, OpCode.delete, "/a"),
    encode(4, OpCode.exists, "/a", false),
    encode(Xid.auth, OpCode.auth),
    encode(5, OpCode.delete, "/a"),
    encode(Xid.ping, OpCode.ping),
  ];
  const xidOf = (frame: Buffer) => intAt(frame, 0);
  expect(requests.filter((frame) => gate.passes(frame, false, 0)).map(xidOf)).toEqual([1, 2, Xid.ping]);
  const released = [1, 2, 3, 4].map((xid) => {
    connection.reply(xid);
    gate.release(relay, 0);
    return relay.take().flatMap(framesOf).map(xidOf);
  });
  expect(released).toEqual([[], [3, 4], [], [Xid.auth, 5]]);
  expect(gate.bytes).toBe(0);
});

test.each(["none", "a", "bb", "ccc"])(
  "a relay drops only the frame %s, wherever the stream is split",
  (dropped) => {
    const texts = ["a", "bb", "ccc"];
    const stream = encode(...texts);
    for (let at = 0; at <= stream.length; at++) {
      const relay = new FrameRelay(1000);
      for (const chunk of [stream.subarray(0, at), stream.subarray(at)])
        relay.filter(chunk, (frame) => `${Buffer.from(frame)}` !== dropped);
      relay.addFrame(Buffer.from("frame"));
      relay.addBytes(encode("bytes"));
      expect(Buffer.concat(relay.take())).toEqual(
        encode(...texts.filter((text) => text !== dropped), "frame", "bytes"),
      );
    }
  },
);

test("a session moves only while its latest login is one that the host can repeat", () => {
  const connection = new Connection();
  const login = new SessionLogin({ kind: "matched", matches: (user) => user === "ann" }, connection);
  expect([login.allowsMove, login.isNeeded(true)]).toEqual([true, false]);
  for (const user of ["ann", "bob", "ann"]) {
    connection.request(1, OpCode.sasl, "token");
    expect(login.allowsMove).toBe(false);
    login.applicationAccepted(user);
    connection.reply(1);
    expect(login.allowsMove).toBe(user === "ann");
  }
});

test.each([
  [0, "delete", 8, "blocking"],
  [1, "delete", 1000, "write"],
  [1, "delete", 1001, "blocking"],
  [0, "getData", 8, "read"],
  [1, "sasl", 1001, "login"],
  [1, "check", 8, "pinning"],
  [1, "deleteContainer", 8, "pinning"],
  [1, "getData", 7, "pinning"],
] as const)("request %i, a %s of %i bytes, is of the kind %s", (xid, name, bytes, kind) => {
  expect(kindOf(Buffer.concat([encode(xid, OpCode[name])], bytes))).toBe(kind);
});

test("a login step prevents a move until its reply", () => {
  const connection = new Connection();
  connection.request(1, OpCode.sasl, "");
  expect(connection.canMove).toBe(false);
  connection.reply(1);
  expect(connection.canMove).toBe(true);
});

test.each([
  [Xid.auth, ErrorCode.AUTHFAILED],
  [Xid.auth, ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH],
  [7, 0],
])(
  "the reply %i with error %i to credentials pins the connection, which then holds nothing back",
  (xid, err) => {
    const connection = new Connection();
    connection.request(Xid.auth, OpCode.auth);
    connection.request(1, OpCode.getACL, "/a");
    connection.reply(xid, err);
    expect([connection.canMove, connection.admits("write"), connection.admits("auth")]).toEqual([
      false,
      true,
      true,
    ]);
  },
);

test.each(["watches", "credentials"])("too many %s pin the connection", (kind) => {
  const connection = new Connection();
  for (let at = 0; at < 400; at++) {
    connection.request(1, kind === "watches" ? OpCode.exists : OpCode.auth, `/${at}`.padEnd(800, "a"), true);
    connection.reply(1);
  }
  expect([connection.isPinned, connection.watchBytes]).toEqual([true, 0]);
});

test("the next server learns the latest discovery, which a real znode of that name is not", () => {
  const connection = new Connection();
  for (const [path, czxid, isKeeperDialect, replyBytesMax] of [
    [`${OFFER_PATH_PREFIX}5000`, 0, false, 5000],
    ["/keeper/api_version", 3, false, 5000],
    ["/keeper/api_version", 0, true, 0],
  ] as const) {
    connection.request(1, OpCode.getData, path, false);
    connection.reply(1, 0, "", 0, czxid, ...Array(15).fill(0));
    expect(Resume.read(readerAt(framesOf(connection.encodeResume(1000)).at(-1)!, 12))).toMatchObject({
      isKeeperDialect,
      replyBytesMax,
    });
  }
});

test.each([true, false])(
  "the parts of a multiRead set watches only in Keeper's dialect: %s",
  (isKeeperDialect) => {
    const parts = [
      [OpCode.getChildren, "/a", true, 0, [1, "child"]],
      [OpCode.getData, "/b", true, ErrorCode.NONODE, []],
      [OpCode.getChildren, "/c", false, 0, [0]],
      [OpCode.exists, "/d", true, ErrorCode.NONODE, []],
    ] as const;
    const request = encode(
      1,
      OpCode.multiRead,
      ...parts.flatMap(([type, path, watch]) => [type, false, -1, path, watch]),
      -1,
      true,
      -1,
    );
    const reply = encode(
      1,
      0,
      1,
      0,
      ...parts.flatMap(([type, , , err, body]) => [type, false, err, ...body]),
    );
    const added: unknown[] = [];
    applyWatchEffects(
      { add: (...watch) => added.push(watch), remove() {} },
      OpCode.multiRead,
      request,
      reply,
      0,
      isKeeperDialect,
    );
    expect(added).toEqual(
      isKeeperDialect
        ? [
            ["/a", WatchBit.children],
            ["/d", WatchBit.data],
          ]
        : [],
    );
  },
);

test.each(["adds a frame", "restarts"])("a chunk is not relayed as a whole if its filter %s", (action) => {
  const relay = new FrameRelay(100);
  relay.filter(encode("a", "b"), () => {
    if (action === "restarts") relay.restart();
    else relay.addFrame(Buffer.from("+"));
    return true;
  });
  expect(Buffer.concat(relay.take())).toEqual(
    action === "restarts" ? encode("a") : encode("+", "a", "+", "b"),
  );
});
