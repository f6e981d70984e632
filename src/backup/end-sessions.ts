// A backup holds the sessions of its time. Their clients may still run, and would never delete the restored znodes of
// locks that they have released since. Without its session, a client sees an ordinary expiry and rebuilds its state.
import type { Database } from "../core/tree/database.ts";
import { counterOf, EPOCH_MAX, epochOf, makeZxid, type Zxid } from "../protocol/zxid.ts";
import { type Checkpoint, checkpointOf, UNSEEN_EPOCHS } from "./checkpoint.ts";

/** The zxid of restored data, and the highest one that its ensemble is known to have reached. */
interface RestoredZxids {
  readonly position: { readonly zxid: Zxid };
  readonly zxidMax: Zxid;
}

/**
 * The zxid for restored data that running clients return to. A server closes the connection of a client that has seen a
 * higher zxid, instead of reporting an expiry, and fencing tokens are zxids too.
 */
export function zxidAboveClients({ position, zxidMax }: RestoredZxids): Zxid {
  const epoch = epochOf(zxidMax) + 1;
  const hasRoom = epoch + 2 * UNSEEN_EPOCHS < EPOCH_MAX;
  return makeZxid(epoch + (hasRoom ? UNSEEN_EPOCHS : 0), counterOf(position.zxid));
}

/** Whether a running ensemble may have replaced that of the backups, so that clients can have seen higher zxids. */
export function mayBeSuccessor(current: Checkpoint, backup: Checkpoint, { zxidMax }: RestoredZxids): boolean {
  const isSameOldest =
    current.oldest?.czxid === backup.oldest?.czxid && current.oldest?.ctime === backup.oldest?.ctime;
  return current.zxid < zxidMax || !isSameOldest;
}

/** Ends the sessions of data that is about to replace that of a running ensemble, and raises its zxid above the clients'. */
export function endRestoredSessions(restored: Database, current: Checkpoint, zxids: RestoredZxids): void {
  const isSuccessor = mayBeSuccessor(current, checkpointOf(restored, 0), zxids);
  restored.endSessions();
  const zxid = zxidAboveClients(zxids);
  if (isSuccessor && zxid > current.zxid) restored.tree.lastProcessedZxid = zxid;
}
