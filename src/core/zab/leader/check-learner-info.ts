import { EPOCH_MAX, zxidToHex } from "../../../protocol/zxid.ts";
import { isKnown } from "../../quorum/quorum-view.ts";
import { type DecodedLearnerInfo, PROTOCOL_VERSION } from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearners } from "../serving-learners/served-learners.ts";

/**
 * How far a learner's accepted epoch may be above the leader's. The leader has to move beyond it, and epochs are
 * finite. Failed leaders use them up one at a time, but a damaged file or a forged packet could use up all at once.
 */
const EPOCH_GAP_MAX = 65_536;

/** How many learners outside of the configuration may be connected. New members join this way, without a vote. */
const NON_MEMBERS_MAX = 64;

/**
 * Returns why the leader rejects a learner, or undefined if it accepts it. `EpochChoice` calls it with the contents of
 * the learner's first packet, FOLLOWERINFO or OBSERVERINFO, before the learner can influence the epoch.
 */
export function rejectionOf(
  { sid, protocolVersion, configVersion }: DecodedLearnerInfo,
  acceptedEpoch: number,
  { view, sid: own, acceptedEpoch: ownEpoch }: PeerContext,
  learners: ServedLearners,
): string | undefined {
  if (sid === undefined) return "it has no server id (servers of before 3.4 cannot join)";
  if (protocolVersion < PROTOCOL_VERSION)
    return `its protocol version 0x${protocolVersion.toString(16)} is before Zab 1.0`;
  if (sid === own)
    return `it identifies itself as server ${sid}, which is this one: two servers have the same myid`;
  if (acceptedEpoch < 0 || acceptedEpoch >= EPOCH_MAX)
    return `acceptedEpoch ${acceptedEpoch} is out of range`;
  if (acceptedEpoch - ownEpoch > EPOCH_GAP_MAX) {
    return (
      `it has accepted epoch ${acceptedEpoch}, more than ${EPOCH_GAP_MAX} above ${ownEpoch}, the one here: its data is of another ` +
      "ensemble, or its acceptedEpoch is damaged. Run `menagerie recover` to compare the members"
    );
  }
  if (configVersion > view.committed.version) {
    return `its configuration is of version ${zxidToHex(configVersion)}, ahead of ours, ${zxidToHex(view.committed.version)}`;
  }
  const duplicate = learners.liveRemoteOf(sid);
  if (duplicate !== undefined)
    return `server ${sid} is connected from ${duplicate}, and answers: two servers have the same myid`;
  if (isKnown(sid, view)) return undefined;
  if (sid < 0) return `server ${sid} is not in the configuration`;
  const nonMembers = [...learners.byLink.values()].filter(
    ({ phase, sid: other }) => phase !== "connected" && other !== sid && !isKnown(other, view),
  );
  if (nonMembers.length < NON_MEMBERS_MAX) return undefined;
  return `server ${sid} is not in the configuration, and neither are ${NON_MEMBERS_MAX} others`;
}
