import { useEffect, useState } from "preact/hooks";
import { findingsOf, KIND_NAMES, problemsFirst, stateOf } from "../../../src/applications/wording.ts";
import { Badge } from "../../components/layout.tsx";
import { Path, Text } from "../../components/links.tsx";
import { hrefOf } from "../../state/route.ts";
import { count } from "../../values/format.ts";
import { useSearch } from "./use-search.ts";
import { SearchVerdict } from "./verdict.tsx";

const PAUSE_MIN_MS = 15_000;
const LISTED_MAX = 20;
/** A tree without applications has no card, so a quick search of one must not make the page jump. */
const PLACEHOLDER_DELAY_MS = 1000;

/** The Overview's links to the applications that have problems or warnings. */
export function ApplicationProblems() {
  const polled = useSearch("/", PAUSE_MIN_MS);
  const [isSlow, setIsSlow] = useState(false);
  useEffect(() => {
    const timer = setTimeout(setIsSlow, PLACEHOLDER_DELAY_MS, true);
    return () => clearTimeout(timer);
  }, []);
  const { applications = [], warnings = [], coverage } = polled.value ?? {};
  if (applications.length + warnings.length === 0 && !polled.failure && (coverage?.isComplete ?? !isSlow))
    return null;
  const notable = problemsFirst(applications.filter((each) => stateOf(each) !== "OK"));
  // One kind with many problems must not hide the others.
  const firsts = Object.keys(KIND_NAMES).flatMap((kind) => notable.find((each) => each.kind === kind) ?? []);
  const listed = problemsFirst([...new Set([...firsts, ...notable])].slice(0, LISTED_MAX));
  const more = notable.length - listed.length;
  const link = (
    <a href={hrefOf("applications")}>
      See all applications{more > 0 && `, of which ${count(more)} more need a look`}
    </a>
  );
  return (
    <section class="card verdict" aria-label="Applications">
      <SearchVerdict polled={polled} advice={link} />
      {listed.length > 0 && (
        <ul class="problem-list">
          {listed.map((each) => (
            <li key={`${each.kind} ${each.path}`}>
              <Badge tone={each.problems.length > 0 ? "bad" : "warn"}>{KIND_NAMES[each.kind]}</Badge>
              <a href={hrefOf("applications", each.path)}>
                <Path path={each.path} />
              </a>
              <Text>
                {findingsOf(each)
                  .slice(0, each.problems.length + 1)
                  .join(". ")}
              </Text>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
