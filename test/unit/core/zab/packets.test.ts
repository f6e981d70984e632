import { expect, test } from "vitest";
import {
  announcesBulkWrites,
  announcesConsent,
  announcesPromises,
  announcesRenewals,
  announcesStatusMessages,
  decodeLeaderInfo,
  decodeLearnerInfo,
  encodeCommitAndActivate,
  encodeInformAndActivate,
  encodeLeaderInfo,
  encodeLearnerInfo,
  PacketType,
  UPTODATE_BULK_PACKET,
  UPTODATE_NO_CONSENT_PACKET,
  UPTODATE_NO_RENEWALS_PACKET,
} from "../../../../src/core/zab/packets.ts";
import { JuteReader } from "../../../../src/protocol/jute-reader.ts";
import { QuorumPacket } from "../../../../src/protocol/records/quorum.ts";
import { makeZxid, ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { APACHE, int, OURS } from "../../../support/zab/foreign-messages.ts";

const dataOf = (packet: Uint8Array) => QuorumPacket.decode(packet).data!;
const LARGE_SID = 2 ** 40 + 1;

test.each([
  [false, false],
  [false, true],
  [true, false],
  [true, true],
])("a LearnerInfo carries held clients (%s) and promises (%s) separately", (holdsClients, promises) => {
  const configVersion = makeZxid(2, 3);
  const data = dataOf(
    encodeLearnerInfo(
      PacketType.FOLLOWERINFO,
      4,
      { serverid: LARGE_SID, configVersion },
      holdsClients,
      promises,
    ),
  );
  expect(decodeLearnerInfo(data)).toEqual({
    sid: LARGE_SID,
    protocolVersion: OURS,
    configVersion,
    holdsClients,
  });
  expect(announcesPromises(data)).toBe(promises);
});

test.each([
  ["Apache", null, [false, false, false, false]],
  ["a version with only bulk writes", int(1), [true, false, false, false]],
  ["0.11.0", int(7), [true, true, true, false]],
  ["an observer master under 0.11.0", dataOf(UPTODATE_NO_RENEWALS_PACKET), [true, true, true, false]],
  ["apacheTiming", dataOf(UPTODATE_NO_CONSENT_PACKET), [true, true, false, true]],
  ["this version", dataOf(UPTODATE_BULK_PACKET), [true, true, true, true]],
  ["a later version", int(255), [true, true, true, true]],
])("the features in the UPTODATE of %s", (_, data, features) => {
  const tests = [announcesBulkWrites, announcesStatusMessages, announcesConsent, announcesRenewals];
  expect(tests.map((announces) => announces(data))).toEqual(features);
});

test("a LEADERINFO may lack its data, its offer or its tree, and only ours has an offer", () => {
  const offer = { epochs: [], joined: [1, 2], lastProposed: makeZxid(1, 2) };
  expect(decodeLeaderInfo(dataOf(encodeLeaderInfo(2, offer)))).toMatchObject({
    isOurs: true,
    offer: { ...offer, tree: undefined },
  });
  expect(decodeLeaderInfo(dataOf(encodeLeaderInfo(2)))).toEqual({ isOurs: true });
  for (const data of [null, Uint8Array.of(1), int(APACHE), Uint8Array.of(...int(APACHE), 1)])
    expect(decodeLeaderInfo(data)).toEqual({ isOurs: false });
});

test.each([0, LARGE_SID])("an activation names leader %i", (sid) => {
  for (const packet of [
    encodeCommitAndActivate(ZXID_ZERO, sid),
    encodeInformAndActivate(ZXID_ZERO, sid, int(1)),
  ])
    expect(new JuteReader(dataOf(packet)).readLong()).toBe(sid);
});
