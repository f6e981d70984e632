import { expect, test } from "vitest";
import { PacketType, PROTOCOL_VERSION_OURS } from "../../../../../src/core/zab/packets.ts";
import { ObserverMaster } from "../../../../../src/core/zab/serving-learners/observer-master.ts";
import { encodeProbe } from "../../../../../src/core/zab/session-probe.ts";
import { QuorumPacket } from "../../../../../src/protocol/records/quorum.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { leaderParts } from "../../../../support/zab/leader-parts.ts";
import { upstreamWith } from "../../../../support/zab/lone-learner.ts";

const { ACK, ACKEPOCH, LEADERINFO, NEWLEADER, UPTODATE } = PacketType;

/** A master with the serving observers 6 and 7. */
function feeding() {
  const { context, state, sent, closed } = leaderParts({ acceptedEpoch: 1 });
  const probes: (() => void)[] = [];
  const master = new ObserverMaster(
    context,
    1,
    upstreamWith({
      confirmSessions: (confirmed: () => void) => probes.push(confirmed),
    }),
  );
  for (const link of [6, 7]) {
    master.linkAccepted({ kind: "linkAccepted", link, remote: "" });
    Object.assign(master.observers.get(link)!, {
      phase: "serving",
      followedEpoch: 1,
      protocolVersion: PROTOCOL_VERSION_OURS,
    });
  }
  function offer(epoch: number): void {
    state.acceptedEpoch = epoch;
    master.offerEpoch(epoch);
  }
  const receive = (link: number, type: number, epoch = 2) =>
    master.packet(link, { type, zxid: makeZxid(epoch, 0), data: null, authinfo: null });
  const take = () => sent.splice(0).map(({ link, type }) => [link, type]);
  return { master, offer, receive, take, closed, probes };
}

test("an observer enters an epoch whether it accepts it before or after its master has begun it", () => {
  const { master, offer, receive, take } = feeding();
  offer(2);
  receive(7, ACKEPOCH);
  expect(take()).toEqual([
    [6, LEADERINFO],
    [7, LEADERINFO],
  ]);
  master.beginEpoch(2);
  expect(take()).toEqual([[7, NEWLEADER]]);
  receive(6, ACKEPOCH);
  receive(6, ACK, 1);
  receive(7, ACK);
  receive(7, ACK);
  expect(take()).toEqual([
    [6, NEWLEADER],
    [7, UPTODATE],
  ]);
});

test("a second change of the epoch disconnects only an observer that has not finished the first", () => {
  const { closed, master, offer, receive } = feeding();
  offer(2);
  master.beginEpoch(2);
  for (const link of [6, 7]) receive(link, ACKEPOCH);
  receive(7, ACK);
  offer(3);
  expect(closed).toEqual([6]);
});

test("an observer's probes are confirmed one by one, as the leader confirms them", () => {
  const { master, probes, take } = feeding();
  for (const token of [1, 2]) master.packet(6, QuorumPacket.decode(encodeProbe(6, token)));
  probes[0]!();
  expect([master.observers.get(6)!.confirmedProbe, take().length]).toEqual([1, 1]);
  master.linkDown(6);
  probes[1]!();
  expect(take()).toEqual([]);
});
