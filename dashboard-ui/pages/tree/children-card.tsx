import { useSignal } from "@preact/signals";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { Failure, Responses, ZnodeStat } from "../../../src/dashboard/shared/api.ts";
import { decodedName } from "../../../src/dashboard/shared/child-names.ts";
import { Filter } from "../../components/controls.tsx";
import { Card, Scroller } from "../../components/layout.tsx";
import { SessionLink, Text } from "../../components/links.tsx";
import { Loading, Notice } from "../../components/states.tsx";
import { call, failureOf } from "../../state/api.ts";
import { hrefOf } from "../../state/route.ts";
import { useAddresses } from "../../state/use-addresses.ts";
import { usePoll } from "../../state/use-poll.ts";
import { about } from "../../state/visitor.ts";
import { bytes, count, dateAndTime, duration, plural } from "../../values/format.ts";
import { childOf } from "../../values/paths.ts";
import { visibleStart } from "../../values/visible.ts";
import { type ChildRange, loadRange, PATH_LENGTH_MAX, type SortColumn, sortedBy } from "./child-range.ts";
import { useSettled } from "./use-settled.ts";

const PAGE_ROWS = 50;
/** Up to this many children the list follows changes. A longer one is reloaded on request. */
const FOLLOWED_MAX = 1000;
/** Apache's servers have no pages and send all names at once, so more than this are only listed on request. */
const UNPAGED_MAX = 50_000;
const COLUMNS: readonly SortColumn[] = ["Name", "Size", "Age", "Owner"];

/** Where a range begins: its cursor, and how many rows come before it. */
interface Start {
  readonly cursor: string | undefined;
  readonly offset: number;
}

/** The children of a znode as a table. */
export function ChildrenCard({ path, stat }: { path: string; stat: ZnodeStat }) {
  const typed = useSignal("");
  const isWanted = useSignal(stat.numChildren <= UNPAGED_MAX);
  const filter = useSettled(typed.value.trim(), 250);
  const [order, setOrder] = useState<Order>({ column: "Name", isDescending: false });
  const isShown = isWanted.value || about.value?.isEmbedded;
  const actions = isShown ? (
    <Filter label="Filter children" text={typed} />
  ) : (
    <button type="button" onClick={() => (isWanted.value = true)}>
      List children
    </button>
  );
  return (
    <div class="children">
      <Card title="Children" note={count(stat.numChildren)} actions={actions}>
        {isShown && (
          <Pages key={filter} path={path} stat={stat} filter={filter} order={order} onOrder={setOrder} />
        )}
      </Card>
    </div>
  );
}

interface Order {
  readonly column: SortColumn;
  readonly isDescending: boolean;
}

function Pages(props: {
  path: string;
  stat: ZnodeStat;
  filter: string;
  order: Order;
  onOrder(order: Order): void;
}) {
  const { path, stat, filter, order } = props;
  const [starts, setStarts] = useState<readonly Start[]>([{ cursor: undefined, offset: 0 }]);
  const [wantedPage, setPage] = useState(0);
  const [accepted, accept] = useState({ pzxid: stat.pzxid });
  const [{ range, failure, isLoading }, setLoaded] = useState<{
    range?: ChildRange;
    failure?: Failure;
    isLoading?: boolean;
  }>({});
  const scanned = useSignal(0);
  const start = starts.at(-1)!;
  const isFollowed = stat.numChildren <= FOLLOWED_MAX;
  useEffect(() => {
    if (isFollowed && !isLoading && accepted.pzxid !== stat.pzxid) accept({ pzxid: stat.pzxid });
  }, [stat.pzxid, isLoading]);
  useEffect(() => {
    const stopper = new AbortController();
    const load = async (): Promise<ChildRange> => {
      const query = { path, filter, cursor: start.cursor };
      const { names, next } = await loadRange(query, stopper.signal, (number) => (scanned.value = number));
      return { names: await sortedBy(order.column, path, names, stopper.signal), next };
    };
    setLoaded((loaded) => ({ ...loaded, isLoading: true }));
    load().then(
      (loaded) => stopper.signal.aborted || setLoaded({ range: loaded }),
      (error) => stopper.signal.aborted || setLoaded({ failure: failureOf(error) }),
    );
    return () => stopper.abort();
  }, [start, order.column, accepted]);

  const names = useMemo(
    () => (order.isDescending ? range?.names.toReversed() : range?.names) ?? [],
    [range, order],
  );
  const lastPage = Math.max(0, Math.ceil(names.length / PAGE_ROWS) - 1);
  const page = Math.min(wantedPage, lastPage);
  const shown = names.slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS);
  const refresh = (
    <button type="button" onClick={() => accept({ pzxid: stat.pzxid })}>
      Refresh
    </button>
  );
  if (failure)
    return (
      <>
        <Notice tone="warn">{failure.message}</Notice>
        <p class="card-foot">{refresh}</p>
      </>
    );
  if (range === undefined)
    return filter === "" ? (
      <Loading />
    ) : (
      <p class="card-foot">Searching: {count(scanned.value)} names so far</p>
    );

  const isPartial = starts.length > 1 || range.next !== null;
  const enter = (next: readonly Start[], at: number): void => {
    setStarts(next);
    setPage(at);
  };
  const nextRange = () => enter([...starts, { cursor: range.next!, offset: start.offset + names.length }], 0);
  const button = (label: string, isPossible: boolean, go: () => void) => (
    // A disabled button would lose the keyboard's focus.
    <button type="button" aria-disabled={!isPossible} onClick={() => isPossible && !isLoading && go()}>
      {label}
    </button>
  );
  const sort = (column: SortColumn): void => {
    props.onOrder({ column, isDescending: column === order.column && !order.isDescending });
    setPage(0);
  };
  const first = start.offset + page * PAGE_ROWS;
  const total =
    filter === ""
      ? count(stat.numChildren)
      : `${range.next === null ? "" : "at least "}${plural(start.offset + names.length, "match", "matches")}`;
  return (
    <div aria-busy={isLoading === true && !isFollowed}>
      {shown.length > 0 && <Rows path={path} names={shown} order={order} onSort={sort} />}
      <div class="card-foot">
        <span>
          {shown.length === 0
            ? "No matches"
            : `${count(first + 1)}–${count(first + shown.length)} of ${total}`}
        </span>
        <div class="actions">
          {!isFollowed && accepted.pzxid !== stat.pzxid && refresh}
          {(isPartial || lastPage > 0) && (
            <>
              {button("Previous", first > 0, () =>
                page > 0 ? setPage(page - 1) : enter(starts.slice(0, -1), Infinity),
              )}
              {button("Next", page < lastPage || range.next !== null, () =>
                page < lastPage ? setPage(page + 1) : nextRange(),
              )}
            </>
          )}
          {isPartial && button("Next range", range.next !== null, nextRange)}
        </div>
      </div>
      {isPartial && (
        <p class="card-foot hint">
          Sorting covers only the loaded range, rows {count(start.offset + 1)}–
          {count(start.offset + names.length)}. The filter searches all children.
        </p>
      )}
    </div>
  );
}

