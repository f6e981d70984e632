import type { Client, GapEvent, WatchEvent } from "../../client/index.ts";
import type { Deadline } from "./deadline.ts";
import type { Lifecycle } from "./lifecycle.ts";
import { PathMap } from "./path-map.ts";
import { retryAcrossSessions } from "./retry.ts";

/** How many recipes have a recursive watch on each path. */
const recursiveWatches = new PathMap<{ count: number }>();

export interface FollowedPath {
  readonly path: string;
  /** Whether the listener also needs the events of the descendants. */
  readonly isRecursive: boolean;
  /** Called for each change of existence or data, and with a gap whenever changes may have been missed. */
  readonly listener: (event: WatchEvent | GapEvent) => void;
}

/** Keeps a persistent watch until the deadline of the recipe's work is aborted. Resolves once the watch is set. */
export async function followPath(
  client: Client,
  lifecycle: Lifecycle,
  followed: FollowedPath,
  deadline: Deadline,
): Promise<void> {
  const { path, isRecursive, listener } = followed;
  let isCounted = false;
  const mode = (): "persistent" | "persistent-recursive" => {
    // Servers before 3.9 keep one mode for each path, so a plain watch would replace a cache's recursive one.
    if (!isCounted && (isRecursive || recursiveWatches.get(client, path) !== undefined)) {
      countUntilAbort(client, path, deadline.options.signal!);
      isCounted = true;
    }
    return isCounted ? "persistent-recursive" : "persistent";
  };
  const add = async (): Promise<void> => {
    const request = () => client.watch(path, { mode: mode(), ...deadline.options });
    const watch = await retryAcrossSessions(client, request, deadline);
    watch.onEnded = (cause) => {
      if (cause === "viewClosed") return lifecycle.abandon("the view of the client was closed");
      // `removeWatches` cannot spare the watches of recipes.
      lifecycle.retry(add, deadline).then(
        () => listener({ type: "gap", path, reason: "reconnected", afterZxid: undefined }),
        (error) => signal!.aborted || lifecycle.fail(error),
      );
    };
    watch.on((event) => {
      if (event.type !== "childrenChanged" && (isRecursive || event.path === path)) listener(event);
    });
  };
  const { signal } = deadline.options;
  await add();
}

function countUntilAbort(client: Client, path: string, signal: AbortSignal): void {
  const watches = recursiveWatches.getOrCreate(client, path, () => ({ count: 0 }));
  watches.count++;
  signal.addEventListener("abort", () => {
    if (--watches.count === 0) recursiveWatches.delete(client, path);
  });
}
