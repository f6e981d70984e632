// A backup holds the sessions of its time. Their clients may still run, and would never delete the restored znodes of
// locks that they have released since. Without its session, a client sees an ordinary expiry and rebuilds its state.
import { counterOf, EPOCH_MAX, epochOf, makeZxid, type Zxid } from "../protocol/zxid.ts";
import { type Checkpoint, UNSEEN_EPOCHS } from "./checkpoint.ts";
import type { RestoredData } from "./restore-backup.ts";

/**
 * The zxid for restored data that running clients return to. A server closes the connection of a client that has seen a
 * higher zxid, instead of reporting an expiry, and fencing tokens are zxids too.
 */
export function zxidAboveClients({ position, zxidMax }: RestoredData): Zxid {
  const epoch = epochOf(zxidMax) + 1;
  const hasRoom = epoch + 2 * UNSEEN_EPOCHS < EPOCH_MAX;
  return makeZxid(epoch + (hasRoom ? UNSEEN_EPOCHS : 0), counterOf(position.zxid));
}

/** Whether a running ensemble may have replaced that of the backups, so that clients can have seen higher zxids. */
export function mayBeSuccessor(current: Checkpoint, backup: Checkpoint, { zxidMax }: RestoredData): boolean {
  const isSameOldest =
    current.oldest?.czxid === backup.oldest?.czxid && current.oldest?.ctime === backup.oldest?.ctime;
  return current.zxid < zxidMax || !isSameOldest;
}
