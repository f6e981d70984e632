import { useSignal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { decodedPath } from "../../../src/dashboard/shared/child-names.ts";
import { Check } from "../../components/controls.tsx";
import { Path, PathLink } from "../../components/links.tsx";
import { Empty, Notice } from "../../components/states.tsx";
import { failureOf, stream } from "../../state/api.ts";
import { hrefOf } from "../../state/route.ts";
import { count, plural, timeOfDay } from "../../values/format.ts";
import { validatePath } from "../../values/paths.ts";

const RESULTS_MAX = 500;

/** Searches the whole tree and shows what is found as it arrives. A new `run` searches again. */
export function SearchResults({ text, run, isMissing }: { text: string; run: number; isMissing: boolean }) {
  const inData = useSignal(false);
  return (
    <div class="results">
      <Check label="Also search in data" isOn={inData} />
      {isMissing && validatePath(text) === undefined && (
        <p class="hint">
          There is no such znode. If it was deleted, you can restore it at <PathLink path={text} />.
        </p>
      )}
      <Search key={`${inData.value} ${run}`} text={text} scope={inData.value ? "data" : "names"} />
    </div>
  );
}

function Search({ text, scope }: { text: string; scope: string }) {
  const paths = useSignal<readonly string[]>([]);
  const progress = useSignal("0 znodes");
  const problem = useSignal("");
  const state = useSignal<"Searching" | "Searched" | "Stopped after">("Searching");
  const stopper = useMemo(() => new AbortController(), []);
  const time = useMemo(Date.now, []);
  const run = async (): Promise<void> => {
    for await (const { found, visited, denied } of stream("search", { text, scope }, stopper.signal)) {
      if (found.length > 0) paths.value = [...paths.value, ...found].slice(0, RESULTS_MAX).sort();
      progress.value = plural(visited, "znode") + (denied > 0 ? `, ${count(denied)} not readable` : "");
      if (paths.value.length === RESULTS_MAX) break;
    }
    state.value = paths.value.length === RESULTS_MAX ? "Stopped after" : "Searched";
  };
  useEffect(() => {
    run().catch((error) => {
      state.value = "Stopped after";
      if (!stopper.signal.aborted) problem.value = failureOf(error).message;
    });
    return () => stopper.abort();
  }, []);
  const found = paths.value;
  return (
    <>
      <div class="progress" role="status" aria-busy={state.value === "Searching"}>
        <p>
          <strong>
            {found.length === RESULTS_MAX && "The first "}
            {plural(found.length, "match", "matches")}
          </strong>
          <span class="muted">
            {state} {progress}
            {state.value !== "Searching" && `, at ${timeOfDay(time)}`}
          </span>
        </p>
        {state.value === "Searching" && (
          <button type="button" onClick={() => stopper.abort()}>
            Stop
          </button>
        )}
      </div>
      {problem.value && <Notice tone="bad">{problem.value}</Notice>}
      {found.length === 0 && state.value === "Searched" && <Empty icon="search" title="No matches" />}
      <ul class="list" aria-label="Matches">
        {found.map((path) => (
          <li key={path}>
            <a href={hrefOf("tree", path)}>
              <Path path={decodedPath(path)} />
            </a>
          </li>
        ))}
      </ul>
    </>
  );
}
