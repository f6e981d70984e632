import { expect, test } from "vitest";
import { Call } from "../../../../src/client/machine/call.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import { MachineClient } from "../../../support/core/machine-client.ts";

/** Lets a client see zxid 9, and then lose its server for a whole session timeout. */
function stranded(zk: MachineClient): MachineClient {
  zk.reply(Xid.ping, 9, 0).lose().nowMs += 9000;
  return zk;
}

/** Rejects a handshake, and grants the temporary session that follows. Returns the request for that. */
function beginCheck(zk: MachineClient) {
  zk.open();
  const request = zk.lose().open();
  zk.accept();
  return request;
}

function check(zk: MachineClient, zxid: number, err = 0): void {
  beginCheck(zk);
  for (const { xid } of zk.takeSent()) zk.reply(xid, zxid, err);
}

test.each([
  [8, true],
  [9, false],
  [10, false],
])("an ensemble at zxid %i is rolled back: %s", (zxid, isRolledBack) => {
  const zk = stranded(new MachineClient().connect());
  check(zk, zxid);
  expect(zk.states.includes("expired")).toBe(isRolledBack);
});

test("a check that fails does not inherit the result of the previous server", () => {
  const zk = stranded(
    new MachineClient({ servers: [1, 2, 3].map((port) => ({ host: "a", port })) }).connect(),
  );
  check(zk, 5);
  check(zk, 5, ErrorCode.CONNECTIONLOSS);
  expect(zk.states).not.toContain("expired");
  check(zk, 5);
  expect(zk.states).toContain("expired");
});

test("a check needs a writable server, and presents the credentials", () => {
  const zk = new MachineClient({ allowsReadOnly: true }).connect();
  zk.step({
    kind: "auth",
    call: new Call(OpCode.auth, "digest", { extra: { type: 0, scheme: "digest", auth: null } }),
  });
  expect(beginCheck(stranded(zk.reply(Xid.auth, 0, 0)))).toMatchObject({ readOnly: false, lastZxidSeen: 0 });
  expect(zk.takeSent().map(({ type }) => type)).toEqual([
    OpCode.auth,
    OpCode.multi,
    OpCode.sync,
    OpCode.closeSession,
  ]);
});

test("a failed login of a check does not end the client", () => {
  const zk = new MachineClient({ startSasl: "external" }).connect();
  beginCheck(stranded(zk.step({ kind: "login", link: zk.link, result: { kind: "done" } })));
  zk.step({ kind: "login", link: zk.link, result: { kind: "failed", message: "unknown user" } });
  expect(zk.machine.state).toBe("suspended");
});

test("a client that waits checks a rolled-back server once, and blames it although others have failed since", () => {
  const servers = [1, 2, 3].map((port) => ({ host: "a", port }));
  const zk = stranded(new MachineClient({ servers, waitsAfterRollback: true }).connect());
  check(zk, 5);
  for (let round = 0; round < 2; round++) {
    check(zk, 5, ErrorCode.CONNECTIONLOSS);
    check(zk, 5, ErrorCode.CONNECTIONLOSS);
    expect(zk.machine.rollback?.message).toContain("lacks data");
    expect(zk.open()).toMatchObject({ lastZxidSeen: 9 });
    zk.lose();
  }
  zk.connect();
  expect([zk.states.includes("expired"), zk.machine.rollback]).toEqual([false, undefined]);
});
