import {
  type ClientLabel,
  type FailedTraffic,
  type LimitedTraffic,
  leadersOf,
  type PathTraffic,
  type TrafficUsage,
} from "../../admin/top-traffic.ts";
import { hexOf } from "../../monitor/commands.ts";
import { znodeCountOf } from "../../monitor/read-status.ts";
import { releaseOf } from "../../monitor/server-state.ts";
import type { MemberStatus } from "../../monitor/types.ts";
import { printable } from "../printable.ts";
import { formatTable } from "../table.ts";
import type { ClientRow, TopSample } from "./sampler.ts";

/** One line of the screen. Its text has no control characters. */
export interface Line {
  readonly text: string;
  readonly style?: "heading" | "alert";
}

/** The orders of the list of clients, highest value first. */
export const ORDERS = {
  rate: (row: ClientRow) => row.perSecond ?? 0,
  queued: (row: ClientRow) => row.outstanding_requests,
  received: (row: ClientRow) => row.packets_received,
  newest: (row: ClientRow) => row.established,
};

/** The part of a sample to show. */
export interface View {
  readonly order: keyof typeof ORDERS;
  /** The number of clients that are scrolled off the top. */
  readonly skipped: number;
  readonly rows: number;
  readonly columns: number;
}

type Columns<Row> = Readonly<Record<string, (row: Row) => string | number | undefined>>;

const SERVER_COLUMNS: Columns<MemberStatus> = {
  ID: (server) => server.serverId,
  SERVER: (server) => server.name,
  ROLE: (server) => server.safety?.state ?? server.role,
  CONNS: ({ numbers }) => numbers.num_alive_connections,
  QUEUED: ({ numbers }) => numbers.outstanding_requests,
  "AVG MS": ({ numbers }) => numbers.avg_latency && Math.round(numbers.avg_latency * 10) / 10,
  LAG: (server) => server.lagTxns,
  WATCHES: ({ numbers }) => numbers.watch_count,
  ZXID: (server) => server.zxid,
  VERSION: (server) => server.version && releaseOf(server),
};

/** The busiest client and path by each of the three measures are shown, or this many by each on a tall screen. */
const LEADERS_MAX = 3;
const PROBLEMS_MAX = 5;
const ROWS_PER_LEADER = 24;
const NAME_CHARS_MAX = 48;
const ADVICE_COLUMNS_MAX = 120;

const USAGE_COLUMNS: Columns<TrafficUsage> = {
  "REQ/S": (row) => Math.round(row.requests),
  "KB/S": (row) => Math.round(row.bytes / 1000),
  "BUSY %": (row) => Math.round(row.time_ms) / 10,
};

/** The clients and paths that caused the most load in the last minute, if any server reports them. */
function trafficLines({ traffic }: TopSample, view: View): Line[] {
  const count = Math.min(LEADERS_MAX, Math.floor((view.rows + 1) / ROWS_PER_LEADER));
  const lines = <Row extends TrafficUsage>(
    title: string,
    rows: readonly Row[],
    nameOf: (row: Row) => string,
  ) => {
    const columns = { [title]: (row: Row) => clipped(nameOf(row)), ...USAGE_COLUMNS };
    const shown = leadersOf(rows, count);
    return shown.length === 0 ? [] : [...table<Row>(columns, shown, view.columns), { text: "" }];
  };
  const problems = <Row extends TrafficUsage>(columns: Columns<Row>, rows: readonly Row[] = []) => {
    const shown = rows.slice(0, count === LEADERS_MAX ? PROBLEMS_MAX : count);
    const all = { ...columns, "REQ/S": ({ requests }: Row) => rateOf(requests) };
    return shown.length === 0 ? [] : [...table<Row>(all, shown, view.columns), { text: "" }];
  };
  const client = ({ address, identity }: ClientLabel): string => clipped(`${address} ${identity}`.trim());
  const codes = traffic?.errors.map(({ code, requests }) => `${code} ${rateOf(requests)}`) ?? [];
  return [
    ...problems<LimitedTraffic>(
      { "LIMITED CLIENTS": client, RULE: (row) => clipped(row.rule) },
      traffic?.limited,
    ),
    ...(codes.length === 0 ? [] : [{ text: `Failed requests per second: ${codes.join(", ")}` }]),
    ...problems<FailedTraffic & PathTraffic>(
      { "FAILING PATHS": (row) => clipped(row.path), ERROR: (row) => row.code },
      traffic?.error_paths,
    ),
    ...problems<FailedTraffic & ClientLabel>(
      { "FAILING CLIENTS": client, ERROR: (row) => row.code },
      traffic?.error_clients,
    ),
    ...lines("TOP CLIENTS, LAST MINUTE", traffic?.clients ?? [], client),
    ...lines("TOP PATHS, LAST MINUTE", traffic?.paths ?? [], (row) => row.path),
  ];
}

