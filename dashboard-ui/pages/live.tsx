import { type Signal, signal, useSignal, useSignalEffect } from "@preact/signals";
import { useRef } from "preact/hooks";
import type { ZnodeChange } from "../../src/dashboard/shared/api.ts";
import { Choice, CopyButton, Filter } from "../components/controls.tsx";
import { Badge, Card, Page, Table, type Tone } from "../components/layout.tsx";
import { Path, PathLink, SessionLink, Text } from "../components/links.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { call, token } from "../state/api.ts";
import { route } from "../state/route.ts";
import { remember, remembered } from "../state/storage.ts";
import { useAddresses } from "../state/use-addresses.ts";
import { usePoll } from "../state/use-poll.ts";
import { about, pageKey } from "../state/visitor.ts";
import { changeValueText } from "../values/change-value.ts";
import { count, DASH, plural, timeOfDay } from "../values/format.ts";
import { isAtOrBelow, matchesPath } from "../values/path-filter.ts";
import { visible } from "../values/visible.ts";

const KEPT_MAX = 5000;
const SHOWN_MAX = 200;
const COLLECTIONS_MAX = 10;
const KINDS: Record<ZnodeChange["kind"], readonly [label: string, tone: Tone]> = {
  created: ["Created", "good"],
  dataChanged: ["Changed", "info"],
  deleted: ["Deleted", "bad"],
  aclChanged: ["ACL", "warn"],
};

type Entry = ZnodeChange & { readonly number: number };

interface Feed {
  /** Newest first. */
  readonly entries: readonly Entry[];
  readonly total: number;
  readonly cursor?: number;
  readonly gapTime?: number | undefined;
  readonly hidesOlder?: true | undefined;
}

/** Where the page's last feed ended. A new sign-in starts a new feed, which must still report what it has missed. */
let lastCursor: number | undefined;

/** What a page has collected. It outlasts a visit to another page, after which the feed continues at its cursor. */
interface Collection {
  feed: Feed;
  readonly paused: Signal<Feed | undefined>;
  /** The servers forget the name of a session that has ended. */
  addresses: Readonly<Record<string, string>>;
}

/** By the session that the page is about, the most recently used last. They all belong to one sign-in. */
const collections = new Map<string, Collection>();
let collector = "";

function collectionOf(session: string, user: string): Collection {
  const visitor = `${pageKey.value} ${token.value} ${user}`;
  // Only the previous user may have been allowed to read those changes.
  if (visitor !== collector) collections.clear();
  collector = visitor;
  const collection = collections.get(session) ?? {
    feed: { entries: [], total: 0 },
    paused: signal<Feed | undefined>(undefined),
    addresses: {},
  };
  collections.delete(session);
  collections.set(session, collection);
  if (collections.size > COLLECTIONS_MAX) collections.delete(collections.keys().next().value!);
  return collection;
}

/**
 * Adds new changes to a feed. Entries that match the filter are kept longer, so that a busy tree does not push them out.
 */
async function extended(feed: Feed, matches: (change: ZnodeChange) => boolean): Promise<Feed> {
  const page = await call("changes", { after: feed.cursor, values: "include" });
  const { changes, cursor, hasGap, hidesOlder = feed.hidesOlder } = page;
  const news = changes.map((change, index) => ({ ...change, number: feed.total + index })).reverse();
  const entries = [...news, ...feed.entries].filter((entry, index) => index < KEPT_MAX / 2 || matches(entry));
  const hasMissed =
    feed.cursor === undefined
      ? lastCursor !== undefined && (await call("changes", { after: lastCursor })).hasGap
      : hasGap;
  const gapTime = hasMissed ? Date.now() : feed.gapTime;
  lastCursor = cursor;
  return {
    entries: entries.slice(0, KEPT_MAX),
    total: feed.total + news.length,
    cursor,
    gapTime,
    hidesOlder,
  };
}

/** A filter that the tab keeps while the visitor is on another page. */
function useKeptFilter(key: string, initial: string): Signal<string> {
  const filter = useSignal(remembered("sessionStorage", key) ?? initial);
  useSignalEffect(() => remember("sessionStorage", key, filter.value));
  return filter;
}

/** Changes as they commit. */
export function LivePage() {
  const session = route.value.path.slice(1);
  // The page stays when a sign-in ends by itself, but whoever signs in next may be another user.
  const user = useRef("");
  user.current = about.value?.operator?.user ?? user.current;
  return <LiveFeed key={`${session} ${user.current}`} session={session} user={user.current} />;
}

