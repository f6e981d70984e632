import { describe, expect, it } from "vitest";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { buffer } from "../../../../src/protocol/record.ts";
import type { TicketCheck } from "../../../../src/protocol/sasl/mechanism.ts";
import { CoreHarness, encode, type HarnessOptions } from "../../../support/core/core-harness.ts";

const TOKEN = encode(buffer, Uint8Array.of(0x60, 1));
const VALID: TicketCheck = {
  step: { kind: "challenge", token: Uint8Array.of(2) },
  rest: { respond: () => ({ kind: "accepted", token: null, user: "alice" }) },
};
const INVALID: TicketCheck = { step: { kind: "rejected", reason: "expired", token: Uint8Array.of(3) } };

/** A server with a client that has sent its ticket as request 7. */
function presented(auth: NonNullable<HarnessOptions["server"]>["auth"] = { requiredSchemes: ["sasl"] }) {
  const harness = new CoreHarness({
    sasl: { begin: () => "ticket", aclNameOf: (user) => user },
    server: { auth },
  });
  const client = harness.connect();
  client.request(OpCode.sasl, TOKEN, 7);
  const checked = (check: TicketCheck): void => {
    harness.machine.step({ kind: "ticketChecked", connection: client.id, check }, harness.now);
    harness.collect();
  };
  return { harness, client, checked };
}

describe("a Kerberos ticket", () => {
  it("gets its reply once the host has checked it", () => {
    const { harness, client, checked } = presented();
    expect(harness.eventsOf("ticketPresented")).toMatchObject([{ token: Uint8Array.of(0x60, 1) }]);
    expect(client.frames).toEqual([]);
    checked(VALID);
    expect(client.reply()).toMatchObject({ xid: 7, err: 0 });
    expect(harness.eventsOf("authenticated")).toEqual([]);
    client.call(OpCode.sasl, TOKEN);
    expect(harness.eventsOf("authenticated")).toMatchObject([{ id: "alice" }]);
  });

  it.each([OpCode.ping, OpCode.sasl])("allows no request of type %i while it is being checked", (type) => {
    const { harness, client, checked } = presented();
    expect(client.call(type, TOKEN).err).toBe(-124);
    checked(VALID);
    expect([client.isClosed, client.frames]).toEqual([true, []]);
    expect(harness.eventsOf("ticketPresented")).toHaveLength(1);
  });

  it.each([
    [false, -115, 3],
    [true, 0, undefined],
  ])(
    "that is rejected with allowSaslFailedClients=%s gives code %i",
    (keepsSaslFailedClients, code, reported) => {
      const { client, checked } = presented({ keepsSaslFailedClients });
      checked(INVALID);
      const { err, body } = client.reply();
      expect([err, body.readBuffer()?.[0], client.isClosed]).toEqual([
        code,
        reported,
        !keepsSaslFailedClients,
      ]);
    },
  );
});

it("a connection that stays open after a rejected ticket gets no second attempt", () => {
  const { harness, client, checked } = presented({ keepsSaslFailedClients: true });
  checked(INVALID);
  client.request(OpCode.sasl, TOKEN);
  expect(harness.eventsOf("ticketPresented")).toHaveLength(1);
});
