import { describe, expect, test, vi } from "vitest";
import { NOT_OFFERED, ServerOffer } from "../../../src/client/bulk/server-offer.ts";
import { Call } from "../../../src/client/machine/call.ts";
import { SrvFollower } from "../../../src/client/srv-follower.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { callContext, idleClient } from "../../support/clients/idle-client.ts";
import { HeldCalls, hasSettled } from "../../support/held-calls.ts";
import { ManualTimer } from "../../support/manual-timer.ts";

describe("the offer of a server", () => {
  const OP = OpCode.tryRemove;

  function start() {
    const replies = new HeldCalls();
    const server = { link: 1, offer: `${OP}` };
    const submit = () => {
      const data = Buffer.from(server.offer);
      return replies.call().then(() => ({ data }));
    };
    const { dispatcher } = callContext({ dispatcher: { submit, retries: { applies: () => false } } });
    return { replies, server, offer: new ServerOffer(dispatcher, () => server.link, 1000) };
  }

  test.each([true, false])(
    "is read again if the server changes during the read (the new one offers: %s)",
    async (isOffered) => {
      const { replies, server, offer } = start();
      if (isOffered) server.offer = "";
      const offers = offer.offers(OP, {});
      Object.assign(server, { link: 2, offer: isOffered ? `${OP}` : "" });
      await replies.resolve(0);
      expect(await hasSettled(offers)).toBe(false);
      await replies.resolve(1);
      expect(await offers).toBe(isOffered);
    },
  );

  test("survives a late rejection by the previous server", async () => {
    const { replies, server, offer } = start();
    const result = offer.submit(new Call(OP, "/a"), {});
    await replies.resolve(0);
    server.link++;
    offer.prefetch();
    await replies.resolve(2);
    await replies.reject(1, { code: "UNIMPLEMENTED", codeNumber: -6 });
    expect([await result, offer.has(OP)]).toEqual([NOT_OFFERED, true]);
  });
});

describe("the lookups of an SRV record", () => {
  function start() {
    const [lookups, timer, warn] = [new HeldCalls(), new ManualTimer(), vi.fn()];
    const client = { on: vi.fn(), updateServerList() {} };
    const lookup = () => lookups.call().then(() => [{ host: "a.test", port: 1 }]);
    let state = "connecting";
    new SrvFollower(
      idleClient(client),
      { name: "zk.test", refreshMs: 5000, timer, log: { debug() {}, info() {}, warn }, lookup },
      () => state === "closed",
    );
    const enter = (next: string): void => {
      state = next;
      client.on.mock.calls[0]![1](state);
    };
    return { lookups, timer, warn, enter };
  }

  test("never overlap, whenever the client's state changes", async () => {
    const { lookups, timer, enter } = start();
    await lookups.resolve(0);
    enter("connected");
    await timer.fire();
    expect(lookups.count).toBe(2);
    enter("suspended");
    await timer.fire();
    expect(lookups.count).toBe(2);
  });

  test.each(["succeeds", "fails"])("end silently if the client is closed before one %s", async (result) => {
    const { lookups, timer, warn, enter } = start();
    enter("closed");
    await (result === "fails" ? lookups.reject(0, new Error("aborted")) : lookups.resolve(0));
    expect([timer.count, warn.mock.calls]).toEqual([0, []]);
  });
});
