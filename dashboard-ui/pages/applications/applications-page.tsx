import { useSignal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import type { Application } from "../../../src/applications/types.ts";
import { activityOf, findingsOf, KIND_NAMES, stateOf } from "../../../src/applications/wording.ts";
import { Filter } from "../../components/controls.tsx";
import { Page } from "../../components/layout.tsx";
import { Path } from "../../components/links.tsx";
import { Broken, FORBIDDEN, Notice } from "../../components/states.tsx";
import { LoadingCard, TableCard } from "../../components/table-card.tsx";
import { hrefOf, route } from "../../state/route.ts";
import { reloadAll } from "../../state/use-poll.ts";
import { timeOfDay } from "../../values/format.ts";
import { validatePath } from "../../values/paths.ts";
import { listTable } from "../../viewers/application-tables.ts";
import { KnownApplications } from "../known-applications.tsx";
import { ApplicationCards } from "./application-cards.tsx";
import { JobsCard } from "./jobs-card.tsx";
import { PauseButton } from "./pause-button.tsx";
import { ThresholdsDialog } from "./thresholds-dialog.tsx";
import { useSearch } from "./use-search.ts";
import { SearchVerdict } from "./verdict.tsx";

const PAUSE_MIN_MS = 5_000;

/** The applications below the route's path, or the tables of the one at that path. */
export function ApplicationsPage() {
  const { path } = route.value;
  return <Applications key={path} path={path} />;
}

function Applications({ path }: { path: string }) {
  const polled = useSearch(path, PAUSE_MIN_MS);
  const { value, failure } = polled;
  // The last result stays during an outage, but not once its znodes are gone or hidden.
  const isVoid = failure !== undefined && ["NONODE", ...FORBIDDEN].includes(failure.code);
  const own = value?.applications.filter((each) => each.path === path) ?? [];
  const below = useMemo(() => value?.applications.filter((each) => each.path !== path) ?? [], [value]);
  const queue = own.find((each) => each.kind === "queue");
  const isOneApplication = own.length > 0 && below.length === 0;
  const note =
    path === "/" ? (
      "Queues, partition groups, scheduled jobs and services"
    ) : (
      <>
        {own.length > 0 ? KIND_NAMES[own[0]!.kind] : "Below"} <Path path={path} /> ·{" "}
        <a href={hrefOf("tree", path)}>Open in the tree</a> ·{" "}
        <a href={hrefOf("applications")}>All applications</a>
      </>
    );
  if (failure && (value === undefined || isVoid))
    return (
      <Page title="Applications" note={note} actions={<SearchBelow />}>
        <div class="card">
          <Broken failure={failure} />
        </div>
      </Page>
    );
  const advice = [
    value?.coverage?.cutShort.count && "Search below the path of your applications.",
    value?.coverage?.denied.count && "Sign in as a user who may read these znodes.",
  ]
    .filter(Boolean)
    .join(" ");
  const actions = (
    <>
      {!isOneApplication && <SearchBelow />}
      {queue && <PauseButton queue={queue} />}
      <ThresholdsButton />
    </>
  );
  return (
    <Page title="Applications" note={note} actions={actions}>
      {(!isOneApplication || failure) && (
        <section class="card verdict" aria-label="Search">
          <SearchVerdict polled={polled} advice={advice} />
        </section>
      )}
      {own.map((application) => (
        <Findings key={application.kind} application={application} timeMs={value!.timeMs} />
      ))}
      {queue?.isPausable && <JobsCard queue={path} />}
      {own.length > 0 && <ApplicationCards path={path} isExpected />}
      {value === undefined && <LoadingCard />}
      {value && below.length > 0 && <List applications={below} timeMs={value.timeMs} />}
      {path === "/" && <KnownApplications />}
    </Page>
  );
}

function Findings({ application, timeMs }: { application: Application; timeMs: number }) {
  const state = stateOf(application);
  if (state === "OK") return null;
  // A queue's own table comes after its dead letters.
  const activity = application.kind === "queue" ? [activityOf(application, timeMs)] : [];
  return (
    <Notice tone={state === "Problem" ? "bad" : "warn"}>
      {[...findingsOf(application), ...activity].join(". ")}
    </Notice>
  );
}

function ThresholdsButton() {
  const isOpen = useSignal(false);
  return (
    <>
      <button type="button" onClick={() => (isOpen.value = true)}>
        Thresholds
      </button>
      {isOpen.value && <ThresholdsDialog onClose={() => (isOpen.value = false)} />}
    </>
  );
}

function SearchBelow() {
  const typed = useSignal("");
  const problem = useSignal<string | undefined>(undefined);
  const submit = (event: Event): void => {
    event.preventDefault();
    const path = `/${typed.value.trim().split("/").filter(Boolean).join("/")}`;
    problem.value = validatePath(path);
    if (problem.value === undefined) location.hash = hrefOf("applications", path);
  };
  return (
    <form class="search-below" onSubmit={submit}>
      <Filter label="Search below a path" text={typed} />
      <button type="submit">Search</button>
      {problem.value && <Notice tone="bad">{`This path is invalid: ${problem.value}.`}</Notice>}
    </form>
  );
}

function List({ applications, timeMs }: { applications: readonly Application[]; timeMs: number }) {
  const filter = useSignal("");
  const table = useMemo(() => {
    const wanted = filter.value.toLowerCase();
    const matching = applications.filter(({ path, kind }) =>
      `${path} ${KIND_NAMES[kind]}`.toLowerCase().includes(wanted),
    );
    return { ...listTable(matching, `Read at ${timeOfDay(timeMs)}`), empty: "Nothing matches the filter" };
  }, [applications, filter.value]);
  const actions = (
    <>
      <Filter label="Filter by path or kind" text={filter} />
      <button type="button" onClick={reloadAll}>
        Refresh
      </button>
    </>
  );
  return <TableCard title="Found" table={table} actions={actions} />;
}
