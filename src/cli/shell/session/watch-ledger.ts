import type { WatchMode } from "../../../client/call-options.ts";
import type { WatchEventType, WatchKind } from "../../../client/types.ts";

type Kind = "data" | "children" | WatchMode;

/** Apache's event type for the removal of each kind of watch. */
const REMOVED: Readonly<Record<Kind, string>> = {
  children: "ChildWatchRemoved",
  data: "DataWatchRemoved",
  persistent: "PersistentWatchRemoved",
  "persistent-recursive": "PersistentWatchRemoved",
};

const KINDS = Object.keys(REMOVED) as Kind[];

/**
 * Tracks the shell's active watches. `removewatches` has to print which kinds it removed, and the server's reply does
 * not say.
 */
export class WatchLedger {
  readonly #paths: Readonly<Record<Kind, Set<string>>> = {
    data: new Set(),
    children: new Set(),
    persistent: new Set(),
    "persistent-recursive": new Set(),
  };

  set(kind: Kind, path: string): void {
    this.#paths[kind].add(path);
  }

  /** Removes the one-shot watches that an event has triggered. */
  fired(type: WatchEventType, path: string): void {
    if (type !== "childrenChanged") this.#paths.data.delete(path);
    if (type === "childrenChanged" || type === "deleted") this.#paths.children.delete(path);
  }

  /** Removes the watches of a kind and returns the event types to print. The result is empty if there were none. */
  remove(kind: WatchKind, path: string): readonly string[] {
    const kinds = kind === "any" ? KINDS : [kind];
    return [...new Set(kinds.filter((each) => this.#paths[each].delete(path)).map((each) => REMOVED[each]))];
  }

  has(kind: WatchKind, path: string): boolean {
    return (kind === "any" ? KINDS : [kind]).some((each) => this.#paths[each].has(path));
  }
}
