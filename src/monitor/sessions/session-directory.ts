import { type ClientLabel, TOP_ENTRIES_MAX, type TrafficView } from "../../admin/top-traffic.ts";
import { forEachPaced, shared } from "../../base/pacing.ts";
import { sleep, wallMs } from "../../base/real-time.ts";
import { parentOf } from "../../protocol/path.ts";
import {
  nameFromEphemerals,
  type ReadableFilter,
  type SessionName,
  visibleNames,
} from "../applications/session-names.ts";
import { hexOf } from "../commands.ts";
import type { EnsembleMonitor } from "../ensemble-monitor.ts";
import { reportedRoleOf } from "../health-rules.ts";
import { MONITOR_LIMITS } from "../limits.ts";
import type { MemberMonitor } from "../member-monitor.ts";
import { readTraffic } from "../read-traffic.ts";
import type {
  ConnectionSummary,
  MemberStatus,
  SessionColumn,
  SessionDetail,
  SessionList,
  SessionSummary,
  Wait,
  WatcherList,
  WatchScope,
} from "../types.ts";
import {
  type PathsBySession,
  readConnections,
  readEphemerals,
  readWatchers,
  readWatches,
} from "./read-sessions.ts";
import { type WaitQueue, type Waits, waitsOf } from "./waits.ts";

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

const FRESH_MS = 2000;
/** Names rarely change, so pages that only label sessions accept an older list. */
const NAMES_FRESH_MS = 10_000;

/** Gives the viewer's permissions for identities and paths. Only a dashboard inside a server needs them. */
export type ViewSource = () => Promise<TrafficView | undefined>;

/** Which watches of a znode a member reports. */
type WatcherExtent = "all" | "data" | "none";

/** The connections of all members, by session. */
interface ConnectionList {
  readonly connections: ReadonlyMap<string, ConnectionSummary>;
  readonly notes: readonly string[];
  readonly isListed: boolean;
  /** Whether every member that serves clients has listed its connections. */
  readonly coversServing: boolean;
}

/** What the members have reported about all sessions. */
interface SessionInventory extends Waits {
  readonly connections: ReadonlyMap<string, ConnectionSummary>;
  /** Also has the last known connection of each disconnected session. */
  readonly lastConnections: ReadonlyMap<string, ConnectionSummary>;
  /** Whether every member has listed its connections. */
  readonly isComplete: boolean;
  readonly isListed: boolean;
  readonly names: ReadonlyMap<string, SessionName>;
  readonly identities: ReadonlyMap<string, ClientLabel>;
  readonly ephemerals: PathsBySession | undefined;
  readonly watchesByMember: ReadonlyMap<string, PathsBySession | undefined>;
  readonly ownIds: ReadonlySet<string>;
  readonly notes: readonly string[];
}

/** Joins the members' lists of connections, ephemerals and watches by session. */
export class SessionDirectory {
  readonly #ensemble: EnsembleMonitor;
  readonly #ownIds: () => ReadonlySet<string>;
  readonly #connections = shared(FRESH_MS, () => this.#readConnections());
  readonly #inventory = shared(FRESH_MS, () => this.#listSessions());
  readonly #recentInventory = shared(NAMES_FRESH_MS, () => this.#inventory());
  /** Servers report identities only with the busiest sessions, so each is kept while its session is listed. */
  #identities = new Map<string, ClientLabel>();
  /** Servers forget a client's name and address with its connection, just when an operator needs them. */
  #lastConnections = new Map<string, ConnectionSummary>();
  /** Servers count pings as activity. So idle time is measured here, as the time for which a cxid has not changed. */
  #activity = new Map<
    string,
    { readonly cxid: number; readonly since: number; readonly packets: number; readonly time: number }
  >();

  constructor(ensemble: EnsembleMonitor, ownIds: () => ReadonlySet<string>) {
    this.#ensemble = ensemble;
    this.#ownIds = ownIds;
  }

  /** The sessions whose id, name, address or server contains `filter`. By default those that block others come first. */
  async list(
    filter: string,
    readable: ReadableFilter,
    order: SessionColumn = "state",
    isDescending = true,
    viewOf?: ViewSource,
  ): Promise<SessionList> {
    const inventory = await this.#inventory();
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
    const sessions: SessionSummary[] = [];
    await forEachPaced(
      new Set([...inventory.connections.keys(), ...(inventory.ephemerals?.keys() ?? [])]),
      (id) => {
        const summary = summaryOf(inventory, id, names.get(id) ?? identities.get(id));
        if (summary !== undefined && matches(id, summary.name)) sessions.push(summary);
      },
    );
    sessions.sort(sessionComparator(order, isDescending));
    return {
      sessions: sessions.slice(0, MONITOR_LIMITS.rowsMax),
      total: sessions.length,
      isListed: inventory.isListed,
      notes: inventory.notes,
    };
  }

