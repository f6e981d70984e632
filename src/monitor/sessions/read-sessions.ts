/**
 * Reads the connections, ephemerals and watches of a member. Each result is undefined if the member does not report it.
 */
import { forEachPaced } from "../../base/pacing.ts";
import { hexOf, pairsOf, queryCommand, queryFourLetterWord } from "../commands.ts";
import type { MemberMonitor } from "../member-monitor.ts";
import type { WatchScope } from "../types.ts";

/** A connection, with the field names of the admin command `connections`. */
export interface ConnectionRow {
  readonly session_id: string;
  readonly remote_socket_address: string;
  /** By the monitor's clock. */
  readonly established: number;
  readonly session_timeout: number;
  readonly last_cxid: number;
  readonly packets_received: number;
  readonly outstanding_requests: number;
  /** The name that the client gave itself. */
  readonly client_name?: string;
  /** The subtrees that the rules let it read, and hide from others. */
  readonly private_subtrees?: readonly string[];
}

/** Paths by session id. `isPartial` is true if the member is known to have hidden some from the caller. */
export type PathsBySession = Map<string, string[]> & { isPartial?: boolean };

/** The connections that have a session. */
export async function readConnections(monitor: MemberMonitor): Promise<ConnectionRow[] | undefined> {
  return (await readConnectionList(monitor))?.rows;
}

/** The same, and how many connections the rules hide from the caller. */
export async function readConnectionList(
  monitor: MemberMonitor,
): Promise<{ rows: ConnectionRow[]; hiddenCount: number } | undefined> {
  const list = await monitor.either(
    async () => {
      type Lists = Record<"connections" | "secure_connections", ConnectionRow[]>;
      const lists = await queryCommand<Lists & { hidden_connections?: number }>(
        monitor.member,
        "connections",
      );
      const rows = [...lists.connections, ...lists.secure_connections].filter(
        (row) => row.session_id !== "0",
      );
      return { rows, hiddenCount: lists.hidden_connections ?? 0 };
    },
    async () => {
      const rows: ConnectionRow[] = [];
      await forEachPaced(
        (await queryFourLetterWord(monitor.member, "cons")).matchAll(/^ \/?(\S+)\[\w+\]\((.*,sid=.*)\)/gm),
        (line) => {
          rows.push(rowOf(line[1]!, pairsOf(line[2]!.replaceAll(",", "\n"), "=")));
        },
      );
      return { rows, hiddenCount: 0 };
    },
  );
  const { clockAheadMs } = monitor;
  if (list === undefined || !clockAheadMs) return list;
  return { ...list, rows: list.rows.map((row) => ({ ...row, established: row.established - clockAheadMs })) };
}

/** The ephemerals of all sessions of the ensemble. */
export function readEphemerals(monitor: MemberMonitor): Promise<PathsBySession | undefined> {
  return readPaths(monitor, "dump", "session_id_to_ephemeral_paths");
}

/** The data watches of the member's own clients. ZooKeeper does not list child watches. */
export function readWatches(monitor: MemberMonitor): Promise<PathsBySession | undefined> {
  return readPaths(monitor, "wchc", "session_id_to_watched_paths");
}

/** The member's clients that watch a znode in any way. Undefined if it hides them, or ignores the path like Apache. */
export async function readWatchers(
  monitor: MemberMonitor,
  path: string,
): Promise<Map<string, WatchScope[]> | undefined> {
  type Response = { readonly watchers?: Record<string, WatchScope[]>; readonly hidden_paths?: number };
  const command = `watch_summary?path=${encodeURIComponent(path)}`;
  const response = await queryCommand<Response>(monitor.member, command).catch(() => undefined);
  if (response?.watchers === undefined || response.hidden_paths !== undefined) return undefined;
  return new Map(Object.entries(response.watchers).map(([id, scopes]) => [hexOf(id), scopes]));
}

function rowOf(address: string, fields: ReadonlyMap<string, string>): ConnectionRow {
  return {
    session_id: fields.get("sid")!,
    remote_socket_address: address,
    established: Number(fields.get("est")),
    session_timeout: Number(fields.get("to")),
    last_cxid: Number(fields.get("lcxid") ?? -1),
    packets_received: Number(fields.get("recved")),
    outstanding_requests: Number(fields.get("queued")),
  };
}

function readPaths(monitor: MemberMonitor, word: string, field: string): Promise<PathsBySession | undefined> {
  const paths: PathsBySession = new Map();
  return monitor.either(
    async () => {
      const response = await queryCommand<Record<string, Record<string, string[]>>>(monitor.member, word);
      await forEachPaced(Object.entries(response[field]!), ([id, list]) => paths.set(hexOf(id), list));
      if ("hidden_paths" in response) paths.isPartial = true;
      return paths;
    },
    async () => {
      let list: string[] = [];
      const text = await queryFourLetterWord(monitor.member, word);
      await forEachPaced(text.split(/\r?\n/), (line) => {
        if (/^0x[0-9a-f]+:?$/.test(line)) paths.set(line.replace(":", ""), (list = []));
        else if (line.startsWith("\t/")) list.push(line.slice(1));
      });
      // The heading of `dump` also counts the sessions whose ephemerals are all hidden.
      if (Number(/^Sessions with Ephemerals \((\d+)\)/m.exec(text)?.[1]) > paths.size) paths.isPartial = true;
      return paths;
    },
  );
}
