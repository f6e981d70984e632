import type { ComponentChildren } from "preact";
import type { SessionDetail, Wait } from "../../src/monitor/types.ts";
import { Card, Facts, Page } from "../components/layout.tsx";
import { PathLink, SessionLink, Text } from "../components/links.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { call } from "../state/api.ts";
import { hrefOf } from "../state/route.ts";
import { usePoll } from "../state/use-poll.ts";
import { about } from "../state/visitor.ts";
import { count, duration } from "../values/format.ts";

/** One session: what it owns, watches, waits for and holds up. */
export function SessionPage({ id }: { id: string }) {
  const polled = usePoll(() => call("session", { id }), 2000);
  const connection = polled.value?.summary.connection;
  return (
    <Page
      title="Session"
      note={
        <>
          <span class="path">
            <Text>{id}</Text>
          </span>
          {connection && ` from ${connection.address}, on ${connection.member}`}
        </>
      }
      actions={
        <>
          {about.value?.isEmbedded && (
            <a class="button" href={hrefOf("live", `/${id}`)}>
              Follow its changes
            </a>
          )}
          <a class="button" href={hrefOf("sessions")}>
            All sessions
          </a>
        </>
      }
    >
      <Loaded polled={polled}>
        {(detail) =>
          detail ? (
            <Detail detail={detail} />
          ) : (
            <div class="card">
              <Empty
                icon="sessions"
                title="No server lists this session"
                text="It has ended, or its server cannot be asked."
              />
            </div>
          )
        }
      </Loaded>
    </Page>
  );
}

function Detail({ detail }: { detail: SessionDetail }) {
  const { summary } = detail;
  const { connection } = summary;
  const waits = (list: readonly Wait[]) =>
    list.map(({ session, address, path }) => (
      <>
        <SessionLink id={session} address={address} /> <span class="muted">at</span> <PathLink path={path} />
      </>
    ));
  const links = (paths: readonly string[]) => paths.map((path) => <PathLink key={path} path={path} />);
  return (
    <>
      {connection ? (
        <Facts
          look="figures"
          facts={{
            Connected: duration(connection.connectedMs),
            "Idle at least": duration(connection.idleMs),
            Timeout: duration(connection.timeoutMs),
            "Packets sent": count(connection.packets),
            "Open requests": count(connection.outstanding),
          }}
        />
      ) : (
        <Notice tone="warn">
          No server that answers has a connection of this session. Its ephemerals stay until it expires.
        </Notice>
      )}
      <div class="pairs">
        <List
          title="Holds up"
          total={summary.ephemerals === null ? null : summary.holdsUp}
          none="Nobody waits for this session."
          items={waits(detail.holdsUp)}
        />
        <List
          title="Waits for"
          total={summary.ephemerals === null ? null : summary.waitsFor}
          none="It waits at no lock and no election."
          items={waits(detail.waitsFor)}
        />
        <List
          title="Ephemerals"
          total={summary.ephemerals}
          none="It owns no znodes."
          items={links(detail.ephemerals)}
        />
        <List
          title="Watches"
          total={summary.watches}
          none="It has no data watches. Servers do not list child watches."
          items={links(detail.watches)}
        />
      </div>
    </>
  );
}

function List({
  title,
  total,
  none,
  items,
}: {
  title: string;
  total: number | null;
  none: string;
  items: readonly ComponentChildren[];
}) {
  const hidden = (total ?? 0) - items.length;
  return (
    <Card title={title} note={count(total)}>
      <ul class="list">
        {items.map((item, index) => (
          <li key={index}>{item}</li>
        ))}
        {!total && <li class="muted">{total === null ? "The servers do not tell this." : none}</li>}
        {hidden > 0 && (
          <li class="muted">{count(hidden)} not shown, because of ACLs or the length of the list.</li>
        )}
      </ul>
    </Card>
  );
}
