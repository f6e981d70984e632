import type { JuteReader } from "../../protocol/jute-reader.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { withoutChroot } from "../../protocol/path.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { GapEvent, WatchEvent, WatchEventType } from "../types.ts";
import { Call } from "./call.ts";
import { reRegistration, reRegistrationOf } from "./re-registration.ts";
import type { Delivery } from "./ready.ts";
import { WatchRegistry, type WatchTableName } from "./watch-registry.ts";

/** Event types by their numbers (client-protocol 5.3). */
const TYPES: readonly (WatchEventType | undefined)[] = [
  undefined,
  "created",
  "deleted",
  "dataChanged",
  "childrenChanged",
];

/** Watcher types of removeWatches and checkWatches (client-protocol 5.7). */
export const WatcherType = { children: 1, data: 2, any: 3, persistent: 4, recursive: 5 } as const;

type Gap = { readonly reason: GapEvent["reason"]; readonly afterZxid: Zxid };

/** Manages the client's watches: registers watchers, routes notifications to them, and restores them on reconnect. */
export class ClientWatchManager {
  readonly registry: WatchRegistry = new WatchRegistry();
  readonly #chroot: string;
  readonly #requestBytesMax: number;
  /** The number of pending setWatches requests. */
  #awaited = 0;
  /** The gap to report to persistent watchers once their watches are restored. */
  #gap: Gap | undefined;
  /** The number of addWatch requests in flight, by mode and path. */
  readonly #coming = { persistent: new Map<string, number>(), recursive: new Map<string, number>() };

  constructor(chroot: string, requestBytesMax: number) {
    this.#chroot = chroot;
    this.#requestBytesMax = requestBytesMax;
  }

  /**
   * Sets the watch flag of a read (`call.number`, the last byte of its frame). The flag stays off if a persistent watch
   * already delivers the same events. Returns false if the call has no one-shot watcher.
   */
  prepare(call: Call): boolean {
    const table = call.watchTable;
    if (call.watcher === null || table === null || table === "persistent" || table === "recursive")
      return false;
    const path = call.path!;
    const isServed =
      this.#coming.persistent.has(path) || (table !== "child" && this.#coming.recursive.has(path));
    call.number = !isServed && this.registry.needsServerWatch(table, path) ? 1 : 0;
    return true;
  }

  /** Counts a sent addWatch, so that later reads can rely on it. See {@link WatchRegistry.needsServerWatch}. */
  sent(call: Call): void {
    if (call.op === OpCode.addWatch) this.#count(call, 1);
  }

  /** Stops counting an addWatch once its reply arrives, whether it succeeded or not. */
  replyReceived(call: Call): void {
    if (call.op === OpCode.addWatch) this.#count(call, -1);
  }

  #count(call: Call, step: number): void {
    const coming = this.#coming[call.number === 0 ? "persistent" : "recursive"];
    const count = (coming.get(call.path!) ?? 0) + step;
    if (count > 0) coming.set(call.path!, count);
    else coming.delete(call.path!);
  }

  /**
   * Registers the watcher of a completed call. `table` differs from the call's table when `exists` found the znode.
   *
   * The call may have relied on a persistent watch that has since been rejected or removed. In that case this returns a
   * request that sets the missing watch on the server.
   */
  register(call: Call, table: WatchTableName | null = call.watchTable): Call | undefined {
    if (call.watcher === null || table === null) return undefined;
    const path = call.path!;
    this.registry.add(table, path, call.watcher);
    const isOneShot = table !== "persistent" && table !== "recursive";
    if (!isOneShot || call.number !== 0 || !this.registry.needsServerWatch(table, path)) return undefined;
    this.#awaited++;
    return reRegistrationOf(table, path, call.zxid);
  }

  /**
   * Decodes a WatcherEvent and returns its delivery, or undefined if no watcher matches.
   * @throws JuteError if the event is malformed
   */
  notified(reader: JuteReader, zxid: Zxid): Delivery | undefined {
    const type = TYPES[reader.readInt()];
    reader.readInt();
    const path = reader.readString();
    if (type === undefined || path === null) return undefined;
    const watchers = this.registry.match(type, path);
    if (watchers.length === 0) return undefined;
    const event: WatchEvent = {
      type,
      path: withoutChroot(path, this.#chroot),
      zxid: zxid > 0 ? zxid : undefined,
    };
    return { kind: "event", event, watchers };
  }

  /** Records a connection loss. The server drops a connection's watches when it closes. */
  lost(afterZxid: Zxid, reason: "reconnected" | "newSession"): void {
    this.#awaited = 0;
    this.#coming.persistent.clear();
    this.#coming.recursive.clear();
    // Consecutive losses merge into one gap that starts at the first. "newSession" takes precedence over "reconnected".
    const first = this.#gap ?? { afterZxid, reason };
    this.#gap = reason === "newSession" ? { ...first, reason } : first;
  }

  /** Returns the requests that restore the watches on a new connection. */
  reRegister(relativeZxid: Zxid): readonly Call[] {
    const calls = reRegistration(this.registry, relativeZxid, this.#requestBytesMax);
    this.#awaited = calls.length;
    if (calls.length === 0) this.#gap = undefined;
    return calls;
  }

  /** Handles a setWatches reply. After the last one, returns a gap event for every persistent watcher. */
  reRegistered(): readonly Delivery[] {
    if (this.#awaited === 0 || --this.#awaited > 0) return [];
    const gap = this.#gap;
    this.#gap = undefined;
    if (gap === undefined) return [];
    const out: Delivery[] = [];
    for (const table of ["persistent", "recursive"] as const) {
      for (const serverPath of this.registry.paths(table)) {
        const path = withoutChroot(serverPath, this.#chroot);
        const watchers = this.registry.watchers(table, serverPath);
        out.push({ kind: "event", event: { type: "gap", path, ...gap }, watchers });
      }
    }
    return out;
  }

  /** Returns the request that removes a watch from the server, unless a registered watcher needs that watch. */
  removalOf(table: WatchTableName, path: string): Call | undefined {
    if (this.registry.has(table, path)) return undefined;
    if (table !== "persistent" && table !== "recursive") return this.#oneShotRemoval(table, path);
    // If one-shot watchers rely on the persistent watch, leave it on the server until the connection closes. Events
    // that match no watcher are ignored.
    if (this.registry.hasOneShot(path)) return undefined;
    const isAlone = !this.registry.has(table === "persistent" ? "recursive" : "persistent", path);
    // Servers before 3.9 do not know the persistent watcher types. `any` is equivalent if this is the only watch.
    const type = isAlone ? WatcherType.any : WatcherType[table];
    return new Call(OpCode.removeWatches, path, { number: type });
  }

  /**
   * Returns the request that removes a one-shot watch, if one is needed. The server treats data and exist watches as
   * one, and has no one-shot watch where a persistent watch covers the path.
   */
  #oneShotRemoval(table: "data" | "exist" | "child", path: string): Call | undefined {
    const { registry } = this;
    if (registry.has("persistent", path) || registry.has("recursive", path)) return undefined;
    if (table === "child") return new Call(OpCode.removeWatches, path, { number: WatcherType.children });
    if (registry.has("data", path) || registry.has("exist", path)) return undefined;
    return new Call(OpCode.removeWatches, path, { number: WatcherType.data });
  }
}
