// The calls that recipes share. Reads are repeated after a lost connection and in a new session.
// With `wakeup`, a read also sets a watch.
import { inParallel } from "../../base/concurrency.ts";
import type { Client, CreateMode, GetResult, Stat } from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { parentOf } from "../../protocol/path.ts";
import type { Deadline } from "./deadline.ts";
import { isConnectionLost, retry, retryAcrossSessions } from "./retry.ts";
import type { Wakeup } from "./wakeup.ts";

/** The most calls that a recipe has in flight: enough for good throughput, but below the client's `pendingCallsMax`. */
const CALLS_MAX = 500;

/** Runs `work` for every element within that limit, and resolves with the results in order. */
export function mapCalls<T, R>(all: readonly T[], work: (one: T) => Promise<R>): Promise<R[]> {
  return inParallel(all, work, CALLS_MAX);
}

export function readZnode(
  client: Client,
  path: string,
  deadline: Deadline,
  wakeup?: Wakeup,
): Promise<GetResult> {
  return retryAcrossSessions(
    client,
    () => client.get(path, { ...deadline.options, watch: wakeup?.at(path) }),
    deadline,
  );
}

/** Use this to watch a znode with a unique name. `exists` would leave a watch on a name that is never created again. */
export function readIfExists(
  client: Client,
  path: string,
  deadline: Deadline,
  wakeup?: Wakeup,
): Promise<GetResult | undefined> {
  return readZnode(client, path, deadline, wakeup).catch(ignoreCode("NONODE"));
}

/** Like {@link readIfExists}, after a sync, because the client's server may not yet have applied the latest write. */
export function readLatest(client: Client, path: string, deadline: Deadline): Promise<GetResult | undefined> {
  const read = () => client.get(path, { ...deadline.options, linearizable: true });
  return retryAcrossSessions(client, read, deadline).catch(ignoreCode("NONODE"));
}

export function readStat(
  client: Client,
  path: string,
  deadline: Deadline,
  wakeup?: Wakeup,
): Promise<Stat | null> {
  return retryAcrossSessions(
    client,
    () => client.exists(path, { ...deadline.options, watch: wakeup?.at(path) }),
    deadline,
  );
}

/** Resolves with undefined if the znode is missing. */
export async function childrenIfExists(
  client: Client,
  path: string,
  deadline: Deadline,
  wakeup?: Wakeup,
): Promise<string[] | undefined> {
  const list = () => client.children(path, { ...deadline.options, watch: wakeup?.at(path) });
  return (await retryAcrossSessions(client, list, deadline).catch(ignoreCode("NONODE")))?.children;
}

/** Lists the children of `path`, which is created again whenever it is missing. */
export async function childrenEnsured(
  client: Client,
  path: string,
  deadline: Deadline,
  wakeup?: Wakeup,
): Promise<string[]> {
  for (;;) {
    const children = await childrenIfExists(client, path, deadline, wakeup);
    if (children !== undefined) return children;
    await ensurePersistent(client, path, deadline);
  }
}

/**
 * Creates `path` and its ancestors if they are missing. `path` becomes a container if the server supports them, so that
 * it is deleted when the recipe is no longer used.
 */
export async function ensureContainer(client: Client, path: string, deadline: Deadline): Promise<void> {
  if (path === "/") {
    await retry(() => ensurePath(client, "/", deadline), deadline);
    return;
  }
  let mode: CreateMode = "container";
  for (;;) {
    try {
      await client.create(path, { mode, ...deadline.options });
      return;
    } catch (error) {
      if (isCode(error, "NODEEXISTS")) return;
      if (isCode(error, "NONODE")) await retry(() => ensurePath(client, parentOf(path)!, deadline), deadline);
      else if (isCode(error, "UNIMPLEMENTED")) mode = "persistent";
      else if (!isConnectionLost(error)) throw error;
    }
  }
}

/** Creates `path` and its ancestors as persistent znodes if they are missing, as kazoo does. */
export async function ensurePersistent(client: Client, path: string, deadline: Deadline): Promise<void> {
  await retryAcrossSessions(client, () => ensurePath(client, path, deadline), deadline);
}

/** The client gives each level the whole time limit, so the deadline is enforced here too. */
function ensurePath(client: Client, path: string, deadline: Deadline): Promise<void> {
  return deadline.until(client.ensurePath(path, deadline.options));
}
