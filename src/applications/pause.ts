import { ActionError } from "../actions/action-error.ts";
import { wallMs } from "../base/real-time.ts";
import type { Client, Identity } from "../client/index.ts";
import { ignoreCode } from "../protocol/is-code.ts";
import { isSamePause, type StoredPause, storePause } from "../recipes/queues/queue-pause.ts";
import { Deadline } from "../recipes/shared/deadline.ts";
import { lockingQueue } from "./queues.ts";
import { Source } from "./source.ts";
import type { PauseChange, QueuePause } from "./types.ts";

const DEADLINE_MS = 20_000;

/**
 * Pauses or resumes a worker queue with the queue's own operation.
 * @param unnamed stands for a client that has not logged in
 * @param isConfirmed whether a login may be named. ZooKeeper gives a digest user's name to any password.
 * @param shown the pause that the user has agreed to end. Any other is kept.
 * @throws ActionError if there is no such queue
 */
export async function changePause(
  client: Client,
  {
    queue,
    action,
    unnamed,
    isConfirmed = () => true,
    shown,
  }: {
    queue: string;
    action: "pause" | "resume";
    unnamed: string;
    isConfirmed?: (login: Identity) => boolean;
    shown?: QueuePause | undefined;
  },
): Promise<PauseChange> {
  await checkQueue(client, queue);
  const pause: StoredPause | undefined =
    action === "pause"
      ? { pausedBy: (await loginOf(client, isConfirmed)) ?? unnamed, pausedAtMs: Math.floor(wallMs()) }
      : undefined;
  const deadline = new Deadline(`the ${action} of ${queue}`, { deadlineMs: DEADLINE_MS });
  const before = await storePause(client, queue, pause, deadline, shown);
  if (before && shown && !isSamePause(before, shown)) return { hasChanged: false, paused: before };
  const paused: QueuePause | null = pause === undefined ? null : (before ?? pause);
  return { hasChanged: (before === undefined) !== (pause === undefined), paused };
}

/** A misspelt path must not be reported as paused or empty while the real queue goes on. */
export async function checkQueue(client: Client, queue: string): Promise<void> {
  const source = Source.of(client);
  const root = await source.znode(queue);
  if (root !== undefined && (await lockingQueue(source, await source.firstPlace(root), {}))) return;
  if (source.hasGaps) throw new ActionError(`The ACLs or rules do not allow reading ${queue}.`, "NOAUTH");
  if (root === undefined) throw new ActionError(`${queue} does not exist.`, "NONODE");
  throw new ActionError(`${queue} is not a worker queue.`);
}

/** Servers before ZooKeeper 3.7 do not tell. */
async function loginOf(
  client: Client,
  isConfirmed: (login: Identity) => boolean,
): Promise<string | undefined> {
  const identities = await client.whoAmI().catch(ignoreCode("UNIMPLEMENTED"));
  const login = identities?.find((id) => id.scheme !== "ip" && id.scheme !== "super" && isConfirmed(id));
  return login && `${login.scheme}:${login.user}`;
}
