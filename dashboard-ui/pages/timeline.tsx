import { useSignal } from "@preact/signals";
import type { EnsembleEvent, Overview } from "../../src/monitor/types.ts";
import { Badge, Card, type Tone } from "../components/layout.tsx";
import { Empty } from "../components/states.tsx";
import { dateAndTime, duration, timeOfDay } from "../values/format.ts";
import { visible } from "../values/visible.ts";

const FIRST_EVENTS = 8;
const DAY_MS = 86_400_000;
const SPANS_MS = [60_000, 180_000, 300_000, 900_000, 1_800_000, 3_600_000, DAY_MS / 4, DAY_MS, 7 * DAY_MS];

function toneOf({ kind, level }: EnsembleEvent): Tone {
  if (kind === "unreachable") return "bad";
  if (level === "warn") return "warn";
  if (kind === "election" || kind === "role") return "info";
  return kind === "serving" || kind === "reachable" ? "good" : "plain";
}

/** The events of all members: as marks in one lane for each member, and as a list. */
export function Timeline({ overview }: { overview: Overview }) {
  const showsAll = useSignal(false);
  const { events, time: now } = overview;
  if (events.length === 0)
    return (
      <Card title="Time line">
        <Empty
          icon="live"
          title="Nothing has happened yet"
          text="Elections, snapshots, pauses and reconnect storms appear here."
        />
      </Card>
    );
  // A server that starts also looks for a leader, but that is no warning.
  const election = events.find(({ kind, level }) => kind === "election" && level === "warn");
  const toggle = (
    <button type="button" onClick={() => (showsAll.value = !showsAll.value)}>
      {showsAll.value ? "Show the latest" : `Show all ${events.length}`}
    </button>
  );
  return (
    <Card title="Time line" actions={events.length > FIRST_EVENTS && toggle}>
      {election && (
        <p class="last-election">
          <strong>Last election</strong> {duration(now - election.time)} ago, as {election.member} saw it.{" "}
          {visible(election.text)}
        </p>
      )}
      <Lanes overview={overview} />
      <ol class="events">
        {events.slice(0, showsAll.value ? undefined : FIRST_EVENTS).map((event, index) => (
          <li key={index}>
            <span class="muted" title={dateAndTime(event.time)}>
              {now - event.time < DAY_MS / 2 ? timeOfDay(event.time) : `${duration(now - event.time)} ago`}
            </span>
            <strong>{event.member}</strong>
            <Badge tone={toneOf(event)}>{event.kind.replaceAll("_", " ")}</Badge>
            <p>{visible(event.text).replace(/\.$/, "")}</p>
          </li>
        ))}
      </ol>
    </Card>
  );
}

/** Hidden from screen readers, because the list says the same. */
function Lanes({ overview: { members, events, time: now } }: { overview: Overview }) {
  const spanMs = SPANS_MS.find((span) => span >= now - events.at(-1)!.time) ?? SPANS_MS.at(-1)!;
  const shown = events.filter(({ time }) => time >= now - spanMs).reverse();
  return (
    <div class="lanes" aria-hidden="true">
      {members.map(({ name }) => (
        <div key={name}>
          {name}
          <div class="lane">
            {shown
              .filter(({ member }) => member === name)
              .map((event, index) => (
                <i
                  key={index}
                  class={toneOf(event)}
                  title={`${timeOfDay(event.time)} ${event.text}`}
                  style={{ right: `${Math.max(0, (100 * (now - event.time)) / spanMs)}%` }}
                />
              ))}
          </div>
        </div>
      ))}
      <p>
        <span>{duration(spanMs)} ago</span>
        <span>now</span>
      </p>
    </div>
  );
}
