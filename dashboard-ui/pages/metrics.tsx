import { useSignal } from "@preact/signals";
import type { Responses } from "../../src/dashboard/shared/api.ts";
import type { Sample } from "../../src/monitor/types.ts";
import { Chart } from "../components/chart.tsx";
import { Choice } from "../components/controls.tsx";
import { Page } from "../components/layout.tsx";
import { Empty, Loaded, Notice } from "../components/states.tsx";
import { call } from "../state/api.ts";
import { ensemble } from "../state/health.ts";
import { usePoll } from "../state/use-poll.ts";
import { chartMarks } from "../values/chart-marks.ts";
import { bytes, count, millis, timeOfDay } from "../values/format.ts";
import { timeSlots, valuesIn } from "../values/series.ts";

const MARKS_LISTED = 8;

type LoadSamples = Responses["metrics"];
type Percentile = "p50" | "p95" | "p99";
const SPANS_MS = { "2 min": 120_000, "15 min": 900_000, "1 hour": 3_600_000 };
type Span = keyof typeof SPANS_MS;
const SPANS = Object.keys(SPANS_MS) as Span[];

function chartsAt(
  percentile: Percentile,
): [title: string, note: string, field: keyof Sample, format: typeof count][] {
  return [
    ["Reads", "per second", "reads_per_s", count],
    ["Writes", "per second", "writes_per_s", count],
    ["Failed requests", "per second", "errors_per_s", count],
    ["Read latency", percentile, `read_${percentile}_ms`, millis],
    ["Write latency", percentile, `write_${percentile}_ms`, millis],
    ["Fsync", "mean", "fsync_avg_ms", millis],
    ["Lag", "from the leader to this server, p99", "lag_p99_ms", millis],
    ["Memory", "resident", "rss_bytes", bytes],
    ["Heap", "in use", "heap_bytes", bytes],
    ["Pauses", "longest", "pause_max_ms", millis],
    ["Connections", "open", "connections", count],
    ["Znodes", "total", "znodes", count],
    ["Data size", "paths and data", "data_bytes", bytes],
    ["Watches", "registered", "watches", count],
    ["Queued requests", "in progress", "outstanding_requests", count],
  ];
}

/** Requests only the samples after those of the member that is furthest back. */
async function extended(known: LoadSamples | undefined): Promise<LoadSamples> {
  const after = Math.floor(
    Math.min(...(known?.members.map(({ samples }) => samples.at(-1)?.time ?? 0) ?? [0])),
  );
  const { time, members } = await call("metrics", { after });
  const kept = (name: string) =>
    known?.members
      .find((member) => member.name === name)
      ?.samples.filter((sample) => sample.time <= after && sample.time > time - SPANS_MS["1 hour"]) ?? [];
  return {
    time,
    members: members.map((member) => ({ ...member, samples: [...kept(member.name), ...member.samples] })),
  };
}

/** The shortest span that shows nearly all samples. */
function fittingSpan(loadSamples: LoadSamples | undefined): Span {
  const ages =
    loadSamples?.members.map(({ samples }) => loadSamples.time - (samples[0]?.time ?? loadSamples.time)) ??
    [];
  return SPANS.find((span) => SPANS_MS[span] * 2 >= Math.max(...ages)) ?? "1 hour";
}

/** The last hour of all members on one time axis. */
export function MetricsPage() {
  const polled = usePoll(extended, 2500);
  const chosenSpan = useSignal<Span | undefined>(undefined);
  const percentile = useSignal<Percentile>("p99");
  const span = chosenSpan.value ?? fittingSpan(polled.value);
  const actions = (
    <>
      <Choice
        label="Latency percentile"
        options={["p50", "p95", "p99"] as const}
        value={percentile.value}
        onChange={(value) => (percentile.value = value)}
      />
      <Choice label="Period" options={SPANS} value={span} onChange={(value) => (chosenSpan.value = value)} />
    </>
  );
  return (
    <Page title="Metrics" note="Load and latency of all servers" actions={actions}>
      <Loaded polled={polled}>
        {(loadSamples) => <Charts loadSamples={loadSamples} span={span} percentile={percentile.value} />}
      </Loaded>
    </Page>
  );
}

function Charts({
  loadSamples: { time, members },
  span,
  percentile,
}: {
  loadSamples: LoadSamples;
  span: Span;
  percentile: Percentile;
}) {
  if (members.every(({ samples }) => samples.length === 0))
    return (
      <div class="card">
        <Empty
          icon="metrics"
          title="No samples yet"
          text="Each reachable server adds a sample every five seconds."
        />
      </div>
    );
  const times = timeSlots(time, SPANS_MS[span]);
  const marks = chartMarks(ensemble.value.value?.events ?? [], times[0]!);
  const sampled = members.filter(({ isSampled }) => isSampled).map(({ name }) => name);
  const charts = chartsAt(percentile).filter(([, , field]) =>
    members.some(({ samples }) => field in (samples.at(-1) ?? {})),
  );
  return (
    <>
      {sampled.length > 0 && (
        <Notice tone="info">{`The dashboard samples ${sampled.join(", ")} itself, through the AdminServer or mntr. These lines begin at the first visit, and their percentiles cover the time since the server started.`}</Notice>
      )}
      {marks.length > 0 && (
        <ul class="legend marks" aria-label="Events in the charts">
          {marks
            .slice(0, MARKS_LISTED)
            .reverse()
            .map(({ kind, time, member }) => (
              <li key={`${kind} ${time} ${member}`} class={kind}>
                {`${timeOfDay(time)} ${member} ${kind === "election" ? "elected leader" : "started"}`}
              </li>
            ))}
        </ul>
      )}
      <div class="pairs">
        {charts.map(([title, note, field, format]) => (
          <Chart
            key={title}
            title={title}
            note={note}
            times={times}
            marks={marks}
            format={format}
            isBytes={format === bytes}
            lines={members.map(({ name, samples }) => ({ name, values: valuesIn(times, samples, field) }))}
          />
        ))}
      </div>
    </>
  );
}
