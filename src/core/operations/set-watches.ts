import { ErrorCode } from "../../protocol/error-code.ts";
import { JuteError, type JuteReader } from "../../protocol/jute-reader.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { Perms } from "../auth/perms.ts";
import { NO_NODE } from "../tree/tree-types.ts";
import { restoreWatches } from "../watch/set-watches.ts";
import { steppedReadOperation } from "./define.ts";
import type { PendingWatchEvent, ReadOperation } from "./operation.ts";

/** The smallest encoded string, which is just its length prefix. */
const STRING_BYTES_MIN = 4;

/** Reads a list of paths. @throws JuteError if the list or any path is null */
function readPaths(reader: JuteReader): readonly string[] {
  const count = reader.readCount(STRING_BYTES_MIN);
  if (count < 0) throw new JuteError("a list of watches is null");
  const paths: string[] = [];
  for (let i = 0; i < count; i++) {
    const path = reader.readString();
    if (path === null) throw new JuteError("the path of a watch is null");
    paths.push(path);
  }
  return paths;
}

const NO_PATHS: readonly string[] = Object.freeze([]);

function setWatchesOperation(name: "setWatches" | "setWatches2", hasPersistent: boolean): ReadOperation {
  return steppedReadOperation(name, function* (context, reader) {
    const relativeZxid = reader.readLong() as Zxid;
    const paths = {
      data: readPaths(reader),
      exist: readPaths(reader),
      child: readPaths(reader),
      persistent: hasPersistent ? readPaths(reader) : NO_PATHS,
      persistentRecursive: hasPersistent ? readPaths(reader) : NO_PATHS,
    };
    const events: PendingWatchEvent[] = [];
    yield* restoreWatches(
      context.tree,
      context.watches,
      context.connection,
      relativeZxid,
      paths,
      (type, path) => {
        // As with a live event, the watch is used up even if the client may not read the znode.
        const node = context.tree.lookup(path);
        if (node === NO_NODE || context.allows(node, Perms.READ)) events.push({ type, path });
      },
      // Pings and other replies take a client's zxid past the events that its previous server has withheld.
      (path) => context.access.hiddenSince(path),
    );
    context.notifyFirst(events);
    return ErrorCode.OK;
  });
}

/** Restores a client's watches after a reconnect. Missed events are sent before the reply (client-protocol 5.8). */
export const setWatches = setWatchesOperation("setWatches", false);
/** Like {@link setWatches}, with two more lists for persistent and persistent recursive watches. */
export const setWatches2 = setWatchesOperation("setWatches2", true);
