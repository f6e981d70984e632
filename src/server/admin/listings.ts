import type {
  EphemeralListing,
  ExpiringConnection,
  ExpiryBucket,
  ExpiryListing,
  PathSessions,
  SessionListing,
  SessionPaths,
} from "../../admin/admin-view.ts";
import type { ConnectionId } from "../../core/connection-id.ts";
import type { Connection } from "../../core/pipeline/connections/connection.ts";
import type { ServerRole } from "../../core/pipeline/machine-options.ts";
import type { Expiring, ExpiryBuckets } from "../../core/session/expiry-buckets.ts";
import type { SessionTracker, TrackedSession } from "../../core/session/session-tracker.ts";
import type { DataTree } from "../../core/tree/data-tree.ts";
import type { WatchManager } from "../../core/watch/watch-manager.ts";
import type { SessionId } from "../../protocol/session-id.ts";

/**
 * The listings for `dump`, `wchc` and `wchp`. Each is read over several turns while the server keeps running, so an
 * entry may disappear at any time.
 */

/** Lists each element of an expiry queue once, even if it moves to a later bucket during the listing. */
function expiryListing<T extends Expiring, E>(
  queue: ExpiryBuckets<T>,
  show: (element: T) => E,
): ExpiryListing<E> {
  const seen = new Set<T>();
  function* elements(bucket: ReadonlySet<T>): Iterable<E> {
    for (const element of bucket) {
      if (seen.has(element)) continue;
      seen.add(element);
      yield show(element);
    }
  }
  function* buckets(): Iterable<ExpiryBucket<E>> {
    for (const { expiresAtMs, elements: bucket } of queue.list()) {
      yield { expiresAtElapsedMs: expiresAtMs, size: bucket.size, elements: elements(bucket) };
    }
  }
  return { bucketCount: queue.bucketCount, elementCount: queue.elementCount, buckets: buckets() };
}

/**
 * The sessions of a server in `role`: only a standalone server and a leader know when global ones expire.
 *
 * @param areLocalEnabled `localSessionsEnabled`: then local ones are listed beside the global ones
 */
export function sessionsOf(
  sessions: SessionTracker,
  role: ServerRole,
  areLocalEnabled: boolean,
): SessionListing {
  const show = (session: TrackedSession): SessionId => session.id;
  const hasLocal = areLocalEnabled && role !== "standalone";
  const local = hasLocal ? expiryListing(sessions.local, show) : null;
  if (role === "standalone" || role === "leader")
    return { local, global: { kind: "expiry", ...expiryListing(sessions.global, show) } };
  const global = [...sessions.sessions()]
    .filter(({ isLocal }) => !isLocal)
    .map(({ id, timeoutMs }) => ({ id, timeoutMs }))
    .sort((a, b) => a.id.hi - b.id.hi || (a.id.lo >>> 0) - (b.id.lo >>> 0));
  return { local, global: { kind: "learner", count: global.length, sessions: global } };
}

export function connectionExpiryOf(silent: ExpiryBuckets<Connection>): ExpiryListing<ExpiringConnection> {
  return expiryListing(silent, (connection) => ({
    remoteHost: connection.peerAddress,
    remotePort: connection.peerPort,
    sessionId: connection.sessionId,
  }));
}

/** Whether the caller of a listing may see a path. */
export type PathFilter = (path: string) => boolean;

/** Checking the ancestors of all paths of a large session in one turn would stall the server. */
function shownOf(paths: readonly string[], shows: PathFilter): IteratorObject<string, undefined> {
  return paths.values().filter(shows);
}

export function ephemeralsOf(tree: DataTree, shows: PathFilter): EphemeralListing {
  const owners = [...tree.ephemeralOwners()];
  function* sessions(): Iterable<SessionPaths> {
    for (const sessionId of owners) {
      const paths = shownOf(tree.ephemeralsOf(sessionId), shows);
      const first = paths.next();
      if (!first.done) yield { sessionId, paths: Iterator.concat([first.value], paths) };
    }
  }
  return { sessionCount: owners.length, sessions: sessions() };
}

type ConnectionTable = ReadonlyMap<ConnectionId, Connection>;

export function* watchesBySessionOf(
  watches: WatchManager,
  connections: ConnectionTable,
  shows: PathFilter,
): Iterable<SessionPaths> {
  for (const [id, paths] of watches.byConnection()) {
    const connection = connections.get(id);
    if (connection !== undefined) yield { sessionId: connection.sessionId, paths: shownOf(paths, shows) };
  }
}

export function* watchesByPathOf(
  watches: WatchManager,
  connections: ConnectionTable,
  shows: PathFilter,
): Iterable<PathSessions> {
  for (const [path, ids] of watches.byPath()) {
    const watchers = ids.map((id) => connections.get(id)).filter((connection) => connection !== undefined);
    if (watchers.length > 0 && shows(path))
      yield { path, sessionIds: watchers.map((connection) => connection.sessionId) };
  }
}

export function watchersOf(
  watches: WatchManager,
  connections: ConnectionTable,
  path: string,
): Map<Connection["sessionId"], string[]> {
  const scopes = new Map<Connection["sessionId"], string[]>();
  for (const [scope, ids] of Object.entries(watches.watchersOf(path))) {
    for (const id of ids) {
      const sessionId = connections.get(id)?.sessionId;
      if (sessionId !== undefined) scopes.getOrInsert(sessionId, []).push(scope);
    }
  }
  return scopes;
}
