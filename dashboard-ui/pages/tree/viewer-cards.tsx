import { useMemo } from "preact/hooks";
import { Badge, Card, Table } from "../../components/layout.tsx";
import { SessionLink, Text } from "../../components/links.tsx";
import { Notice } from "../../components/states.tsx";
import { hrefOf } from "../../state/route.ts";
import { useAddresses } from "../../state/use-addresses.ts";
import { usePoll } from "../../state/use-poll.ts";
import { DASH } from "../../values/format.ts";
import { VIEWERS } from "../../viewers/index.ts";
import type { Cell, Place, Viewer } from "../../viewers/viewer.ts";
import { viewerReader } from "./viewer-reader.ts";

/** A card for each face that recognises this znode. */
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

function ViewerCard({ viewer, place }: { viewer: Viewer; place: Place }) {
  const { value: table, failure } = usePoll(async () => viewer.load(place, viewerReader), 4000, [place]);
  const addresses = useAddresses(
    table?.rows.flat().map((cell) => (typeof cell === "object" && "session" in cell ? cell.session : null)) ??
      [],
  );
  if (failure && !["OFFLINE", "UNAVAILABLE"].includes(failure.code))
    return (
      <Notice tone="info">{`This looks like "${viewer.title}" but cannot be shown as such: ${failure.message}`}</Notice>
    );
  if (!table?.rows.length) return null;
  return (
    <Card title={viewer.title} note={table.summary}>
      <Table label={viewer.title} columns={table.columns}>
        {table.rows.map((row, index) => (
          <tr key={index} class="viewer">
            {row.map((cell, column) => (
              <td key={column} data-label={table.columns[column]}>
                <CellView cell={cell} addresses={addresses} />
              </td>
            ))}
          </tr>
        ))}
      </Table>
      {table.total > table.rows.length && (
        <p class="card-foot">This table is not complete. The tree has all znodes that you may read.</p>
      )}
    </Card>
  );
}

function CellView({ cell, addresses }: { cell: Cell; addresses: Readonly<Record<string, string>> }) {
  if (typeof cell === "string") return <Text>{cell || DASH}</Text>;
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
