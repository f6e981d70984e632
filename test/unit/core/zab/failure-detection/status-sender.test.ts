import { expect, test, vi } from "vitest";
import { encodeNotification } from "../../../../../src/core/election/notification.ts";
import { encodeStatus, statusIn } from "../../../../../src/core/zab/failure-detection/status-message.ts";
import { StatusSender } from "../../../../../src/core/zab/failure-detection/status-sender.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { servingCluster } from "../../../../support/zab/cluster-fixtures.ts";
import { loneContext } from "../../../../support/zab/lone-learner.ts";
import type { PeerCluster } from "../../../../support/zab/peer-cluster.ts";

const VOTE = encodeNotification(
  { state: "looking", leader: 2, zxid: makeZxid(1, 99), electionEpoch: 2, peerEpoch: 1 },
  new Uint8Array(0),
);
const REPLY = encodeStatus(2, { kind: "noted", leaderSid: 2, epoch: 1, token: 0 });

/** Server 1 gets `payloads` from server 2. Returns the recipients of its status messages during the next `ms`. */
function recipients(cluster: PeerCluster, ms: number, ...payloads: Uint8Array[]): number[] {
  using notify = vi.spyOn(cluster.network, "notify");
  for (const payload of payloads) cluster.step(1, { kind: "notification", from: 2, payload });
  cluster.advance(ms);
  return notify.mock.calls
    .filter(([{ sid }, , payload]) => sid === 1 && statusIn(payload))
    .map(([, to]) => to);
}

/** Server 1 holds a client and looks for a leader. With this tick, it queries that leader every 125 ms. */
function leaderlessCluster(): PeerCluster {
  const cluster = servingCluster(3, 0, { server: { tickTimeMs: 500 }, ensemble: { holdTimeMs: 5000 } });
  cluster.connect(1);
  cluster.mute(2);
  cluster.kill(3);
  return cluster;
}

test("a winner that ignores queries gets the 200 ms of silence that Apache needs, after each of its votes", () => {
  const cluster = leaderlessCluster();
  expect(recipients(cluster, 550, VOTE)).toEqual([2]);
  expect(recipients(cluster, 250)).toEqual([2, 2]);
  expect(recipients(cluster, 550, VOTE)).toEqual([2]);
});

test("a winner that replies is queried without a pause", () => {
  const cluster = leaderlessCluster();
  expect(recipients(cluster, 130, VOTE)).toEqual([2]);
  expect(recipients(cluster, 375, REPLY)).toEqual([2, 2, 2]);
});

test("reports of a silent leader pause only for the server that is in an election", () => {
  const cluster = servingCluster(5);
  cluster.mute(1);
  cluster.advance(1100);
  const sent = recipients(cluster, 550, VOTE);
  expect([2, 3].map((sid) => sent.filter((to) => to === sid).length)).toEqual([1, 3]);
});

test("a winner gets that silence too if its quorum forms long after its vote", () => {
  const cluster = servingCluster(5, 0, { server: { tickTimeMs: 500 } });
  cluster.connect(1);
  for (const sid of [2, 3, 4]) cluster.mute(sid);
  cluster.kill(5);
  recipients(cluster, 500, VOTE);
  for (const from of [3, 4]) cluster.step(1, { kind: "notification", from, payload: VOTE });
  expect(recipients(cluster, 550)).toEqual([2]);
});

test("the pauses of two voters run independently", () => {
  const { advance, context, take } = loneContext();
  const sender = new StatusSender(context);
  function sendAfter(ms: number): number[] {
    advance(ms);
    sender.send([2, 3, 4], statusIn(REPLY)!);
    return take().notify.map(({ to }) => to);
  }
  sender.received(2, VOTE);
  expect(sendAfter(100)).toEqual([2, 3, 4]);
  sender.received(3, VOTE);
  expect([0, 499, 1, 100].map(sendAfter)).toEqual([[3, 4], [4], [2, 4], [2, 3, 4]]);
});

test("a voter that ignores reports gets one after each vote, so that Apache finds the silence to repeat it", () => {
  const cluster = servingCluster(5);
  cluster.mute(1);
  cluster.advance(1100);
  const countAfter = (payload: Uint8Array, ms: number) =>
    recipients(cluster, ms, payload).filter((to) => to === 2).length;
  expect([countAfter(VOTE, 2000), countAfter(VOTE, 4000), countAfter(REPLY, 1200)]).toEqual([1, 1, 6]);
});

test("an observer reports a silent leader only to the voters", () => {
  const cluster = servingCluster(3, 2);
  using notify = vi.spyOn(cluster.network, "notify");
  cluster.mute(4);
  cluster.advance(3000);
  const sent = notify.mock.calls.filter(([{ sid }]) => sid === 4);
  expect(new Set(sent.map(([, to]) => to))).toEqual(new Set([1, 2, 3]));
});
