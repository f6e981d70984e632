import { expect, test } from "vitest";
import { ClientRelay } from "../../../../../src/core/zab/learner/client-relay.ts";
import { LeaderLink } from "../../../../../src/core/zab/learner/leader-link.ts";
import { ReceivedProposals } from "../../../../../src/core/zab/learner/received-proposals.ts";
import { failingFrame } from "../../../../../src/core/zab/serving-learners/session-fence.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { newMachine, requestOf } from "../../../../support/core/pipeline-parts.ts";
import { session } from "../../../../support/data/tree.ts";
import { override } from "../../../../support/override.ts";
import { int } from "../../../../support/zab/foreign-messages.ts";
import { loneContext } from "../../../../support/zab/lone-learner.ts";

function relaying() {
  const parts = loneContext();
  const link = new LeaderLink(parts.context, 3);
  return {
    ...parts,
    link,
    relay: new ClientRelay(parts.context, link, new ReceivedProposals(parts.context, link, () => {})),
  };
}

test.each([
  [true, true, 1],
  [false, false, 1],
  [false, true, 2],
])(
  "with consent %s and a promise %s, %i open global sessions are reported",
  (asksConsent, hasPromised, count) => {
    const { context, link, relay, take } = relaying();
    const all = [{ isLocal: true }, { isClosing: true }, {}, {}].map((flags, at) => ({
      id: session(at),
      timeoutMs: 1,
      ...flags,
    }));
    context.server = newMachine({ sessions: { sessions: () => all, takeTouched: () => all.slice(0, 3) } });
    link.asksConsent = asksConsent;
    if (hasPromised) context.promises.promise(2);
    relay.ping(makeZxid(1, 7));
    const [reply] = take().packets;
    expect(reply!.data).toHaveLength(12 * count);
    relay.confirmSessions(() => {});
    expect(take().packets[0]).toEqual(reply);
  },
);

test("a learner is cut off only if a probe waits, the leader is silent and no extension lasts", () => {
  const { context, relay, advance } = relaying();
  advance(100);
  expect(relay.isCutOffFor(100)).toBe(false);
  relay.confirmSessions(() => {});
  expect([relay.isCutOffFor(100), relay.isCutOffFor(101)]).toEqual([true, false]);
  context.promises.extension.extend(200, 100);
  expect(relay.isCutOffFor(100)).toBe(false);
});

test.each(["sync", "createSession", "closeSession"] as const)(
  "the %s of a superseded connection is forwarded unchanged",
  (name) => {
    const frame = Buffer.concat([int(1), int(OpCode[name])]);
    expect(failingFrame(frame)).toEqual(frame);
  },
);

test("with Apache's timing a learner is never cut off, and a request notes the last proposal", () => {
  const { context, advance } = loneContext({ ensemble: { hasApacheTiming: true } });
  const link = new LeaderLink(context, 3);
  const relay = new ClientRelay(
    context,
    link,
    override(new ReceivedProposals(context, link, () => {}), { last: 7 }),
  );
  const request = override(requestOf({ op: OpCode.setData, body: new Uint8Array(0) }), {
    sessionId: session(1),
  });
  relay.forward(request);
  relay.confirmSessions(() => {});
  advance(100);
  expect([relay.isCutOffFor(1), request.requestedAfter]).toEqual([false, 7]);
});
