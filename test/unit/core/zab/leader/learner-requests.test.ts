import { expect, test, vi } from "vitest";
import { Leadership } from "../../../../../src/core/zab/leader/leadership.ts";
import { LearnerRequests } from "../../../../../src/core/zab/leader/learner-requests.ts";
import { QuorumContact } from "../../../../../src/core/zab/leader/quorum-contact.ts";
import { SyncRounds } from "../../../../../src/core/zab/leader/sync-rounds.ts";
import { encodeProbe } from "../../../../../src/core/zab/session-probe.ts";
import { JuteError } from "../../../../../src/protocol/jute-reader.ts";
import { QuorumPacket } from "../../../../../src/protocol/records/quorum.ts";
import { override } from "../../../../support/override.ts";
import { int } from "../../../../support/zab/foreign-messages.ts";
import { leaderParts } from "../../../../support/zab/leader-parts.ts";

function leading() {
  const handled: string[] = [];
  const touch = vi.fn();
  const learnerClients = {
    touch,
    request: (link: number, data: Uint8Array) => handled.push(`${link} writes ${data[0]}`),
    revalidate: (link: number, _session: unknown, ms: number) => handled.push(`${link} resumes ${ms}`) > 0,
  };
  const parts = leaderParts({ server: { learnerClients }, isHolding: false });
  const waiting: (() => void)[] = [];
  const { context, learners } = parts;
  const leadership = new Leadership(context);
  const requests = new LearnerRequests(context, {
    learners,
    leadership,
    syncs: new SyncRounds(context, leadership, learners),
    quorum: override(new QuorumContact(context, leadership, learners), {
      whenContactSince: (_ms, reply) => waiting.push(reply),
    }),
    holdsWrites: () => parts.state.isHolding,
  });
  function contact(): void {
    for (const reply of waiting.splice(0)) reply();
  }
  return { ...parts, requests, handled, touch, contact };
}

const sessionData = (id: number, ms: number) => Uint8Array.of(...int(0), ...int(id), ...int(ms));

test("requests that a cancelled transfer has held keep their bytes and order, except those of a closed link", () => {
  const { contact, handled, join, learners, requests, state, touch } = leading();
  const gone = join(2);
  const kept = join(3);
  const buffer = sessionData(7, 4000);
  state.isHolding = true;
  requests.revalidate(kept, buffer);
  for (const [at, learner] of [kept, gone, kept].entries()) requests.request(learner, buffer.fill(at), null);
  contact();
  expect([handled, touch.mock.calls.length]).toEqual([[], 1]);
  learners.forget(gone);
  state.isHolding = false;
  requests.resume();
  contact();
  expect(handled).toEqual(["3 writes 0", "3 writes 2", "3 resumes 4000"]);
});

test("a link that closes during the wait for a quorum does not become the session's owner", () => {
  const { contact, handled, join, learners, requests } = leading();
  for (const sid of [2, 3]) requests.revalidate(join(sid), sessionData(7, 4000));
  learners.forget(learners.get(3)!);
  contact();
  expect(handled).toEqual(["2 resumes 4000"]);
});

test("a learner's probe waits for a quorum, but not for a transfer", () => {
  const { contact, join, requests, sent, state } = leading();
  const learner = join(2);
  state.isHolding = true;
  requests.revalidate(learner, QuorumPacket.decode(encodeProbe(2, 55)).data!);
  expect([learner.confirmedProbe, sent.length]).toEqual([undefined, 0]);
  contact();
  expect([learner.confirmedProbe, sent.length]).toEqual([55, 1]);
});

test("a learner's further reports count from the next regular PING", () => {
  const { join, requests, touch } = leading();
  const learner = join(2);
  const data = Uint8Array.of(...sessionData(7, 4000), ...sessionData(8, 4000));
  for (const nextPingMs of [1030, 1030, 1080]) requests.touched(learner, data, nextPingMs);
  expect(touch.mock.calls.map((call) => call[2])).toEqual([0, 0, 30, 30, 0, 0]);
});

test("held requests keep their identities, and a malformed one closes only its own link", () => {
  const { closed, join, requests, state } = leading();
  using request = vi.spyOn(state.server.learnerClients, "request").mockImplementationOnce(() => {
    throw new JuteError("too short");
  });
  const identities = [{ scheme: "digest", id: "user:hash" }];
  state.isHolding = true;
  for (const sid of [2, 3]) requests.request(join(sid), Uint8Array.of(sid), identities);
  state.isHolding = false;
  requests.resume();
  expect([closed, request.mock.lastCall]).toEqual([[2], [3, Uint8Array.of(3), identities]]);
});

test("the probe of a learner with an id beyond 32 bits is its own", () => {
  const { contact, join, requests, state } = leading();
  const learner = join(2, { sid: 2 ** 40 + 2 });
  state.isHolding = true;
  requests.revalidate(learner, QuorumPacket.decode(encodeProbe(learner.sid, 55)).data!);
  contact();
  expect(learner.confirmedProbe).toBe(55);
});
