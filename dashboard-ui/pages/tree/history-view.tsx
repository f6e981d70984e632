import { useSignal } from "@preact/signals";
import { useRef } from "preact/hooks";
import type { Answers, Stop } from "../../../src/dashboard/shared/api.ts";
import { Card } from "../../components/layout.tsx";
import { Loaded, Notice } from "../../components/states.tsx";
import { call } from "../../state/api.ts";
import { ONCE, usePoll } from "../../state/use-poll.ts";
import { count, dateAndTime } from "../../values/format.ts";
import { ChangesCard, SubtreeCard } from "./history-cards.tsx";

/** A subtree at a past moment, with a slider that moves from one of its txns to the next. */
export function HistoryView({ path }: { path: string }) {
  const until = useSignal("now");
  const polled = usePoll(() => call("history", { path, to: until.value }), ONCE, [until.value]);
  return (
    <Loaded polled={polled}>
      {({ stops, notes }) => (
        <>
          {notes.map((note) => (
            <Notice key={note} tone="warn">{`${note}.`}</Notice>
          ))}
          <Slider
            key={stops.at(-1)!.zxid}
            path={path}
            stops={stops}
            onOlder={() => (until.value = stops[0]!.zxid)}
          />
        </>
      )}
    </Loaded>
  );
}

function Slider({ path, stops, onOlder }: { path: string; stops: readonly Stop[]; onOlder(): void }) {
  const last = stops.length - 1;
  const position = useSignal(last);
  const stop = stops[position.value] ?? stops[last]!;
  const polled = useHistory(path, stop);
  const step = (label: string, to: number) => (
    <button type="button" disabled={to < 0 || to > last} onClick={() => (position.value = to)}>
      {label}
    </button>
  );
  const actions = (
    <>
      {position.value === 0 && last > 0 && stop.zxid !== "0x0" && (
        <button type="button" onClick={onOlder}>
          Look further back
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
            aria-label="Moment"
            aria-valuetext={`${timeOf(stop)}, zxid ${stop.zxid}`}
            max={last}
            value={position.value}
            disabled={last === 0}
            onInput={(event) => (position.value = event.currentTarget.valueAsNumber)}
          />
          <span>{timeOf(stops[0]!)}</span>
          <span>
            {last === 0 ? "History reaches back to here" : `${count(position.value)} of ${count(last)}`}
          </span>
          <span>{timeOf(stops[last]!)}</span>
        </div>
      </Card>
      <Loaded polled={polled}>
        {(past) => (
          <div class="znode past" aria-busy={past.stop.zxid !== stop.zxid}>
            <SubtreeCard path={path} zxid={past.stop.zxid} past={past} />
            {past.changes.length > 0 && <ChangesCard changes={past.changes} total={past.stop.changes} />}
          </div>
        )}
      </Loaded>
    </>
  );
}

/** Loads one moment at a time, and skips those that the slider has passed meanwhile, because each costs a replay. */
function useHistory(path: string, stop: Stop) {
  const queue = useRef({ wanted: stop, done: Promise.resolve<unknown>(undefined) }).current;
  queue.wanted = stop;
  const load = async (): Promise<Answers["past"] & { stop: Stop }> => {
    if (queue.wanted.zxid !== stop.zxid) throw new Error("The slider has moved on.");
    const after = stop.changes === 0 ? undefined : String(Number(stop.zxid) - 1);
    return { ...(await call("past", { path, at: stop.zxid, after })), stop };
  };
  return usePoll(() => (queue.done = queue.done.then(load, load)), ONCE, [stop.zxid]);
}

function timeOf({ zxid, time }: Stop): string {
  if (time !== null) return dateAndTime(Date.parse(time));
  return zxid === "0x0" ? "The very beginning" : "Unknown time";
}
