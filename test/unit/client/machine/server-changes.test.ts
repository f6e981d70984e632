import { describe, expect, test } from "vitest";
import { Call } from "../../../../src/client/machine/call.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import { MachineClient } from "../../../support/core/machine-client.ts";

const [A, B, C] = [
  { host: "a", port: 1 },
  { host: "b", port: 1 },
  { host: "c", port: 1 },
];
const servers = [A, B, C];
const typesSent = (zk: MachineClient) => zk.takeSent().map(({ type }) => type);
const moving = (zk: MachineClient, isMoving = true) => zk.step({ kind: "moving", link: zk.link, isMoving });

describe("a link that moves the session", () => {
  test.each(["succeeds", "fails"])("holds calls back until the move %s", (outcome) => {
    const zk = moving(new MachineClient({ servers }).connect());
    zk.call(OpCode.delete, "/a");
    expect([typesSent(zk), zk.machine.sendingLink]).toEqual([[], undefined]);
    if (outcome === "succeeds") moving(zk, false);
    else zk.lose().connect();
    expect([typesSent(zk), zk.machine.sendingLink]).toEqual([[OpCode.delete], zk.link]);
  });

  test("still gets credentials", () => {
    const zk = moving(new MachineClient().connect());
    zk.step({
      kind: "auth",
      call: new Call(OpCode.auth, "digest", { extra: { type: 0, scheme: "digest", auth: null } }),
    });
    expect(typesSent(zk)).toEqual([OpCode.auth]);
  });

  test("decides where the round robin continues", () => {
    const zk = new MachineClient({ servers }).connect();
    zk.step({ kind: "moved", link: zk.link, server: B, pauseMs: 1 });
    expect(zk.machine.server).toEqual(B);
    expect(zk.lose().connect().dials).toEqual(["a", "c"]);
  });

  test("shortens every attempt of the outage after a failed move, and no later one", () => {
    const zk = moving(new MachineClient({ servers }).connect());
    const attemptMs = () => {
      zk.lose().open();
      return zk.machine.nextDeadline - zk.nowMs;
    };
    expect([attemptMs(), attemptMs()]).toEqual([1500, 1500]);
    zk.accept();
    expect(attemptMs()).toBe(3000);
  });
});

test.each([
  ["closes", "a"],
  ["is silent", "b"],
  ["fails a move", "b"],
])("after the preferred server a %s, the client dials %s", (event, next) => {
  const zk = new MachineClient({ servers, preferredServers: [A] }).connect();
  if (event === "is silent") for (const _ of ["ping", "give up"]) zk.tick();
  else moving(zk, event === "fails a move").lose();
  expect(zk.connect().dials).toEqual(["a", next]);
});

describe("a lost link", () => {
  test("reports lookups and moves in vain", () => {
    const zk = new MachineClient({ servers }).connect();
    const { link } = zk;
    zk.lose().tick();
    zk.step({ kind: "resolved", link, servers: 5 }).step({ kind: "opened", link: zk.link }).accept();
    zk.step({ kind: "moving", link, isMoving: true }).step({ kind: "moved", link, server: C, pauseMs: 1 });
    expect(zk.machine).toMatchObject({ serverCount: 3, server: B, sendingLink: zk.link });
  });

  test("leaves no bytes behind in either direction", () => {
    const zk = new MachineClient().connect();
    zk.receive(zk.replyFrame(Xid.ping, 0, 0).subarray(0, 9));
    zk.machine.step(new Call(OpCode.delete, "/a"), zk.nowMs);
    expect(typesSent(zk.lose())).toEqual([]);
    expect(zk.connect().machine.state).toBe("connected");
  });

  test("is replaced within backoffInitialMs", () => {
    const zk = new MachineClient({ backoffInitialMs: 2 });
    for (let loss = 0; loss < 5; loss++)
      expect(zk.connect().lose().machine.nextDeadline - zk.nowMs).toBeLessThanOrEqual(2);
  });
});

describe("a server that leaves the list", () => {
  test("first replies to all pending calls, and gets no new ones", () => {
    const zk = new MachineClient().connect();
    const calls = ["/a", "/b"].map((path) => zk.call(OpCode.delete, path));
    zk.step({ kind: "servers", servers: [B] }).takeSent();
    zk.call(OpCode.sync, "/");
    expect(typesSent(moving(zk, false))).toEqual([]);
    for (const { xid } of calls) zk.reply(xid, 1, 0);
    expect(calls.map(({ error }) => error)).toEqual([null, null]);
    expect([typesSent(zk.connect()), zk.dials]).toEqual([[OpCode.sync], ["a", "b"]]);
  });
});

test("a call that waits for a move fails as soon as the client closes", () => {
  const zk = moving(new MachineClient().connect());
  const call = zk.call(OpCode.delete, "/a");
  zk.step({ kind: "close", keepsSession: false });
  expect(call.error).toMatchObject({ name: "ClosedError", outcome: "not-applied" });
  expect(typesSent(moving(zk, false))).toEqual([OpCode.closeSession]);
});

describe("a read-only connection", () => {
  function readOnly(zk = new MachineClient({ servers, allowsReadOnly: true })) {
    zk.open();
    return zk.accept({ readOnly: true });
  }

  test("probes the other servers in turn, and is left for the one that is writable", () => {
    const zk = readOnly();
    for (const [at, server] of [B, C, B, C].entries()) {
      zk.tick();
      zk.step({ kind: "probed", server, isReadWrite: at === 3 });
    }
    expect([zk.probes.join(""), zk.connect().dials.join("")]).toEqual(["bcbc", "ac"]);
  });

  test("takes its probes with it when it is lost", () => {
    const zk = readOnly().lose().connect();
    zk.step({ kind: "probed", server: C, isReadWrite: true }).tick();
    expect([zk.probes, zk.machine.server]).toEqual([[], B]);
  });

  test.each([false, true])(
    "passes on only a session that a quorum knows (expired before: %s)",
    (hasExpired) => {
      const zk = new MachineClient({ allowsReadOnly: true }).connect().lose();
      if (hasExpired) {
        zk.open();
        zk.refuse();
      }
      expect(readOnly(zk).lose().open().sessionId.isZero()).toBe(hasExpired);
    },
  );
});

test("each server is asked for the configured timeout, and the shortest grant counts until the session ends", () => {
  const zk = new MachineClient();
  for (const [timeOut, shortestTimeoutMs] of [
    [8000, 8000],
    [6000, 6000],
    [7000, 6000],
  ] as const) {
    expect(zk.open().timeOut).toBe(9000);
    const sessionEndsMs = zk.nowMs + timeOut;
    zk.nowMs += 500;
    expect(zk.accept({ timeOut }).machine).toMatchObject({ shortestTimeoutMs, sessionEndsMs });
    zk.lose();
  }
  zk.open();
  zk.refuse().open();
  expect(zk.accept({ sessionId: new Int64(3, 4) }).machine.shortestTimeoutMs).toBe(9000);
});
