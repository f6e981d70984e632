import { Fragment } from "preact";
import { useMemo } from "preact/hooks";
import type { ApplicationsAt } from "../../../src/applications/types.ts";
import { gapsOf } from "../../../src/applications/wording.ts";
import { Notice } from "../../components/states.tsx";
import { LoadingCard, TableCard } from "../../components/table-card.tsx";
import { call } from "../../state/api.ts";
import { hrefOf } from "../../state/route.ts";
import { pauseAfter, usePoll } from "../../state/use-poll.ts";
import { plural } from "../../values/format.ts";
import { nameOf, parentOf } from "../../values/paths.ts";
import { jobTable, listTable, tablesOf } from "../../viewers/application-tables.ts";
import { DeadLettersCard } from "./dead-letters-card.tsx";
import { PauseButton } from "./pause-button.tsx";
import { thresholds } from "./thresholds.ts";

/** Names of children that make a table likely enough for a placeholder. */
const LIKELY =
  /^(entries|dead|delayed|assignments|last-run|providers|(entry|qn|queue)-.*|[\da-f]{8}-[\da-f-]{27})$/;
const PAUSES_MS = { recognised: 4000, other: 30_000 };
/** Up to this many, a change in the number of children reloads the tables at once. */
const FOLLOWED_MAX = 10;

interface Props {
  path: string;
  names?: readonly string[] | undefined;
  /** Whether an application is known to be there. */
  isExpected?: boolean;
  /** Whether to list the applications at its children too. */
  showsChildren?: boolean;
}

const isRecognised = (at: ApplicationsAt | undefined): boolean =>
  !!at && at.details.length + at.below.length > 0;

/** The tables of the applications at a znode. */
export function ApplicationCards({ path, names = [], isExpected, showsChildren }: Props) {
  if (showsChildren && path === "/") return null;
  if (nameOf(path) === "dead" && names[0]?.startsWith("entry-"))
    return <DeadLettersCard queue={parentOf(path)!} />;
  const isLikely = isExpected || names.slice(0, FOLLOWED_MAX).some((name) => LIKELY.test(name));
  const revision = Math.min(names.length, FOLLOWED_MAX);
  return (
    <Tables path={path} isLikely={isLikely} revision={revision} showsChildren={showsChildren === true} />
  );
}

function Tables(props: { path: string; isLikely: boolean; revision: number; showsChildren: boolean }) {
  const { path, isLikely, showsChildren } = props;
  const { value, failure } = usePoll<ApplicationsAt>(
    () => call("applicationsAt", { path, ...thresholds.value }),
    (at) => pauseAfter(at?.coverage.cost, PAUSES_MS[isRecognised(at) ? "recognised" : "other"]),
    [props.revision],
  );
  const details = useMemo(
    () => value?.details.map((detail) => ({ ...detail, tables: tablesOf(detail) })),
    [value],
  );
  const children = useMemo(() => (showsChildren && value ? childTables(value) : []), [value]);
  const isShown = value === undefined ? isLikely : isRecognised(value);
  if (!isShown || failure?.code === "NONODE") return null;
  if (value === undefined)
    return failure ? (
      <Notice tone="info">{`Cannot show the tables: ${failure.message}`}</Notice>
    ) : (
      <LoadingCard />
    );
  const link = showsChildren && <a href={hrefOf("applications", path)}>Open in Applications</a>;
  return (
    <>
      {failure && <Notice tone="warn">{`The tables may be out of date. ${failure.message}`}</Notice>}
      {!value.coverage.isComplete && <Notice tone="warn">{gapsOf(value.coverage).join(" ")}</Notice>}
      {details!.map(({ application, tables }) => {
        const letters = application.kind === "queue" && (
          <DeadLettersCard queue={path} count={application.deadLetters} />
        );
        const actions = (
          <>
            {/* The Applications page has this button at its top. */}
            {showsChildren && application.kind === "queue" && <PauseButton queue={application} />}
            {link}
          </>
        );
        return (
          <Fragment key={application.kind}>
            {letters}
            {tables.map((table, at) => (
              <TableCard key={table.title} title={table.title} table={table} actions={at === 0 && actions} />
            ))}
          </Fragment>
        );
      })}
      {children.map((table) => (
        <TableCard key={table.title} title={table.title} table={table} actions={link} />
      ))}
    </>
  );
}

function childTables({ below, details }: ApplicationsAt) {
  // Two cards must not have the same title.
  const jobs = details.some(({ application }) => application.kind === "job")
    ? []
    : below.filter((each) => each.kind === "job");
  const others = below.filter((each) => jobs.length === 0 || each.kind !== "job");
  const areServices = others.every(({ kind }) => kind === "service");
  const list = listTable(others, plural(others.length, areServices ? "service" : "application"));
  return [jobTable(jobs), { ...list, title: areServices ? "Services" : "Applications" }].filter(
    ({ rows }) => rows.length > 0,
  );
}
