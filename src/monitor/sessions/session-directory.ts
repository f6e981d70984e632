import type { ClientLabel, TrafficView } from "../../admin/top-traffic.ts";
import { forEachPaced } from "../../base/pacing.ts";
import { sleep } from "../../base/real-time.ts";
import { parentOf } from "../../protocol/path.ts";
import { type ReadableFilter, visibleNames } from "../applications/session-names.ts";
import type { EnsembleMonitor } from "../ensemble-monitor.ts";
import { MONITOR_LIMITS } from "../limits.ts";
import type { MemberMonitor } from "../member-monitor.ts";
import type {
  ConnectionSummary,
  SessionColumn,
  SessionDetail,
  SessionList,
  SessionSummary,
  Wait,
  WatcherList,
  WatchScope,
} from "../types.ts";
import { readWatchers } from "./read-sessions.ts";
import {
  type ConnectionList,
  FRESH_MS,
  HIDDEN_BY_RULES,
  InventoryReader,
  type SessionInventory,
} from "./session-inventory.ts";

const KEYS: Readonly<Record<SessionColumn, (session: SessionSummary) => string | number | null | undefined>> =
  {
    state: ({ holdsUp, waitsFor, isDisconnected, leads }) =>
      holdsUp > 0 ? 3 + holdsUp : isDisconnected ? 3 : waitsFor > 0 ? 2 : Math.min(leads, 1),
    name: ({ name }) => name,
    address: ({ connection }) => connection?.address,
    server: ({ connection }) => connection?.member,
    rate: ({ connection }) => connection?.requestsPerS,
    connected: ({ connection }) => connection?.connectedMs,
    idle: ({ connection }) => connection?.idleMs,
    ephemerals: ({ ephemerals }) => ephemerals,
    watches: ({ watches }) => watches,
  };

/** Gives the viewer's permissions for identities and paths. Only a dashboard inside a server needs them. */
export type ViewSource = () => Promise<TrafficView | undefined>;

/** Which watches of a znode a member reports. */
type WatcherExtent = "all" | "data" | "none";

/** Answers queries about sessions, with only the names and paths that the viewer may see. */
export class SessionDirectory {
  readonly #ensemble: EnsembleMonitor;
  readonly #reader: InventoryReader;

  constructor(ensemble: EnsembleMonitor, ownIds: () => ReadonlySet<string>) {
    this.#ensemble = ensemble;
    this.#reader = new InventoryReader(ensemble, ownIds);
  }

  /** The sessions whose id, name, address or server contains `filter`. By default those that block others come first. */
  async list(
    filter: string,
    readable: ReadableFilter,
    order: SessionColumn = "state",
    isDescending = true,
    viewOf?: ViewSource,
  ): Promise<SessionList> {
    const inventory = await this.#reader.inventory();
    const matches = (id: string, name: string | null | undefined): boolean => {
      const connection = inventory.lastConnections.get(id);
      return [id, name, connection?.address, connection?.member]
        .join(" ")
        .toLowerCase()
        .includes(filter.toLowerCase());
    };
    const candidates = [...inventory.names].filter(([id, { name }]) => matches(id, name));
    const names = await visibleNames(candidates.slice(0, MONITOR_LIMITS.namedMax), readable);
    const identities = await visibleIdentities(inventory, viewOf);
    const isHidden = await hiddenSessions(inventory.lastConnections, viewOf, inventory.ephemerals);
    const sessions: SessionSummary[] = [];
    let hidesAny = false;
    await forEachPaced(
      new Set([...inventory.connections.keys(), ...(inventory.ephemerals?.keys() ?? [])]),
      (id) => {
        hidesAny ||= isHidden(id);
        if (isHidden(id)) return;
        const summary = summaryOf(inventory, id, names.get(id) ?? identities.get(id));
        if (summary !== undefined && matches(id, summary.name)) sessions.push(summary);
      },
    );
    sessions.sort(sessionComparator(order, isDescending));
    return {
      sessions: sessions.slice(0, MONITOR_LIMITS.rowsMax),
      total: sessions.length,
      isListed: inventory.isListed,
      notes: hidesAny ? [...inventory.notes, HIDDEN_BY_RULES] : inventory.notes,
    };
  }

