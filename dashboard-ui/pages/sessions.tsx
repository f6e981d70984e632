import { useSignal } from "@preact/signals";
import type { SessionColumn, SessionSummary } from "../../src/monitor/types.ts";
import { Filter } from "../components/controls.tsx";
import { Badge, Card, Page } from "../components/layout.tsx";
import { SessionLink, Text } from "../components/links.tsx";
import { SortedTable, type TableSort } from "../components/sorted-table.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { call } from "../state/api.ts";
import { route } from "../state/route.ts";
import { usePoll } from "../state/use-poll.ts";
import { count, DASH, duration } from "../values/format.ts";
import { idleTime } from "../values/idle-time.ts";
import { SessionPage } from "./session.tsx";

const ORDERS: Readonly<Record<string, SessionColumn>> = {
  Session: "name",
  State: "state",
  Address: "address",
  Server: "server",
  "Requests/s": "rate",
  Connected: "connected",
  Idle: "idle",
  Ephemerals: "ephemerals",
  Watches: "watches",
};

/** The list of sessions, or the session that the route names. */
export function SessionsPage() {
  const id = route.value.path.slice(1);
  return id === "" ? <SessionList /> : <SessionPage key={id} id={id} />;
}

function SessionList() {
  const filter = useSignal("");
  const sort = useSignal<TableSort>({ column: "State", isDescending: true });
  const { column, isDescending } = sort.value;
  const polled = usePoll(
    () =>
      call("sessions", {
        filter: filter.value.trim(),
        order: ORDERS[column],
        direction: isDescending ? "descending" : "ascending",
      }),
    3000,
    [filter.value, sort.value],
  );
  return (
    <Page
      title="Sessions"
      note="Connected clients and their locks"
      actions={<Filter label="Filter sessions" text={filter} />}
    >
      <Loaded polled={polled}>
        {({ sessions, total, isListed, notes }) => (
          <>
            {notes.map((note) => (
              <Notice key={note} tone="info">
                {note}
              </Notice>
            ))}
            <Card
              title="Clients"
              note={
                sessions.length < total
                  ? `the first ${sessions.length} of ${count(total)}; use the filter`
                  : isListed && count(total)
              }
            >
              {total === 0 && !isListed ? (
                <Empty
                  icon="sessions"
                  title="Sessions cannot be listed"
                  text="No server has reported its clients."
                />
              ) : total === 0 ? (
                <Empty
                  icon="sessions"
                  title="No sessions"
                  text={
                    filter.value ? "No session matches the filter." : "Clients appear here when they connect."
                  }
                />
              ) : (
                <div class="session-list">
                  <SortedTable label="Sessions" columns={Object.keys(ORDERS)} numbersFrom={4} sort={sort}>
                    {sessions.map((session) => (
                      <Row key={session.id} session={session} />
                    ))}
                  </SortedTable>
                </div>
              )}
            </Card>
          </>
        )}
      </Loaded>
    </Page>
  );
}

function State({ session }: { session: SessionSummary }) {
  const { connection, holdsUp, waitsFor, leads, standsBy, isDisconnected } = session;
  if (holdsUp + waitsFor + leads + standsBy > 0 || isDisconnected)
    return (
      <>
        {leads > 0 && <Badge tone="good">Leader</Badge>}
        {standsBy > 0 && <Badge tone="plain">Standby</Badge>}
        {holdsUp > 0 && <Badge tone="warn">Blocking {count(holdsUp)}</Badge>}
        {waitsFor > 0 && <Badge tone="info">Waiting</Badge>}
        {isDisconnected && <Badge tone="bad">Disconnected</Badge>}
      </>
    );
  return (
    <Badge tone="plain">
      {session.isDashboard ? "This dashboard" : connection ? "Connected" : "Unknown"}
    </Badge>
  );
}

function Row({ session }: { session: SessionSummary }) {
  const { connection, name } = session;
  const numbers = {
    "Requests/s": count(connection?.requestsPerS && Math.round(connection.requestsPerS * 10) / 10),
    Connected: duration(connection?.connectedMs),
    Idle: idleTime(connection),
    Ephemerals: count(session.ephemerals),
    Watches: count(session.watches),
  };
  return (
    <tr class="nowrap">
      <td>
        {name && (
          <div>
            <Text>{name}</Text>
          </div>
        )}
        <SessionLink id={session.id} />
      </td>
      <td>
        <State session={session} />
      </td>
      <td class="id" data-label="From">
        {(connection ?? session.lastConnection)?.address ?? DASH}
      </td>
      <td data-label="On">{connection?.member ?? DASH}</td>
      {Object.entries(numbers).map(([label, text]) => (
        <td key={label} class="number" data-label={label}>
          {text}
        </td>
      ))}
    </tr>
  );
}
