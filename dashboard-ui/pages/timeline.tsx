import { useSignal } from "@preact/signals";
import type { EnsembleEvent, MemberRole, Overview, RoleSpan } from "../../src/monitor/types.ts";
import { Badge, Card, type Tone } from "../components/layout.tsx";
import { Empty } from "../components/states.tsx";
import { DASH, dateAndTime, duration, timeOfDay } from "../values/format.ts";
import { type Election, lastElection } from "../values/last-election.ts";
import { visible } from "../values/visible.ts";
import { splitVotes } from "../values/votes.ts";

const FIRST_EVENTS = 8;
const DAY_MS = 86_400_000;
const SPANS_MS = [60_000, 180_000, 300_000, 900_000, 1_800_000, 3_600_000, DAY_MS / 4, DAY_MS, 7 * DAY_MS];

const ROLE_LABELS: Partial<Record<MemberRole, string>> = {
  leader: "Leader",
  follower: "Follower",
  observer: "Observer",
  standalone: "Standalone",
  "read-only": "Read-only",
  looking: "No leader",
  unreachable: "Unreachable",
};

/** Servers chain the causes of an event with colons. From the second one on they go into parentheses. */
function textOf({ kind, text }: EnsembleEvent): string {
  if (kind === "role") return visible(splitVotes(text).text);
  return visible(text)
    .replace(/\.$/, "")
    .replace(/^(.+?: .+?): (.+)$/, "$1 ($2)");
}

function electionText({ winner, time, isTimeBound, cause }: Election, now: number): string {
  if (time === undefined) return `at an unknown time, won by ${winner}.`;
  const reason = cause ? ` Cause: ${textOf(cause).replace(/^Looking for a leader: /, "")}.` : "";
  return `${isTimeBound ? "at least " : ""}${duration(now - time)} ago, won by ${winner}.${reason}`;
}

function toneOf({ kind, level }: EnsembleEvent): Tone {
  if (kind === "unreachable") return "bad";
  if (level === "warn") return "warn";
  if (kind === "election" || kind === "role") return "info";
  return kind === "serving" || kind === "reachable" ? "good" : "plain";
}

/** The events of all members: as a list, below a bar of each member's roles. */
export function Timeline({ overview }: { overview: Overview }) {
  const showsAll = useSignal(false);
  const { events, time: now } = overview;
  if (events.length === 0)
    return (
      <Card title="Timeline">
        <RoleBars overview={overview} />
        <Empty
          icon="live"
          title="No events yet"
          text="Elections, snapshots, pauses and reconnect storms appear here."
        />
      </Card>
    );
  const election = lastElection(events, overview.members);
  const toggle = (
    <button type="button" onClick={() => (showsAll.value = !showsAll.value)}>
      {showsAll.value ? "Show latest" : `Show all ${events.length}`}
    </button>
  );
  return (
    <Card title="Timeline" actions={events.length > FIRST_EVENTS && toggle}>
      {election && (
        <p class="last-election">
          <strong>Last election</strong> {electionText(election, now)}
        </p>
      )}
      <RoleBars overview={overview} />
      <ol class="events">
        {events.slice(0, showsAll.value ? undefined : FIRST_EVENTS).map((event, index) => (
          <li key={index}>
            <span class="muted" title={dateAndTime(event.time)}>
              {event.isTimeBound && "≤ "}
              {now - event.time < DAY_MS / 2 ? timeOfDay(event.time) : `${duration(now - event.time)} ago`}
            </span>
            <strong>{event.member}</strong>
            <Badge tone={toneOf(event)}>{event.kind.replaceAll("_", " ")}</Badge>
            <div>
              <p>{textOf(event)}</p>
              {event.kind === "role" && <Votes event={event} />}
            </div>
          </li>
        ))}
      </ol>
    </Card>
  );
}

/** The votes that a server saw in an election. */
function Votes({ event }: { event: EnsembleEvent }) {
  const { voters } = splitVotes(event.text);
  if (voters.length === 0) return null;
  return (
    <table class="votes" aria-label={`Votes seen by ${event.member}`}>
      <thead>
        <tr>
          {["Server", "Vote", "Epoch", "Last zxid"].map((column) => (
            <th key={column} scope="col">
              {column}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {voters.map(({ server, votes, epoch, zxid }) => (
          <tr key={server}>
            <th scope="row">{server}</th>
            <td>{visible(votes)}</td>
            <td>{epoch ?? DASH}</td>
            <td class="id">{zxid ?? DASH}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Each member's role over time. */
function RoleBars({ overview: { members, roles, time: now } }: { overview: Overview }) {
  const ageMs = now - Math.min(now, ...roles.map(({ from }) => from));
  const spanMs = SPANS_MS.find((span) => span >= ageMs) ?? SPANS_MS.at(-1)!;
  const shown = roles.filter(({ to }) => to > now - spanMs);
  const percent = (time: number): string => `${Math.min(100, Math.max(0, (100 * (now - time)) / spanMs))}%`;
  const describe = ({ role, from, to }: RoleSpan): string =>
    `${ROLE_LABELS[role]} from ${timeOfDay(from)} for ${duration(to - from)}`;
  const widthOf = ({ from, to }: RoleSpan): string =>
    `${(100 * (to - Math.max(from, now - spanMs))) / spanMs}%`;
  return (
    <>
      <div class="lanes">
        {members.map(({ name }) => {
          const own = shown.filter(({ member }) => member === name);
          return (
            <div key={name}>
              {name}
              <div class="lane" role="img" aria-label={`${name}: ${own.slice(-5).map(describe).join(", ")}`}>
                {own.map((span, index) => (
                  <i
                    key={index}
                    class={`role-${span.role}`}
                    title={describe(span)}
                    style={{ right: percent(span.to), width: widthOf(span) }}
                  />
                ))}
              </div>
            </div>
          );
        })}
        <p>
          <span>{duration(spanMs)} ago</span>
          <span>now</span>
        </p>
      </div>
      <ul class="legend roles" aria-label="Roles">
        {Object.entries(ROLE_LABELS)
          .filter(([role]) => shown.some((span) => span.role === role))
          .map(([role, label]) => (
            <li key={role}>
              <i class={`role-${role}`} />
              {label}
            </li>
          ))}
        <li>
          <i />
          No data
        </li>
      </ul>
    </>
  );
}