  /**
   * One session. The servers' lists may ignore ACLs, so a name is only passed on if the visitor may list its parent.
   * A dashboard inside a server also gets the paths that rules hide, so it has to leave those out itself.
   *
   * @param listable picks the paths whose children the visitor may see
   */
  async detail(id: string, listable: ReadableFilter, viewOf?: ViewSource): Promise<SessionDetail | null> {
    const inventory = await this.#reader.inventory();
    const isHidden = await hiddenSessions(inventory.lastConnections, viewOf, inventory.ephemerals);
    if (isHidden(id)) return null;
    const identities = await visibleIdentities(inventory, viewOf);
    const name = (await namesOf(inventory, [id], listable)).get(id);
    const summary = summaryOf(inventory, id, name ?? identities.get(id));
    if (summary === undefined) return null;
    const visible = async <T>(all: readonly T[] | undefined, pathOf: (item: T) => string): Promise<T[]> => {
      const items = (all ?? []).slice(0, MONITOR_LIMITS.rowsMax);
      const allowed = await listable(items.map(pathOf));
      return items.filter((item) => allowed.has(pathOf(item)));
    };
    const visiblePaths = async (all: readonly string[] | undefined): Promise<string[]> => {
      const paths = await visible(all, (path) => parentOf(path) ?? "/");
      const view = paths.length > 0 ? await viewOf?.() : undefined;
      return paths.filter((path) => view?.rulesAllow(path) ?? true).sort();
    };
    const others = async (side: "holders" | "waiters"): Promise<Wait[]> => {
      const waits = await visible(othersIn(inventory, id, side), ({ path }) => path);
      const ids = waits.map(({ session }) => session);
      const names = await namesOf(inventory, ids, listable);
      const nameOf = (other: string): string | undefined =>
        inventory.lastConnections.get(other)?.clientName || (names.get(other) ?? identities.get(other));
      return waits.map((wait) => (isHidden(wait.session) ? wait : { ...wait, name: nameOf(wait.session) }));
    };
    return {
      summary,
      ephemerals: await visiblePaths(inventory.ephemerals?.get(id)),
      watches: await visiblePaths(watchesOf(inventory, id)),
      waitsFor: await others("holders"),
      holdsUp: await others("waiters"),
      elections: await visible(inventory.elections.get(id), ({ path }) => path),
    };
  }