  /**
   * One session. The servers' lists ignore ACLs, so a name is only passed on if the visitor may list its parent.
   * A dashboard inside a server also gets the paths that rules hide, so it has to leave those out itself.
   *
   * @param listable picks the paths whose children the visitor may see
   */
  async detail(id: string, listable: ReadableFilter, viewOf?: ViewSource): Promise<SessionDetail | null> {
    const inventory = await this.#inventory();
    const name = (await namesOf(inventory, [id], listable)).get(id);
    const summary = summaryOf(inventory, id, name ?? (await visibleIdentities(inventory, viewOf)).get(id));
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
    return {
      summary,
      ephemerals: await visiblePaths(inventory.ephemerals?.get(id)),
      watches: await visiblePaths(watchesOf(inventory, id)),
      waitsFor: await visible(othersIn(inventory, inventory.waiting.get(id), "holders"), ({ path }) => path),
      holdsUp: await visible(othersIn(inventory, inventory.holding.get(id), "waiters"), ({ path }) => path),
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
    const watches = (await this.#recentInventory()).watchesByMember.get(member);
    const found = new Map<string, WatchScope[]>();
    for (const [id, paths] of watches ?? []) if (paths.includes(path)) found.set(id, ["data"]);
    return { member, extent: watches === undefined ? "none" : "data", found };
  }

  /**
   * Those of these sessions that no server has a connection for. A server that is down has none, but one that serves
   * without listing its connections may have any.
   */
  async disconnected(ids: readonly string[]): Promise<string[]> {
    const isAbsent = ({ connections, coversServing }: ConnectionList, id: string): boolean =>
      coversServing && !connections.has(id);
    const cached = await this.#connections();
    if (!ids.some((id) => isAbsent(cached, id))) return [];
    // A session that is younger than the cached list is missing from it too, so wait for the next list.
    let current = cached;
    while (current === cached) current = await sleep(FRESH_MS / 8).then(this.#connections);
    return ids.filter((id) => isAbsent(current, id));
  }

  /** A label for those of these sessions whose client is known: its address, after its name if it has one. */
  async addresses(ids: readonly string[], readable: ReadableFilter): Promise<Record<string, string>> {
    const { connections } = await this.#connections();
    const known = new Map(
      ids.flatMap((id) => {
        const connection = connections.get(id) ?? this.#lastConnections.get(id);
        return connection === undefined ? [] : [[id, connection] as const];
      }),
    );
    const names = await this.names([...known.keys()], readable);
    for (const [id, connection] of known) if (connections.has(id)) this.#lastConnections.set(id, connection);
    return Object.fromEntries(
      [...known].map(([id, { address }]) => [id, names.has(id) ? `${names.get(id)} (${address})` : address]),
    );
  }

  /** The names that these clients gave themselves, or else those from ephemerals that the viewer may read. */
  async names(ids: readonly string[], readable: ReadableFilter): Promise<Map<string, string>> {
    if (ids.length === 0) return new Map();
    const names = await namesOf(await this.#recentInventory(), ids, readable);
    const { connections } = await this.#connections();
    for (const id of ids) {
      const name = (connections.get(id) ?? this.#lastConnections.get(id))?.clientName;
      if (name) names.set(id, name);
    }
    return names;
  }

  async #readConnections(): Promise<ConnectionList> {
    const monitors = await this.#ensemble.monitors();
    const lists = await Promise.all(monitors.map(readConnections));
    const now = wallMs();
    const before = this.#activity;
    const connections = new Map<string, ConnectionSummary>();
    this.#activity = new Map();
    for (const [index, rows] of lists.entries()) {
      await forEachPaced(rows ?? [], (row) => {
        const id = hexOf(row.session_id);
        const cxid = row.last_cxid;
        const known = before.get(id);
        const since = known?.cxid === cxid ? known.since : cxid <= 0 ? row.established : now;
        const activity = { cxid, since, packets: row.packets_received, time: now };
        const rate = known ? (1000 * (activity.packets - known.packets)) / Math.max(1, now - known.time) : -1;
        this.#activity.set(id, activity);
        connections.set(id, {
          address: row.remote_socket_address,
          member: monitors[index]!.member.name,
          clientName: row.client_name,
          connectedMs: Math.max(0, now - row.established),
          timeoutMs: row.session_timeout,
          idleMs: Math.max(0, now - activity.since),
          packets: row.packets_received,
          requestsPerS: rate >= 0 ? rate : null,
          outstanding: row.outstanding_requests,
        });
      });
    }
    const statuses = monitors.map(({ status }) => status);
    return {
      connections,
      isListed: lists.some(Boolean),
      coversServing:
        lists.some(Boolean) &&
        statuses.every((status, index) => lists[index] !== undefined || isDown(status, statuses)),
      notes: missing(
        "connections",
        "cons",
        monitors.filter((_, index) => !lists[index]),
      ),
    };
  }

  async #listSessions(): Promise<SessionInventory> {
    const { connections, notes: connectionNotes, isListed } = await this.#connections();
    const notes = [...connectionNotes];
    const serving = (await this.#ensemble.monitors()).filter(({ status }) => status.zxid !== undefined);
    if (serving.length === 0)
      notes.push(
        "No server is serving clients, so sessions and their locks cannot be listed. They may still exist.",
      );
    const smallEnough = (what: string, metric: string): MemberMonitor[] => {
      const small = serving.filter(
        ({ status }) => (status.numbers[metric] ?? 0) <= MONITOR_LIMITS.listedPathsMax,
      );
      if (small.length < serving.length)
        notes.push(
          `Servers with more than ${MONITOR_LIMITS.listedPathsMax} ${what} are not queried for them, because that would delay their clients.`,
        );
      return small;
    };
    let ephemerals: PathsBySession | undefined;
    const sources = smallEnough("ephemerals", "ephemerals_count");
    for (const monitor of sources) ephemerals ??= await readEphemerals(monitor);
    if (ephemerals === undefined) notes.push(...missing("ephemerals", "dump", sources));
    const watched = smallEnough("watches", "watch_count");
    const watches = await Promise.all(watched.map(readWatches));
    notes.push(
      ...missing(
        "watches",
        "wchc",
        watched.filter((_, index) => !watches[index]),
      ),
    );
    const watchesByMember = new Map(watched.map(({ member }, index) => [member.name, watches[index]]));
    const names = new Map<string, SessionName>();
    await forEachPaced(ephemerals ?? [], ([id, paths]) => {
      const name = nameFromEphemerals(paths);
      if (name !== undefined) names.set(id, name);
    });
    const { sessions: busiest } = await readTraffic(serving, TOP_ENTRIES_MAX * serving.length);
    // A session that has become idle keeps the paths by which its identity was visible.
    for (const row of busiest)
      if (row.identity !== "" && (row.private_paths?.length !== 0 || !this.#identities.has(row.session)))
        this.#identities.set(row.session, row);
    const lingering = [...this.#lastConnections].filter(([id]) => ephemerals?.has(id));
    this.#lastConnections = new Map([...lingering, ...connections]);
    this.#identities = new Map([...this.#identities].filter(([id]) => this.#lastConnections.has(id)));
    return {
      connections,
      lastConnections: this.#lastConnections,
      isListed,
      isComplete: connectionNotes.length === 0,
      names,
      identities: this.#identities,
      ephemerals,
      watchesByMember,
      notes,
      ownIds: this.#ownIds(),
      ...(await waitsOf(ephemerals ?? new Map())),
    };
  }
}

function isDown(status: MemberStatus, all: readonly MemberStatus[]): boolean {
  return status.role === "unreachable" && reportedRoleOf(status, all) === undefined;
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

function missing(what: string, word: string, monitors: readonly MemberMonitor[]): string[] {
  const reasonOf = ({ status }: MemberMonitor): string =>
    status.role === "unreachable"
      ? "it is unreachable"
      : status.role === "looking"
        ? "it is not serving clients"
        : `enable its AdminServer, or add ${word} to 4lw.commands.whitelist`;
  return monitors.map(
    (monitor) => `The ${what} of ${monitor.member.name} are not listed: ${reasonOf(monitor)}.`,
  );
}

function watchesOf(inventory: SessionInventory, id: string): readonly string[] | undefined {
  const watches = inventory.watchesByMember.get(inventory.connections.get(id)?.member ?? "");
  return watches && (watches.get(id) ?? []);
}

function othersIn(
  inventory: SessionInventory,
  queues: readonly WaitQueue[] | undefined,
  side: "holders" | "waiters",
): Wait[] {
  return (queues ?? []).flatMap((queue) =>
    queue[side].map((session) => ({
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
    waitsFor: (inventory.waiting.get(id) ?? []).reduce((sum, { holders }) => sum + holders.length, 0),
    holdsUp: (inventory.holding.get(id) ?? []).reduce((sum, { waiters }) => sum + waiters.length, 0),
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
