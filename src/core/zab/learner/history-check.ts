import { counterOf, epochOf, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import {
  isFromOtherEnsemble,
  isOutdated,
  type Lineage,
  type LineageOffer,
  lastCommitted,
  missingTxn,
} from "../lineage/lineage.ts";
import type { PeerContext } from "../peer-context.ts";

const RECOVER = "Nothing is discarded. Run `menagerie recover` to compare the members and choose a history";

/**
 * Compares this member's txns with the lineage that a leader offers (decision 44). Returns why the member must not
 * follow that leader, or undefined if it may.
 */
export function rejectLineage(context: PeerContext, leader: number, offer: LineageOffer): string | undefined {
  const own = context.storedHistory;
  const newest = offer.epochs.at(-1);
  // Data of epoch 0 is a standalone server's. It was never part of this ensemble, and CatchUp protects it.
  if (own === undefined || newest === undefined || own.currentEpoch === 0) return undefined;
  const missing = missingTxn(own, offer);
  if (missing === undefined) return undefined;
  if (isFromOtherEnsemble(own, offer)) {
    return `the data of this server belongs to another ensemble than that of server ${leader}. ${RECOVER}`;
  }
  return object(context, leader, newest, missing);
}

/** The same for the lineage of any member. It lets this one object before the others have elected a leader and serve. */
export function compareLineage(context: PeerContext, from: number, lineage: Lineage): void {
  const own = context.storedHistory;
  if (own === undefined || context.lineage?.conflict !== undefined || context.isDatabaseLost) return;
  if (isOutdated(lineage, own)) return;
  rejectLineage(context, from, { ...lineage, lastProposed: Number.MAX_SAFE_INTEGER as Zxid });
}

/**
 * The same for a leader without a lineage, which reveals its history only by asking the member to go back to `zxid`.
 * Within the leader's own epoch that is harmless, because it sends those txns again.
 */
export function rejectRollback(context: PeerContext, leader: number, zxid: Zxid): string | undefined {
  const own = context.storedHistory;
  if (own === undefined) return undefined;
  const committed = lastCommitted(own);
  const epoch = context.acceptedEpoch;
  if (committed <= zxid || counterOf(committed) === 0 || epochOf(committed) >= epoch) return undefined;
  return object(context, leader, { epoch, id: 0 }, committed);
}

function object(
  context: PeerContext,
  leader: number,
  { epoch, id }: { readonly epoch: number; readonly id: number },
  missing: Zxid,
): string {
  const reason =
    `the history of server ${leader} (epoch ${epoch}) lacks txn ${zxidText(missing)}, which server ${context.sid} ` +
    `holds and which may have been acknowledged to a client. ${RECOVER}`;
  context.lineage!.conflict = { epoch, id, reason };
  return reason;
}
