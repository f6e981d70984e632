import { describe, expect, it } from "vitest";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { MachineClient, SESSION_ID } from "../../../support/core/machine-client.ts";

const THREE = ["a", "b", "c"].map((host) => ({ host, port: 1 }));

describe("expired sessions", () => {
  const expire = (options = {}) => {
    const zk = new MachineClient(options).connect();
    zk.lose();
    const waiting = zk.call(OpCode.delete, "/w", { number: -1 });
    zk.open();
    zk.refuse();
    return { zk, waiting };
  };

  it("reject the waiting calls, and are replaced by a new session", () => {
    const { zk, waiting } = expire();
    expect(waiting.error).toMatchObject({ name: "SessionExpiredError", outcome: "not-applied" });
    expect(zk.states).toEqual(["connected", "suspended", "expired", "connecting"]);
    expect(zk.machine.session).toBeUndefined();
    expect(zk.open().sessionId.isZero()).toBe(true);
    zk.accept({ sessionId: new Int64(9, 9) });
    expect(zk.machine.session?.id.equals(new Int64(9, 9))).toBe(true);
    expect(zk.states.at(-1)).toBe("connected");
  });

  it("are final if session renewal is off", () => {
    const { zk } = expire({ renewsSession: false });
    expect(zk.machine.state).toBe("expired");
    expect(zk.machine.nextDeadline).toBe(Number.POSITIVE_INFINITY);
    expect(zk.call(OpCode.delete, "/x").error).toMatchObject({ name: "SessionExpiredError" });
  });

  it("a response with a different session id also counts as an expiry", () => {
    const zk = new MachineClient().connect();
    zk.lose();
    zk.open();
    zk.accept({ sessionId: new Int64(5, 5) });
    expect(zk.states).toContain("expired");
  });

  it("a server that closes before it responds does not expire the session", () => {
    const zk = new MachineClient({ servers: THREE }).connect();
    zk.lose();
    zk.open();
    zk.lose();
    expect(zk.machine.failures.at(-1)).toMatchObject({ kind: "rejected" });
    expect(zk.machine.state).toBe("suspended");
    expect(zk.open().sessionId.equals(SESSION_ID)).toBe(true);
  });
});

describe("servers that close every handshake", () => {
  const SEEN = 100;
  const suspended = () => {
    const zk = new MachineClient({ servers: THREE }).connect();
    zk.reply(zk.call(OpCode.delete, "/a", { number: -1 }).xid, SEEN, 0);
    zk.lose().nowMs += 9000;
    return zk;
  };
  /** The next server rejects the session. It replies to the check with `zxid`, or has no quorum. */
  const check = (zk: MachineClient, zxid: number | undefined, err = 0): void => {
    expect(zk.open()).toMatchObject({ sessionId: SESSION_ID, lastZxidSeen: SEEN });
    expect(zk.lose().open()).toMatchObject({ sessionId: Int64.ZERO, lastZxidSeen: 0, readOnly: false });
    if (zxid === undefined) return void zk.lose();
    const sent = zk.accept({ sessionId: new Int64(9, 9) }).takeSent();
    expect(sent.map(({ type }) => type)).toEqual([OpCode.multi, OpCode.sync, OpCode.closeSession]);
    for (const { xid } of sent) zk.reply(xid, zxid, err);
  };

  it("expire the session once most of them prove a rollback", () => {
    const zk = suspended();
    check(zk, 5);
    check(zk, 7);
    expect(zk.states).toEqual(["connected", "suspended", "expired", "connecting"]);
    expect(zk.open()).toMatchObject({ sessionId: Int64.ZERO, lastZxidSeen: 0 });
  });

  it.each(["never commit", "throttle"])(
    "keep the session if they open local sessions but %s writes",
    (mode) => {
      const zk = suspended();
      for (let attempt = 0; attempt < 6; attempt++) {
        expect(zk.open()).toMatchObject({ sessionId: SESSION_ID, lastZxidSeen: SEEN });
        zk.lose().open();
        for (const { xid, type } of zk.accept({ sessionId: new Int64(9, 9) }).takeSent()) {
          if (type !== OpCode.multi) zk.reply(xid, 5, 0);
          else if (mode === "throttle") zk.reply(xid, 5, -127);
        }
      }
      expect(zk.connect().states).toEqual(["connected", "suspended", "connected"]);
    },
  );

  it.each([
    ["they have no quorum", [undefined, undefined, undefined], 0],
    ["they only lag", [SEEN, SEEN + 1, SEEN + 2], 0],
    ["one was started empty and alone", [5, undefined, undefined], 0],
    ["they reject the sync", [5, 5, 5], -102],
  ])("keep the session and get no call if %s", (_, zxids, err) => {
    const zk = suspended();
    zk.call(OpCode.getData, "/a");
    for (const zxid of [...zxids, ...zxids]) check(zk, zxid, err);
    expect(zk.connect().states).toEqual(["connected", "suspended", "connected"]);
  });
});

describe("closing", () => {
  it("closes the session after the calls that were sent", () => {
    const zk = new MachineClient().connect();
    const call = zk.call(OpCode.delete, "/a", { number: -1 });
    zk.step({ kind: "close", keepsSession: false });
    expect(zk.takeSent().map(({ type }) => type)).toEqual([OpCode.delete, OpCode.closeSession]);
    expect(zk.call(OpCode.delete, "/b").error).toMatchObject({ name: "ClosedError" });
    zk.reply(1, 1, 0).reply(2, 2, 0);
    expect(call.error).toBeNull();
    expect(zk.machine.state).toBe("closed");
    expect(zk.hangUps).toEqual([1]);
    expect(zk.machine.nextDeadline).toBe(Number.POSITIVE_INFINITY);
  });

  it("does not wait for a server that does not reply, or that closes first", () => {
    const silent = new MachineClient({ sessionTimeoutMs: 60_000 });
    silent.open();
    silent.accept({ timeOut: 60_000 }).step({ kind: "close", keepsSession: false });
    expect(silent.tick()).toBe(5000);
    expect(silent.machine.state).toBe("closed");
    const quick = new MachineClient().connect().step({ kind: "close", keepsSession: false }).lose();
    expect(quick.machine.state).toBe("closed");
  });

  it("keeps the session on request, and completes immediately without a connection", () => {
    const kept = new MachineClient().connect();
    kept.step({ kind: "close", keepsSession: true });
    expect([kept.takeSent(), kept.machine.state]).toEqual([[], "closed"]);
    const never = new MachineClient();
    const waiting = never.call(OpCode.delete, "/a");
    never.step({ kind: "close", keepsSession: false });
    expect(waiting.error).toMatchObject({ name: "ClosedError", outcome: "not-applied" });
  });
});