function LiveFeed({ session, user }: { session: string; user: string }) {
  // The changes of one session have filters of their own, so that a forgotten one hides nothing on the other page.
  const path = useKeptFilter(`live.path.${session}`, "");
  const client = useKeptFilter(`live.client.${session}`, session);
  const kind = useKeptFilter(`live.kind.${session}`, "All");
  const collection = collectionOf(session, user);
  const { paused } = collection;
  const muted = useSignal<readonly string[]>(JSON.parse(remembered("sessionStorage", "muted") ?? "[]"));
  const setMuted = (paths: readonly string[]): void => {
    muted.value = paths;
    remember("sessionStorage", "muted", JSON.stringify(paths));
  };
  const knowsClients = about.value?.isEmbedded === true;
  const polled = usePoll<Feed>((feed) => extended(feed ?? collection.feed, matches), 500);
  collection.feed = polled.value ?? collection.feed;
  const { entries } = paused.value ?? collection.feed;
  const sessions = new Set(entries.map(({ session }) => session));
  const labels = Object.entries({ ...collection.addresses, ...useAddresses([...sessions]) });
  const addresses = Object.fromEntries(labels.filter(([id]) => sessions.has(id)));
  collection.addresses = addresses;
  const matches = (change: ZnodeChange): boolean =>
    !muted.value.some((each) => isAtOrBelow(change.path, each)) &&
    matchesPath(change.path, path.value) &&
    `${change.session} ${addresses[change.session ?? ""] ?? ""}`.includes(client.value.trim()) &&
    ["All", KINDS[change.kind][0]].includes(kind.value);
  const found = entries.filter(matches);
  const actions = (
    <>
      <button
        type="button"
        class={paused.value ? "primary" : ""}
        onClick={() => (paused.value = paused.value ? undefined : polled.value)}
      >
        {paused.value ? "Resume" : "Pause"}
      </button>
      <CopyButton text={() => found.map(lineOf).join("")} />
    </>
  );
  return (
    <Page title="Live" note="Changes as they commit">
      <div class="toolbar">
        <Filter label="Filter by path" text={path} />
        {knowsClients && <Filter label="Filter by client" text={client} />}
        <Choice
          label="Kind of change"
          options={["All", "Created", "Changed", "Deleted", ...(knowsClients ? ["ACL"] : [])]}
          value={kind.value}
          onChange={(value) => (kind.value = value)}
        />
      </div>
      {muted.value.length > 0 && (
        <section class="muted-paths" aria-label="Muted paths">
          <span class="muted">Muted, with their subtrees:</span>
          {muted.value.map((each) => (
            <button
              key={each}
              type="button"
              aria-label={`Unmute ${visible(each)}`}
              onClick={() => setMuted(muted.value.filter((other) => other !== each))}
            >
              <Path path={each} /> ×
            </button>
          ))}
        </section>
      )}
      <Loaded polled={polled}>
        {({ total, gapTime, hidesOlder }) => (
          <>
            {hidesOlder && (
              <p class="hint">Older changes are not shown. To see them, sign in as an administrator.</p>
            )}
            {gapTime && (
              <Notice tone="warn">{`Changes before ${timeOfDay(gapTime)} may be missing: they arrived too fast, the server restarted, or this page was not shown.`}</Notice>
            )}
            <Card
              title="Changes"
              actions={actions}
              note={
                paused.value
                  ? `paused, ${plural(total - paused.value.total, "new change")}`
                  : `${found.length > SHOWN_MAX ? `the latest ${SHOWN_MAX} of ` : ""}${count(found.length)}`
              }
            >
              {found.length > 0 ? (
                <Entries
                  entries={found}
                  addresses={knowsClients ? addresses : undefined}
                  onMute={(each) => setMuted([...muted.value, each])}
                />
              ) : (
                <Empty
                  icon="live"
                  title="Waiting for changes"
                  text={
                    total > 0
                      ? "No change matches the filters. A path that begins with / must name a whole znode, and includes its subtree."
                      : "Every change to a znode that you may read appears here."
                  }
                />
              )}
            </Card>
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Entries({
  entries,
  addresses,
  onMute,
}: {
  onMute(path: string): void;
  entries: readonly Entry[];
  addresses: Readonly<Record<string, string>> | undefined;
}) {
  return (
    <div class="feed">
      <Table
        label="Changes"
        columns={["Time", "Kind", "Path", "Value", ...(addresses ? ["Client"] : []), "Zxid", "Action"]}
      >
        {entries.slice(0, SHOWN_MAX).map(({ number, time, kind, path, session, zxid }, index) => (
          <tr key={number}>
            <td class="id muted">
              {timeOfDay(time)}.{String(time % 1000).padStart(3, "0")}
            </td>
            <td>
              <Badge tone={KINDS[kind][1]}>{KINDS[kind][0]}</Badge>
            </td>
            <td class="grow">
              <PathLink path={path} />
            </td>
            <td class="value path" title={visible(changeValueText(entries[index]!))}>
              <Text>{changeValueText(entries[index]!)}</Text>
            </td>
            {addresses && (
              <td>
                <SessionLink id={session} address={addresses[session ?? ""]} />
              </td>
            )}
            <td class="id muted zxid">{zxid ?? DASH}</td>
            <td>
              <button type="button" aria-label={`Mute ${visible(path)}`} onClick={() => onMute(path)}>
                Mute
              </button>
            </td>
          </tr>
        ))}
      </Table>
    </div>
  );
}

function lineOf({ time, kind, path, session, zxid }: ZnodeChange): string {
  return `${[new Date(time).toISOString(), kind, visible(path), session, zxid].join("\t")}\n`;
}
