import { useEffect, useRef, useState } from "preact/hooks";
import { unmatchedThresholds } from "../../../src/applications/thresholds.ts";
import type { Application, Coverage } from "../../../src/applications/types.ts";
import { CallError, stream } from "../../state/api.ts";
import { type Polled, pauseAfter, usePoll } from "../../state/use-poll.ts";
import { thresholds } from "./thresholds.ts";

/** Each rendering sorts all results so far. */
const RENDER_INTERVAL_MS = 300;

export interface Search {
  readonly applications: readonly Application[];
  /** Undefined while the first search is still running. */
  readonly coverage?: Coverage | undefined;
  /** About the thresholds, once the search has ended. */
  readonly warnings?: readonly string[];
  readonly timeMs: number;
}

/** Searches below a path, again and again. The first search shows its results as they arrive. */
export function useSearch(path: string, pauseMinMs: number): Polled<Search> {
  const [partial, setPartial] = useState<Search>();
  const running = useRef<AbortController | undefined>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  const search = async (previous: Search | undefined): Promise<Search> => {
    running.current?.abort();
    running.current = new AbortController();
    let nextShownMs = 0;
    let applications: readonly Application[] = [];
    for await (const step of stream("applications", { path, ...thresholds.value }, running.current.signal)) {
      applications = applications.concat(step.applications);
      const result = { applications, coverage: step.coverage, timeMs: Date.now() };
      if (step.coverage !== undefined)
        return { ...result, warnings: unmatchedThresholds(thresholds.value, applications, path) };
      if (previous !== undefined || applications.length === 0 || result.timeMs < nextShownMs) continue;
      setPartial(result);
      nextShownMs = result.timeMs + RENDER_INTERVAL_MS;
    }
    throw new CallError({ code: "OFFLINE", message: "The search was interrupted." });
  };
  const polled = usePoll(search, (result) => pauseAfter(result?.coverage?.cost, pauseMinMs));
  return polled.value === undefined && polled.failure === undefined ? { value: partial } : polled;
}
