import { expect, test } from "vitest";
import { Call } from "../../../../src/client/machine/call.ts";
import { closedError, PendingCalls } from "../../../../src/client/machine/pending-calls.ts";
import { readConnectResponse } from "../../../../src/client/machine/session-handshake.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { MachineClient } from "../../../support/core/machine-client.ts";

test("a request may fill the limit, and a larger or waiting one leaves the turn's earlier output alone", () => {
  const zk = new MachineClient({ requestBytesMax: 100 }).connect();
  // Each request has 22 bytes besides its data, so the second one exceeds the limit. The sync waits for the move.
  for (const bytes of [78, 79, 1])
    zk.machine.step(new Call(OpCode.setData, "/a", { data: new Uint8Array(bytes) }), zk.nowMs);
  zk.machine.step({ kind: "moving", link: zk.link, isMoving: true }, zk.nowMs);
  zk.call(OpCode.sync, "/");
  expect(zk.takeFrames().map(({ length }) => length)).toEqual([100, 23]);
});

test.each([
  [null, -1],
  [new Uint8Array(0), 0],
])("the data %j is sent with the length %i", (data, length) => {
  const zk = new MachineClient().connect();
  zk.call(OpCode.setData, "/a", { data });
  // The length of the data follows the path, which takes 6 bytes.
  expect(Buffer.from(zk.takeSent()[0]!.body).readInt32BE(6)).toBe(length);
});

test.each([
  [null, "/a/b"],
  ["", "/app/a/b"],
  ["/app/a", "/b"],
])("with the call's chroot %j, results and errors name %s", (chroot, path) => {
  const zk = new MachineClient({ chroot: "/app" }).connect();
  const [created, failed] = [0, ErrorCode.NODEEXISTS].map((err) => {
    const call = Object.assign(zk.call(OpCode.create2, "/app/a/b", { acl: [] }), { chroot });
    zk.reply(call.xid, 1, err, (writer) => {
      writer.writeString(call.path);
      writer.writeRaw(new Uint8Array(68));
    });
    return call;
  });
  expect([created!.value, failed!.error]).toMatchObject([{ path }, { path }]);
});

test.each(["create2", "createContainer", "createTTL", "delete", "setData", "setACL"] as const)(
  "a successful %s is a change that confirms the session",
  (name) => {
    const zk = new MachineClient().connect();
    zk.reply(zk.call(OpCode[name], "/a", { acl: [] }).xid, 7, 0, (writer) =>
      writer.writeRaw(new Uint8Array(80)),
    );
    expect(zk.machine).toMatchObject({ lastChangeZxid: 7, confirmedMs: zk.nowMs });
  },
);

test.each([
  ["delete", "unknown"],
  ["getData", "not-applied"],
] as const)("a %s that meets an expiry has the outcome %s", (name, outcome) => {
  const zk = new MachineClient().connect();
  const call = zk.call(OpCode[name], "/a");
  zk.reply(call.xid, 1, ErrorCode.SESSIONEXPIRED);
  expect(call.error).toMatchObject({ name: "SessionExpiredError", outcome });
});

test("a multiRead with too few results fails", () => {
  const zk = new MachineClient().connect();
  const call = zk.call(OpCode.multiRead, null, {
    extra: [{ type: OpCode.getData, path: "/a", watch: false }],
  });
  const endOfResults = Buffer.from("ffffffff01ffffffff", "hex");
  zk.reply(call.xid, 1, 0, (writer) => writer.writeRaw(endOfResults));
  expect(call.error).toMatchObject({ code: "RUNTIMEINCONSISTENCY" });
});

test.each([
  ["220 ", 'begins with "220 "'],
  ["\x15\0\0\0", "352321536"],
])("a reply that begins with %j is explained", (start, message) => {
  const zk = new MachineClient().connect();
  const call = zk.call(OpCode.delete, "/a");
  zk.receive(Buffer.from(start));
  expect(call.error).toMatchObject({
    outcome: "unknown",
    retryable: true,
    message: expect.stringContaining(message),
  });
});

test("a paused process gets time to read its replies before it gives the server up", () => {
  const zk = new MachineClient().connect();
  zk.nowMs += 7000;
  expect(zk.step({ kind: "tick" }).tick()).toBe(500);
});

test("a reply to an internal request renews no deadline, and a failed call is no longer watching", () => {
  const calls = new PendingCalls();
  const call = Object.assign(new Call(OpCode.getData, "/a"), { deadlineMs: 100, renewalMs: 100 });
  call.watch(() => {}, "data");
  calls.sendOwn(new Call(OpCode.removeWatches, "/b"));
  calls.send(call);
  calls.replyReceived(50);
  calls.expire(100, undefined);
  expect([call.error?.name, [...calls.watching("/a")]]).toEqual(["DeadlineError", []]);
});

test("a closeSession that was lost does not count for the next connection", () => {
  const calls = new PendingCalls();
  calls.send(new Call(OpCode.closeSession, null));
  calls.failSent(closedError);
  expect(calls.isClosing).toBe(false);
});

test("the session's password outlasts its frame", () => {
  const frame = Buffer.alloc(37, 1);
  frame.writeInt32BE(16, 16);
  const { session } = readConnectResponse(frame);
  frame.fill(0);
  expect([...session!.password]).toEqual(Array(16).fill(1));
});
