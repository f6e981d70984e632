import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { getEventListeners } from "node:events";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { NOT_OFFERED, ServerOffer } from "../../../src/client/bulk/server-offer.ts";
import { CallDispatcher } from "../../../src/client/call-dispatcher.ts";
import { CallTracing } from "../../../src/client/call-tracing.ts";
import { reconfig } from "../../../src/client/calls/reconfig.ts";
import { Deliverer } from "../../../src/client/deliverer.ts";
import { ConnectionError, Int64 } from "../../../src/client/index.ts";
import { Call } from "../../../src/client/machine/call.ts";
import { RetryPolicy } from "../../../src/client/retry-policy.ts";
import type { ErrorName } from "../../../src/protocol/error-code.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { idleConnection } from "../../support/clients/idle-client.ts";
import { keeperError } from "../../support/clients/replies.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";
import { nextTurn } from "../../support/held-calls.ts";
import { override } from "../../support/override.ts";
import { resultOf } from "../../support/recipes/scenario.ts";

const rejected = (code: ErrorName) => ({ error: keeperError(code) });
const lost = () => ({ error: new ConnectionError("lost", "lost", { outcome: "unknown" }) });
const read = () => new Call(OpCode.getData, "/v/a");

/** The dispatcher of the view /v, whose calls the test answers. */
function dispatching() {
  const ports = new ManualPorts();
  const sent: Call[] = [];
  const { host } = idleConnection({
    host: { nowMs: 0, step: (input) => sent.push(input instanceof Call ? input : expect.unreachable()) },
  });
  const machine = {
    session: { id: new Int64(0, 1), password: new Uint8Array(16), timeoutMs: 9000 },
    endError: undefined,
  };
  const retries = new RetryPolicy(ports, { requestDeadlineMs: 9000 }, machine);
  const tracing = new CallTracing(() => machine.session.id);
  const context = { host, chroot: "", deadlineMs: 9000, renewalMs: 9000, tracing, retries };
  /** Settles the latest call, and skips the delay before a retry. */
  const reply = async (fields: object) => {
    new Deliverer("").settle(Object.assign(sent.at(-1)!, fields));
    await nextTurn();
    if (ports.timers.size > 0) ports.tick();
    await nextTurn();
  };
  return { dispatcher: new CallDispatcher(context, "/v"), sent, host, machine, reply };
}

test.each([
  [undefined, { deadlineMs: 9000, renewalMs: 9000 }],
  [50, { deadlineMs: 50, renewalMs: 0 }],
])("a linearizable read with the deadline %s shares its limits with its sync", (deadlineMs, limits) => {
  const { dispatcher, sent } = dispatching();
  void dispatcher.submit(read(), { linearizable: true, deadlineMs });
  expect(sent).toMatchObject([
    { op: OpCode.sync, path: "/v", ...limits },
    { op: OpCode.getData, ...limits },
  ]);
});

test("a shared deadline stays a valid option after it has passed", () => {
  const { dispatcher, host } = dispatching();
  const options = dispatcher.shareDeadline({ deadlineMs: 50 });
  const left = [];
  for (const nowMs of [20, 50, 70]) {
    override(host, { nowMs });
    left.push(options.deadlineMs);
  }
  expect(left).toEqual([30, 1, 1]);
});

test("an error names the path within the view", async () => {
  const { dispatcher, reply } = dispatching();
  const message = dispatcher.submit(read(), {}).catch((error) => error.message);
  await reply(lost());
  expect(await message).toMatch(/(?<!\/v)\/a/);
});

test.each([
  [{ joining: ["a", "b"], leaving: "0", fromConfig: 0 }, ["a,b", "0", null, 0]],
  [{ members: ["a", "b"] }, [null, null, "a,b", -1]],
])("reconfig sends %j", (options, [joiningServers, leavingServers, newMembers, curConfigId]) => {
  const { dispatcher, sent } = dispatching();
  void reconfig(dispatcher, options);
  expect(sent[0]!.extra).toEqual({ joiningServers, leavingServers, newMembers, curConfigId });
});