  /** Who watches a znode. Null unless the visitor may read it and, as for {@link detail}, may list its parent. */
  async watchers(path: string, readable: ReadableFilter): Promise<WatcherList | null> {
    const required = [path, parentOf(path) ?? "/"];
    const allowed = await readable(required);
    if (!required.every((each) => allowed.has(each))) return null;
    const monitors = await this.#ensemble.monitors();
    const lists = await Promise.all(monitors.map((monitor) => this.#watchersOn(monitor, path)));
    const all = lists.flatMap(({ member, found }) =>
      [...found].map(([session, scopes]) => ({ session, member, scopes })),
    );
    const shown = all.slice(0, MONITOR_LIMITS.watchersMax);
    const labels = await this.addresses(
      shown.map(({ session }) => session),
      readable,
    );
    const noteOn = (extent: WatcherExtent, text: string): string[] => {
      const members = lists.filter((list) => list.extent === extent).map(({ member }) => member);
      return members.length === 0 ? [] : [`${text} ${members.join(", ")}.`];
    };
    return {
      watchers: shown.map((watcher) => ({ ...watcher, label: labels[watcher.session] })),
      total: all.length,
      notes: [
        ...noteOn("data", "Watches of children and of enclosing subtrees are not reported by"),
        ...noteOn("none", "No watches could be read from"),
      ],
    };
  }

  async #watchersOn(
    monitor: MemberMonitor,
    path: string,
  ): Promise<{ member: string; extent: WatcherExtent; found: Map<string, WatchScope[]> }> {
    const member = monitor.member.name;
    const { zxid, version } = monitor.status;
    const exact =
      zxid !== undefined && version?.includes("menagerie") ? await readWatchers(monitor, path) : undefined;
    if (exact !== undefined) return { member, extent: "all", found: exact };
    const watches = (await this.#reader.recentInventory()).watchesByMember.get(member);
    const found = new Map<string, WatchScope[]>();
    for (const [id, paths] of watches ?? []) if (paths.includes(path)) found.set(id, ["data"]);
    const isUnknown = watches === undefined || (watches.isPartial === true && found.size === 0);
    return { member, extent: isUnknown ? "none" : "data", found };
  }

  /**
   * Those of these sessions that no server has a connection for. A server that is down has none, but one that serves
   * without listing its connections may have any.
   */
  async disconnected(ids: readonly string[]): Promise<string[]> {
    const isAbsent = ({ connections, coversServing }: ConnectionList, id: string): boolean =>
      coversServing && !connections.has(id);
    const cached = await this.#reader.connections();
    if (!ids.some((id) => isAbsent(cached, id))) return [];
    // A session that is younger than the cached list is missing from it too, so wait for the next list.
    let current = cached;
    while (current === cached) current = await sleep(FRESH_MS / 8).then(this.#reader.connections);
    return ids.filter((id) => isAbsent(current, id));
  }

  /** A label for those of these sessions whose client is known: its address, after its name if it has one. */
  async addresses(
    ids: readonly string[],
    readable: ReadableFilter,
    viewOf?: ViewSource,
  ): Promise<Record<string, string>> {
    const { connections } = await this.#reader.connections();
    const known = new Map(
      ids.flatMap((id) => {
        const connection = connections.get(id) ?? this.#reader.lastConnectionOf(id);
        return connection === undefined ? [] : [[id, connection] as const];
      }),
    );
    for (const id of [...known.keys()].filter(await hiddenSessions(known, viewOf))) known.delete(id);
    const names = await this.names([...known.keys()], readable);
    for (const [id, connection] of known) if (connections.has(id)) this.#reader.remember(id, connection);
    return Object.fromEntries(
      [...known].map(([id, { address }]) => [id, names.has(id) ? `${names.get(id)} (${address})` : address]),
    );
  }

  /** The names that these clients gave themselves, or else those from ephemerals that the viewer may read. */
  async names(
    ids: readonly string[],
    readable: ReadableFilter,
    viewOf?: ViewSource,
  ): Promise<Map<string, string>> {
    if (ids.length === 0) return new Map();
    const names = await namesOf(await this.#reader.recentInventory(), ids, readable);
    const { connections } = await this.#reader.connections();
    for (const id of ids) {
      const name = (connections.get(id) ?? this.#reader.lastConnectionOf(id))?.clientName;
      if (name) names.set(id, name);
    }
    for (const id of ids.filter(await hiddenSessions(connections, viewOf))) names.delete(id);
    return names;
  }
}

/**
 * Tests whether a session's client reads a subtree that the rules hide from the viewer. A session without a known
 * connection is judged by its ephemerals.
 */
async function hiddenSessions(
  connections: ReadonlyMap<string, ConnectionSummary>,
  viewOf: ViewSource | undefined,
  ephemerals?: SessionInventory["ephemerals"],
): Promise<(id: string) => boolean> {
  const isAnyPrivate = [...connections.values()].some(({ privateSubtrees }) => privateSubtrees !== undefined);
  const view = isAnyPrivate ? await viewOf?.() : undefined;
  if (view === undefined) return () => false;
  return (id) => {
    const paths = connections.has(id) ? connections.get(id)!.privateSubtrees : ephemerals?.get(id);
    return paths?.some((path) => !view.rulesAllow(path)) ?? false;
  };
}

async function visibleIdentities(
  { identities }: SessionInventory,
  viewOf: ViewSource | undefined,
): Promise<Map<string, string>> {
  const isPrivate = ({ private_paths: paths }: ClientLabel): boolean => paths !== undefined;
  const view = [...identities.values()].some(isPrivate) ? await viewOf?.() : undefined;
  const shown = [...identities].filter(([, client]) => !isPrivate(client) || view?.showsIdentity(client));
  return new Map(shown.map(([id, { identity }]) => [id, identity]));
}

function namesOf(
  { names }: SessionInventory,
  ids: readonly string[],
  readable: ReadableFilter,
): Promise<Map<string, string>> {
  const named = ids.flatMap((id) => (names.has(id) ? [[id, names.get(id)!] as const] : []));
  return visibleNames(named.slice(0, MONITOR_LIMITS.namedMax), readable);
}

function watchesOf(inventory: SessionInventory, id: string): readonly string[] | undefined {
  const watches = inventory.watchesByMember.get(inventory.connections.get(id)?.member ?? "");
  return watches && (watches.get(id) ?? []);
}

/** The holders that a session waits for, or the waiters that it holds up. */
function othersIn(inventory: SessionInventory, id: string, side: "holders" | "waiters"): Wait[] {
  const queues = (side === "holders" ? inventory.waiting : inventory.holding).get(id);
  return (queues ?? []).flatMap((queue) =>
    queue[side]
      .filter((session) => session !== id)
      .map((session) => ({
        path: queue.path,
        session,
        address: inventory.lastConnections.get(session)?.address ?? null,
      })),
  );
}

function summaryOf(
  inventory: SessionInventory,
  id: string,
  derivedName: string | undefined,
): SessionSummary | undefined {
  const connection = inventory.connections.get(id) ?? null;
  const ephemerals = inventory.ephemerals === undefined ? null : (inventory.ephemerals.get(id)?.length ?? 0);
  if (connection === null && !ephemerals) return undefined;
  const elections = inventory.elections.get(id) ?? [];
  const last = inventory.lastConnections.get(id);
  const [waiting, holding] = [inventory.waiting.get(id) ?? [], inventory.holding.get(id) ?? []];
  // A holder of a semaphore may wait for a further permit, and is then on both sides of that queue.
  const ownCount = waiting.filter((queue) => holding.includes(queue)).length;
  return {
    id,
    name: last?.clientName || (derivedName ?? null),
    connection,
    lastConnection:
      connection === null && last
        ? { address: last.address, member: last.member, timeoutMs: last.timeoutMs }
        : undefined,
    isDisconnected: connection === null && inventory.isComplete,
    leads: elections.filter(({ isLeader }) => isLeader).length,
    standsBy: elections.filter(({ isLeader }) => !isLeader).length,
    isDashboard: inventory.ownIds.has(id),
    ephemerals,
    watches: watchesOf(inventory, id)?.length ?? null,
    waitsFor: waiting.reduce((sum, { holders }) => sum + holders.length, 0) - ownCount,
    holdsUp: holding.reduce((sum, { waiters }) => sum + waiters.length, 0) - ownCount,
  };
}

/** Compares sessions by one column. Those without a value come last in both directions, and ids break ties. */
function sessionComparator(
  order: SessionColumn,
  isDescending: boolean,
): (a: SessionSummary, b: SessionSummary) => number {
  const collator = new Intl.Collator("en", { numeric: true });
  return (a, b) => {
    const x = KEYS[order](a);
    const y = KEYS[order](b);
    if (x == null || y == null) return Number(x == null) - Number(y == null) || (a.id < b.id ? -1 : 1);
    const difference = typeof x === "number" ? x - Number(y) : collator.compare(x, String(y));
    return (isDescending ? -difference : difference) || (a.id < b.id ? -1 : 1);
  };
}
