import { useSignal } from "@preact/signals";
import type { JobRow, JobRows } from "../../../src/applications/types.ts";
import { dueText } from "../../../src/applications/wording.ts";
import { Choice, Filter } from "../../components/controls.tsx";
import { Card, Table } from "../../components/layout.tsx";
import { Empty, Loading, Notice } from "../../components/states.tsx";
import { Cells } from "../../components/table-card.tsx";
import { call } from "../../state/api.ts";
import { ONCE, usePoll } from "../../state/use-poll.ts";
import { mayWrite } from "../../state/visitor.ts";
import { bytes, count } from "../../values/format.ts";
import type { Cell } from "../../viewers/viewer.ts";
import { isWritable } from "../dialogs/requested.tsx";
import { changing, JobDialog, requestChange } from "./job-dialog.tsx";

const STATES = { Waiting: "waiting", Delayed: "delayed", Running: "running" } as const;
const BADGES: Readonly<Record<JobRow["state"], Cell>> = {
  waiting: { text: "Waiting", tone: "plain" },
  delayed: { text: "Delayed", tone: "plain" },
  running: { text: "Running", tone: "good" },
  retrying: { text: "Waits for a retry", tone: "warn" },
  dead: { text: "Dead letter", tone: "bad" },
  cancelled: { text: "Cancelled", tone: "plain" },
  finished: { text: "Finished or unknown", tone: "plain" },
};
const COLUMNS = ["State", "Id", "Data", "Attempts", "Due"];
/** Any other text is taken for a key. */
const ID = /^entry-\d{3}-(?:\d{13}-)?\d{10}$/;

/** One job, or a page of the jobs in one state. `afters` has the start of each page up to that one. */
type Query =
  { readonly text: string } | { readonly state: keyof typeof STATES; readonly afters: readonly string[] };

/** Finds and lists a worker queue's jobs. It reads nothing until the visitor asks, because a listing grows with the queue. */
export function JobsCard({ queue }: { queue: string }) {
  const typed = useSignal("");
  const query = useSignal<Query | undefined>(undefined);
  const result = useSignal("");
  const ask = (next: Query): void => {
    [query.value, result.value] = [next, ""];
  };
  const find = (event: Event): void => {
    event.preventDefault();
    if (typed.value !== "") ask({ text: typed.value });
  };
  const [asked, request] = [query.value, changing.value];
  const actions = (
    <>
      <form class="search-below" onSubmit={find}>
        <Filter label="A job's id or key" text={typed} />
        <button type="submit">Find</button>
      </form>
      <Choice
        label="List jobs"
        options={Object.keys(STATES)}
        value={asked && "state" in asked ? asked.state : ""}
        onChange={(state) => ask({ state: state as keyof typeof STATES, afters: [] })}
      />
    </>
  );
  return (
    <Card title="Find jobs" actions={actions}>
      {result.value && <Notice tone="good">{result.value}</Notice>}
      {asked && <Jobs key={JSON.stringify(asked)} queue={queue} query={asked} ask={ask} />}
      {request?.queue === queue && mayWrite.value && (
        <JobDialog request={request} onDone={(text) => (result.value = text)} />
      )}
    </Card>
  );
}

function Jobs({ queue, query, ask }: { queue: string; query: Query; ask(query: Query): void }) {
  const key = "text" in query && !ID.test(query.text) ? query.text : undefined;
  const load = async (): Promise<JobRows> => {
    if ("state" in query)
      return call("jobs", { path: queue, state: STATES[query.state], after: query.afters.at(-1) });
    const address = key === undefined ? { id: query.text } : { key };
    return { jobs: [await call("job", { path: queue, ...address })], next: null };
  };
  const { value, failure } = usePoll(load, ONCE, [query]);
  if (failure) return <Notice tone={failure.code === "NONODE" ? "info" : "bad"}>{failure.message}</Notice>;
  if (value === undefined) return <Loading />;
  const hasWorkers = value.jobs.some(({ worker }) => worker !== undefined);
  const hasErrors = value.jobs.some(({ error }) => error !== undefined);
  const hasActions = isWritable.value && value.jobs.some(isChangeable);
  const columns = [...COLUMNS, ...(hasWorkers ? ["Worker"] : []), ...(hasErrors ? ["Error"] : [])];
  const rowOf = (job: JobRow): Cell[] => [
    BADGES[job.state],
    job.id,
    job.data ?? (job.bytes === undefined ? "" : `${bytes(job.bytes)}, not shown`),
    job.attempts === undefined ? "" : count(job.attempts),
    job.dueAtMs === undefined ? "" : dueText(job.dueAtMs, Date.now()),
    ...(hasWorkers ? [{ session: job.worker ?? null }] : []),
    ...(hasErrors ? [job.error ?? ""] : []),
  ];
  const turn = ({ currentTarget }: { currentTarget: HTMLElement }, page: Query): void => {
    currentTarget.closest(".card")?.scrollIntoView();
    ask(page);
  };
  const buttons = (job: JobRow) => (
    <div class="actions">
      {key !== undefined && (
        <button type="button" onClick={() => requestChange({ queue, job, key })}>
          Reschedule
        </button>
      )}
      <button
        type="button"
        class="danger"
        aria-label={`Cancel job ${job.id}`}
        onClick={() => requestChange({ queue, job })}
      >
        Cancel job
      </button>
    </div>
  );
  return (
    <>
      {value.jobs.length === 0 ? (
        <Empty icon="info" title="No such jobs" />
      ) : (
        <Table label="Found jobs" columns={hasActions ? [...columns, "Actions"] : columns}>
          {value.jobs.map((job) => (
            <tr key={job.id} class="viewer">
              <Cells columns={columns} row={rowOf(job)} />
              {hasActions && <td class="wide">{isChangeable(job) && buttons(job)}</td>}
            </tr>
          ))}
        </Table>
      )}
      {"state" in query && (query.afters.length > 0 || value.next !== null) && (
        <div class="card-foot">
          <div class="actions">
            <button
              type="button"
              disabled={query.afters.length === 0}
              onClick={(event) => turn(event, { ...query, afters: query.afters.slice(0, -1) })}
            >
              Earlier jobs
            </button>
            <button
              type="button"
              disabled={value.next === null}
              onClick={(event) => turn(event, { ...query, afters: [...query.afters, value.next!] })}
            >
              Later jobs
            </button>
          </div>
        </div>
      )}
    </>
  );
}

function isChangeable({ state }: JobRow): boolean {
  return state === "waiting" || state === "delayed" || state === "retrying";
}