test("a traced call that was never sent ends with its error, and releases its signal", async () => {
  const listener = vi.fn();
  subscribe("menagerie:client:call", listener);
  onTestFinished(() => void unsubscribe("menagerie:client:call", listener));
  const { dispatcher, reply } = dispatching();
  const { signal } = new AbortController();
  void resultOf(dispatcher.submit(read(), { signal }));
  await reply(lost());
  const start = { stage: "start", id: listener.mock.calls[0]![0].id, operation: "getData", path: "/v/a" };
  const events = listener.mock.calls.map(([event]) => event).filter(({ id }) => id === start.id);
  expect(events).toEqual([start, { ...start, stage: "end", error: "ConnectionError" }]);
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

describe("a retry", () => {
  test.each([
    [OpCode.setData, (data: Uint8Array) => ({ data, number: 3 })],
    [OpCode.multi, (data: Uint8Array) => ({ extra: [{ path: "/a" }, { path: "/b", data }] })],
  ])("of operation %d sends the original data, and reports the last zxid", async (opcode, fields) => {
    const { dispatcher, sent, reply } = dispatching();
    const { signal } = new AbortController();
    const data = Uint8Array.of(1);
    const call = new Call(opcode, "/v/a", fields(data));
    const result = dispatcher.submit(call, { retry: true, signal });
    data.fill(2);
    await reply(rejected("THROTTLEDOP"));
    expect(sent[1]).toMatchObject(fields(Uint8Array.of(1)));
    await reply({ value: "done", zxid: 7 });
    expect([await result, call.zxid, getEventListeners(signal, "abort")]).toEqual(["done", 7, []]);
  });

  test("is not made if the session was replaced during the attempt", async () => {
    const { dispatcher, sent, machine, reply } = dispatching();
    const result = resultOf(dispatcher.submit(read(), { retry: true }));
    machine.session = { ...machine.session, id: new Int64(0, 2) };
    await reply(lost());
    expect(sent).toHaveLength(1);
    expect(await result).toBe("SessionExpiredError unknown");
  });

  test("is not made with zero retries", async () => {
    const { dispatcher, sent, reply } = dispatching();
    void resultOf(dispatcher.submit(read(), { retry: 0 }));
    await reply(lost());
    expect(sent).toHaveLength(1);
  });
});

describe("a bulk operation", () => {
  const { listWithData: READ, removeRecursive: WRITE } = OpCode;
  const OFFER = { value: { data: Buffer.from(`${READ},${WRITE}`) } };

  function offering(opcode: number) {
    const world = dispatching();
    const connection = { link: 1 };
    const offer = new ServerOffer(world.dispatcher, () => connection.link, 1024);
    const call = new Call(opcode, "/a");
    const result = offer.submit(call, { retry: true }).catch((error: unknown) => error);
    return { ...world, connection, offer, call, result };
  }

  test("is repeated after a throttled query and a lost read", async () => {
    const { reply, result, call } = offering(READ);
    for (const next of [rejected("THROTTLEDOP"), OFFER, lost(), { value: "done", zxid: 7 }])
      await reply(next);
    expect([await result, call.zxid]).toEqual(["done", 7]);
  });

  test("is not repeated after a lost write", async () => {
    const { reply, result, sent } = offering(WRITE);
    for (const next of [OFFER, lost()]) await reply(next);
    expect(sent).toHaveLength(2);
    expect(await result).toMatchObject({ outcome: "unknown" });
  });

  test("is not sent on the strength of an earlier connection's offer", async () => {
    const { reply, result, sent, connection } = offering(WRITE);
    connection.link++;
    for (const next of [OFFER, rejected("NONODE")]) await reply(next);
    expect(sent.map(({ op }) => op)).toEqual([OpCode.getData, OpCode.getData]);
    expect(await result).toBe(NOT_OFFERED);
  });

  test("that the leader lacks is withdrawn alone, until the next connection", async () => {
    const { reply, result, offer, connection } = offering(WRITE);
    for (const next of [OFFER, rejected("UNIMPLEMENTED")]) await reply(next);
    expect([await result, offer.has(WRITE), offer.has(READ)]).toEqual([NOT_OFFERED, false, true]);
    for (const _ of [1, 2]) {
      connection.link++;
      offer.prefetch();
      await reply(OFFER);
      expect(offer.has(WRITE)).toBe(true);
    }
  });
});
