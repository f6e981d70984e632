import { forEachPaced, shared } from "../../base/pacing.ts";
import { wallMs } from "../../base/real-time.ts";
import { parentOf } from "../../protocol/path.ts";
import { hexOf } from "../commands.ts";
import type { EnsembleMonitor } from "../ensemble-monitor.ts";
import { MONITOR_LIMITS } from "../limits.ts";
import type { MemberMonitor } from "../member-monitor.ts";
import type { ConnectionSummary, SessionDetail, SessionList, SessionSummary, Wait } from "../types.ts";
import { type PathsBySession, readConnections, readEphemerals, readWatches } from "./read-sessions.ts";
import { type WaitQueue, type Waits, waitsOf } from "./waits.ts";

const FRESH_MS = 2000;

/** What the members have told about all sessions. */
interface SessionInventory extends Waits {
  readonly connections: ReadonlyMap<string, ConnectionSummary>;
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
  /** Servers count pings as activity. So idle time is measured here, as the time for which a cxid has not changed. */
  #activity = new Map<string, { readonly cxid: number; readonly since: number }>();

  constructor(ensemble: EnsembleMonitor, ownIds: () => ReadonlySet<string>) {
    this.#ensemble = ensemble;
    this.#ownIds = ownIds;
  }

  /** The sessions whose id, address or server contains `filter`. Those that hold others up come first. */
  async list(filter: string): Promise<SessionList> {
    const inventory = await this.#inventory();
    const sessions: SessionSummary[] = [];
    await forEachPaced(
      new Set([...inventory.connections.keys(), ...(inventory.ephemerals?.keys() ?? [])]),
      (id) => {
        const summary = summaryOf(inventory, id);
        const text = `${id} ${summary?.connection?.address ?? ""} ${summary?.connection?.member ?? ""}`;
        if (summary !== undefined && text.toLowerCase().includes(filter.toLowerCase()))
          sessions.push(summary);
      },
    );
    sessions.sort((a, b) => b.holdsUp - a.holdsUp || b.waitsFor - a.waitsFor || (a.id < b.id ? -1 : 1));
    return {
      sessions: sessions.slice(0, MONITOR_LIMITS.rowsMax),
      total: sessions.length,
      notes: inventory.notes,
    };
  }

  /**
   * One session. The servers' lists ignore ACLs, so a name is only passed on if the visitor may list its parent.
   *
   * @param listable picks the paths whose children the visitor may see
   */
  async detail(
    id: string,
    listable: (paths: readonly string[]) => Promise<Set<string>>,
  ): Promise<SessionDetail | null> {
    const inventory = await this.#inventory();
    const summary = summaryOf(inventory, id);
    if (summary === undefined) return null;
    const visible = async <T>(all: readonly T[] | undefined, pathOf: (item: T) => string): Promise<T[]> => {
      const items = (all ?? []).slice(0, MONITOR_LIMITS.rowsMax);
      const allowed = await listable(items.map(pathOf));
      return items.filter((item) => allowed.has(pathOf(item)));
    };
    const parent = (path: string): string => parentOf(path) ?? "/";
    return {
      summary,
      ephemerals: (await visible(inventory.ephemerals?.get(id), parent)).sort(),
      watches: (await visible(watchesOf(inventory, id), parent)).sort(),
      waitsFor: await visible(othersIn(inventory, inventory.waiting.get(id), "holders"), ({ path }) => path),
      holdsUp: await visible(othersIn(inventory, inventory.holding.get(id), "waiters"), ({ path }) => path),
    };
  }

  /** The client addresses of those of these sessions that are connected. */
  async addresses(ids: readonly string[]): Promise<Record<string, string>> {
    const { connections } = await this.#connections();
    return Object.fromEntries(
      ids.filter((id) => connections.has(id)).map((id) => [id, connections.get(id)!.address]),
    );
  }

  async #readConnections(): Promise<{ connections: Map<string, ConnectionSummary>; notes: string[] }> {
    const monitors = await this.#ensemble.monitors();
    const lists = await Promise.all(monitors.map(readConnections));
    const [now, before] = [wallMs(), this.#activity];
    const connections = new Map<string, ConnectionSummary>();
    this.#activity = new Map();
    for (const [index, rows] of lists.entries()) {
      await forEachPaced(rows ?? [], (row) => {
        const [id, cxid] = [hexOf(row.session_id), row.last_cxid];
        const known = before.get(id);
        const activity = known?.cxid === cxid ? known : { cxid, since: cxid <= 0 ? row.established : now };
        this.#activity.set(id, activity);
        connections.set(id, {
          address: row.remote_socket_address,
          member: monitors[index]!.member.name,
          connectedMs: Math.max(0, now - row.established),
          timeoutMs: row.session_timeout,
          idleMs: Math.max(0, now - activity.since),
          packets: row.packets_received,
          outstanding: row.outstanding_requests,
        });
      });
    }
    return {
      connections,
      notes: missing(
        "connections",
        "cons",
        monitors.filter((_, index) => !lists[index]),
      ),
    };
  }

  async #listSessions(): Promise<SessionInventory> {
    const { connections, notes: connectionNotes } = await this.#connections();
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
          `Servers with more than ${MONITOR_LIMITS.listedPathsMax} ${what} are not asked to list them, because that would delay their clients.`,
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
    return {
      connections,
      ephemerals,
      watchesByMember,
      notes,
      ownIds: this.#ownIds(),
      ...(await waitsOf(ephemerals ?? new Map())),
    };
  }
}

function missing(what: string, word: string, monitors: readonly MemberMonitor[]): string[] {
  if (monitors.length === 0) return [];
  const names = monitors.map(({ member }) => member.name).join(", ");
  return [
    `The ${what} of ${names} are missing. They need a running server with its AdminServer, or with ${word} in 4lw.commands.whitelist.`,
  ];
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
      address: inventory.connections.get(session)?.address ?? null,
    })),
  );
}

function summaryOf(inventory: SessionInventory, id: string): SessionSummary | undefined {
  const connection = inventory.connections.get(id) ?? null;
  const ephemerals = inventory.ephemerals === undefined ? null : (inventory.ephemerals.get(id)?.length ?? 0);
  if (connection === null && !ephemerals) return undefined;
  return {
    id,
    connection,
    isDashboard: inventory.ownIds.has(id),
    ephemerals,
    watches: watchesOf(inventory, id)?.length ?? null,
    waitsFor: (inventory.waiting.get(id) ?? []).reduce((sum, { holders }) => sum + holders.length, 0),
    holdsUp: (inventory.holding.get(id) ?? []).reduce((sum, { waiters }) => sum + waiters.length, 0),
  };
}
