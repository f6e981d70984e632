import { useSignal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { PATHS_MAX } from "../../../src/dashboard/shared/api.ts";
import { Badge, Card } from "../../components/layout.tsx";
import { SessionLink, Text } from "../../components/links.tsx";
import { SortedTable, sortedBy, type TableSort } from "../../components/sorted-table.tsx";
import { Notice } from "../../components/states.tsx";
import { call } from "../../state/api.ts";
import { hrefOf } from "../../state/route.ts";
import { useAddresses } from "../../state/use-addresses.ts";
import { usePoll } from "../../state/use-poll.ts";
import { DASH, duration } from "../../values/format.ts";
import { VIEWERS } from "../../viewers/index.ts";
import {
  type Cell,
  markDisconnected,
  sessionOf,
  type ViewedZnode,
  type ZnodeViewer,
} from "../../viewers/viewer.ts";
import { viewerReader } from "./viewer-reader.ts";

/** A card for each viewer that recognises this znode. */
export function ViewerCards({ path, names }: { path: string; names: readonly string[] | undefined }) {
  const place = useMemo(() => ({ path, children: names ?? [] }), [path, names]);
  const viewers = useMemo(() => VIEWERS.filter((viewer) => viewer.matches(place)), [place]);
  return (
    <>
      {viewers.map((viewer) => (
        <ViewerCard key={viewer.title} viewer={viewer} place={place} />
      ))}
    </>
  );
}

function ViewerCard({ viewer, place }: { viewer: ZnodeViewer; place: ViewedZnode }) {
  const { value: table, failure } = usePoll(
    async () => viewer.load(place, viewerReader),
    viewer.intervalMs ?? 4000,
    [place],
  );
  const sort = useSignal<TableSort | undefined>(undefined);
  const ids = [...new Set(table?.rows.flat().flatMap((cell) => sessionOf(cell) ?? []))].slice(0, PATHS_MAX);
  const addresses = useAddresses(ids);
  const disconnected = usePoll(
    async () => (ids.length === 0 ? undefined : call("disconnected", { ids })),
    2000,
    [ids.length > 0],
  );
  if (failure && !["OFFLINE", "UNAVAILABLE"].includes(failure.code))
    return <Notice tone="info">{`Cannot show "${viewer.title}": ${failure.message}`}</Notice>;
  if (!table?.rows.length) return null;
  const rows = table.rows.map((row) => markDisconnected(row, disconnected.value));
  return (
    <Card title={viewer.title} note={table.summary}>
      <SortedTable label={viewer.title} columns={table.columns} sort={sort}>
        {sortedBy(rows, sort.value, (row, column) =>
          sortKeyOf(row[table.columns.indexOf(column)] ?? "", addresses),
        ).map((row, index) => (
          <tr key={index} class="viewer">
            {row.map((cell, column) => (
              <td key={column} data-label={table.columns[column]}>
                <CellView cell={cell} addresses={addresses} />
              </td>
            ))}
          </tr>
        ))}
      </SortedTable>
      {table.total > table.rows.length && (
        <p class="card-foot">Not all rows are shown. The tree has all znodes that you may read.</p>
      )}
    </Card>
  );
}

function sortKeyOf(cell: Cell, addresses: Readonly<Record<string, string>>): string | number {
  if (typeof cell === "string") return /^[\d,]+$/.test(cell) ? Number(cell.replaceAll(",", "")) : cell;
  if ("since" in cell) return -cell.since;
  return "session" in cell ? (addresses[cell.session ?? ""] ?? cell.session ?? "") : cell.text;
}

function CellView({ cell, addresses }: { cell: Cell; addresses: Readonly<Record<string, string>> }) {
  if (typeof cell === "string") return <Text>{cell || DASH}</Text>;
  if ("since" in cell) return <>{duration(Date.now() - cell.since)} ago</>;
  if ("session" in cell) return <SessionLink id={cell.session} address={addresses[cell.session ?? ""]} />;
  if ("path" in cell)
    return (
      <a href={hrefOf("tree", cell.path)}>
        <Text>{cell.text}</Text>
      </a>
    );
  return (
    <Badge tone={cell.tone}>
      <Text>{cell.text}</Text>
    </Badge>
  );
}
