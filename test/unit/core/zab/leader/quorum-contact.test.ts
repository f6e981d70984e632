import { expect, test } from "vitest";
import { Leadership } from "../../../../../src/core/zab/leader/leadership.ts";
import { QuorumContact } from "../../../../../src/core/zab/leader/quorum-contact.ts";
import { PacketType } from "../../../../../src/core/zab/packets.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { override } from "../../../../support/override.ts";
import { leaderParts } from "../../../../support/zab/leader-parts.ts";

function leading() {
  const parts = leaderParts({});
  let token = 100;
  const contact = new QuorumContact(
    parts.context,
    override(new Leadership(parts.context), { lastProposed: 0, nextPingToken: () => ++token }),
    parts.learners,
  );
  return { ...parts, contact, second: parts.join(2), third: parts.join(3) };
}

test("after a gap, only the reply to the latest challenge counts, with the time of its PING", () => {
  const { contact, second, third, state } = leading();
  const contactAfter = (type: number, zxid: number) => {
    contact.heard(second, { type, zxid: makeZxid(0, zxid), data: null, authinfo: null });
    return [1000, 3000].filter((ms) => contact.hasContactSince(ms, third));
  };
  expect(contactAfter(PacketType.PING, 0)).toEqual([]);
  expect(contactAfter(PacketType.ACK, 101)).toEqual([]);
  state.nowMs = 3000;
  expect(contactAfter(PacketType.PING, 101)).toEqual([1000]);
  expect(contactAfter(PacketType.PING, 101)).toEqual([1000]);
  expect(contactAfter(PacketType.PING, 102)).toEqual([1000, 3000]);
});

test("each learner gets its replies in order, and does not wait for another learner's", () => {
  const { contact, second, third } = leading();
  const calls: string[] = [];
  contact.whenContactSince(1000, () => calls.push("first"), second);
  contact.whenContactSince(0, () => calls.push("next"), second);
  contact.whenContactSince(1000, () => calls.push("other"), third);
  second.followedAtMs = 1000;
  expect([contact.release(), calls.splice(0)]).toEqual([true, ["other"]]);
  third.followedAtMs = 1000;
  contact.release();
  contact.whenContactSince(1000, () => calls.push("last"), second);
  expect(calls).toEqual(["first", "next", "last"]);
});

test("waiters share a PING only if it is recent enough for them", () => {
  const { contact, sent, state } = leading();
  const counts = [1000, 1000, 1001].map((ms) => {
    state.nowMs = ms;
    contact.whenContactSince(ms, () => {});
    return sent.splice(0).length;
  });
  expect(counts).toEqual([2, 0, 2]);
});

test.each([{ isObserver: true }, { isForwarding: false }])("a voter with %j is no contact", (fields) => {
  const { contact, second } = leading();
  expect(contact.hasContactSince(0)).toBe(true);
  Object.assign(second, fields);
  expect(contact.hasContactSince(0, second)).toBe(false);
});

test("with apacheTiming, a connected follower is a contact however long it has been silent", () => {
  const { contact, second, state } = leading();
  Object.assign(state, { ensemble: { ...state.ensemble, hasApacheTiming: true, detectionTimeMs: 0 } });
  expect([contact.hasContactSince(1000), contact.mayHaveLeft(second)]).toEqual([true, false]);
});
