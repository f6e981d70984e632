import { expect, test, vi } from "vitest";
import { loginStepOf } from "../../../../src/client/machine/authentication.ts";
import { Call } from "../../../../src/client/machine/call.ts";
import { digestLogin } from "../../../../src/client/machine/digest-login.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import { MachineClient } from "../../../support/core/machine-client.ts";

function addAuth(zk: MachineClient, deadlineMs = Infinity): Call {
  const call = new Call(OpCode.auth, "digest", { extra: { type: 0, scheme: "digest", auth: null } });
  zk.step({ kind: "auth", call: Object.assign(call, { deadlineMs }) });
  return call;
}

test("accepted credentials outlast their deadline and interrupted replays, and settle once", () => {
  const zk = new MachineClient().connect();
  const call = addAuth(zk, zk.nowMs + 10);
  zk.reply(Xid.auth, 0, 0).nowMs += 20;
  for (const _ of ["interrupted", "accepted"])
    expect(zk.lose().connect().takeSent()).toMatchObject([{ type: OpCode.auth }]);
  expect(zk.reply(Xid.auth, 0, 0).machine.state).toBe("connected");
  expect(zk.delivered.filter((each) => each === call)).toHaveLength(1);
});

test("all credentials that miss their deadline fail together, and are never sent", () => {
  const zk = new MachineClient();
  const calls = [addAuth(zk, zk.nowMs), addAuth(zk, zk.nowMs)];
  expect(zk.connect().takeSent()).toEqual([]);
  expect(calls.map(({ error }) => error?.name)).toEqual(["DeadlineError", "DeadlineError"]);
});

test("a closing client rejects credentials", () => {
  const zk = new MachineClient().connect().step({ kind: "close", keepsSession: false });
  expect(addAuth(zk).error?.name).toBe("ClosedError");
});

test("each login has a new exchange, which fails if the server's proof is wrong", () => {
  const start = vi.fn(() => ({ initial: Uint8Array.of(), respond: () => new Error("wrong proof") }));
  const login = digestLogin(start);
  for (const host of "ab") login.step({ kind: "start", host });
  expect(start).toHaveBeenCalledTimes(2);
  expect(login.step({ kind: "answered", token: Uint8Array.of(1) })).toEqual({
    kind: "failed",
    message: "wrong proof",
  });
});

test("a login token outlasts its frame, and a rejection needs none", () => {
  const zk = new MachineClient();
  const frame = zk.replyFrame(1, 0, 0, (writer) => writer.writeBuffer(Uint8Array.of(7)));
  const step = loginStepOf(frame.subarray(4));
  frame.fill(0);
  expect(step).toEqual({ kind: "answered", token: Uint8Array.of(7) });
  expect(loginStepOf(zk.replyFrame(1, 0, -115).subarray(4))).toEqual({ kind: "refused", token: null });
});

test("the host is not asked to log in on a link that was lost in the same turn", () => {
  const zk = new MachineClient({ startSasl: "external" }).connect();
  const { machine, link, nowMs } = zk;
  zk.step({ kind: "login", link, result: { kind: "send", token: Uint8Array.of(1) } });
  machine.step({ kind: "received", link, bytes: zk.replyFrame(1, 0, 0) }, nowMs);
  machine.step({ kind: "lost", link, failure: { kind: "lost", message: "" } }, nowMs);
  expect(machine.takeReady().login).toBeNull();
});
