import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import {
  type ClientLabel,
  type LimitedTraffic,
  type TrafficUsage,
  totalOf,
} from "../../src/admin/top-traffic.ts";
import type { Responses } from "../../src/dashboard/shared/api.ts";
import {
  clientKeyOf,
  DASHBOARD_LABEL,
  type TrafficClient,
} from "../../src/dashboard/shared/traffic-client.ts";
import { BlockButton } from "../components/block-button.tsx";
import { Badge, Card, Facts, Page } from "../components/layout.tsx";
import { Path, PathLink, SessionLink, Text } from "../components/links.tsx";
import { SortedTable, sortedBy, type TableSort } from "../components/sorted-table.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { call } from "../state/api.ts";
import type { BlockRequest, Outcome } from "../state/blocks.ts";
import { usePoll } from "../state/use-poll.ts";
import { bytes, count } from "../values/format.ts";
import { BlockDialog } from "./dialogs/block.tsx";
import { Problems, problemRate } from "./traffic-problems.tsx";

const ROWS_MAX = 10;
const tenths = (value: number): number => Math.round(value * 10) / 10;
const MEASURES: Readonly<Record<string, readonly [keyof TrafficUsage, (value: number) => string]>> = {
  "Requests/s": ["requests", (value) => count(tenths(value))],
  "Bytes/s": ["bytes", (value) => bytes(Math.round(value))],
  "Server time (estimated)": ["time_ms", (value) => `${count(tenths(value / 10))}%`],
};

/** The clients, sessions and paths that caused the most load. */
export function TrafficPage() {
  const polled = usePoll(() => call("traffic"), 3000);
  const outcome = useSignal<Outcome | null>(null);
  const report = (latest: Outcome) => (outcome.value = latest);
  const blocking = useSignal<BlockRequest | null>(null);
  const blockButton = (
    row: TrafficClient,
    { names, blocks }: Pick<Responses["traffic"], "names" | "blocks">,
  ) => {
    // An administrator gets the blocks of every row, except for those that are exempt.
    const own = blocks === undefined ? [] : blocks[clientKeyOf(row)];
    if (own === undefined || names[row.session ?? ""] === DASHBOARD_LABEL) return null;
    return (
      <BlockButton
        target={row}
        blocks={own}
        report={report}
        confirm={(request) => (blocking.value = request)}
      />
    );
  };
  return (
    <Page title="Traffic" note="The busiest clients and paths, averaged over the last minute">
      {outcome.value && (
        <div class="outcome">
          <Notice tone={outcome.value.tone}>{outcome.value.text}</Notice>
        </div>
      )}
      <Loaded polled={polled}>
        {({ total, clients, sessions, paths, missing, names, blocks, ...problems }) => (
          <>
            {missing.length > 0 && (
              <Notice tone="info">{`No traffic data from ${missing.join(", ")}. It requires a current Menagerie server with a reachable AdminServer.`}</Notice>
            )}
            <Facts
              look="figures"
              facts={{
                ...Object.fromEntries(
                  Object.entries(MEASURES).map(([label, [field, format]]) => [label, format(total[field])]),
                ),
                "Errors/s": problemRate(totalOf(problems.errors).requests),
              }}
            />
            <Problems problems={problems} />
            <Ranking
              subject="Session"
              rows={sessions}
              textOf={({ session, identity, address, port }) =>
                `${names[session] ?? identity} ${address}:${port}`.trim()
              }
              view={(row, text) => (
                <>
                  <SessionLink id={row.session} address={text} />
                  {blockButton(row, { names, blocks })}
                </>
              )}
            />
            <Ranking
              subject="Path"
              rows={paths}
              textOf={({ path }) => path}
              view={({ path }) => (path.endsWith("/*") ? <Path path={path} /> : <PathLink path={path} />)}
            />
            <Ranking
              subject="Client"
              rows={clients}
              textOf={({ address, identity }) => `${address} ${identity}`}
              view={(row, text) => (
                <>
                  <Text>{text}</Text>
                  <LimitMark client={row} limited={problems.limited} />
                  {blockButton(row, { names, blocks })}
                </>
              )}
            />
          </>
        )}
      </Loaded>
      {blocking.value && (
        <BlockDialog {...blocking.value} report={report} onClose={() => (blocking.value = null)} />
      )}
    </Page>
  );
}

/** Servers count limited requests for a client as a whole, so they do not tell which of its sessions is limited. */
function LimitMark({ client, limited }: { client: ClientLabel; limited: readonly LimitedTraffic[] }) {
  const isLimited = limited.some(
    ({ address, identity }) => address === client.address && identity === client.identity,
  );
  return isLimited ? (
    <>
      {" "}
      <Badge tone="warn">Limited</Badge>
    </>
  ) : null;
}

function Ranking<Row extends TrafficUsage>(props: {
  subject: string;
  rows: readonly Row[];
  textOf(row: Row): string;
  view(row: Row, text: string): ComponentChildren;
}) {
  const { subject, rows, textOf, view } = props;
  const sort = useSignal<TableSort>({ column: "Requests/s", isDescending: true });
  const keyOf = (row: Row, column: string) => (column === subject ? textOf(row) : row[MEASURES[column]![0]]);
  const title = `Top ${subject.toLowerCase()}s`;
  return (
    <Card title={title}>
      {rows.length === 0 ? (
        <Empty icon="traffic" title="No requests to show" />
      ) : (
        <div class="ranking">
          <SortedTable
            label={title}
            columns={[subject, ...Object.keys(MEASURES)]}
            numbersFrom={1}
            sort={sort}
          >
            {sortedBy(rows, sort.value, keyOf)
              .slice(0, ROWS_MAX)
              .map((row) => (
                <tr key={textOf(row)}>
                  <td>{view(row, textOf(row))}</td>
                  {Object.entries(MEASURES).map(([label, [field, format]]) => (
                    <td key={label} class="number" data-label={label}>
                      {format(row[field])}
                    </td>
                  ))}
                </tr>
              ))}
          </SortedTable>
        </div>
      )}
    </Card>
  );
}
