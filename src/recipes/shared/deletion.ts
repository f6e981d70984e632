// How recipes delete znodes. No retry deletes a znode that another client has created since: see `writeTo`.

import { type CallOptions, type Client, DeadlineError, type Stat } from "../../client/index.ts";
import { ignoreCode } from "../../protocol/is-code.ts";
import { Deadline } from "./deadline.ts";
import { Denials, isDenied } from "./denials.ts";
import { recordCleanup } from "./pending-cleanups.ts";
import { report, type WarningListener } from "./report.ts";
import { isEnded, isSession, isSessionExpired } from "./retry.ts";
import { identify, type KnownZnode, type WriteGuard, type WriteResult, writeTo } from "./writes.ts";

/** A znode that this process created and can recognise by a GUID. */
export interface OwnedZnode {
  readonly path: string;
  readonly name: string;
  readonly stat: Stat;
  /** Whether other clients compete for the name, so that it may lead to another znode later. */
  readonly isNameReused?: boolean;
}

export function deleteZnode(
  client: Client,
  znode: KnownZnode,
  guard: WriteGuard,
  deadline: Deadline,
): Promise<WriteResult> {
  return writeTo(client, znode, guard, deadline, (options) => client.delete(znode.path, options));
}

/** Deletes the znode that has this path now, if there is one. */
export async function deleteCurrent(client: Client, path: string, deadline: Deadline): Promise<void> {
  const znode = await identify(client, path, deadline);
  if (znode !== undefined) await deleteZnode(client, znode, { isCurrent: true }, deadline);
}

/** Deletes a znode that the caller has just read, with its descendants. */
export async function deleteSubtree(client: Client, znode: KnownZnode, deadline: Deadline): Promise<void> {
  // The client's own retries would not compare the czxid.
  const send = (options: CallOptions) => client.deleteAll(znode.path, { ...options, retry: false });
  await writeTo(client, znode, { isCurrent: true }, deadline, send);
}

/**
 * Deletes an ephemeral znode of this client, however long that takes. The end of its session deletes it too.
 * @param onMissing is called if the session is alive, but somebody else has deleted the znode
 */
export async function deleteOwned(
  client: Client,
  znode: OwnedZnode,
  isCurrent = false,
  onMissing?: () => void,
): Promise<void> {
  const guard = { isCurrent: isCurrent || !znode.isNameReused, session: znode.stat.ephemeralOwner };
  try {
    const result = await deleteZnode(client, znode, guard, new Deadline(`removing ${znode.path}`));
    if (result === "gone" && isSession(client, guard.session)) onMissing?.();
  } catch (error) {
    if (!isSessionExpired(error) && !isEnded(error)) throw error;
  }
}

/**
 * Starts {@link deleteOwned}, and waits for it for at most one session timeout. A denial rejects, but the deletion is
 * retried in the background, because the znode would block other clients until the session ends.
 */
export function releaseOwned(
  client: Client,
  znode: OwnedZnode,
  isCurrent = false,
  onMissing?: () => void,
): Promise<void> {
  const deleted = deleteOwned(client, znode, isCurrent, onMissing);
  const ended = deleted.catch((error) => {
    if (isDenied(error)) abandonOwned(client, znode);
  });
  // The caller may stop waiting at its deadline.
  recordCleanup(client, znode.path, { attempted: ended, ended });
  return withinSession(client, deleted);
}

/** Runs {@link deleteOwned} in the background. */
export function abandonOwned(client: Client, znode: OwnedZnode): void {
  cleanUp(client, znode.path, () => deleteOwned(client, znode));
}

/**
 * Undoes a rejected call in the background, so that the call keeps its deadline. The cleanup has no deadline of its
 * own, because a znode that is left in a queue blocks other clients for as long as the session lives.
 */
export function cleanUp(client: Client, path: string, work: (deadline: Deadline) => Promise<unknown>): void {
  const deadline = new Deadline(`removing ${path}`);
  let latest: Promise<unknown> | undefined;
  const attempt = () => (latest = work(deadline).catch(ignoreCode("NONODE")));
  const ended = new Denials(deadline.what, { client })
    .retry(attempt, deadline)
    .catch((error) => report(`${deadline.what} has failed`, error, { client }));
  recordCleanup(client, path, { attempted: Promise.allSettled([latest]), ended });
}

/**
 * Waits for `work`, the deletion of an ephemeral znode, for at most one session timeout. After that the session has
 * normally expired. `work` continues in the background, because sessions survive an outage of the whole ensemble.
 */
export function withinSession(client: Client, work: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, client.session?.timeoutMs ?? 0);
    const cancel = (): void => {
      // Node.js drops its list of timers of this duration with the last referenced one, and builds it again for the
      // next. Avoiding that and `Promise.race` saves about 7 % of the CPU time of a lock. A fake timer may be a number.
      timer.unref?.();
      clearTimeout(timer);
    };
    work.then(cancel, cancel);
    work.then(resolve, reject);
  });
}

/** The client's default session timeout, for a wait between two sessions. */
const REMOVAL_WAIT_MS = 30_000;

/** Like {@link withinSession}, for a znode that no expiry deletes. So `onLate` is told if the wait ends first. */
export async function awaitRemoval(
  client: Client,
  work: Promise<void>,
  onLate: WarningListener,
): Promise<void> {
  const deadlineMs = client.session?.timeoutMs ?? REMOVAL_WAIT_MS;
  try {
    await new Deadline("waiting", { deadlineMs }).until(Promise.allSettled([work]));
  } catch {
    return onLate(
      new DeadlineError("the znode is not deleted yet, and stays if the client is closed now", "unknown"),
    );
  }
  await work;
}
