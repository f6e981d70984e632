import { expect, it } from "vitest";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import { GetDataRequest } from "../../../../src/protocol/records/proto.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";

it("shares the bytes of an event among many watchers, and keeps each connection's output in order", () => {
  const harness = new CoreHarness();
  const writer = harness.connect();
  const watchers = Array.from({ length: 400 }, () => harness.connect());
  const [both, pinging, closing, plain, alsoPlain] = watchers.slice(-5).map(({ id }) => id);
  for (const client of watchers)
    for (const path of client.id === both ? ["/a", "/b"] : ["/a"])
      client.call(OpCode.exists, GetDataRequest.encode({ path, watch: true }));
  harness.autoPersist = false;
  for (const path of ["/a", "/b"]) writer.request(OpCode.create, zk.createBody(path));

  const { machine, now } = harness;
  const ping = new JuteWriter();
  ping.writeInt(Xid.ping);
  ping.writeInt(OpCode.ping);
  machine.step({ kind: "persisted", zxid: harness.log.at(-1)!.zxid }, now);
  machine.step({ kind: "frame", connection: pinging!, bytes: ping.bytes() }, now);
  machine.step({ kind: "closeConnection", connection: closing! }, now);
  const { output } = machine.takeReady();

  expect(output).toHaveLength(1 + watchers.length);
  const of = (id: number | undefined) => output.find(({ connection }) => connection === id)!;
  const event = [...of(watchers[0]!.id).bytes];
  expect(of(plain).bytes).toBe(of(alsoPlain).bytes);
  for (const id of [both, pinging, closing, plain])
    expect([...of(id).bytes].slice(0, event.length)).toEqual(event);
  expect([both, pinging, closing].map((id) => of(id).bytes.length - event.length)).toEqual([
    event.length,
    20,
    0,
  ]);
  expect([of(both).bytes.at(-1), of(closing).isClosing]).toEqual(["b".charCodeAt(0), true]);
});
