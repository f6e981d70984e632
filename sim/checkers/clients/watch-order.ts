import type { Zxid } from "../../../src/protocol/zxid.ts";
import type { Checker, Facts, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

/** A client receives the watch event for a change before any read shows that change. */
export class WatchOrder implements Checker {
  readonly name = "watch-order";
  readonly kinds = ["session", "watched", "notified", "read"] as const;
  /** The mzxid returned by the read that set each watch, by client and path. */
  readonly #watched = new Map<string, Zxid>();

  see(seen: Observation, { history }: Facts): string | undefined {
    switch (seen.kind) {
      case "session":
        for (const key of this.#watched.keys())
          if (key.startsWith(`${seen.client} `)) this.#watched.delete(key);
        return undefined;
      case "watched": {
        const key = keyOf(seen);
        const before = this.#watched.get(key);
        if (before !== undefined && seen.mzxid > before && !history.isRestoredSince(before))
          return early(seen);
        this.#watched.set(key, seen.mzxid);
        return undefined;
      }
      case "notified":
        this.#watched.delete(keyOf(seen));
        return undefined;
      case "read": {
        const before = this.#watched.get(keyOf(seen));
        return before !== undefined && seen.mzxid > before && !history.isRestoredSince(before)
          ? early(seen)
          : undefined;
      }
      default:
        return undefined;
    }
  }
}

function keyOf({ client, path }: { readonly client: string; readonly path: string }): string {
  return `${client} ${path}`;
}

function early({
  client,
  path,
  mzxid,
}: {
  readonly client: string;
  readonly path: string;
  readonly mzxid: Zxid;
}) {
  return `${client} sees ${path} as of ${show(mzxid)} before the event that it waits for`;
}
