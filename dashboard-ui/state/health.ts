import { computed, signal } from "@preact/signals";
import { useLayoutEffect } from "preact/hooks";
import type { Overview } from "../../src/monitor/types.ts";
import { connectionFlagsOf } from "../values/commands.ts";
import { healthOf } from "../values/health.ts";
import { call, failureOf } from "./api.ts";
import type { Polled } from "./use-poll.ts";

const INTERVALS_MS = { overview: 1_500, other: 3_000, hidden: 15_000 };
/** Other pages load their own data first. */
const FIRST_DELAY_MS = 400;

/** The state of the ensemble, which all pages share. */
export const ensemble = signal<Polled<Overview>>({});
/** The summary of {@link ensemble}. */
export const health = computed(() => healthOf(ensemble.value.value, ensemble.value.failure !== undefined));
/** What a suggested command needs to reach the ensemble. Undefined until that has been read. */
export const connectionFlags = computed(() => connectionFlagsOf(ensemble.value.value?.members ?? []));

/** Keeps {@link ensemble} current. Unlike other polls it continues in a hidden tab, whose title shows the health. */
export function useHealthPoll(isOverview: boolean): void {
  useLayoutEffect(() => {
    let round = 0;
    let timer = 0;
    const run = async (): Promise<void> => {
      clearTimeout(timer);
      const own = ++round;
      const result = await call("overview").then(
        (value) => ({ value }),
        (error) => ({ value: ensemble.peek().value, failure: failureOf(error) }),
      );
      if (own !== round) return;
      ensemble.value = result;
      timer = setTimeout(run, INTERVALS_MS[document.hidden ? "hidden" : isOverview ? "overview" : "other"]);
    };
    const onVisible = () => document.hidden || void run();
    document.addEventListener("visibilitychange", onVisible);
    if (isOverview) void run();
    else timer = setTimeout(run, FIRST_DELAY_MS);
    return () => {
      round++;
      clearTimeout(timer);
      document.removeEventListener("visibilitychange", onVisible);
    };
  }, [isOverview]);
}
