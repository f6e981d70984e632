// The scheduler's thresholds and the costs of requests. fair-share.test.ts has them in a server.
import { describe, expect, it } from "vitest";
import type { Request } from "../../../../../src/core/pipeline/connections/connection.ts";
import {
  FairShare,
  SLICED_BYTES_MIN,
  WRITES_PER_TURN,
} from "../../../../../src/core/pipeline/fairness/fair-share.ts";
import { expectedCost, readCost, writeCost } from "../../../../../src/core/pipeline/fairness/request-cost.ts";
import {
  deletionsOf,
  firstPathOf,
  partsOfRequest,
} from "../../../../../src/core/pipeline/fairness/request-paths.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { GetDataRequest } from "../../../../../src/protocol/records/proto.ts";
import type { TxnBody } from "../../../../../src/protocol/txn.ts";
import { bulkMulti, createOp } from "../../../../support/core/bulk-requests.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { CoreHarness } from "../../../../support/core/core-harness.ts";
import { newConnection, newContext, requestOf } from "../../../../support/core/pipeline-parts.ts";
import { createBody } from "../../../../support/data/tree.ts";
import type { Overrides } from "../../../../support/override.ts";
import { override } from "../../../../support/override.ts";

const SLICE = 20;

const requestWith = (op: number, body: Uint8Array = new Uint8Array(0), fields: Overrides<Request> = {}) =>
  override(requestOf({ op, body }), fields);
const about = (type: number, path: string, watch = false) =>
  requestWith(type, GetDataRequest.encode({ path, watch }));
const SHORT = about(OpCode.exists, "/");
const PING = requestWith(OpCode.ping);
const WRITE = requestWith(OpCode.create, undefined, { txn: {} });
/** Reading /two costs 2, which is a tenth of the slice. */
const LONG = about(OpCode.getData, "/two");

const harness = new CoreHarness();
zk.create(harness.connect(), "/two", { data: new Uint8Array(2048) });
const { tree } = harness.machine.database;

function start(slice = SLICE) {
  const waits: [id: number, rank: string | undefined][] = [];
  const { outbox, pressure, stats, turn } = override(newContext(), {
    outbox: { turn: 1 },
    pressure: { awaitOutput: ({ id }, rank) => waits.push([id, rank]) },
    turn: { elapsedMs: 1000 },
  });
  const deps = { slice, tree, outbox, pressure, stats, turn };
  const fair = new FairShare(deps);
  const connection = (id: number) => newConnection(id, { phase: "open" });
  const a = connection(1);
  const b = connection(2);
  const other = connection(3);
  /** Begins a turn in which the server has work. */
  const nextTurn = (ms = 0) => {
    deps.outbox.turn++;
    deps.turn.elapsedMs += ms;
    fair.charge(PING, other, 0.001);
  };
  return { fair, deps, waits, a, b, other, nextTurn };
}

describe("a read waits", () => {
  it("once its connection has used one slice, unless the connection is closing", () => {
    const { fair, deps, waits, a } = start();
    fair.charge(SHORT, a, SLICE - 1);
    expect(fair.admitsRead(SHORT, a)).toBe(true);
    fair.charge(SHORT, a, 1);
    expect(fair.admitsRead(SHORT, a)).toBe(false);
    expect(waits).toEqual([[1, "served"]]);
    expect(deps.stats.counters).toEqual({ ...newContext().stats.counters, fair_share_waits: 1 });
    expect(fair.admitsRead(SHORT, override(a, { phase: "closed" }))).toBe(true);
  });

  it("if it is long, and long reads have used two slices of the turn", () => {
    const { fair, waits, a, b, nextTurn } = start();
    for (let count = 0; count < 19; count++) fair.charge(LONG, a, SLICE / 10);
    expect(fair.admitsRead(LONG, b)).toBe(true);
    fair.charge(LONG, a, SLICE / 10);
    expect([fair.admitsRead(SHORT, b), fair.admitsRead(LONG, b), waits]).toEqual([
      true,
      false,
      [[2, "postponed"]],
    ]);
    nextTurn();
    fair.charge(WRITE, a, 3 * SLICE);
    expect(fair.admitsRead(LONG, b)).toBe(true);
  });

  it("if its connection has been served in a turn that has cost 40 slices", () => {
    const { fair, a, b, other } = start();
    fair.charge(SHORT, a, 1);
    fair.charge(WRITE, other, 40 * SLICE - 2);
    expect(fair.admitsRead(SHORT, a)).toBe(true);
    fair.charge(WRITE, other, 1);
    expect([fair.admitsRead(SHORT, a), fair.admitsRead(SHORT, b)]).toEqual([false, true]);
  });
});

