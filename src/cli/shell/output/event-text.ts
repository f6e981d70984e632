import type { ClientState, WatchEventType } from "../../../client/types.ts";
import type { Zxid } from "../../../protocol/zxid.ts";

/** A connection or znode event, with the names that Apache's `WatchedEvent` uses. */
export interface ShellEvent {
  readonly state: string;
  /** `None` for events of the connection. */
  readonly type: string;
  readonly path: string | null;
  /** The zxid of the change, if the server sends it (3.9 and later). */
  readonly zxid?: Zxid | undefined;
}

const TYPES: Readonly<Record<WatchEventType, string>> = {
  created: "NodeCreated",
  deleted: "NodeDeleted",
  dataChanged: "NodeDataChanged",
  childrenChanged: "NodeChildrenChanged",
};

/** Apache's names for the states that are printed as events. `connecting` has no event. */
const STATES: Readonly<Partial<Record<ClientState, string>>> = {
  connected: "SyncConnected",
  connectedReadOnly: "ConnectedReadOnly",
  suspended: "Disconnected",
  expired: "Expired",
  authFailed: "AuthFailed",
  closed: "Closed",
};

/** Returns the event for a state change, or undefined if that state is not reported. */
export function stateEvent(state: ClientState): ShellEvent | undefined {
  const name = STATES[state];
  return name === undefined ? undefined : { state: name, type: "None", path: null };
}

/** Converts a watch event that arrived while the client was in `state`. */
export function watchEvent(
  state: ClientState,
  event: { readonly type: WatchEventType; readonly path: string; readonly zxid: Zxid | undefined },
): ShellEvent {
  return {
    state: STATES[state] ?? "SyncConnected",
    type: TYPES[event.type],
    path: event.path,
    zxid: event.zxid,
  };
}

/** Formats an event as one line. The zxid is appended only if the server sent one, which 3.8 does not. */
export function eventLine({ state, type, path, zxid }: ShellEvent): string {
  const suffix = zxid === undefined || zxid < 0 ? "" : ` zxid: ${zxid}`;
  return `WatchedEvent state:${state} type:${type} path:${path}${suffix}`;
}

/** The four lines that an event is printed as (command-line 2.5). */
export function eventLines(event: ShellEvent): string[] {
  return ["", "WATCHER::", "", eventLine(event)];
}
