import { useSignal, useSignalEffect } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { PATHS_MAX, TABLE_PAGE_SIZE } from "../../src/dashboard/shared/api.ts";
import { call } from "../state/api.ts";
import { hrefOf } from "../state/route.ts";
import { useAddresses } from "../state/use-addresses.ts";
import { usePoll } from "../state/use-poll.ts";
import { count, DASH, duration } from "../values/format.ts";
import { visibleStart } from "../values/visible.ts";
import { type Cell, markDisconnected, sessionOf, type ViewerTable } from "../viewers/viewer.ts";
import { Badge, Card } from "./layout.tsx";
import { SessionLink, Text } from "./links.tsx";
import { lastPageOf, Pager } from "./pager.tsx";
import { SortedTable, sortedBy, type TableSort } from "./sorted-table.tsx";
import { Empty, Loading } from "./states.tsx";

type Addresses = Readonly<Record<string, string>>;

/** Longer text may break anywhere, and shorter text at most between its words. */
const SHORT_LENGTH_MAX = 24;
const TEXT_LENGTH_MAX = 1000;

const sessionsOf = (rows: ViewerTable["rows"]): string[] => [
  ...new Set(rows.flatMap((row) => row.flatMap((cell) => sessionOf(cell) ?? []))),
];

/** A row is identified by its first link, so that a focused link never comes to stand for another row. */
function keyed(rows: ViewerTable["rows"]) {
  const seen = new Map<unknown, number>();
  return rows.map((row) => {
    const paths = row.flatMap((cell) => (typeof cell === "object" && "path" in cell ? cell.path : []));
    const name = paths[0] ?? sessionsOf([row])[0];
    seen.set(name, (seen.get(name) ?? 0) + 1);
    return { key: `${seen.get(name)} ${name}`, row };
  });
}

/** The place of a table that is still loading. */
export function LoadingCard() {
  return (
    <div class="card">
      <Loading />
    </div>
  );
}

/** A table that is sorted over all its rows, and shown in pages. */
export function TableCard(props: { title: string; table: ViewerTable; actions?: ComponentChildren }) {
  const { title, table } = props;
  const sort = useSignal<TableSort | undefined>(undefined);
  const wanted = useSignal(1);
  useSignalEffect(() => {
    if (sort.value) wanted.value = 1;
  });
  const all = useMemo(() => sessionsOf(table.rows), [table]);
  const hasFewSessions = all.length <= PATHS_MAX;
  const allAddresses = useAddresses(hasFewSessions ? all : []);
  const sorted = useMemo(
    () =>
      sortedBy(table.rows, sort.value, (row, column) =>
        sortKeyOf(row[table.columns.indexOf(column)] ?? "", allAddresses),
      ),
    [table, sort.value, allAddresses],
  );
  const page = Math.min(wanted.value, lastPageOf(sorted.length));
  const shown = sorted.slice((page - 1) * TABLE_PAGE_SIZE, page * TABLE_PAGE_SIZE);
  const ids = hasFewSessions ? all : sessionsOf(shown);
  const addresses = { ...useAddresses(hasFewSessions ? [] : ids), ...allAddresses };
  const disconnected = usePoll(
    async () => (ids.length === 0 ? undefined : call("disconnected", { ids })),
    2000,
    [ids.length > 0, page],
  );
  return (
    <Card title={title} note={table.summary} actions={props.actions}>
      {shown.length === 0 ? (
        <Empty icon="info" title={table.empty ?? "None"} />
      ) : (
        <SortedTable label={title} columns={table.columns} sort={sort}>
          {keyed(shown).map(({ key, row }) => (
            <tr key={key} class="viewer">
              <Cells
                columns={table.columns}
                row={markDisconnected(row, disconnected.value)}
                addresses={addresses}
              />
            </tr>
          ))}
        </SortedTable>
      )}
      <Pager page={page} rows={sorted.length} onChange={(next) => (wanted.value = next)} />
      {table.total > table.rows.length && (
        <p class="card-foot">
          {`The table and its order cover ${count(table.rows.length)} of ${count(table.total)} rows. The tree has all znodes that you may read.`}
        </p>
      )}
    </Card>
  );
}

/** The cells of one row. */
export function Cells(props: { columns: readonly string[]; row: readonly Cell[]; addresses?: Addresses }) {
  const { columns, row, addresses = {} } = props;
  return (
    <>
      {row.map((cell, column) => (
        <td key={column} class={widthOf(cell)} data-label={columns[column]}>
          <CellView cell={cell} addresses={addresses} />
        </td>
      ))}
    </>
  );
}

function widthOf(cell: Cell): string {
  const text = typeof cell === "string" ? cell : "text" in cell ? cell.text : "";
  if (text.length > SHORT_LENGTH_MAX || sessionOf(cell) !== null) return "long";
  return text.length > SHORT_LENGTH_MAX / 2 && text.includes(" ") ? "words" : "short";
}

function sortKeyOf(cell: Cell, addresses: Addresses): string | number {
  if (typeof cell === "string") return /^[\d,]+$/.test(cell) ? Number(cell.replaceAll(",", "")) : cell;
  if ("since" in cell) return -cell.since;
  if ("order" in cell && cell.order !== undefined) return cell.order;
  return "session" in cell ? (addresses[cell.session ?? ""] ?? cell.session ?? "") : cell.text;
}

function CellView({ cell, addresses }: { cell: Cell; addresses: Addresses }) {
  if (typeof cell === "string") return <bdi>{visibleStart(cell, TEXT_LENGTH_MAX) || DASH}</bdi>;
  if ("since" in cell) return <>{duration(Date.now() - cell.since)} ago</>;
  if ("session" in cell) return <SessionLink id={cell.session} address={addresses[cell.session ?? ""]} />;
  const text = <Text>{cell.text}</Text>;
  if ("path" in cell) return <a href={hrefOf(cell.page ?? "tree", cell.path)}>{text}</a>;
  return "tone" in cell ? <Badge tone={cell.tone}>{text}</Badge> : text;
}