describe("a debt", () => {
  it("shrinks by one slice in each turn, and never turns into credit", () => {
    const { fair, a, nextTurn } = start();
    fair.charge(SHORT, a, 3 * SLICE);
    const admitted = [1, 2, 3].map(() => {
      nextTurn();
      return [fair.admitsRead(SHORT, a), fair.admitsRead(SHORT, a)].every(Boolean);
    });
    expect(admitted).toEqual([false, false, true]);
    for (const _ of [1, 2]) nextTurn();
    fair.charge(SHORT, a, SLICE);
    expect(fair.admitsRead(SHORT, a)).toBe(false);
  });

  it.each([
    [120, false],
    [121, true],
  ])("of 10 ms is void after %i ms: %s", (ms, isVoid) => {
    const { fair, a, nextTurn } = start();
    fair.charge(SHORT, a, 10_000);
    nextTurn(ms);
    expect(fair.admitsRead(SHORT, a)).toBe(isVoid);
  });

  it.each(["has no requests", "serves nobody"])("is void after a turn that %s", (kind) => {
    const { fair, deps, a, nextTurn } = start();
    fair.charge(SHORT, a, 10_000);
    deps.outbox.turn++;
    if (kind === "serves nobody") fair.admitsRead(SHORT, a);
    nextTurn();
    expect(fair.admitsRead(SHORT, a)).toBe(true);
  });

  it("pauses a writer at eight slices, and no longer once later turns have paid for it", () => {
    const { fair, waits, a, nextTurn } = start();
    fair.charge(WRITE, a, 8 * SLICE - 1);
    expect(waits).toEqual([]);
    fair.charge(WRITE, a, 1);
    nextTurn();
    fair.pauseIfInDebt(a);
    expect(waits).toEqual([[1, "served"]]);
  });
});

describe("the server is contended", () => {
  it.each([
    ["for 100 ms after it has changed between connections", SLICE, 99, true],
    ["no longer", SLICE, 100, false],
    ["never with a slice of 0", 0, 0, false],
  ])("%s", (_, slice, ms, isContended) => {
    const { fair, deps, a, b, nextTurn } = start(slice);
    for (const connection of [a, b]) fair.charge(SHORT, connection, 1);
    deps.turn.elapsedMs += ms;
    fair.charge(SHORT, b, 1);
    nextTurn();
    expect(deps.pressure.isContended).toBe(isContended);
  });

  it("and then defers only a writer with a deep pipeline", () => {
    const { fair, deps, a } = start();
    deps.pressure.isContended = true;
    for (let count = 0; count < WRITES_PER_TURN; count++) fair.writeAccepted(a);
    const isDeferred = (outstanding: number) => fair.hasFilledTurn(override(a, { outstanding }));
    expect([isDeferred(WRITES_PER_TURN), isDeferred(WRITES_PER_TURN + 1)]).toEqual([false, true]);
  });
});

it("a read is sliced from 16 KiB on, unless it is rejected or scheduling is off", () => {
  const isSliced = (bytes: number, rejection = 0, slice = SLICE) =>
    start(slice).fair.isSliced(requestWith(OpCode.multiRead, new Uint8Array(bytes - 8), { rejection }));
  const min = SLICED_BYTES_MIN;
  expect([isSliced(min), isSliced(min - 1), isSliced(min, -100), isSliced(min, 0, 0)]).toEqual([
    true,
    false,
    false,
    false,
  ]);
});

describe("the cost of a request", () => {
  it("is foreseen from the size of the data or the number of children", () => {
    expect(expectedCost(LONG, tree)).toBe(readCost(LONG, 2048, 0));
    const list = about(OpCode.getChildren, "/");
    expect(expectedCost(list, tree)).toBe(readCost(list, 0, 2));
    for (const request of [about(OpCode.getData, "/missing"), requestWith(OpCode.getData), SHORT])
      expect(expectedCost(request, tree)).toBe(1);
    expect(expectedCost(about(OpCode.listRecursive, "/"), tree)).toBe(Infinity);
  });

  it("grows with each change of a multi and each ephemeral of a closed session", () => {
    const create = createBody("/a");
    const costOf = (body: TxnBody) => writeCost(WRITE, body, 0) - writeCost(WRITE, create, 0);
    expect([
      costOf({ type: OpCode.multi, txns: [create, create] }),
      costOf({ type: OpCode.closeSession, paths2Delete: ["/a", "/b"] }),
    ]).toEqual([8, 8]);
  });
});

describe("the operations of a request", () => {
  const remove = { type: OpCode.delete, path: "/b", version: 3 } as const;
  const multi = requestWith(OpCode.multi, bulkMulti([createOp("/a"), remove]));
  const NO_PATH = [{ path: undefined }];

  it("are named by the first path", () => {
    const likePath = about(OpCode.reconfig, "/a");
    expect([multi, SHORT, likePath, requestWith(OpCode.exists)].map(firstPathOf)).toEqual([
      "/a",
      "/",
      undefined,
      undefined,
    ]);
  });

  it.each([
    ["a reconfig", about(OpCode.reconfig, "/a"), NO_PATH],
    ["an empty multi", requestWith(OpCode.multi, bulkMulti([])), NO_PATH],
    ["a malformed read", requestWith(OpCode.getData), NO_PATH],
    ["a persistent watch", about(OpCode.addWatch, "/a"), [{ path: "/a", adds: "watches" }]],
    ["a multi", multi, [{ path: "/a" }, { path: "/b" }]],
  ])("count for limits: %s", (_, request, parts) => {
    expect(partsOfRequest(request).map(({ path, adds }) => ({ path, adds }))).toEqual(parts);
  });

  it("are deletions only if all of them delete", () => {
    expect([deletionsOf(multi), deletionsOf(requestWith(OpCode.delete))]).toEqual([[], []]);
    expect(deletionsOf(requestWith(OpCode.multi, bulkMulti([remove])))).toMatchObject([
      { path: "/b", version: 3 },
    ]);
  });
});
