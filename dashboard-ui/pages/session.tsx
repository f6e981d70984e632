import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { SessionDetail, SessionSummary, Wait } from "../../src/monitor/types.ts";
import { Badge, Card, Facts, Page } from "../components/layout.tsx";
import { PathLink, SessionLink, Text } from "../components/links.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { call } from "../state/api.ts";
import { hrefOf } from "../state/route.ts";
import { usePoll } from "../state/use-poll.ts";
import { about, mayWrite } from "../state/visitor.ts";
import { count, duration } from "../values/format.ts";
import { idleTime } from "../values/idle-time.ts";
import { visibleStart } from "../values/visible.ts";
import { EndSessionDialog } from "./dialogs/end-session.tsx";

/** One session: what it owns, watches, waits for and blocks. */
export function SessionPage({ id }: { id: string }) {
  const polled = usePoll(() => call("session", { id }), 2000);
  const summary = polled.value?.summary;
  const connection = summary?.connection ?? summary?.lastConnection;
  const ending = useSignal<SessionSummary | undefined>(undefined);
  const hasEnded = useSignal(false);
  return (
    <Page
      title={visibleStart(summary?.name ?? "Session")}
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
              Live changes
            </a>
          )}
          <a class="button" href={hrefOf("sessions")}>
            All sessions
          </a>
          {summary &&
            !hasEnded.value &&
            !summary.isDashboard &&
            mayWrite.value &&
            about.value?.isEmbedded && (
              <button type="button" class="danger" onClick={() => (ending.value = summary)}>
                End session
              </button>
            )}
        </>
      }
    >
      <Loaded polled={polled}>
        {(detail) =>
          hasEnded.value ? (
            <Notice tone="good">You have ended this session. Its ephemeral znodes are deleted.</Notice>
          ) : detail ? (
            <Detail detail={detail} />
          ) : (
            <div class="card">
              <Empty
                icon="sessions"
                title="Session not found"
                text="It has ended, or its server is unreachable."
              />
            </div>
          )
        }
      </Loaded>
      {ending.value && (
        <EndSessionDialog
          session={ending.value}
          onEnded={() => (hasEnded.value = true)}
          onClose={() => (ending.value = undefined)}
        />
      )}
    </Page>
  );
}

function Detail({ detail }: { detail: SessionDetail }) {
  const { summary } = detail;
  const { connection, lastConnection } = summary;
  const expiry = lastConnection ? `, about ${duration(lastConnection.timeoutMs)} after its last packet` : "";
  const waits = (list: readonly Wait[]) =>
    list.map(({ session, name, address, path }) => (
      <li key={`${session} ${path}`}>
        <SessionLink id={session} address={name ? `${name} (${address ?? session})` : address} />{" "}
        <span class="muted">at</span> <PathLink path={path} />
      </li>
    ));
  const links = (paths: readonly string[]) =>
    paths.map((path) => (
      <li key={path}>
        <PathLink path={path} />
      </li>
    ));
  return (
    <>
      {connection ? (
        <Facts
          look="figures"
          facts={{
            Connected: duration(connection.connectedMs),
            "Idle (pings excluded)": idleTime(connection),
            Timeout: duration(connection.timeoutMs),
            "Packets sent": count(connection.packets),
            "Queued requests": count(connection.outstanding),
          }}
        />
      ) : (
        <Notice tone={summary.isDisconnected ? "warn" : "info"}>
          {summary.isDisconnected
            ? `This session is disconnected. Its ephemerals remain until it expires${expiry}.`
            : "This session may be connected to a server whose connections cannot be listed."}
        </Notice>
      )}
      <div class="pairs">
        <List
          title="Blocking"
          total={summary.ephemerals === null ? null : summary.holdsUp}
          none="No session is waiting for its locks or permits."
          items={waits(detail.holdsUp)}
        />
        <List
          title="Waiting for"
          total={summary.ephemerals === null ? null : summary.waitsFor}
          none="Not waiting for any lock or semaphore."
          items={waits(detail.waitsFor)}
        />
        <List
          title="Ephemerals"
          total={summary.ephemerals}
          none="No ephemeral znodes."
          items={links(detail.ephemerals)}
        />
        <List
          title="Watches"
          total={summary.watches}
          none="No data watches. Servers do not list child watches."
          items={links(detail.watches)}
        />
        {summary.leads + summary.standsBy > 0 && (
          <List
            title="Elections"
            total={summary.leads + summary.standsBy}
            none=""
            items={detail.elections.map(({ path, isLeader }) => (
              <li key={path}>
                <Badge tone={isLeader ? "good" : "plain"}>{isLeader ? "Leader" : "Standby"}</Badge>{" "}
                <PathLink path={path} />
              </li>
            ))}
          />
        )}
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
        {items}
        {!total && <li class="muted">{total === null ? "Not reported by the servers." : none}</li>}
        {hidden > 0 && (
          <li class="muted">{count(hidden)} not shown, because of ACLs or the length of the list.</li>
        )}
      </ul>
    </Card>
  );
}
