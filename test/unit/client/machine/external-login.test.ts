import { expect, it } from "vitest";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { MachineClient } from "../../../support/core/machine-client.ts";

it("queues calls until the host has finished the login of the current connection", () => {
  const zk = new MachineClient({ startSasl: "external" });
  zk.call(OpCode.sync, "/");
  const first = zk.connect().link;
  zk.step({ kind: "login", link: first, result: { kind: "retry", message: "the KDC is down" } });
  expect(zk.machine.failures[0]?.message).toContain("the KDC is down");
  zk.connect().step({ kind: "login", link: first, result: { kind: "done" } });
  expect(zk.takeSent()).toEqual([]);
  zk.step({ kind: "login", link: zk.link, result: { kind: "send", token: Uint8Array.of(1) } });
  zk.reply(1, 0, 0, (writer) => writer.writeBuffer(null));
  expect(zk.takeSent()).toMatchObject([{ type: OpCode.sasl }]);
  zk.step({ kind: "login", link: zk.link, result: { kind: "done" } });
  expect(zk.takeSent()).toMatchObject([{ type: OpCode.sync }]);
});

it("disconnects from a server that replies before it has a token", () => {
  const zk = new MachineClient({ startSasl: "external" }).connect();
  zk.reply(1, 0, 0, (writer) => writer.writeBuffer(null));
  expect(zk.machine.failures[0]?.message).toContain("answered out of order");
});

it("names the KDC when the host takes too long", () => {
  const zk = new MachineClient({ startSasl: "external" }).connect();
  zk.tick();
  expect(zk.machine.failures[0]?.message).toContain("check the KDC");
});
