// What a client has learnt during one connection or outage must not affect the next.
import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { Attempts } from "../../../../src/client/machine/attempts.ts";
import { Call } from "../../../../src/client/machine/call.ts";
import { ClientWatchManager } from "../../../../src/client/machine/client-watch-manager.ts";
import { PendingCalls } from "../../../../src/client/machine/pending-calls.ts";
import { ReadOnlySearch } from "../../../../src/client/machine/read-only-search.ts";
import { RollbackCheck } from "../../../../src/client/machine/rollback-check.ts";
import { SessionProof } from "../../../../src/client/machine/session-proof.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { MachineClient } from "../../../support/core/machine-client.ts";
import { override } from "../../../support/override.ts";

const [A, B, C] = [
  { host: "a", port: 1 },
  { host: "a", port: 2 },
  { host: "c", port: 1 },
];

test("each outage begins with a whole round, and with the shortest pause and timeout", () => {
  const options = {
    servers: [A, B],
    rng: override(createPrng(1), { below: () => 0 }),
    sessionTimeoutMs: 8000,
    movesSession: true,
  };
  const attempts = new Attempts(
    new MachineClient({ ...options, backoffInitialMs: 100, backoffMaxMs: 1000 }).machine.options,
  );
  for (const _ of ["first", "second"]) {
    expect(attempts.timeoutMs(true)).toBe(4000);
    const pauses = [1, 2, 3, 4].map(() =>
      attempts.failed(attempts.list.next(), { kind: "timeout", message: "" }, false),
    );
    expect(pauses).toEqual([0, 50, 0, 100]);
    expect(attempts.timeoutMs(true)).toBe(8000);
    attempts.succeeded(attempts.list.next());
    expect(attempts.failures).toHaveLength(1);
  }
});

test("each read-only connection begins with frequent probes", () => {
  const search = new ReadOnlySearch();
  for (const startMs of [0, 10_000]) {
    search.start(startMs);
    expect([99, 100, 299, 300, 699, 700].filter((ms) => search.isDue(startMs + ms))).toEqual([100, 300, 700]);
    search.stop();
    expect(search.isDue(startMs + 5000)).toBe(false);
  }
});

test("a rollback needs the latest checks of most current servers, within one outage", () => {
  const check = new RollbackCheck();
  const confirms = (server: typeof A, servers = [A, B, C]) => check.checked(server, true, servers);
  expect([confirms(A), confirms(A)]).toEqual([false, false]);
  check.disconnected(1000, 0);
  expect(confirms(B)).toBe(false);
  check.checked(B, false, [A, B, C]);
  expect([confirms(C), confirms(A, [A, B]), confirms(A)]).toEqual([false, false, true]);
});

test("a reply proves the session from its own request, and not from a lost or later one", () => {
  const proof = new SessionProof();
  proof.start(1000, 0);
  proof.sent(1, 200);
  proof.pinged(300);
  proof.start(1000, 400);
  for (const [xid, ms] of [
    [2, 500],
    [3, 510],
    [4, 600],
  ] as const)
    proof.sent(xid, ms);
  for (const ms of [700, 800]) proof.pinged(ms);
  for (const xid of [2, 3]) proof.replyReceived(xid);
  expect(proof.endsMs).toBe(1500);
  proof.pingReplyReceived();
  proof.replyReceived(4);
  expect(proof.endsMs).toBe(1700);
});

test("losses before all watches are restored give one gap, from the first loss and with the worst reason", () => {
  const watches = new ClientWatchManager("", 100);
  for (const name of "ab") watches.registry.add("persistent", `/${name.repeat(50)}`, () => {});
  for (const [zxid, reason] of [
    [1, "reconnected"],
    [2, "newSession"],
    [3, "reconnected"],
  ] as const) {
    watches.lost(zxid as Zxid, reason);
    expect(watches.reRegister(zxid as Zxid)).toHaveLength(2);
    expect(watches.reRegistered()).toEqual([]);
  }
  const gap = { event: { reason: "newSession", afterZxid: 1 } };
  expect(watches.reRegistered()).toMatchObject([gap, gap]);
});

test("internal requests that were lost do not raise the limit of pending calls", () => {
  const calls = new PendingCalls();
  calls.sendOwn(new Call(OpCode.removeWatches, "/a"));
  calls.loseSent("a:1", { message: "" });
  calls.wait(new Call(OpCode.getData, "/a"));
  expect([calls.hasRoom(1), calls.hasRoom(2)]).toEqual([false, true]);
});

test("each call expires at its own deadline, wherever it is queued", () => {
  const calls = new PendingCalls();
  for (const [at, deadlineMs] of [50, 20, 40, 60, 10, 30].entries())
    calls[at < 3 ? "send" : "wait"](Object.assign(new Call(OpCode.getData, "/a"), { deadlineMs }));
  for (const deadlineMs of [10, 20, 30, 40, 50, 60]) {
    expect(calls.nextDeadlineMs).toBe(deadlineMs);
    calls.expire(deadlineMs, undefined);
    expect(calls.takeDeliveries()).toMatchObject([{ deadlineMs }]);
  }
});