function Rows(props: {
  path: string;
  names: readonly string[];
  order: Order;
  onSort(column: SortColumn): void;
}) {
  const { order } = props;
  const all = props.names.map((name) => ({ name, path: childOf(props.path, name) }));
  const paths = all.map(({ path }) => path).filter((path) => path.length <= PATH_LENGTH_MAX);
  const load = async () =>
    new Map((await call("childRows", { paths })).map((row, index) => [paths[index], row]));
  const rows = usePoll(load, 3000, [paths.join("\0")]).value;
  const addresses = useAddresses(
    [...(rows?.values() ?? [])].map((row) => (typeof row === "object" ? row.owner : null)),
  );
  return (
    <Scroller label="Children table">
      <table>
        <thead>
          <tr>
            {COLUMNS.map((column) => (
              <th
                key={column}
                scope="col"
                class={column === "Size" || column === "Age" ? "number" : ""}
                aria-sort={
                  column !== order.column ? undefined : order.isDescending ? "descending" : "ascending"
                }
              >
                <button type="button" onClick={() => props.onSort(column)}>
                  {column}
                  <span aria-hidden="true">
                    {column === order.column && (order.isDescending ? "\u00a0↓" : "\u00a0↑")}
                  </span>
                </button>
              </th>
            ))}
            <th scope="col">Preview</th>
          </tr>
        </thead>
        <tbody>
          {all.map(({ name, path }) => (
            <tr key={name}>
              <td class="child-name">
                <a href={hrefOf("tree", path)} title={visibleStart(name)}>
                  <Text>{decodedName(name)}</Text>
                </a>
                {decodedName(name) !== name && <small class="muted"> decoded</small>}
              </td>
              <Details row={rows?.get(path)} addresses={addresses} />
            </tr>
          ))}
        </tbody>
      </table>
    </Scroller>
  );
}

function Details(props: {
  row: Responses["childRows"][number] | undefined;
  addresses: Readonly<Record<string, string>>;
}) {
  const { row, addresses } = props;
  if (typeof row !== "object")
    return (
      <td class="muted" colSpan={4}>
        {row && (row === "NOAUTH" ? "No access" : "Deleted")}
      </td>
    );
  const substitute =
    row.preview === null ? "no preview" : row.numChildren > 0 && plural(row.numChildren, "child", "children");
  return (
    <>
      <td class="number">{bytes(row.dataLength)}</td>
      <td class="number" title={row.mtime > 0 ? `Last written ${dateAndTime(row.mtime)}` : undefined}>
        {duration(row.mtime > 0 ? Date.now() - row.mtime : null)}
      </td>
      <td>
        <SessionLink id={row.owner} address={addresses[row.owner ?? ""]} />
      </td>
      <td class="preview">
        {row.preview ? <Text>{row.preview}</Text> : <span class="muted">{substitute}</span>}
      </td>
    </>
  );
}
