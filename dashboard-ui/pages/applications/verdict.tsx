import type { ComponentChildren } from "preact";
import type { Application, Coverage } from "../../../src/applications/types.ts";
import { gapsOf, verdictOf } from "../../../src/applications/wording.ts";
import { Icon } from "../../components/icon.tsx";
import { Text } from "../../components/links.tsx";
import { withCommands } from "../../components/states.tsx";
import type { Polled } from "../../state/use-poll.ts";
import { timeOfDay } from "../../values/format.ts";
import type { Search } from "./use-search.ts";

/** The headline of a search. It is green only for a current and complete one that has found no problem. */
export function SearchVerdict({
  polled: { value, failure },
  advice,
}: {
  polled: Polled<Search>;
  advice: ComponentChildren;
}) {
  const applications = value?.applications ?? [];
  const coverage = value?.coverage;
  const warnings = value?.warnings ?? [];
  const tone = failure ? "info" : toneOf(applications, coverage, warnings.length > 0);
  const title = failure
    ? "The state of the applications is unknown"
    : coverage
      ? verdictOf(applications, coverage, warnings.length)
      : "Searching for applications…";
  return (
    <div class={tone}>
      <Icon name={tone} />
      <div>
        <h2>{title}</h2>
        {failure && <p>{withCommands(failure.message)}</p>}
        {failure && value && <p>The last search was at {timeOfDay(value.timeMs)}.</p>}
        {coverage &&
          [...warnings.map((text) => `${text}.`), ...gapsOf(coverage)].map((gap) => (
            <p key={gap}>
              <Text>{gap}</Text>
            </p>
          ))}
        <p>{advice}</p>
      </div>
    </div>
  );
}

function toneOf(
  applications: readonly Application[],
  coverage: Coverage | undefined,
  hasWarnings: boolean,
): "good" | "info" | "warn" | "bad" {
  if (applications.some(({ problems }) => problems.length > 0)) return "bad";
  if (coverage === undefined) return "info";
  if (hasWarnings || !coverage.isComplete || applications.some(({ warnings }) => warnings.length > 0))
    return "warn";
  return applications.length > 0 ? "good" : "info";
}
