import { describe, expect, it } from "vitest";
import { ExactlyOnce } from "../../../../../sim/checkers/clients/exactly-once.ts";
import { FencedConnection } from "../../../../../sim/checkers/clients/fenced-connection.ts";
import { LateExpiry } from "../../../../../sim/checkers/clients/late-expiry.ts";
import { RequestOrder } from "../../../../../sim/checkers/clients/request-order.ts";
import { SessionSafety } from "../../../../../sim/checkers/clients/session-safety.ts";
import type { SeenReply } from "../../../../../sim/observe/client-exchange.ts";
import type { Observation } from "../../../../../sim/observe/observation.ts";
import { PacketType } from "../../../../../src/core/zab/packets.ts";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { Int64 } from "../../../../../src/protocol/int64.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { encodeTxn, type TxnBody } from "../../../../../src/protocol/txn.ts";
import { zx } from "../../../../support/data/storage.ts";
import { FakeFacts, fromLeader, z } from "../bad-history.ts";

const SESSION = new Int64(0, 7);
const DELETE: TxnBody = { type: OpCode.delete, path: "/n" };

function bytesOf(counter: number, cxid: number, body: TxnBody = DELETE): Uint8Array {
  const header = { clientId: SESSION, cxid, zxid: z(1, counter), time: 0, type: body.type };
  return encodeTxn({ header, body, digest: undefined });
}

function committed(counter: number, cxid: number, body?: TxnBody): Observation {
  const txn = { zxid: z(1, counter), previous: undefined, bytes: bytesOf(counter, cxid, body) };
  return { kind: "committed", txns: [txn] };
}

function replied(xid: number, counter: number, reply: Partial<SeenReply> = {}): Observation {
  const rest = {
    op: OpCode.delete,
    err: 0,
    mzxid: undefined,
    isReadOnly: false,
    acknowledgedBefore: z(0, 0),
  };
  const whole = { session: SESSION.key, connection: 1, xid, zxid: z(1, counter), ...rest, ...reply };
  return { kind: "replied", server: 1, client: "c1", reply: whole };
}

describe("exactly-once", () => {
  it("fails on a second txn of one request, and on a reply that is not the result of the request's txn", () => {
    const checker = new ExactlyOnce();
    const facts = new FakeFacts();
    facts.history.add(z(1, 1), z(0, 0), bytesOf(1, 5));
    expect(checker.see(committed(1, 5), facts)).toBeUndefined();
    expect(checker.see(replied(5, 1), facts)).toBeUndefined();
    expect(checker.see(committed(2, 5), facts)).toMatch(/committed twice/);
    expect(checker.see(replied(6, 1), facts)).toMatch(/another request/);
    expect(checker.see(replied(5, 9), facts)).toMatch(/nobody has logged/);
    expect(checker.see(replied(5, 1, { err: ErrorCode.NONODE }), facts)).toMatch(/that txn has 0/);
  });
});

describe("request-order", () => {
  it("fails on a write that takes effect after a later request, and on an out-of-order reply", () => {
    const checker = new RequestOrder();
    expect(checker.see(committed(1, 5))).toBeUndefined();
    expect(checker.see(committed(2, 4, { type: OpCode.error, err: ErrorCode.SESSIONMOVED }))).toBeUndefined();
    expect(checker.see(committed(3, 4))).toMatch(/after request 5/);
    expect(checker.see(replied(8, 3, { op: OpCode.sync }))).toBeUndefined();
    expect(checker.see(committed(4, 6))).toMatch(/after request 8/);
    expect(checker.see(replied(8, 4))).toMatch(/answers request 8 of c1 after 8/);
    expect(checker.see(replied(10, 4, { op: OpCode.exists }))).toBeUndefined();
    expect(checker.see(committed(5, 9))).toMatch(/after request 10/);
  });

  it("exempts only the requests whose close was delayed", () => {
    const checker = new RequestOrder();
    checker.see({ kind: "closeDelayed", session: SESSION.key, xids: [4] });
    checker.see(committed(1, 5));
    expect(checker.see(committed(2, 4))).toBeUndefined();
    expect(checker.see(committed(3, 3))).toMatch(/after request 5/);
  });
});

describe("fenced-connection", () => {
  it("fails when a connection rejects another valid write later", () => {
    const checker = new FencedConnection();
    const facts = new FakeFacts();
    const rejection = { op: OpCode.setData, err: ErrorCode.BADARGUMENTS };
    expect(checker.see(replied(1, 1, rejection), facts)).toBeUndefined();
    facts.nowMs++;
    expect(checker.see(replied(2, 2, { ...rejection, connection: 2 }), facts)).toBeUndefined();
    expect(checker.see(replied(3, 3, rejection), facts)).toMatch(/keeps rejecting/);
  });
});

describe("late-expiry", () => {
  it("counts from the dead client's last sign of life, once the faults are over", () => {
    const checker = new LateExpiry();
    const facts = new FakeFacts();
    const at = (nowMs: number, seen = fromLeader(PacketType.PING, z(0, 0))) =>
      checker.see(seen, Object.assign(facts, { nowMs }));
    facts.expected.replay(bytesOf(1, 0, { type: OpCode.createSession, timeOut: 4000 }));
    at(0, { kind: "died", client: "c1", session: SESSION.key, timeoutMs: 4000, activeAtMs: () => 1000 });
    expect(at(99_000)).toBeUndefined();
    at(500, { kind: "steady", clients: [] });
    expect(at(5800)).toBeUndefined();
    expect(at(5801)).toMatch(/silent for 4801 ms/);
  });
});

describe("session-safety", () => {
  it("fails on a reply to an expired session during a hold and at its end", () => {
    const checker = new SessionSafety();
    const facts = new FakeFacts();
    const ping = replied(-2, 1, { op: OpCode.ping });
    checker.see(
      {
        kind: "voted",
        from: 1,
        to: 2,
        notification: { state: 0, leader: 1, zxid: zx(0), round: 1, peerEpoch: 1 },
      },
      facts,
    );
    expect(checker.see(ping, facts)).toBeUndefined();
    checker.see(committed(1, 0, { type: OpCode.closeSession, paths2Delete: [] }), facts);
    expect(checker.see(ping, facts)).toMatch(/although it expired/);
    checker.see(fromLeader(PacketType.UPTODATE, z(0, 0), undefined, "arrived"), facts);
    expect(checker.see(ping, facts)).toMatch(/although it expired/);
    facts.nowMs++;
    expect(checker.see(ping, facts)).toBeUndefined();
  });
});
