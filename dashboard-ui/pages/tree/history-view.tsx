import { useSignal } from "@preact/signals";
import { useEffect, useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { Responses, Stop } from "../../../src/dashboard/shared/api.ts";
import { Card } from "../../components/layout.tsx";
import { Loaded, Loading, Notice } from "../../components/states.tsx";
import { call } from "../../state/api.ts";
import { hrefAt } from "../../state/route.ts";
import { ONCE, usePoll } from "../../state/use-poll.ts";
import { count, dateAndTime } from "../../values/format.ts";
import { DeletedCard } from "./deleted-card.tsx";
import { ChangesCard, SubtreeCard } from "./history-cards.tsx";
import { VersionsCard } from "./versions-card.tsx";

/** A subtree at an earlier zxid, with the znode's versions and a slider that moves from one txn to the next. */
export function HistoryView({ path, at }: { path: string; at: string }) {
  const until = useSignal("now");
  const wanted = at === "now" ? Infinity : Number(at);
  const polled = usePoll<Responses["history"] & { to: string }>(
    async (_, outdated) => ({
      to: until.value,
      ...(await call("history", { path, to: until.value }, outdated)),
    }),
    ONCE,
    [until.value],
  );
  const { to, stops = [] } = polled.value ?? {};
  // The slider holds only so many txns, and a link may lead outside of them.
  const isOutside = to !== undefined && (wanted < Number(stops[0]!.zxid) || wanted > Number(to));
  useEffect(() => {
    if (isOutside) until.value = at;
  }, [isOutside, at]);
  if (Number.isNaN(wanted)) return <Notice tone="bad">{`"${at}" in this link is not a zxid.`}</Notice>;
  const position = Math.max(
    0,
    stops.findLastIndex(({ zxid }) => Number(zxid) <= wanted),
  );
  const lookBack = (): void => {
    until.value = stops[0]!.zxid;
    location.replace(hrefAt(path, until.value));
  };
  return (
    <Loaded polled={polled}>
      {({ notes }) => (
        <>
          {notes.map((note) => (
            <Notice key={note} tone="warn">{`${note}.`}</Notice>
          ))}
          <VersionsCard path={path} selected={stops[position]!.zxid} />
          <DeletedCard path={path} />
          {isOutside ? (
            <Loading />
          ) : (
            <Slider path={path} stops={stops} linked={position} onOlder={lookBack} />
          )}
        </>
      )}
    </Loaded>
  );
}

function Slider(props: { path: string; stops: readonly Stop[]; linked: number; onOlder(): void }) {
  const { path, stops, linked, onOlder } = props;
  const last = stops.length - 1;
  const position = useSignal(linked);
  useLayoutEffect(() => void (position.value = linked), [linked, stops]);
  const stop = stops[position.value] ?? stops[last]!;
  // Browsers limit how often the address may change, so it follows only when the slider is released.
  const moveTo = (to: number): void => {
    position.value = to;
    location.replace(hrefAt(path, stops[to]!.zxid));
  };
  const polled = useHistory(path, stop);
  const step = (label: string, to: number) => (
    <button type="button" disabled={to < 0 || to > last} onClick={() => moveTo(to)}>
      {label}
    </button>
  );
  const actions = (
    <>
      {position.value === 0 && last > 0 && stop.zxid !== "0x0" && (
        <button type="button" onClick={onOlder}>
          Load older changes
        </button>
      )}
      {step("Earlier", position.value - 1)}
      {step("Later", position.value + 1)}
    </>
  );
  return (
    <>
      <Card title="History" note={`${timeOf(stop)} · ${stop.zxid}`} actions={actions}>
        <div class="time-slider">
          <input
            type="range"
            aria-label="Point in time"
            aria-valuetext={`${timeOf(stop)}, zxid ${stop.zxid}`}
            max={last}
            value={position.value}
            disabled={last === 0}
            onInput={(event) => (position.value = event.currentTarget.valueAsNumber)}
            onChange={(event) => moveTo(event.currentTarget.valueAsNumber)}
          />
          <span>{timeOf(stops[0]!)}</span>
          <span>
            {last === 0 ? "No earlier changes are retained" : `${count(position.value)} of ${count(last)}`}
          </span>
          <span>{timeOf(stops[last]!)}</span>
        </div>
      </Card>
      <Loaded polled={polled}>
        {(historical) => (
          <div class="znode past" aria-busy={historical.stop.zxid !== stop.zxid}>
            {historical.changes.length > 0 && (
              <ChangesCard path={path} changes={historical.changes} total={historical.stop.changes} />
            )}
            <SubtreeCard path={path} zxid={historical.stop.zxid} historical={historical} />
          </div>
        )}
      </Loaded>
    </>
  );
}

/** Loads one zxid at a time, and skips those that the slider has passed meanwhile, because each costs a replay. */
function useHistory(path: string, stop: Stop) {
  const queue = useRef({ wanted: stop, done: Promise.resolve<unknown>(undefined) }).current;
  queue.wanted = stop;
  const closing = useMemo(() => new AbortController(), []);
  useEffect(() => () => closing.abort(), []);
  const load = async (): Promise<Responses["past"] & { stop: Stop }> => {
    if (queue.wanted.zxid !== stop.zxid) throw new Error("The slider has moved on.");
    const after = stop.changes === 0 ? undefined : String(Number(stop.zxid) - 1);
    return { ...(await call("past", { path, at: stop.zxid, after }, closing.signal)), stop };
  };
  return usePoll(() => (queue.done = queue.done.then(load, load)), ONCE, [stop.zxid]);
}

function timeOf({ zxid, time }: Stop): string {
  if (time !== null) return dateAndTime(Date.parse(time));
  return zxid === "0x0" ? "Start of history" : "Unknown time";
}
