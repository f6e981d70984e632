import type { ConnectionId } from "../connection-id.ts";

/** Event types that a server sends (client-protocol 5.3). */
export const WatchEventCode = {
  NodeCreated: 1,
  NodeDeleted: 2,
  NodeDataChanged: 3,
  NodeChildrenChanged: 4,
} as const;
export type WatchEventCode = (typeof WatchEventCode)[keyof typeof WatchEventCode];

/** The only KeeperState on the wire in a notification. */
export const KEEPER_STATE_SYNC_CONNECTED = 3;

/** Type numbers of checkWatches and removeWatches (client-protocol 5.7); others are rejected with MARSHALLINGERROR. */
export const WatcherType = { children: 1, data: 2, any: 3, persistent: 4, persistentRecursive: 5 } as const;
export type WatcherType = (typeof WatcherType)[keyof typeof WatcherType];

export function isWatcherType(type: number): type is WatcherType {
  return type >= WatcherType.children && type <= WatcherType.persistentRecursive && Number.isInteger(type);
}

/** Modes of addWatch (client-protocol 3.2); others are rejected with MARSHALLINGERROR. */
export const AddWatchMode = { persistent: 0, persistentRecursive: 1 } as const;

/**
 * A callback that delivers one watch event to one connection. The event is sent only if the ACL `aclId` grants READ
 * (client-protocol 5.6). The calls for one change are consecutive and have the same type and path, so the event can be
 * encoded once. The callback must not add or remove watches.
 */
export type DeliverWatchEvent = (
  connection: ConnectionId,
  type: WatchEventCode,
  path: string,
  aclId: number,
) => void;

/** The event of a change whose watches fire later. It keeps what it needs to know about the time of the change. */
export interface DeferredEvent {
  deliver(connection: ConnectionId): void;
  /** Is called after the last delivery. */
  completed(): void;
}

/**
 * Like {@link DeliverWatchEvent}, for a change with about `watchers` watchers that are notified later. It returns
 * undefined if they must be notified now.
 */
export type DeferWatchEvent = (
  type: WatchEventCode,
  path: string,
  aclId: number,
  watchers: number,
) => DeferredEvent | undefined;
