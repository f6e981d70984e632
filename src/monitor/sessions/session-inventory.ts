import { type ClientLabel, TOP_ENTRIES_MAX } from "../../admin/top-traffic.ts";
import { forEachPaced, shared } from "../../base/pacing.ts";
import { nameFromEphemerals, type SessionName } from "../applications/session-names.ts";
import { hexOf } from "../commands.ts";
import type { EnsembleMonitor } from "../ensemble-monitor.ts";
import { isHidden, reportedRoleOf } from "../health-rules.ts";
import { MONITOR_LIMITS } from "../limits.ts";
import type { MemberMonitor } from "../member-monitor.ts";
import { type MonitorTime, REAL_TIME } from "../monitor-time.ts";
import { readTraffic } from "../read-traffic.ts";
import type { ConnectionSummary, MemberFacts } from "../types.ts";
import {
  type ConnectionRow,
  type PathsBySession,
  readConnectionList,
  readEphemerals,
  readWatches,
} from "./read-sessions.ts";
import { unlistedNotes } from "./unlisted-notes.ts";
import { type Waits, waitsOf } from "./waits.ts";

export const FRESH_MS = 2000;
/** Names rarely change, so pages that only label sessions accept an older list. */
const NAMES_FRESH_MS = 10_000;
/** A request between two lists that are further apart than this has happened at an unknown time. */
const OBSERVED_MS = 10_000;

export const HIDDEN_BY_RULES =
  "Rules hide the sessions of some clients from you. An administrator sees them all.";

export const HIDDEN_PATHS =
  "ACLs, rules or a required login or certificate hide some ephemerals or watches, so counts and waits are " +
  "incomplete. To see them all, use a server's own dashboard, or call an AdminServer as an administrator: " +
  "pass --auth USER:PASSWORD, or a certificate if it uses HTTPS. It accepts no Kerberos login.";

/** The connections of all members, by session. */
export interface ConnectionList {
  readonly connections: ReadonlyMap<string, ConnectionSummary>;
  /** The members that have not listed theirs. */
  readonly unlisted: readonly MemberMonitor[];
  /** Whether the rules hide some connections. */
  readonly isPartial: boolean;
  readonly isListed: boolean;
  /** Whether every member that serves clients has listed its connections. */
  readonly coversServing: boolean;
}

/** What the members have reported about all sessions. */
export interface SessionInventory extends Waits {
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

/** A connection's counters in the list that was read at `time`. */
interface Activity {
  readonly cxid: number;
  readonly packets: number;
  readonly time: number;
  /** Its last request was at this time, or with `isBound` at any earlier one. */
  readonly since: number;
  readonly isBound?: true | undefined;
}

/** Joins the members' lists of connections, ephemerals and watches by session. All viewers share the result. */
export class InventoryReader {
  readonly #ensemble: EnsembleMonitor;
  readonly #ownIds: () => ReadonlySet<string>;
  readonly connections: () => Promise<ConnectionList> = shared(FRESH_MS, () => this.#readConnections());
  readonly inventory: () => Promise<SessionInventory> = shared(FRESH_MS, () => this.#listSessions());
  readonly recentInventory: () => Promise<SessionInventory> = shared(NAMES_FRESH_MS, () => this.inventory());
  /** Servers report identities only with the busiest sessions, so each is kept while its session is listed. */
  #identities = new Map<string, ClientLabel>();
  /** Servers forget a client's name and address with its connection, just when an operator needs them. */
  #lastConnections = new Map<string, ConnectionSummary>();
  /** Servers count pings as activity. So idle time is measured here, as the time for which a cxid has not changed. */
  #activity = new Map<string, Activity>();
  readonly #time: MonitorTime;

  constructor(ensemble: EnsembleMonitor, ownIds: () => ReadonlySet<string>, time: MonitorTime = REAL_TIME) {
    this.#time = time;
    this.#ensemble = ensemble;
    this.#ownIds = ownIds;
  }

  lastConnectionOf(id: string): ConnectionSummary | undefined {
    return this.#lastConnections.get(id);
  }

  /** Keeps a connection that may end before the next inventory is read. */
  remember(id: string, connection: ConnectionSummary): void {
    this.#lastConnections.set(id, connection);
  }

  async #readConnections(): Promise<ConnectionList> {
    const monitors = await this.#ensemble.monitors();
    const lists = await Promise.all(monitors.map(readConnectionList));
    const isPartial = lists.some((list) => list?.hiddenCount);
    const now = this.#time.wallMs();
    const before = this.#activity;
    const connections = new Map<string, ConnectionSummary>();
    this.#activity = new Map();
    for (const [index, list] of lists.entries()) {
      await forEachPaced(list?.rows ?? [], (row) => {
        const id = hexOf(row.session_id);
        const earlier = before.get(id);
        const known = earlier !== undefined && earlier.time <= now ? earlier : undefined;
        const activity = activityOf(row, known, now);
        const rate = known ? (1000 * (activity.packets - known.packets)) / Math.max(1, now - known.time) : -1;
        this.#activity.set(id, activity);
        connections.set(id, {
          address: row.remote_socket_address,
          member: monitors[index]!.member.name,
          clientName: row.client_name,
          privateSubtrees: row.private_subtrees,
          connectedMs: Math.max(0, now - row.established),
          timeoutMs: row.session_timeout,
          idleMs: Math.max(0, now - activity.since),
          isIdleBound: activity.isBound,
          packets: row.packets_received,
          requestsPerS: rate < 0 ? null : known?.cxid === activity.cxid ? 0 : rate,
          outstanding: row.outstanding_requests,
        });
      });
    }
    const statuses = monitors.map(({ facts }) => facts);
    return {
      connections,
      isListed: lists.some(Boolean),
      coversServing:
        lists.some(Boolean) &&
        !isPartial &&
        statuses.every((status, index) => lists[index] !== undefined || isDown(status, statuses)),
      unlisted: monitors.filter((_, index) => !lists[index]),
      isPartial,
    };
  }

  async #listSessions(): Promise<SessionInventory> {
    const { connections, unlisted, isPartial, isListed } = await this.connections();
    const notes = isPartial ? [HIDDEN_BY_RULES] : [];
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
    const watched = smallEnough("watches", "watch_count");
    const watches = await Promise.all(watched.map(readWatches));
    if ([ephemerals, ...watches].some((list) => list?.isPartial)) notes.push(HIDDEN_PATHS);
    notes.unshift(
      ...unlistedNotes({
        connections: unlisted,
        ephemerals: ephemerals === undefined ? sources : [],
        watches: watched.filter((_, index) => !watches[index]),
      }),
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
      // A server without a leader lists no connection, which says nothing about the sessions.
      isListed: isListed && serving.length > 0,
      isComplete: unlisted.length === 0 && !isPartial,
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

function activityOf(row: ConnectionRow, known: Activity | undefined, time: number): Activity {
  const counters = { cxid: row.last_cxid, packets: row.packets_received, time };
  if (known?.cxid === row.last_cxid) return { ...known, ...counters };
  if (row.last_cxid <= 0) return { ...counters, since: row.established };
  const isObserved = time - Math.max(known?.time ?? 0, row.established) <= OBSERVED_MS;
  return { ...counters, since: time, isBound: isObserved ? undefined : true };
}

function isDown(status: MemberFacts, all: readonly MemberFacts[]): boolean {
  if (status.role !== "unreachable" || status.isUnqueried) return false;
  return reportedRoleOf(status, all) === undefined && !isHidden(status, all);
}
