import { useSignal } from "@preact/signals";
import type { SessionSummary } from "../../src/monitor/types.ts";
import { Filter } from "../components/controls.tsx";
import { Badge, Card, Page, Table } from "../components/layout.tsx";
import { SessionLink } from "../components/links.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { call } from "../state/api.ts";
import { route } from "../state/route.ts";
import { usePoll } from "../state/use-poll.ts";
import { count, DASH, duration } from "../values/format.ts";
import { SessionPage } from "./session.tsx";

const COLUMNS = ["Session", "State", "From", "Server", "Connected", "Idle at least", "Ephemerals", "Watches"];

/** The list of sessions, or the session that the route names. */
export function SessionsPage() {
  const id = route.value.path.slice(1);
  return id === "" ? <SessionList /> : <SessionPage key={id} id={id} />;
}

function SessionList() {
  const filter = useSignal("");
  const polled = usePoll(() => call("sessions", { filter: filter.value.trim() }), 3000, [filter.value]);
  return (
    <Page
      title="Sessions"
      note="Who is connected, and who waits for whom"
      actions={<Filter label="Filter by id, address or server" text={filter} />}
    >
      <Loaded polled={polled}>
        {({ sessions, total, notes }) => (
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
                  : count(total)
              }
            >
              {total === 0 ? (
                <Empty
                  icon="sessions"
                  title="No sessions to show"
                  text={
                    filter.value ? "No session matches the filter." : "Clients appear here when they connect."
                  }
                />
              ) : (
                <Table label="Sessions" columns={COLUMNS} numbersFrom={4}>
                  {sessions.map((session) => (
                    <Row key={session.id} session={session} />
                  ))}
                </Table>
              )}
            </Card>
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Row({ session }: { session: SessionSummary }) {
  const { connection, holdsUp, waitsFor } = session;
  return (
    <tr class="nowrap">
      <td>
        <SessionLink id={session.id} />
      </td>
      <td>
        {holdsUp > 0 && <Badge tone="warn">Holds up {count(holdsUp)}</Badge>}
        {waitsFor > 0 && <Badge tone="info">Waiting</Badge>}
        {connection === null && <Badge tone="bad">No connection seen</Badge>}
        {connection && holdsUp + waitsFor === 0 && (
          <Badge tone="plain">{session.isDashboard ? "This dashboard" : "Connected"}</Badge>
        )}
      </td>
      <td class="id" data-label="From">
        {connection?.address ?? DASH}
      </td>
      <td data-label="On">{connection?.member ?? DASH}</td>
      <td class="number" data-label="Connected">
        {duration(connection?.connectedMs)}
      </td>
      <td class="number" data-label="Idle at least">
        {duration(connection?.idleMs)}
      </td>
      <td class="number" data-label="Ephemerals">
        {count(session.ephemerals)}
      </td>
      <td class="number" data-label="Watches">
        {count(session.watches)}
      </td>
    </tr>
  );
}
