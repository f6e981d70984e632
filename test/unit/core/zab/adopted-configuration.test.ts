import { expect, test } from "vitest";
import { decodeNotification, encodeNotification } from "../../../../src/core/election/notification.ts";
import { formatMembership } from "../../../../src/core/quorum/membership-text.ts";
import { Peer } from "../../../../src/core/zab/peer.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { lonePeerOptions } from "../../../support/zab/lone-peer.ts";

const NOW = { elapsedMs: 0, wallMs: 0 };
const NEWER = { ...membershipOf(3), version: makeZxid(1, 9) };

const votesOf = (peer: Peer) => peer.takeReady().notify.map(({ payload }) => decodeNotification(payload));

test.each([
  ["lets the election continue", null, false],
  ["restarts the election if it drops a proposed one", { ...membershipOf(5), version: makeZxid(1, 5) }, true],
])("a newer configuration with the same members %s", (_, lastSeen, isRestarted) => {
  const peer = new Peer(lonePeerOptions(1, { committed: membershipOf(3), lastSeen }));
  peer.step({ kind: "tick" }, NOW);
  const first = votesOf(peer)[0]!;
  const payload = encodeNotification({ ...first, leader: 2 }, Buffer.from(formatMembership(NEWER)));
  peer.step({ kind: "notification", from: 2, payload }, NOW);
  expect(peer.view).toMatchObject({ committed: { version: NEWER.version }, lastSeen: null });
  expect(votesOf(peer).some(({ electionEpoch }) => electionEpoch > first.electionEpoch)).toBe(isRestarted);
});