/** One failure in a minute must not be rounded to zero. */
function rateOf(perSecond: number): number {
  return perSecond < 10 ? Math.round(perSecond * 100) / 100 : Math.round(perSecond);
}

/** Wraps advice. The screen has room only for that of the worst finding. */
function adviceLines(advice: string, { columns }: View): Line[] {
  const lines =
    advice.match(
      new RegExp(`\\S.{0,${Math.min(Math.max(columns, 1), ADVICE_COLUMNS_MAX) - 1}}(?=\\s|$)|\\S+`, "g"),
    ) ?? [];
  return lines.map((text) => ({ text }));
}

function clipped(name: string): string {
  return name.length <= NAME_CHARS_MAX ? name : `${name.slice(0, NAME_CHARS_MAX - 3)}...`;
}

/** A terminal has room for one line. */
function gapLines(gaps: readonly string[], { rows }: View): Line[] {
  const isCut = Number.isFinite(rows) && gaps.length > 1;
  const shown = isCut
    ? [`${gaps.length} parts, which menagerie doctor lists. The first is ${gaps[0]}`]
    : gaps;
  return shown.map((gap) => ({ text: `Not examined: ${gap}` }));
}

/** Lays out a sample: a summary, the problems, the servers, and as many clients as fit. */
export function screenOf(sample: TopSample, view: View): Line[] {
  const { members, clients, findings, gaps, unlisted } = sample;
  const head: Line[] = [
    { text: summaryOf(sample) },
    ...findings.flatMap((finding, at): Line[] => [
      { text: finding.title, style: "alert" },
      ...(at === 0 && finding.level === "bad" ? adviceLines(finding.advice, view) : []),
    ]),
    ...gapLines(gaps, view),
    { text: "" },
    ...table(SERVER_COLUMNS, members, view.columns),
    { text: "" },
    ...trafficLines(sample, view),
    ...unlisted.map((name) => ({ text: `${name} does not list its clients. Allow cons, or use --admin.` })),
  ];
  const value = ORDERS[view.order];
  const shown = clients
    .toSorted((a, b) => value(b) - value(a) || b.packets_received - a.packets_received)
    .slice(view.skipped, view.skipped + view.rows);
  return [...head, ...table(clientColumns(sample), shown, view.columns)]
    .slice(0, view.rows)
    .map((line) => ({ ...line, text: printable(line.text).slice(0, view.columns) }));
}

function summaryOf({ time, members, clients, unlisted }: TopSample): string {
  const serving = members.filter(({ zxid }) => zxid !== undefined);
  const { numbers, zxid = "-" } = serving.find(({ role }) => role === "leader") ?? serving[0] ?? {};
  return [
    new Date(time).toTimeString().slice(0, 8),
    `serving: ${serving.length} of ${members.length}`,
    `znodes: ${znodeCountOf(numbers) ?? "-"}`,
    `sessions: ${unlisted.length > 0 ? "-" : clients.length}`,
    `zxid: ${zxid}`,
  ].join("  ");
}

function clientColumns({ time, members, clients }: TopSample): Columns<ClientRow> {
  return {
    CLIENT: (row) => row.remote_socket_address,
    ...(clients.some(({ name }) => name) && { NAME: ({ name }: ClientRow) => name && clipped(name) }),
    SERVER: (row) => members.find(({ name }) => name === row.server)?.serverId ?? row.server,
    "REQ/S": (row) => row.perSecond,
    QUEUED: (row) => row.outstanding_requests,
    RECEIVED: (row) => row.packets_received,
    SESSION: ({ session_id: id }) => (/^-?\d+$/.test(id) ? hexOf(id) : id),
    "AGE S": (row) => Math.max(0, Math.round((time - row.established) / 1000)),
    "TIMEOUT MS": (row) => row.session_timeout,
  };
}

/** Columns that do not fit are left out as a whole, because a number that is cut off would mislead. */
function table<Row>(columns: Columns<Row>, rows: readonly Row[], widthMax: number): Line[] {
  const all = Object.entries(columns).map(([title, read]) => {
    const values = rows.map(read);
    const cells = [title, ...values.map((value) => printable(String(value ?? "-")))];
    return { cells, isText: values.some((value) => typeof value === "string") };
  });
  const lines = formatTable(
    all[0]!.cells.map((_, row) => all.map(({ cells }) => cells[row]!)),
    { rightAligned: all.flatMap(({ isText }, column) => (isText ? [] : column)), widthMax },
  );
  return lines.map((text, at) => ({ text, ...(at === 0 ? { style: "heading" } : {}) }));
}
